//! Adds human-readable fields to JSON documents: times in UTC, and summaries of payloads and state values.

use ledger_types::Address;
use serde_json::Value;
use txfamilies::describe;

use super::item::{bytes_at, text_at};
use crate::clock::utc;

/// The name of the field that holds the summary of a payload or a state value.
pub(super) const SUMMARY: &str = "summary";
/// The name of the field that holds a block's time.
pub(super) const TIME: &str = "time";

/// Adds the time and summary fields to a block, batch or transaction, and to everything nested in it.
pub(super) fn annotate(document: &mut Value) {
    if let Some(time) = time_of(document) {
        document[TIME] = time.into();
    }
    if let Some(summary) = summary_of(document) {
        document[SUMMARY] = summary.into();
    }
    for parts in ["batches", "transactions"] {
        let parts = document.get_mut(parts).and_then(Value::as_array_mut);
        parts.into_iter().flatten().for_each(annotate);
    }
}

/// A block's time in UTC, or `None` if the node runs an older version that does not report the time.
pub(super) fn time_of(block: &Value) -> Option<String> {
    block.get("time_ms")?.as_str()?.parse().ok().map(utc)
}

/// What a transaction does, if its family is known.
pub(super) fn summary_of(transaction: &Value) -> Option<String> {
    let header = transaction.get("header")?;
    let text = |name: &str| header.get(name)?.as_str();
    let family = text("family_name")?;
    let version = text("family_version")?;
    describe::transaction(family, version, &bytes_at(transaction, "/payload").ok()?)
}

/// A human-readable description of a state value, if its family is known.
pub(super) fn summary_of_value(value: &Value) -> Option<String> {
    let address: Address = text_at(value, "/address").ok()?.parse().ok()?;
    describe::state(&address, &bytes_at(value, "/data").ok()?)
}
