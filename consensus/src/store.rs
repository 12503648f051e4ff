//! The interface of the vote store, and the only way to start a node from that store. The node implements the interface
//! on LMDB; the simulator implements it in memory.

use crate::guard::{Host, Incarnation, Standing, Start};
use crate::record::{Change, Record};

/// Keeps records across crashes.
pub trait VoteStore {
    type Error;

    /// Reads all live records (see [`crate::record::ARCHIVE_TAG`]) and the keys of damaged ones.
    ///
    /// # Errors
    /// When the store cannot be read at all. A damaged record is not an error.
    fn load(&self) -> Result<LoadedRecords, Self::Error>;

    /// Writes changes in one transaction. They are durable when this returns; until then none of them is.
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

/// The operator's statement about the vote store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Operator {
    #[default]
    Silent,
    /// Votes may be missing: the store was restored or is damaged.
    Restored,
    /// The store has all votes, whatever the evidence says. If that is wrong, this node may equivocate.
    Trusts,
}

/// Starts a new incarnation, loads the vote store and decides how far it can be trusted. When this returns, the new
/// incarnation is durable in the store. The caller must then write it to `vote-generation`, and only after that
/// restore a core.
pub fn begin<S: VoteStore>(
    store: &mut S,
    host: &Host,
    operator: Operator,
) -> Result<(Start, LoadedRecords), S::Error> {
    let mut loaded = store.load()?;
    let stored = loaded.records.iter().find_map(|record| match record {
        Record::Incarnation(incarnation) => Some(*incarnation),
        _ => None,
    });
    let has_votes = loaded.records.iter().any(|record| !matches!(record, Record::Incarnation(_)));
    let mut start = Start::new(stored, has_votes, host);
    match operator {
        Operator::Silent if !loaded.damaged.is_empty() => start.standing = Standing::Observer,
        Operator::Silent => {}
        Operator::Restored => start.standing = Standing::Old,
        Operator::Trusts => start.standing = Standing::Trusted,
    }
    // After an `Unproven` start, keep the store's counter one ahead of `vote-generation`. The next start is then
    // `Unproven` too, unless the rollback guard records a result first.
    let ahead = u64::from(start.standing == Standing::Unproven);
    let counter = start.current.counter.saturating_add(ahead);
    let mut changes = Vec::new();
    if operator != Operator::Silent {
        // The operator has acknowledged the damage. Delete these records, or later starts would report it again.
        changes.extend(loaded.damaged.iter().cloned().map(Change::Discard));
    }
    // Must come after the removals: the damaged record may be the incarnation itself.
    changes.push(Change::Put(Record::Incarnation(Incarnation { counter, ..start.current })));
    match start.standing {
        // Later writes may replace the damaged records and hide the damage. This record keeps the rollback
        // guard active across restarts.
        Standing::Observer | Standing::Old => {
            changes.push(Change::Put(Record::Guard { epoch: host.epoch, bound: None }));
        }
        Standing::Trusted => {
            let guards = loaded.records.extract_if(.., |record| matches!(record, Record::Guard { .. }));
            changes.extend(guards.map(|guard| Change::Delete(guard.key())));
        }
        Standing::Current | Standing::Unproven => {}
    }
    store.write(&changes)?;
    Ok((start, loaded))
}
