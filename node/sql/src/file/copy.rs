//! Copies a container's rows from the state to its table. Queries get the table when it has its rows and indexes.
//!
//! A transaction writes each page that it changes twice, to the log and to the file. So a *bulk load* fills the B-trees
//! in their own order: rows that the state has in another order are sorted first (see `staging`), and the indexes come
//! last.
//!
//! A sort is one statement of any length, during which no block is applied, and it needs temporary space. So only the
//! tables with which a new file begins are bulk loaded. Any other copy, and one whose sort has found no room, creates
//! its indexes first and takes only short steps.

use std::time::{Duration, Instant};

use ledger::reader::StateQuery;
use ledger_types::Address;
use rusqlite::Connection;
use txfamilies::container::{Definition, StoredRow, Value, row_group};

use super::admission::Pool;
use super::error::FileError;
use super::staging::Staging;
use super::table::RowTable;
use super::update::{FileUpdate, weight};
use crate::catalog::CatalogEntry;

/// How many rows are read from the state at once. This many rows of the maximum size take 16 MiB.
const ROWS_IN_MEMORY: usize = 256;
/// On a cold disk, a whole portion would take longer than a query waits for the next block.
const PORTION_TIME: Duration = Duration::from_millis(500);
/// A merge may rewrite the whole table, so it should be rare. But no block is applied meanwhile, and a restart copies
/// the staged rows again.
const PORTIONS_PER_MERGE: usize = 100;

/// The container whose turn it is. The newest table is copied first, so that a new container does not have to wait until
/// a large one has been copied.
pub(super) fn being_copied(db: &Connection) -> rusqlite::Result<Option<CatalogEntry>> {
    CatalogEntry::first_table(db, "copy_from NOT NULL ORDER BY _tables.number DESC")
}

/// The position of a copy that lacks only indexes. No row has this address.
fn end_of_rows(definition: &Definition) -> Address {
    definition.last_address(&Value::Integer(i64::MAX))
}

/// The number of the table whose bulk load lacks only indexes, if it is that table's turn.
pub(super) fn being_indexed(db: &Connection) -> rusqlite::Result<Option<i64>> {
    let has_rows = |entry: &CatalogEntry| entry.copy_from == Some(end_of_rows(&entry.definition));
    Ok(being_copied(db)?.filter(|entry| entry.is_bulk_load && has_rows(entry)).and_then(|entry| entry.number))
}

