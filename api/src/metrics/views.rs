//! Records the times at which each recent view's proposal, votes and certificates arrived at this node.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use ledger_types::certificate::VoteKind;
use ledger_types::{BlockId, ValidatorId};
use parking_lot::Mutex;

/// How many views are kept.
const VIEWS: usize = 256;

#[derive(Clone, Debug)]
pub struct ViewRecord {
    pub(crate) epoch: u64,
    pub(crate) view: u64,
    pub leader: ValidatorId,
    /// Empty unless the network relays.
    pub arbitrators: Vec<ValidatorId>,
    /// The height and id of the view's block.
    pub block: Option<(u64, BlockId)>,
    pub proposed: Option<Instant>,
    /// The time at which this node first had NOTARIZE votes from a quorum of the leader's cluster.
    pub certified: Option<Instant>,
    pub notarized: Option<Instant>,
    pub finalized: Option<Instant>,
    pub nullified: Option<Instant>,
    /// When each validator's NOTARIZE, FINALIZE and NULLIFY arrived.
    pub(crate) votes: BTreeMap<ValidatorId, [Option<Instant>; 3]>,
}

impl ViewRecord {
    pub fn new(
        epoch: u64,
        view: u64,
        leader: ValidatorId,
        validators: impl Iterator<Item = ValidatorId>,
    ) -> Self {
        let votes = validators.map(|validator| (validator, [None; 3])).collect();
        Self {
            epoch,
            view,
            leader,
            arbitrators: Vec::new(),
            block: None,
            proposed: None,
            certified: None,
            notarized: None,
            finalized: None,
            nullified: None,
            votes,
        }
    }

    /// Records when a vote arrived. Duplicates are ignored.
    pub fn vote(&mut self, signer: ValidatorId, kind: VoteKind, at: Instant) {
        let Some([notarize, finalize, nullify]) = self.votes.get_mut(&signer) else { return };
        let arrival = match kind {
            VoteKind::Notarize => notarize,
            VoteKind::Finalize => finalize,
            VoteKind::Nullify => nullify,
        };
        arrival.get_or_insert(at);
    }

    /// How many validators of the leader's cluster have voted NOTARIZE.
    pub fn cluster_votes(&self) -> usize {
        let cluster = self.votes.iter().filter(|(signer, _)| signer.cluster == self.leader.cluster);
        cluster.filter(|(_, [notarize, ..])| notarize.is_some()).count()
    }

    /// When the proposal arrived or, if none did, when the first vote arrived.
    pub(crate) fn began(&self) -> Option<Instant> {
        self.proposed.or_else(|| self.votes.values().flatten().flatten().min().copied())
    }

    /// The time from the proposal until its block was final.
    pub(crate) fn finality(&self) -> Option<Duration> {
        Some(self.finalized?.duration_since(self.proposed?))
    }
}

/// The records of the newest views, by epoch and view.
#[derive(Debug, Default)]
pub struct ViewLog(Mutex<BTreeMap<(u64, u64), ViewRecord>>);

impl ViewLog {
    /// Applies `change` to the record of a view. If there is no record yet, `new` creates it first.
    pub fn update(
        &self,
        epoch: u64,
        view: u64,
        new: impl FnOnce() -> ViewRecord,
        change: impl FnOnce(&mut ViewRecord),
    ) {
        let mut records = self.0.lock();
        change(records.entry((epoch, view)).or_insert_with(new));
        if records.len() > VIEWS {
            records.pop_first();
        }
    }

    /// Applies `select` to the records, newest view first, and returns up to `limit` results. The lock is released
    /// after each result so that the consensus thread is not blocked.
    pub(crate) fn newest<T>(&self, limit: usize, select: impl Fn(&ViewRecord) -> Option<T>) -> Vec<T> {
        let mut before = (u64::MAX, u64::MAX);
        let next = || {
            self.0.lock().range(..before).rev().find_map(|(key, record)| {
                before = *key;
                select(record)
            })
        };
        std::iter::from_fn(next).take(limit).collect()
    }
}
