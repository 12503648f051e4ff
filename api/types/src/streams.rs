//! The messages of `/subscriptions` and the events of `/events`.

use ledger_types::{Address, BlockId, Hash};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::chain::ChangeKind;
use crate::scalars::{Base64, Hex, U64};

/// A client's message on the WebSocket. Its fields are plain text, because the node's errors depend on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct SubscriptionRequest {
    /// `subscribe`, `unsubscribe` or `get_block_deltas`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
    /// The block for `get_block_deltas`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub block_id: Option<String>,
    /// If this is absent or `null`, the subscription covers all addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address_prefixes: Option<Vec<String>>,
}

/// A node's message on the WebSocket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum SubscriptionMessage {
    Delta(StateDelta),
    Error { error: String },
    Warning { warning: String },
}

/// A block's state changes, newest first. Only the last change to each address is included.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct StateDelta {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub previous_block_id: String,
    pub state_changes: Vec<DeltaChange>,
}

/// A change in a delta.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct DeltaChange {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    #[serde(rename = "type")]
    pub kind: ChangeKind,
    /// The new value. Empty if the change is a deletion.
    pub value: Base64,
}

/// The `block-commit` event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct BlockCommit {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub previous_block_id: String,
    #[schemars(with = "Hex<64>")]
    pub state_root_hash: Hash,
}
