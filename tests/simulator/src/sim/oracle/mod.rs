//! Checks the invariants of every run. The oracle shares no code with the consensus crate: it has its own quorum
//! arithmetic, its own message decoder and its own record of everything that honest nodes sent.

mod arithmetic;
mod chain;
mod epochs;
mod gauge;
mod tally;
mod votes;
mod wire;

use std::collections::BTreeSet;

use ledger_types::{BlockId, ValidatorId};

pub(crate) use arithmetic::{Arithmetic, tolerated};
pub(super) use gauge::Gauge;
pub(super) use tally::{Tally, Terms};
pub(super) use wire::open_frame;

pub(super) struct Oracle {
    places: Vec<ValidatorId>,
    is_beyond: bool,
    /// One tally for each epoch that has begun.
    tallies: Vec<Tally>,
    /// The height to which the network was last rolled back.
    origin: u64,
    /// For each height, the first block that an honest node committed there.
    chain: Vec<BlockId>,
    /// The height of each honest node's committed head.
    heads: Vec<usize>,
    /// For each node, the heights of the blocks that it committed without a body in its vote store. These bodies
    /// arrived in a RUN message, and the node requests them again after a power loss.
    fetched: Vec<BTreeSet<usize>>,
    violation: Option<String>,
    /// The number of commits that contradict the chain. They can occur only if the fault bounds are exceeded.
    forks: u64,
}

impl Oracle {
    /// Creates an oracle whose chain contains only the genesis block.
    pub(super) fn new(places: &[ValidatorId], genesis: BlockId, is_beyond: bool) -> Self {
        Self {
            places: places.to_vec(),
            is_beyond,
            tallies: Vec::new(),
            origin: 0,
            chain: vec![genesis],
            heads: vec![0; places.len()],
            fetched: vec![BTreeSet::new(); places.len()],
            violation: None,
            forks: 0,
        }
    }

    pub(super) fn begin_epoch(&mut self, terms: Terms<'_>) {
        self.tallies.push(Tally::new(terms, &self.places, self.is_beyond));
    }

    /// Discards all votes, and the blocks above `height`. The caller must call `begin_epoch` again for each remaining
    /// epoch.
    pub(super) fn roll_back(&mut self, height: u64) {
        self.origin = height;
        self.chain.truncate(height as usize + 1);
        self.heads.fill(0);
        self.tallies.clear();
    }

    /// Calls `check` with the tally of an epoch, and reports any violation that it finds.
    pub(super) fn check(&mut self, epoch: u64, check: impl FnOnce(&mut Tally)) {
        let Some(tally) = self.tallies.get_mut(epoch as usize) else {
            return self.violate(format!("E4: epoch {epoch} is in use before its boundary is final"));
        };
        check(tally);
        if let Some(text) = tally.violation.take() {
            self.violate(text);
        }
    }

    pub(super) fn violation(&self) -> Option<&str> {
        self.violation.as_deref()
    }

    /// The number of times that an honest node committed a block that conflicts with the chain. Always 0 while the
    /// faults stay within the tolerated bounds.
    pub(super) fn forks(&self) -> u64 {
        self.forks
    }

    /// The height of the chain that honest nodes committed.
    pub(super) fn height(&self) -> u64 {
        self.chain.len() as u64 - 1
    }

    /// The highest view that any honest node entered in the newest epoch.
    pub(super) fn entered(&self) -> u64 {
        self.tallies.last().map_or(0, |tally| tally.entered)
    }

    /// Records a violation, unless the chain has forked because too many validators are faulty. After such a fork the
    /// protocol guarantees nothing.
    pub(super) fn violate(&mut self, text: String) {
        if self.forks == 0 {
            self.violation.get_or_insert(text);
        }
    }

    fn name(&self, node: usize) -> String {
        self.places[node].to_string()
    }
}
