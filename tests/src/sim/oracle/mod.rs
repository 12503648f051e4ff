//! Checks the invariants of every run. The oracle shares no code with the consensus crate: it has its own quorum
//! arithmetic, its own message decoder and its own record of everything that honest nodes sent.

mod arithmetic;
mod chain;
mod votes;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use consensus::Verifier;
use ledger_types::{BlockHeader, BlockId, ValidatorId, VoteKey};

pub(crate) use arithmetic::{Arithmetic, tolerated};

use self::votes::Past;
use self::wire::{Header, Place};

/// What the oracle needs to know about a scenario.
pub(super) struct Terms {
    pub(super) shape: Vec<usize>,
    pub(super) places: Vec<ValidatorId>,
    pub(super) keys: Vec<VoteKey>,
    pub(super) verifier: Arc<dyn Verifier>,
    pub(super) genesis: BlockHeader,
    /// All nodes that are faulty at any time, one bit per node.
    pub(super) liars: u64,
    /// Whether there are so many that forks are expected.
    pub(super) is_beyond: bool,
}

pub(super) struct Oracle {
    arithmetic: Arithmetic,
    places: Vec<Place>,
    keys: Vec<VoteKey>,
    verifier: Arc<dyn Verifier>,
    network: [u8; 32],
    cfg_hash: [u8; 32],
    liars: u64,
    is_beyond: bool,
    pasts: Vec<Past>,
    /// Every proposed block.
    headers: BTreeMap<BlockId, Header>,
    /// The blocks that were already too old for a vote when they were first proposed.
    backdated: BTreeSet<BlockId>,
    /// The leader whose block honest nodes notarized in a view.
    leaders: BTreeMap<u64, Place>,
    entered: u64,
    /// Votes of honest nodes, one bit per node.
    notarized: BTreeMap<(u64, BlockId), u64>,
    finalized: BTreeMap<(u64, BlockId), u64>,
    nullified: BTreeMap<u64, Vec<(u64, u64)>>,
    /// The chain by height, as first committed by an honest node.
    chain: Vec<BlockId>,
    /// The height of every honest node's committed head.
    heads: Vec<usize>,
    /// For each node, the heights that it committed without a body in its vote store. Those bodies came in a RUN, and
    /// are requested again after a power loss.
    fetched: Vec<BTreeSet<usize>>,
    violation: Option<String>,
    /// Commits that contradict the chain. Possible only beyond the fault bounds.
    forks: u64,
}

impl Oracle {
    /// Knows only genesis.
    pub(super) fn new(terms: Terms) -> Self {
        let Terms { shape, places, keys, verifier, genesis, liars, is_beyond } = terms;
        let (id, header) = (genesis.id(), &genesis);
        let header =
            Header { view: 0, height: 0, parent: header.parent, proposer: (0, 0), time_ms: header.time_ms };
        Self {
            arithmetic: Arithmetic::new(&shape),
            places: places.iter().map(|place| (place.cluster, place.node)).collect(),
            keys,
            verifier,
            network: genesis.network_id.0,
            cfg_hash: genesis.cfg_hash.0,
            liars,
            is_beyond,
            pasts: places.iter().map(|_| Past::default()).collect(),
            headers: BTreeMap::from([(id, header)]),
            backdated: BTreeSet::new(),
            leaders: BTreeMap::new(),
            entered: 0,
            notarized: BTreeMap::new(),
            finalized: BTreeMap::new(),
            nullified: BTreeMap::new(),
            chain: vec![id],
            heads: vec![0; places.len()],
            fetched: vec![BTreeSet::new(); places.len()],
            violation: None,
            forks: 0,
        }
    }

    pub(super) fn violation(&self) -> Option<&str> {
        self.violation.as_deref()
    }

    /// The number of commits by honest nodes that contradicted the chain. Above 0 only beyond the fault bounds.
    pub(super) fn forks(&self) -> u64 {
        self.forks
    }

    /// The height of the chain that honest nodes committed.
    pub(super) fn height(&self) -> u64 {
        self.chain.len() as u64 - 1
    }

    /// The highest view that any honest node entered.
    pub(super) fn entered(&self) -> u64 {
        self.entered
    }

    /// Records a violation. After a fork, which only too many faulty validators can cause, nothing is checked any more.
    pub(super) fn violate(&mut self, text: String) {
        if self.forks == 0 {
            self.violation.get_or_insert(text);
        }
    }

    fn name(&self, node: usize) -> String {
        let (cluster, node) = self.places[node];
        ValidatorId { cluster, node }.to_string()
    }
}
