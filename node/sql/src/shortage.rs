//! Reports the containers that get no table, because their member has used its share of the SQL file.

use std::fmt;
use std::path::Path;

use rusqlite::{Connection, OpenFlags, OptionalExtension as _, Row};

use crate::select::SelectError;
use crate::sqlite::connect;

/// A member that has used its share while the common pool is full.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UsedShare {
    /// The member's id, or `None` for the keys without a member.
    pub member: Option<String>,
    pub tables: u32,
    pub columns: u32,
}

impl UsedShare {
    /// The share that keeps this container without a table, if any does.
    pub(crate) fn of_container(db: &Connection, name: &str) -> rusqlite::Result<Option<Self>> {
        let sql =
            "SELECT member, tables, columns FROM _containers JOIN _used_shares USING (member) WHERE name = ?";
        db.query_row(sql, [name], Self::read).optional()
    }

    /// Each used share in this SQL file, with the number of containers that wait because of it.
    pub fn all_in(file: &Path) -> Result<Vec<(Self, u32)>, SelectError> {
        let db = connect(file, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        // An older file lacks the table until a node has opened it.
        if !db.table_exists(None, "_used_shares")? {
            return Ok(Vec::new());
        }
        let mut shares = db.prepare(
            "SELECT member, tables, columns, count(*) FROM _used_shares CROSS JOIN _containers USING (member)
             WHERE number IS NULL GROUP BY member",
        )?;
        let found = shares.query_map([], |row| Ok((Self::read(row)?, row.get(3)?)))?;
        Ok(found.collect::<Result<_, _>>()?)
    }

    fn read(row: &Row<'_>) -> rusqlite::Result<Self> {
        let member = Some(row.get::<_, String>(0)?).filter(|id| !id.is_empty());
        Ok(Self { member, tables: row.get(1)?, columns: row.get(2)? })
    }
}

impl fmt::Display for UsedShare {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.member {
            Some(id) => write!(f, "the file is full, and the member {id} has used its share")?,
            None => write!(f, "the file is full, and the keys without a member have used their share")?,
        }
        write!(f, " ({} tables or {} columns)", self.tables, self.columns)
    }
}
