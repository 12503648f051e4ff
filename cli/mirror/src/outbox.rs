//! Reads and updates `ledger.outbox` (sql/publish.sql).
//!
//! A node keeps no order between batches, so the feed sends one batch at a time, with as many submissions as fit. The
//! order holds whatever becomes of earlier batches, because every batch begins with the oldest pending submission and
//! skips none: of two that overlap, the later one is rejected for repeating a transaction.
//!
//! Commits are recognized by the transactions, which are the same in any batch. Rejections are recognized by the
//! batch's id, which is stored only for a submission that is sent alone.

use ledger_types::limits::TRANSACTIONS_PER_BATCH;
use ledger_types::{Batch, PublicKey, TransactionId};
use tokio_postgres::{Client, Transaction};
use txfamilies::BatchSigner;

use crate::columns::decode_definition;
use crate::copy::without_nul;
use crate::error::{Result, unsigned};
use crate::run::RunRows;
use crate::schema::begin;
use crate::submission::{self, PublishedRows};

/// The size limit of a batch with several submissions. It is what nginx lets pass by default.
const SHARED_BYTES: usize = 1_000_000;
/// How many submissions [`PublishQueue::sign_all`] locks and rewrites in one database transaction.
const SIGNED_AT_ONCE: usize = 100;

/// A batch with consecutive submissions.
pub struct OutboxBatch {
    pub batch: Batch,
    /// The submissions in the batch, in order.
    pub submissions: Vec<String>,
}

impl OutboxBatch {
    /// The index of the submission to which a transaction belongs.
    pub fn position_of(&self, id: TransactionId) -> Option<usize> {
        let transaction = self.batch.transactions.iter().find(|transaction| transaction.id == id)?;
        let (name, _) = submission::place_of(transaction)?;
        self.submissions.iter().position(|submission| submission == name)
    }
}

pub struct PublishQueue<'a>(pub(crate) &'a mut Client);

impl PublishQueue<'_> {
    /// Signs the pending submissions, stores their batch ids, and looks for their verdicts in the history. Call this
    /// before applying blocks: a restored dump can contain rows whose batch already has a verdict on the ledger.
    pub async fn sign_all(self, key: &impl BatchSigner) -> Result<()> {
        let query = "SELECT submission FROM ledger.outbox WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1";
        let rows = self.0.query_typed(query, &[]).await?;
        for chunk in rows.chunks(SIGNED_AT_ONCE) {
            let chunk: Vec<&str> = chunk.iter().map(|row| Ok(row.try_get(0)?)).collect::<Result<_>>()?;
            let database = begin_signing(self.0).await?;
            for row in database.query(include_str!("../sql/queries/reset_submissions.sql"), &[&chunk]).await?
            {
                let submission = row.try_get(0)?;
                if let Some(batch) = sign(&database, key, submission).await? {
                    record_batch(&database, submission, &batch).await?;
                }
            }
            database.commit().await?;
        }
        Ok(())
    }

    /// The next batch to post, with at most `limit` submissions.
    pub async fn next(self, key: &impl BatchSigner, limit: usize) -> Result<Option<OutboxBatch>> {
        let database = begin_signing(self.0).await?;
        let mut submissions = Vec::new();
        let mut batches = Vec::new();
        let (mut bytes, mut transactions) = (0, 0);
        let query = include_str!("../sql/queries/next_submissions.sql");
        for row in database.query(query, &[&(limit as i64)]).await? {
            let submission: String = row.try_get(0)?;
            let Some(batch) = sign(&database, key, &submission).await? else { continue };
            bytes += batch.encoded_len();
            transactions += batch.transactions.len();
            if !batches.is_empty() && (bytes > SHARED_BYTES || transactions > TRANSACTIONS_PER_BATCH) {
                break;
            }
            submissions.push(submission);
            batches.push(batch);
        }
        if let ([submission], [batch]) = (&submissions[..], &batches[..]) {
            record_batch(&database, submission, batch).await?;
        }
        database.commit().await?;
        if batches.is_empty() {
            return Ok(None);
        }
        let batch = submission::merge(key, &batches)?;
        Ok(Some(OutboxBatch { batch, submissions }))
    }

    /// Gives up on a submission, unless it has a verdict.
    pub async fn refuse(self, submission: &str, reason: &str) -> Result<()> {
        let database = begin(self.0).await?;
        refuse(&database, submission, reason).await?;
        Ok(database.commit().await?)
    }

    pub async fn has_pending(self) -> Result<bool> {
        let query = "SELECT EXISTS (SELECT FROM ledger.outbox WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1)";
        Ok(self.0.query_typed_one(query, &[]).await?.try_get(0)?)
    }
}

