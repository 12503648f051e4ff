//! Applies blocks and rollbacks to a mirror. The rows and the cursor always change in the same transaction.

use std::sync::Arc;

use ledger_types::{BlockId, Epoch, NetworkId, PublicKey};
use tokio::sync::Notify;
use tokio_postgres::types::Type;
use tokio_postgres::{Row, Transaction};

use crate::connect::DatabaseSession;
use crate::error::{MirrorError, Result, undecodable};
use crate::history::HistoryRows;
use crate::journal::JournalWriter;
use crate::outbox::{self, PublishQueue};
use crate::problems::{self, MirrorProblems};
use crate::references;
use crate::run::RunRows;
use crate::schema::{self, SchemaRemark, begin};

const READ_CURSOR: &str = include_str!("../sql/queries/read_cursor.sql");

/// The newest block in a mirror.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MirrorCursor {
    /// The network id, which shows which rollbacks the mirror has applied.
    pub network: NetworkId,
    pub height: u64,
    pub block: BlockId,
}

impl MirrorCursor {
    fn decode(row: &Row) -> Result<Self> {
        let invalid = |error| undecodable("ledger.cursor", error);
        Ok(Self {
            network: row.try_get::<_, &str>("network")?.parse().map_err(invalid)?,
            height: row.try_get::<_, i64>("height")?.cast_unsigned(),
            block: row.try_get::<_, &str>("block")?.parse().map_err(invalid)?,
        })
    }

    /// Locks the cursor in the database and moves it to `to`. Fails unless the stored cursor equals `self`.
    async fn move_to(self, to: Self, database: &Transaction<'_>) -> Result<Row> {
        let [old, new] = [self, to].map(|cursor| (cursor.network.to_string(), cursor.block.to_string()));
        let update = include_str!("../sql/queries/move_cursor.sql");
        let moved =
            database.query_opt(update, &[&old.0, &old.1, &new.0, &to.height.cast_signed(), &new.1]).await?;
        moved.ok_or(MirrorError::CursorMoved)
    }
}

/// A connection to a mirror. Reopen it after any error, because a commit that seemed to fail may have succeeded.
pub struct Mirror {
    session: DatabaseSession,
    cursor: MirrorCursor,
    remarks: Vec<SchemaRemark>,
    /// Whether this feed can fill `ledger.payment_references`.
    keeps_references: bool,
}

impl Mirror {
    /// Opens a mirror whose schema is installed. If the mirror is empty, stores `block_0`, whose scope then determines
    /// whether the mirror keeps history.
    pub async fn open(mut session: DatabaseSession, network: NetworkId, block_0: &RunRows) -> Result<Self> {
        let database = begin(&mut session.client).await?;
        let remarks = schema::update(&database).await?;
        let has_history = block_0.history.is_some();
        let insert = "INSERT INTO ledger.cursor VALUES ($1, 0, $2, $3) ON CONFLICT DO NOTHING";
        if database
            .execute(insert, &[&network.to_string(), &block_0.last.id().to_string(), &has_history])
            .await?
            > 0
        {
            write_runs(&database, std::slice::from_ref(block_0)).await?;
        }
        let stored = database.query_one(READ_CURSOR, &[]).await?;
        if has_history != stored.try_get::<_, bool>("history")? {
            let (with, add) = if has_history { ("with", "add") } else { ("without", "remove") };
            return Err(MirrorError::Incompatible(format!(
                "this mirror was created {with} --no-history, and that choice cannot be changed later. Either {add} \
                 the flag, or use a new database"
            )));
        }
        // This follows the reading of the cursor, so that it covers every block that another feed has stored before that.
        let keeps_references = references::catch_up(&database).await?;
        database.batch_execute("LISTEN ledger_feed").await?;
        database.commit().await?;
        let mut mirror = Self { session, cursor: MirrorCursor::decode(&stored)?, remarks, keeps_references };
        mirror.refresh().await?;
        Ok(mirror)
    }

    pub fn cursor(&self) -> MirrorCursor {
        self.cursor
    }

    /// Notes and warnings about what opening the mirror has done to its schema.
    pub fn remarks(&self) -> &[SchemaRemark] {
        &self.remarks
    }

    pub async fn inspect(&mut self) -> Result<MirrorProblems> {
        problems::inspect(&mut self.session.client).await
    }

    /// The id of the block at `height`. A mirror without history knows only its newest block.
    pub async fn block_at(&self, height: u64) -> Result<Option<BlockId>> {
        if height == self.cursor.height {
            return Ok(Some(self.cursor.block));
        }
        let query = "SELECT id FROM ledger.blocks WHERE height = $1";
        let row = self.session.client.query_typed_opt(query, &[(&height.cast_signed(), Type::INT8)]).await?;
        let Some(row) = row else { return Ok(None) };
        row.try_get::<_, &str>(0)?.parse().map(Some).map_err(|error| undecodable("ledger.blocks", error))
    }