impl FileUpdate<'_> {
    pub(super) fn begin_copy(&self, definition: &Definition, pool: Pool) -> rusqlite::Result<()> {
        let table = RowTable::create(self.db, definition, pool)?;
        table.set_copy_from(self.start_of_rows(definition))?;
        if !self.is_new_file {
            return table.create_indexes();
        }
        // This marks a bulk load, whose indexes are built after its rows.
        self.db.execute("UPDATE _tables SET altered = 2 WHERE number = ?", [table.number]).map(drop)
    }

    /// Discards the table, so that its container is copied again without a sort. The new table reuses its pages.
    pub(super) fn abandon_bulk_load(&mut self, number: i64) -> rusqlite::Result<()> {
        self.is_new_file = false;
        let entry = CatalogEntry::first(self.db, "number = ?", [number])?;
        let Some(table) = entry.as_ref().and_then(|entry| RowTable::of(self.db, entry)) else {
            return Ok(());
        };
        let container = table.definition.name.as_str();
        tracing::warn!(
            container,
            "not enough disk space to sort rows for the SQL file. The node copies the container again, with a slower \
             method"
        );
        self.discard(&table)
    }

    /// Copies a limited number of rows, or builds one index. Returns whether there was anything to do.
    pub(super) fn copy_rows(&mut self) -> Result<bool, FileError> {
        let entry = being_copied(self.db)?;
        let table = entry.as_ref().and_then(|entry| RowTable::of(self.db, entry));
        let number = table.as_ref().map(|table| table.number);
        if let Some(interrupted) = self.staging.take_if(|staging| Some(staging.number) != number) {
            interrupted.merge(self.db)?;
        }
        let (Some(table), Some(stored)) = (table, entry.as_ref().and_then(|entry| entry.copy_from)) else {
            return Ok(false);
        };
        let from = self.staging.map_or(stored, |staging| staging.next);
        let end = end_of_rows(table.definition);
        let is_bulk_load = entry.as_ref().is_some_and(|entry| entry.is_bulk_load);
        if is_bulk_load && from == end {
            self.build_next_index(&table)?;
            return Ok(true);
        }
        let percent = self.percent_before(table.definition, from)?;
        let next = self.copy_portion(&table, from)?;
        let should_stage = is_bulk_load && next != end && row_group(&from).contains(&next);
        let most = self.limits.portion.saturating_mul(PORTIONS_PER_MERGE);
        if let Some(staging) = self.staging.take_if(|staging| !should_stage || staging.work >= most) {
            staging.merge(self.db)?;
        }
        if self.staging.is_some() {
            self.set_progress(&table, Some(stored), percent)?;
            return Ok(true);
        }
        let is_complete = next == end && (!is_bulk_load || table.prune_indexes()?.is_empty());
        self.set_progress(&table, (!is_complete).then_some(next), percent)?;
        if should_stage {
            self.staging = Some(Staging::begin(&table, next)?);
        }
        Ok(true)
    }

    /// Copies rows to the table, or stages them. Returns the next address to copy.
    fn copy_portion(&mut self, table: &RowTable<'_>, mut next: Address) -> Result<Address, FileError> {
        let (prefix, end) = (table.definition.rows_prefix(), end_of_rows(table.definition));
        let count = self.limits.portion.min(ROWS_IN_MEMORY);
        let began = Instant::now();
        let mut work = 0;
        while work < self.limits.portion && next != end && began.elapsed() < PORTION_TIME {
            let found = self.reader.state_range(&self.range(prefix, next, count + 1))?;
            let (mut addresses, mut rows, mut added) = (Vec::new(), Vec::new(), 0);
            for (address, value) in found.iter().take(count) {
                added += weight(value);
                let row = StoredRow::decode(value).map_err(FileError::InvalidData)?;
                if table.definition.holds(&row, self.position.time_ms) {
                    addresses.push(*address);
                    rows.push(row.values);
                }
            }
            work += added;
            next = found.get(count).map_or(end, |(address, _)| *address);
            // The state may be pruned before the next read, and what is copied until then should count.
            match &mut self.staging {
                Some(staging) => {
                    staging.add(table, &addresses, &rows)?;
                    staging.next = next;
                    staging.work += added;
                }
                None => {
                    table.put(&rows)?;
                    table.set_copy_from(next)?;
                }
            }
        }
        Ok(next)
    }

    fn build_next_index(&self, table: &RowTable<'_>) -> rusqlite::Result<()> {
        let mut missing = table.prune_indexes()?;
        if let Some(position) = missing.pop() {
            let (rows, _) = table.measure(position, self.limits.index_rows + 1)?;
            if rows > self.limits.index_rows {
                let container = table.definition.name.as_str();
                let column = table.definition.schema.columns()[position].name.as_str();
                tracing::info!(container, column, "building an index in the SQL file");
            }
            table.create_index(position)?;
        }
        self.set_progress(table, (!missing.is_empty()).then(|| end_of_rows(table.definition)), 99)
    }

    fn start_of_rows(&self, definition: &Definition) -> Address {
        definition.first_address(
            &definition.expiry_limit(self.position.time_ms).map_or(Value::Null, Value::Integer),
        )
    }

    /// Estimates the progress of a copy. The state has no row counts, so this assumes evenly distributed addresses.
    fn percent_before(&self, definition: &Definition, next: Address) -> Result<u8, FileError> {
        let first = self.range(definition.rows_prefix(), self.start_of_rows(definition), 1);
        let last = StateQuery { start: None, reverse: true, ..first };
        let skipped = first.prefix.as_bytes().len();
        let rank =
            |address: Address| u128::from_be_bytes(std::array::from_fn(|index| address.0[skipped + index]));
        let rank_of =
            |query| self.reader.state_range(query).map(|found| rank(found.first().map_or(next, |row| row.0)));
        let first = rank_of(&first)?;
        let last = rank_of(&last)?;
        Ok((rank(next).saturating_sub(first) / (last.saturating_sub(first) / 100 + 1)).min(99) as u8)
    }

    fn set_progress(&self, table: &RowTable<'_>, next: Option<Address>, percent: u8) -> rusqlite::Result<()> {
        let sql = "UPDATE _tables SET copy_from = ?, percent = ? WHERE number = ?";
        self.db.prepare_cached(sql)?.execute((next.map(|address| address.0), percent, table.number)).map(drop)
    }
}
