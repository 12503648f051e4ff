//! The records written in a turn (the handling of one input), and the values that must wait until those records are
//! durable.
//!
//! Every signature that needs a record is created inside an [`Unsynced`]. Opening an `Unsynced` requires a [`Synced`]
//! that covers the record. A `Synced` covers only what the shell has confirmed with a `Persisted` input. The types
//! therefore prevent a vote from being sent before it is durable (SPEC 3.5 V5).

use crate::record::{Change, Record, RecordKey};

/// The sequence number of a `Persist` effect. Numbering restarts at 1 whenever the core starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PersistId(pub u64);

/// A value that must not be used before a `Persist` is complete.
#[derive(Debug)]
#[must_use]
pub(crate) struct Unsynced<T> {
    value: T,
    needs: PersistId,
}

impl<T> Unsynced<T> {
    /// Returns the value, or `self` if its `Persist` is not complete yet.
    pub(crate) fn open(self, synced: &Synced) -> Result<T, Self> {
        if self.needs <= synced.0 { Ok(self.value) } else { Err(self) }
    }

    /// Applies a predicate to the value without releasing it.
    pub(crate) fn is(&self, kind: impl FnOnce(&T) -> bool) -> bool {
        kind(&self.value)
    }

    /// Transforms the value. The result depends on the same `Persist` as the original.
    pub(crate) fn map<U>(self, change: impl FnOnce(T) -> U) -> Unsynced<U> {
        Unsynced { value: change(self.value), needs: self.needs }
    }
}

/// Proof that a given `Persist` and all earlier ones are durable.
#[derive(Debug)]
pub(crate) struct Synced(PersistId);

/// The changes of the current turn.
#[derive(Debug, Default)]
pub(crate) struct Journal {
    changes: Vec<Change>,
    last_closed: u64,
    synced: u64,
}

impl Journal {
    /// Adds a record to this turn's `Persist`.
    pub(crate) fn put(&mut self, record: Record) {
        self.changes.push(Change::Put(record));
    }

    /// Adds the deletion of a record to this turn's `Persist`.
    pub(crate) fn delete(&mut self, key: RecordKey) {
        self.changes.push(Change::Delete(key));
    }

    /// Wraps a value so that it cannot be used until all changes so far are durable, including this turn's.
    pub(crate) fn hold<T>(&self, value: T) -> Unsynced<T> {
        let open = u64::from(!self.changes.is_empty());
        Unsynced { value, needs: PersistId(self.last_closed + open) }
    }

    /// Ends the turn. Returns the id and the changes for the turn's `Persist`, or `None` if nothing changed.
    pub(crate) fn close_turn(&mut self) -> Option<(PersistId, Vec<Change>)> {
        if self.changes.is_empty() {
            return None;
        }
        self.last_closed += 1;
        Some((PersistId(self.last_closed), std::mem::take(&mut self.changes)))
    }

    /// Records that a `Persist` is complete. `id` is capped at the last id that was issued.
    pub(crate) fn on_persisted(&mut self, id: PersistId) {
        self.synced = self.synced.max(id.0.min(self.last_closed));
    }

    /// Proof that everything up to the last completed `Persist` is durable.
    pub(crate) fn synced(&self) -> Synced {
        Synced(PersistId(self.synced))
    }
}
