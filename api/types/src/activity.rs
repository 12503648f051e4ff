//! Consensus and throughput, as one node observed them.

use std::collections::BTreeMap;

use ledger_types::BlockId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::chain::Vertex;
use crate::scalars::{Hex, U64, words};

/// The timeline of a view. Times are relative to the arrival of the proposal, or of the first vote if no proposal
/// arrived.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct View {
    /// The validators that carried the votes between clusters, as this node saw them. Absent unless the network relays.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub arbitrators: Vec<String>,
    #[schemars(with = "Option<Hex<128>>")]
    pub block_id: Option<BlockId>,
    pub block_num: Option<U64>,
    pub certified_ms: Option<f64>,
    pub epoch: U64,
    pub final_ms: Option<f64>,
    pub leader: String,
    pub notarized_ms: Option<f64>,
    pub nullified_ms: Option<f64>,
    pub outcome: ViewOutcome,
    pub view: U64,
    /// The times of each validator's NOTARIZE, FINALIZE and NULLIFY.
    pub votes: BTreeMap<String, [Option<f64>; 3]>,
}

words! {
    /// How far a view has come.
    ViewOutcome {
        Open = "OPEN",
        Notarized = "NOTARIZED",
        Final = "FINAL",
        Nullified = "NULLIFIED",
    } else Other
}

/// Throughput and latency in consecutive intervals, oldest first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Speed {
    pub interval_seconds: u64,
    pub intervals: Vec<Interval>,
}

/// The transactions committed in an interval, and the time from a block's proposal to its finality.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Interval {
    pub longest_ms: Option<f64>,
    pub mean_ms: Option<f64>,
    pub transactions: u64,
}

/// The `blocks` event of `/live`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LiveBlocks {
    pub blocks: Vec<TimedVertex>,
    pub finality_ms: Percentiles,
    pub transactions_total: U64,
}

/// A block, and the time from its proposal to its finality.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct TimedVertex {
    pub final_ms: Option<f64>,
    #[serde(flatten)]
    pub vertex: Vertex,
}

/// The median and the 99th percentile.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Percentiles {
    pub p50: Option<f64>,
    pub p99: Option<f64>,
}
