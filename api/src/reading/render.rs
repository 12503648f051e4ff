//! Renders ledger data as the same JSON that the routes return. Used by other interfaces, such as the command line.

use bytes::Bytes;
use dgt_api_types::{Base64, StateValue};
use ledger_types::receipt::Receipt;
use ledger_types::{Address, Block, Topology};
use serde_json::Value;

use super::shapes;

/// A block with its batches and transactions, as in `/blocks`. `None` if its leader is not in the topology.
pub fn block(block: &Block, topology: &Topology) -> Option<Value> {
    serde_json::to_value(shapes::block(block.clone(), topology).ok()?).ok()
}

/// Renders a receipt in the format that `/receipts` returns.
pub fn receipt(receipt: &Receipt) -> Value {
    // Serialization fails only on non-string map keys, and a receipt has none.
    serde_json::to_value(shapes::receipt(receipt.clone())).unwrap_or_default()
}

/// A state entry, as in `/state`.
pub fn state(address: Address, value: Bytes) -> Value {
    serde_json::to_value(StateValue { address, data: Base64(value) }).unwrap_or_default()
}
