//! The families whose rules run in transaction processors, as one node sees them.

use ledger_types::BatchId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scalars::{Hex, U64, words};

/// A family that the members have enabled, or for which a processor has registered with this node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct ProcessorFamily {
    /// How many of the family's batches the pool has dropped since the node started.
    pub dropped_batches: U64,
    pub enabled: Option<EnabledFamily>,
    /// Whether this node, as leader, leaves the family's batches alone because of a failure.
    pub is_resting: bool,
    pub last_failure: Option<LastFailure>,
    /// Unless the family is enabled, this is whatever a processor sent.
    pub name: String,
    /// How many blocks a quorum has confirmed against this node's processor since the node started.
    #[serde(default)]
    pub outvoted_blocks: U64,
    pub registered: Vec<RegisteredVersion>,
    pub state: ProcessorState,
    /// The versions that this node needs, but for which no processor answers.
    pub unserved_versions: Vec<String>,
    pub waiting_batches: usize,
}

/// The family's setting `dgt.processor.NAME`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct EnabledFamily {
    pub is_paused: bool,
    pub versions: Vec<String>,
    /// The address prefixes under which the family may change the state.
    pub writes: Vec<String>,
}

/// The processors that have registered for one version of a family. The texts are whatever they sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct RegisteredVersion {
    pub connections: usize,
    /// False while every connection owes an answer that is overdue.
    pub is_answering: bool,
    pub namespaces: Vec<String>,
    pub version: String,
}

/// The last time that this node's processor gave no verdict on a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct LastFailure {
    #[schemars(with = "Hex<128>")]
    pub batch_id: BatchId,
    /// It may contain a processor's text.
    pub cause: String,
    /// By the node's clock, in milliseconds since 1970.
    pub time_ms: U64,
}

words! {
    /// How a family fares on a node, in one word.
    ProcessorState {
        /// A processor answers for each version.
        Serving = "serving",
        /// A processor answers for each version, but the family rests after a failure.
        Resting = "resting",
        /// Some version has no processor that answers.
        Unserved = "unserved",
        /// A quorum has confirmed a block that this node's processor contradicts.
        Outvoted = "outvoted" as 8,
        /// The members have paused the family, so its transactions are rejected.
        Paused = "paused" as 3,
        /// The node only replays blocks, for which it needs no processor.
        Replayed = "replayed",
        /// A processor has registered, but the members have not enabled the family.
        NotEnabled = "not_enabled",
        /// The node runs the family itself, and the processor stays idle.
        BuiltIn = "built_in",
    } else Other
}