    /// The epoch of the next block, or `None` during the first epoch.
    pub async fn epoch(&self) -> Result<Option<Epoch>> {
        let stored = self.read_cursor().await?;
        let epoch = stored.try_get::<_, Option<&str>>("epoch")?.map(serde_json::from_str);
        epoch.transpose().map_err(|error| undecodable("ledger.epochs", error))
    }

    /// Signalled when one of the member's database sessions adds to the outbox or the backlog, and when the connection
    /// ends.
    pub fn notifications(&self) -> Arc<Notify> {
        self.session.notifications.clone()
    }

    pub fn outbox(&mut self) -> PublishQueue<'_> {
        PublishQueue(&mut self.session.client)
    }

    /// Stores the given runs. The first must start at the block after the cursor. `publisher` is the key that signs
    /// the outbox's rows.
    pub async fn apply(&mut self, runs: &[RunRows], publisher: Option<PublicKey>) -> Result<()> {
        if runs.is_empty() {
            return Ok(());
        }
        let end = runs.iter().fold(self.cursor, |cursor, run| {
            assert_eq!(run.parent, cursor.block, "a run must start right after the cursor");
            MirrorCursor { height: run.last.height, block: run.last.id(), ..cursor }
        });
        let database = begin(&mut self.session.client).await?;
        if self.cursor.move_to(end, &database).await?.try_get("awaits_verdicts")? {
            outbox::record_verdicts(&database, runs, publisher).await?;
        }
        let is_complete = write_runs(&database, runs).await?;
        if self.keeps_references && runs.iter().flat_map(|run| &run.history).any(|rows| rows.needs_references)
        {
            references::add_rows_above(&database, self.cursor.height.cast_signed()).await?;
        }
        database.commit().await?;
        self.cursor = end;
        if is_complete { Ok(()) } else { self.refresh().await }
    }

    /// Rolls the mirror back to the block `to`, removing the data of all later blocks.
    pub async fn roll_back(&mut self, to: MirrorCursor) -> Result<()> {
        let database = begin(&mut self.session.client).await?;
        self.cursor.move_to(to, &database).await?;
        database.execute("SELECT ledger.roll_back($1)", &[&to.height.cast_signed()]).await?;
        apply_backlog(&database).await?;
        database.commit().await?;
        self.cursor = to;
        self.refresh().await
    }

    /// Checks that nobody else has moved the cursor, and applies the backlog of journal steps to the containers'
    /// tables.
    pub async fn refresh(&mut self) -> Result<()> {
        while self.read_cursor().await?.try_get("has_backlog")? {
            let database = begin(&mut self.session.client).await?;
            apply_backlog(&database).await?;
            database.commit().await?;
        }
        Ok(())
    }

    async fn read_cursor(&self) -> Result<Row> {
        // Avoid a separate prepare step: outside a transaction, a connection pooler could prepare the statement on one
        // connection and execute it on another.
        let stored = self.session.client.query_typed_one(READ_CURSOR, &[]).await?;
        (MirrorCursor::decode(&stored)? == self.cursor).then_some(stored).ok_or(MirrorError::CursorMoved)
    }
}

/// Stores the runs. Returns `false` if some journal steps remain in the backlog, which happens when the runs touch more
/// tables than one database transaction may lock.
async fn write_runs(database: &Transaction<'_>, runs: &[RunRows]) -> Result<bool> {
    HistoryRows::write(database, &Vec::from_iter(runs.iter().flat_map(|run| &run.history))).await?;
    for epoch in runs.iter().flat_map(|run| &run.next_epoch) {
        let insert = "INSERT INTO ledger.epochs VALUES ($1, $2::text::json)";
        database
            .execute(insert, &[&epoch.height.cast_signed(), &serde_json::json!(epoch).to_string()])
            .await?;
    }
    if runs.iter().all(|run| run.container_transactions.is_empty()) {
        return Ok(true);
    }
    let mut journal = JournalWriter::begin(database).await?;
    for (at, transaction, receipt) in runs.iter().flat_map(|run| &run.container_transactions) {
        journal.add(*at, transaction, receipt).await?;
    }
    journal.finish().await?;
    apply_backlog(database).await
}

async fn apply_backlog(database: &Transaction<'_>) -> Result<bool> {
    Ok(database.query_one("SELECT ledger.apply_backlog()", &[]).await?.try_get(0)?)
}
