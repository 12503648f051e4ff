//! Defines the vote store's interface and [`begin`], which is the only way to start a node from its vote store. The
//! node implements the interface on LMDB; the simulator implements it in memory.

use crate::guard::{Host, Incarnation, Standing, Start};
use crate::record::{Change, Record};

/// Storage for the records that must survive a crash.
pub trait VoteStore {
    type Error;

    /// Reads all live records, and the keys of any damaged records. A record is live if its tag is below
    /// [`crate::record::ARCHIVE_TAG`].
    ///
    /// # Errors
    /// When the store cannot be read at all. A damaged record is not an error.
    fn load(&self) -> Result<LoadedRecords, Self::Error>;

    /// Writes changes in one atomic transaction. They are durable when this method returns.
    ///
    /// # Errors
    /// When the write or the sync fails. The process must then never send anything that depends on these changes.
    fn write(&mut self, changes: &[Change]) -> Result<(), Self::Error>;
}

#[derive(Clone, Debug, Default)]
pub struct LoadedRecords {
    /// The records with a valid checksum.
    pub records: Vec<Record>,
    /// The keys of records with an invalid checksum.
    pub damaged: Vec<Vec<u8>>,
}

impl LoadedRecords {
    /// The incarnation that last used the store.
    pub fn incarnation(&self) -> Option<Incarnation> {
        self.records.iter().find_map(|record| match record {
            Record::Incarnation(incarnation) => Some(*incarnation),
            _ => None,
        })
    }
}

/// What the operator claims about the vote store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Operator {
    #[default]
    Silent,
    /// Votes may be missing: the store was restored or is damaged.
    Restored,
    /// The operator declares that the store has all votes, regardless of what the startup check finds. If this is
    /// wrong, the node may equivocate.
    Trusts,
}

/// Starts a new incarnation, loads the vote store and decides how far the store can be trusted. When this returns, the
/// new incarnation is durable in the store. The caller must then write the incarnation to `vote-generation` before it
/// restores a core.
pub fn begin<S: VoteStore>(
    store: &mut S,
    host: &Host,
    operator: Operator,
) -> Result<(Start, LoadedRecords), S::Error> {
    let mut loaded = store.load()?;
    let has_votes = loaded.records.iter().any(|record| !matches!(record, Record::Incarnation(_)));
    let mut start = Start::new(loaded.incarnation(), has_votes, host);
    match operator {
        Operator::Silent if !loaded.damaged.is_empty() => start.standing = Standing::Observer,
        Operator::Silent => {}
        Operator::Restored => start.standing = Standing::Old,
        Operator::Trusts => start.standing = Standing::Trusted,
    }
    let mut changes = Vec::new();
    if operator != Operator::Silent {
        // The operator has acknowledged the damage. Delete the damaged records, so that later starts do not report them
        // again.
        changes.extend(loaded.damaged.iter().cloned().map(Change::Discard));
    }
    // This write must come after the removals, because the incarnation record may be one of the damaged ones.
    changes.push(Change::Put(Record::Incarnation(start.to_store())));
    match start.standing {
        // Later writes may overwrite the damaged records and hide the damage. The `Guard` record ensures that the
        // rollback guard stays active after a restart.
        Standing::Observer | Standing::Old => {
            changes.push(Change::Put(Record::Guard { epoch: host.epoch, bound: None }));
        }
        Standing::Trusted => {
            let guards = loaded.records.extract_if(.., |record| matches!(record, Record::Guard { .. }));
            changes.extend(guards.map(|guard| Change::Delete(guard.key())));
        }
        Standing::Current | Standing::Copied | Standing::Unproven => {}
    }
    store.write(&changes)?;
    Ok((start, loaded))
}
