//! Stores checked rows in a temporary SQLite database, sorted by address. This lets an import detect duplicate keys in
//! a file of any size, compare its rows with those already on the ledger, and send exactly the rows that it checked.

use ledger_types::Address;
use rusqlite::{Connection, OptionalExtension as _};
use txfamilies::container::{Row, StoredRow};

use crate::source::ImportError;

pub struct StagedRows {
    database: Connection,
    count: u64,
}

/// How a row compares with the staged row at its address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    Absent,
    Equal,
    Differs { line: u64 },
}

impl StagedRows {
    pub fn new() -> Result<Self, ImportError> {
        // An empty path opens a temporary database. It spills to a file, which disappears when the process exits.
        let database = Connection::open("")?;
        database.execute_batch(
            "PRAGMA journal_mode = OFF;
             PRAGMA cache_size = -32768;
             CREATE TABLE staged (address BLOB PRIMARY KEY, line INTEGER, value BLOB) WITHOUT ROWID;
             BEGIN",
        )?;
        Ok(Self { database, count: 0 })
    }

    pub fn count(&self) -> u64 {
        self.count
    }

    pub fn add_if_absent(
        &mut self,
        address: &Address,
        row: &StoredRow,
        line: u64,
    ) -> Result<Comparison, ImportError> {
        let mut insert = self.database.prepare_cached("INSERT OR IGNORE INTO staged VALUES (?, ?, ?)")?;
        if insert.execute((address.0, line.cast_signed(), row.encode()))? == 0 {
            return self.compare(address, row);
        }
        self.count += 1;
        Ok(Comparison::Absent)
    }

    pub fn remove_if_equal(&mut self, address: &Address, row: &StoredRow) -> Result<Comparison, ImportError> {
        let comparison = self.compare(address, row)?;
        if comparison == Comparison::Equal {
            self.database.prepare_cached("DELETE FROM staged WHERE address = ?")?.execute([address.0])?;
            self.count -= 1;
        }
        Ok(comparison)
    }

    /// The lowest staged address that is not below `start`.
    pub fn first_from(&self, start: &Address) -> Result<Option<Address>, ImportError> {
        let mut select =
            self.database.prepare_cached("SELECT min(address) FROM staged WHERE address >= ?")?;
        Ok(select.query_row([start.0], |found| found.get::<_, Option<_>>(0))?.map(Address))
    }

    /// Visits the rows in the order of their addresses.
    pub fn try_for_each<E: From<ImportError>>(
        &self,
        mut visit: impl FnMut(Row) -> Result<(), E>,
    ) -> Result<(), E> {
        let select = self.database.prepare("SELECT value FROM staged ORDER BY address");
        let mut select = select.map_err(ImportError::from)?;
        let decode = |found: &rusqlite::Row<'_>| -> Result<StoredRow, ImportError> {
            Ok(StoredRow::decode(&found.get::<_, Vec<u8>>(0)?)?)
        };
        select.query_and_then([], decode).map_err(ImportError::from)?.try_for_each(|row| visit(row?.values))
    }

    fn compare(&self, address: &Address, row: &StoredRow) -> Result<Comparison, ImportError> {
        let mut select =
            self.database.prepare_cached("SELECT value = ?, line FROM staged WHERE address = ?")?;
        let found = select.query_row((row.encode(), address.0), |found| <(bool, i64)>::try_from(found));
        Ok(match found.optional()? {
            None => Comparison::Absent,
            Some((true, _)) => Comparison::Equal,
            Some((false, line)) => Comparison::Differs { line: line.cast_unsigned() },
        })
    }
}
