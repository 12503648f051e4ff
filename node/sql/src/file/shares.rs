//! Determines the member to which each container counts, and the size of a member's share. See `admission`.
//!
//! A container counts to its owner's member. Keys without a present member count as one more member. This matters only
//! while a container waits for a table, so nothing is looked up before then.

use ledger::Reader;
use ledger::reader::Membership;
use rusqlite::Connection;
use txfamilies::container::DefinitionSlot;

use super::error::FileError;
use super::update::{TableLimits, weight};

/// Stands for the keys without a member in the column `_containers.member`.
const NO_MEMBER: &str = "";
/// An owner may be enrolled later, and a member may leave. So all containers are reviewed at this interval of block time.
const REVIEW_INTERVAL_MS: u64 = 600_000;

/// A number of tables, and of their columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Room {
    pub(super) tables: usize,
    pub(super) columns: usize,
}

impl Room {
    pub(super) fn contains(self, other: Self) -> bool {
        other.tables <= self.tables && other.columns <= self.columns
    }

    pub(super) fn plus(self, tables: usize, columns: usize) -> Self {
        Self { tables: self.tables + tables, columns: self.columns + columns }
    }

    /// Reads a count and a sum.
    pub(super) fn read(row: &rusqlite::Row<'_>) -> rusqlite::Result<Self> {
        Ok(Self { tables: row.get::<_, u32>(0)? as usize, columns: row.get::<_, u32>(1)? as usize })
    }
}

#[derive(Default)]
pub(super) struct Shares {
    membership: Membership,
    /// The `rowid` after which the running review continues.
    review_after: Option<i64>,
    /// The block time at which the next review begins. The first is due at once.
    review_due_ms: u64,
}

impl Shares {
    /// The values of `_containers.member` that have a share.
    pub(super) fn members(&self) -> impl Iterator<Item = String> {
        self.membership.voters().0.iter().map(ToString::to_string).chain([NO_MEMBER.to_owned()])
    }

    pub(super) fn share(&self, limits: TableLimits) -> Room {
        let count = self.membership.voters().0.len() + 1;
        Room { tables: limits.tables / count, columns: limits.columns / count }
    }

    pub(super) fn is_reviewing(&self) -> bool {
        self.review_after.is_some()
    }

    /// Records the members of about `portion` containers. Returns whether every container has one now.
    pub(super) fn assign(
        &mut self,
        db: &Connection,
        reader: &Reader,
        time_ms: u64,
        portion: usize,
    ) -> Result<bool, FileError> {
        if !self.membership.advance(reader)? {
            return Ok(false);
        }
        if self.review_after.is_none() && time_ms >= self.review_due_ms {
            self.review_after = Some(0);
        }
        if let Some(after) = self.review_after {
            let sql = "SELECT rowid, definition FROM _containers WHERE rowid > ? ORDER BY rowid";
            self.review_after = self.assign_selected(db, reader, (sql, after), portion.div_ceil(10))?;
            self.review_due_ms = time_ms.saturating_add(REVIEW_INTERVAL_MS);
        }
        let sql = "SELECT rowid, definition FROM _containers INDEXED BY _by_member WHERE member IS NULL AND rowid > ?";
        Ok(self.assign_selected(db, reader, (sql, 0), portion)?.is_none())
    }

    /// Returns the last `rowid` that was handled, unless the query has no further row.
    fn assign_selected(
        &self,
        db: &Connection,
        reader: &Reader,
        (sql, after): (&'static str, i64),
        portion: usize,
    ) -> Result<Option<i64>, FileError> {
        let mut select = db.prepare_cached(sql)?;
        let mut rows = select.query([after])?;
        let (mut owners, mut work) = (Vec::new(), 0);
        while work < portion
            && let Some(row) = rows.next()?
        {
            let stored: Vec<u8> = row.get(1)?;
            work += weight(&stored);
            if let DefinitionSlot::Live(definition) =
                DefinitionSlot::decode(&stored).map_err(FileError::InvalidData)?
            {
                owners.push((row.get::<_, i64>(0)?, definition.owner));
            }
        }
        let has_more = work >= portion && rows.next()?.is_some();
        drop(rows);
        let mut update =
            db.prepare_cached("UPDATE _containers SET member = ?1 WHERE rowid = ?2 AND member IS NOT ?1")?;
        for run in owners.chunk_by(|(_, one), (_, other)| one == other) {
            let member = self.membership.member_of(reader, &run[0].1)?;
            let member = member.filter(|id| self.membership.voters().0.contains(id));
            let member = member.map_or_else(|| NO_MEMBER.to_owned(), |id| id.to_string());
            run.iter().try_for_each(|(rowid, _)| update.execute((&member, rowid)).map(drop))?;
        }
        Ok(owners.last().filter(|_| has_more).map(|(rowid, _)| *rowid))
    }
}
