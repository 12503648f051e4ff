//! Stores checked rows in a temporary SQLite database, sorted by address. This lets an import detect duplicate keys in
//! a file of any size, compare its rows with those already on the ledger, and send exactly the rows that it checked.

use ledger_types::{Address, Hash};
use rusqlite::Connection;
use txfamilies::container::{Row, StoredRow};

use crate::source::ImportError;

pub struct StagedRows {
    database: Connection,
    count: u64,
}

pub struct StagedRow {
    pub line: u64,
    pub row: StoredRow,
    /// See [`SourceRow::absent`](crate::SourceRow::absent).
    pub absent: Vec<usize>,
}

/// The outcome of adding a row. `line` is that of the row that already has the address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Staging {
    Added,
    Repeated,
    OtherValues {
        line: u64,
    },
    /// The keys are equal only because their times were truncated.
    OtherTime {
        line: u64,
    },
}

impl StagedRows {
    pub fn new() -> Result<Self, ImportError> {
        // An empty path opens a temporary database. It spills to a file, which disappears when the process exits.
        let database = Connection::open("")?;
        database.execute_batch(
            "PRAGMA journal_mode = OFF;
             PRAGMA cache_size = -32768;
             CREATE TABLE staged (address BLOB PRIMARY KEY, line INTEGER, value BLOB, key_times TEXT, absent TEXT,
                 merged BLOB, version BLOB) WITHOUT ROWID;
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
        key_times: &str,
        absent: &[usize],
    ) -> Result<Staging, ImportError> {
        let value = row.encode();
        let absent: String = absent.iter().map(|at| format!("{at} ")).collect();
        let mut insert = self
            .database
            .prepare_cached("INSERT OR IGNORE INTO staged VALUES (?, ?, ?, ?, ?, NULL, NULL)")?;
        if insert.execute((address.0, line.cast_signed(), &value, key_times, absent))? == 1 {
            self.count += 1;
            return Ok(Staging::Added);
        }
        let mut select = self
            .database
            .prepare_cached("SELECT key_times = ?, value = ?, line FROM staged WHERE address = ?")?;
        let found =
            select.query_row((key_times, &value, address.0), |found| <(bool, bool, i64)>::try_from(found))?;
        Ok(match found {
            (true, true, _) => Staging::Repeated,
            (true, false, line) => Staging::OtherValues { line: line.cast_unsigned() },
            (false, _, line) => Staging::OtherTime { line: line.cast_unsigned() },
        })
    }

    pub fn get(&self, address: &Address) -> Result<Option<StagedRow>, ImportError> {
        let mut select =
            self.database.prepare_cached("SELECT line, value, absent FROM staged WHERE address = ?")?;
        select.query_and_then([address.0], decode)?.next().transpose()
    }

    /// Notes what a row has become by a merge with this version of the ledger's. [`Self::get`] still gives the file's.
    pub fn set_merged(
        &mut self,
        address: &Address,
        row: &StoredRow,
        version: Hash,
    ) -> Result<(), ImportError> {
        let mut update =
            self.database.prepare_cached("UPDATE staged SET merged = ?, version = ? WHERE address = ?")?;
        update.execute((row.encode(), version.0, address.0))?;
        Ok(())
    }

    /// The version with which a row was merged. `None` if the ledger had no such row.
    pub fn version(&self, address: &Address) -> Result<Option<Hash>, ImportError> {
        let mut select = self.database.prepare_cached("SELECT version FROM staged WHERE address = ?")?;
        Ok(select.query_row([address.0], |found| found.get::<_, Option<_>>(0))?.map(Hash))
    }

    /// Some of the rows, as the file has them.
    pub fn unmerged(&self, addresses: &[Address]) -> Result<Self, ImportError> {
        let mut some = Self::new()?;
        for address in addresses {
            if let Some(StagedRow { line, row, absent }) = self.get(address)? {
                some.add_if_absent(address, &row, line, "", &absent)?;
            }
        }
        Ok(some)
    }

    pub fn remove(&mut self, address: &Address) -> Result<(), ImportError> {
        let mut delete = self.database.prepare_cached("DELETE FROM staged WHERE address = ?")?;
        self.count -= delete.execute([address.0])? as u64;
        Ok(())
    }

    /// The lowest staged address that is not below `start`.
    pub fn first_from(&self, start: &Address) -> Result<Option<Address>, ImportError> {
        let mut select =
            self.database.prepare_cached("SELECT min(address) FROM staged WHERE address >= ?")?;
        Ok(select.query_row([start.0], |found| found.get::<_, Option<_>>(0))?.map(Address))
    }

    /// The first addresses, at most `limit`.
    pub fn addresses(&self, limit: usize) -> Result<Vec<Address>, ImportError> {
        let mut select = self.database.prepare("SELECT address FROM staged LIMIT ?")?;
        let found = select.query_map([limit as i64], |found| found.get(0).map(Address))?;
        Ok(found.collect::<Result<_, _>>()?)
    }

    /// Visits the rows, each with its line, in the order of their addresses.
    pub fn try_for_each<E: From<ImportError>>(
        &self,
        mut visit: impl FnMut(u64, Row) -> Result<(), E>,
    ) -> Result<(), E> {
        let select = self
            .database
            .prepare("SELECT line, coalesce(merged, value), absent FROM staged ORDER BY address");
        let mut select = select.map_err(ImportError::from)?;
        select.query_and_then([], decode).map_err(ImportError::from)?.try_for_each(|found| {
            let StagedRow { line, row, .. } = found?;
            visit(line, row.values)
        })
    }
}

fn decode(found: &rusqlite::Row<'_>) -> Result<StagedRow, ImportError> {
    let (line, value, absent) = <(i64, Vec<u8>, String)>::try_from(found)?;
    let absent = absent.split(' ').filter_map(|at| at.parse().ok()).collect();
    Ok(StagedRow { line: line.cast_unsigned(), row: StoredRow::decode(&value)?, absent })
}
