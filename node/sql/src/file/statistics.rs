//! Lets SQLite sample the tables that have no statistics, or whose size has changed tenfold. Without statistics, it may
//! begin a join with the largest table.
//!
//! After each table, SQLite reloads the statistics of all. Thousands of new tables would take minutes in one statement,
//! so they are sampled a few at a time, between blocks.
//!
//! The file's own tables get no statistics. They can grow a thousandfold before the writer is idle again, and with the old
//! figures SQLite would scan them for each lookup.

use std::time::{Duration, Instant};

use rusqlite::{Connection, ErrorCode, Result};

/// The search for such tables looks at every table, so it is repeated only after this many changed rows.
const CHANGES_PER_SEARCH: u64 = 5_000;
const STEP_TIME: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Statistics {
    /// The count of changed rows at which the next search is due.
    search_due: u64,
    /// An ANALYZE statement for each container's table, such as `_7`, that the last search found.
    pending: Vec<String>,
}

impl Statistics {
    /// Removes the statistics of the file's own tables, which a file written by 0.5.0 contains.
    pub(super) fn forget_catalog(db: &Connection) -> Result<()> {
        if db.table_exists(None, "sqlite_stat1")?
            && db.execute("DELETE FROM sqlite_stat1 WHERE tbl NOT GLOB '_[0-9]*'", [])? > 0
        {
            // This makes the connection read the schema and the statistics again.
            db.execute_batch("PRAGMA writable_schema = RESET")?;
        }
        Ok(())
    }

    /// Returns whether there is more to do.
    pub(super) fn refresh(&mut self, db: &Connection) -> Result<bool> {
        if self.pending.is_empty() && db.total_changes() >= self.search_due {
            // The lowest bit makes SQLite return the statements instead of running them.
            let mut search = db.prepare("PRAGMA optimize = 0x10003")?;
            self.pending = search.query_map([], |row| row.get(0))?.collect::<Result<_>>()?;
            self.pending.retain(|statement| statement.contains(|character: char| character.is_ascii_digit()));
            self.search_due = db.total_changes() + CHANGES_PER_SEARCH;
        }
        let began = Instant::now();
        while began.elapsed() < STEP_TIME
            && let Some(statement) = self.pending.pop()
        {
            match db.execute_batch(&statement) {
                // The table was dropped after the search.
                Err(error) if matches!(error.sqlite_error_code(), None | Some(ErrorCode::Unknown)) => {}
                other => other?,
            }
        }
        Ok(!self.pending.is_empty())
    }
}
