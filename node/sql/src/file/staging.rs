//! Sorts rows that the state does not have in the order of their keys.
//!
//! The state orders rows only by the first 8 bytes of their first key column. Keys such as `invoice-0001` therefore
//! arrive in random order, and each would change another page of the table. Such rows are appended to a temporary table
//! instead, and later merged into their own table with an external sort.
//!
//! The temporary table takes part in the file's transactions, but ends with the connection. So the copy's position in
//! the file moves only with a merge.

use ledger_types::Address;
use rusqlite::{Connection, Result};
use txfamilies::container::Row;

use super::table::RowTable;
use crate::catalog::CatalogEntry;
use crate::sqlite::bind_row;

/// The rows that are copied from the state, but not yet in their table. Only one table has such rows at a time.
#[derive(Clone, Copy)]
pub(super) struct Staging {
    /// The number of their table.
    pub(super) number: i64,
    /// The next address to copy.
    pub(super) next: Address,
    /// The rows so far, weighted by their size.
    pub(super) work: usize,
}

impl Staging {
    pub(super) fn begin(table: &RowTable<'_>, next: Address) -> Result<Self> {
        let columns = table.declared_columns();
        let sql = format!("CREATE TEMP TABLE _staged ({columns}, address BLOB PRIMARY KEY) WITHOUT ROWID");
        table.db.execute_batch(&sql)?;
        Ok(Self { number: table.number, next, work: 0 })
    }

    /// Deletes the temporary table and its file, which would never shrink. This cannot be done in a transaction.
    pub(super) fn delete_file(db: &Connection) -> Result<()> {
        db.execute_batch("PRAGMA temp_store = MEMORY; PRAGMA temp_store = DEFAULT")
    }

    pub(super) fn add(&self, table: &RowTable<'_>, addresses: &[Address], rows: &[Row]) -> Result<()> {
        let columns = table.definition.schema.columns();
        let sql = format!("INSERT INTO _staged VALUES ({}?)", "?, ".repeat(columns.len()));
        let mut insert = table.db.prepare_cached(&sql)?;
        for (address, row) in addresses.iter().zip(rows) {
            bind_row(&mut insert, columns.iter(), row)?;
            insert.raw_bind_parameter(columns.len() + 1, address.0)?;
            insert.raw_execute()?;
        }
        Ok(())
    }

    /// Forgets a row that a block has changed. The block's version goes straight to the table, and must stay there.
    pub(super) fn forget(&self, db: &Connection, address: &Address) -> Result<()> {
        db.prepare_cached("DELETE FROM _staged WHERE address = ?")?.execute([address.0]).map(drop)
    }

    /// Moves the rows to their table, unless that has been discarded. Its columns must be the same as at the beginning.
    pub(super) fn merge(self, db: &Connection) -> Result<()> {
        let entry = CatalogEntry::first(db, "number = ?", [self.number])?;
        if let Some(table) = entry.as_ref().and_then(|entry| RowTable::of(db, entry)) {
            table.put_sorted_from("_staged")?;
            table.set_copy_from(self.next)?;
        }
        db.execute_batch("DROP TABLE _staged")
    }
}