/// Begins a transaction without the feed's limit on idle time. A key's agent may wait for a person at each signature.
async fn begin_signing(client: &mut Client) -> Result<Transaction<'_>> {
    let database = begin(client).await?;
    database.batch_execute("SET LOCAL idle_in_transaction_session_timeout TO DEFAULT").await?;
    Ok(database)
}

/// Builds and signs the batch that a submission (the rows of one database transaction) has when it is sent alone. If
/// there is no such batch, stores the reason.
async fn sign(database: &Transaction<'_>, key: &impl BatchSigner, submission: &str) -> Result<Option<Batch>> {
    let batch =
        match read(database, submission).await?.and_then(|it| submission::transactions(submission, &it)) {
            // A key that fails is no reason to give up on the rows.
            Ok(transactions) => Batch::from_proto(key.sign_batch(&transactions).map_err(unsigned)?)
                .map_err(|error| error.to_string()),
            Err(reason) => Err(reason),
        };
    match batch {
        Ok(batch) => Ok(Some(batch)),
        Err(reason) => refuse(database, submission, &reason).await.map(|()| None),
    }
}

async fn record_batch(database: &Transaction<'_>, submission: &str, batch: &Batch) -> Result<()> {
    let first = batch.transactions.first().map(|first| first.id.to_string());
    database
        .execute("SELECT ledger.record_batch($1, $2, $3)", &[&submission, &batch.id.to_string(), &first])
        .await?;
    Ok(())
}

async fn refuse(database: &Transaction<'_>, submission: &str, reason: &str) -> Result<()> {
    let update =
        "UPDATE ledger.outbox SET refusal = $2 WHERE submission = $1 AND height IS NULL AND refusal IS NULL";
    database.execute(update, &[&submission, &without_nul(reason)]).await?;
    Ok(())
}

/// Reads a submission's rows. If they cannot be published, the inner `Result` contains the reason.
async fn read(
    database: &Transaction<'_>,
    submission: &str,
) -> Result<std::result::Result<Vec<PublishedRows>, String>> {
    let mut parts = Vec::new();
    for container in
        database.query(include_str!("../sql/queries/submission_containers.sql"), &[&submission]).await?
    {
        let (name, id): (&str, &str) = (container.try_get("container")?, container.try_get("container_id")?);
        let Some(encoded) = container.try_get("encoded")? else {
            return Ok(Err(format!("a rollback has undone the container {name}")));
        };
        let query = "SELECT fields FROM ledger.outbox WHERE submission = $1 AND container_id = $2 ORDER BY rows_so_far";
        let rows = database.query(query, &[&submission, &id]).await?;
        let rows = rows.iter().map(|row| Ok(row.try_get(0)?)).collect::<Result<_>>()?;
        parts.push(PublishedRows { definition: decode_definition(encoded)?, rows });
    }
    Ok(Ok(parts))
}

pub(crate) async fn record_verdicts(
    database: &Transaction<'_>,
    runs: &[RunRows],
    publisher: Option<PublicKey>,
) -> Result<()> {
    // Anybody can copy a nonce, so only the member's own transactions count.
    let own = runs.iter().flat_map(|run| &run.submissions).filter(|it| Some(it.signer) == publisher);
    let (submissions, batches, heights): (Vec<_>, Vec<_>, Vec<_>) =
        own.map(|it| (it.name.as_str(), it.batch.to_string(), it.height)).collect();
    if !submissions.is_empty() {
        database
            .execute(include_str!("../sql/queries/record_commits.sql"), &[&submissions, &batches, &heights])
            .await?;
    }
    let verdicts = runs.iter().flat_map(|run| &run.verdicts);
    let (batches, heights, messages): (Vec<_>, Vec<_>, Vec<_>) = verdicts
        .map(|it| (it.batch.to_string(), it.height, it.rejection.as_ref().map(|it| without_nul(&it.message))))
        .collect();
    database.execute("SELECT ledger.record_verdicts($1, $2, $3)", &[&batches, &heights, &messages]).await?;
    Ok(())
}
