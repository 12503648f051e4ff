//! Reads and updates `ledger.outbox` (sql/publish.sql). A batch's id is stored before the batch is posted, so its
//! verdict can always be matched to its rows.

use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{Batch, BatchId, PrivateKey};
use tokio_postgres::{Client, Transaction};

use crate::columns::decode_definition;
use crate::copy::without_nul;
use crate::error::Result;
use crate::run::RunRows;
use crate::schema::begin;
use crate::submission::{self, PublishedRows};

/// A node's response to a posted batch.
pub struct PostedBatch {
    pub id: BatchId,
    pub refusal: Option<String>,
}

pub struct PublishQueue<'a>(pub(crate) &'a mut Client);

impl PublishQueue<'_> {
    /// Signs the pending submissions and stores their batch ids. Call this before applying blocks: a restored dump can
    /// contain rows that have no batch id yet, even though their batch already has a verdict on the ledger.
    pub async fn sign_all(self, key: &PrivateKey) -> Result<()> {
        let database = begin(self.0).await?;
        for row in database.query(include_str!("../sql/queries/unsigned_submissions.sql"), &[]).await? {
            sign(&database, key, row.try_get(0)?).await?;
        }
        Ok(database.commit().await?)
    }

    /// The next batches to post, oldest first.
    pub async fn due(self, key: &PrivateKey) -> Result<Vec<Batch>> {
        let database = begin(self.0).await?;
        let mut batches = Vec::new();
        for row in database.query(include_str!("../sql/queries/due_submissions.sql"), &[]).await? {
            batches.extend(sign(&database, key, row.try_get(0)?).await?);
            if batches.iter().map(Batch::encoded_len).sum::<usize>() >= BLOCK_BYTES {
                break;
            }
        }
        database.commit().await?;
        Ok(batches)
    }

    pub async fn record_posts(self, posts: &[PostedBatch]) -> Result<()> {
        let database = begin(self.0).await?;
        let update = "UPDATE ledger.outbox SET sent_at = now(), refusal = coalesce(refusal, $2) WHERE batch = $1 AND height IS NULL";
        for PostedBatch { id, refusal } in posts {
            database.execute(update, &[&id.to_string(), &refusal.as_deref().map(without_nul)]).await?;
        }
        Ok(database.commit().await?)
    }

    pub async fn has_pending(self) -> Result<bool> {
        let query = "SELECT EXISTS (SELECT FROM ledger.outbox WHERE height IS NULL AND refusal IS NULL AND rows_so_far = 1)";
        Ok(self.0.query_typed_one(query, &[]).await?.try_get(0)?)
    }
}

/// Builds and signs the batch for a submission (the rows of one database transaction). Stores the batch's id, or the
/// reason why the batch could not be built.
async fn sign(database: &Transaction<'_>, key: &PrivateKey, submission: &str) -> Result<Option<Batch>> {
    match read(database, submission).await?.and_then(|parts| submission::sign(key, submission, &parts)) {
        Ok(batch) => {
            let first = batch.transactions.first().map(|first| first.id.to_string());
            database
                .execute(
                    "SELECT ledger.record_batch($1, $2, $3)",
                    &[&submission, &batch.id.to_string(), &first],
                )
                .await?;
            Ok(Some(batch))
        }
        Err(refusal) => {
            database
                .execute(
                    "UPDATE ledger.outbox SET refusal = $2 WHERE submission = $1",
                    &[&submission, &refusal],
                )
                .await?;
            Ok(None)
        }
    }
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

pub(crate) async fn record_verdicts(database: &Transaction<'_>, runs: &[RunRows]) -> Result<()> {
    let verdicts = runs.iter().flat_map(|run| &run.verdicts);
    let (batches, heights, messages): (Vec<_>, Vec<_>, Vec<_>) =
        verdicts.map(|it| (it.batch.to_string(), it.height, it.rejection.as_deref())).collect();
    database.execute("SELECT ledger.record_verdicts($1, $2, $3)", &[&batches, &heights, &messages]).await?;
    Ok(())
}
