//! The parameters with which a core is started.

use std::sync::Arc;

use ledger_types::ValidatorId;

use crate::committee::Committee;
use crate::guard::Start;

/// The parameters of the network and of this node. All nodes must agree on `committee`, and on `timing` except for
/// `block_interval_ms` and the number in `linger_ms`.
#[derive(Clone, Debug)]
pub struct Params {
    pub committee: Arc<Committee>,
    /// This node's seat in the committee.
    pub own: ValidatorId,
    pub timing: Timing,
    /// The result of the startup check: how far the vote store can be trusted.
    pub start: Start,
}

/// Delays, in milliseconds, and the ways of sending. They affect how quickly views advance, but never safety.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// The initial estimate of the message delay between connected nodes.
    pub delta_ms: u64,
    /// The upper limit of the message delay estimate.
    pub delta_max_ms: u64,
    /// The time allowed for executing a block.
    pub execution_ms: u64,
    /// How long a leader waits for its processors on one batch. 0 unless the head has an external family that is not
    /// paused.
    pub processor_ms: u64,
    /// How far a proposal's time may be ahead of this node's clock.
    pub drift_ms: u64,
    /// The longest that this node, as leader, lingers in a view for more batches (SPEC 3.20). `None` unless the
    /// head has `Rule::Lingering`, without which the peers' timers do not allow for it.
    pub linger_ms: Option<u64>,
    /// The minimum interval between blocks that this node keeps by lingering. 0 for none.
    pub block_interval_ms: u64,
    /// Whether arbitrators carry proposals and votes between clusters (SPEC 3.17). Needs `Rule::Relaying`.
    pub relays: bool,
    /// Whether final blocks are fetched in compact runs, from several peers at once (SPEC 3.11). Peers answer
    /// both kinds of request, whatever their own value is.
    pub compacts: bool,
}

impl Timing {
    /// Defaults for nodes at one site.
    pub const LAN: Self = Self {
        delta_ms: 50,
        delta_max_ms: 1_000,
        execution_ms: 150,
        processor_ms: 0,
        drift_ms: 500,
        linger_ms: None,
        block_interval_ms: 90,
        relays: false,
        compacts: false,
    };
    /// Defaults for nodes that are far apart.
    pub const WAN: Self = Self { delta_ms: 250, delta_max_ms: 2_000, ..Self::LAN };

    /// Whether checks may fail for a long time although all nodes are honest and connected.
    pub(crate) fn has_processors(self) -> bool {
        self.processor_ms > 0
    }
}
