//! Verifies the proof for a row of a container.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use ledger_types::{Address, BlockHeader};
use serde_json::{Value, json};

use crate::item::text_at;
use dgt::containers::{find_definition, row_claim};

/// Repeats the node's row lookup, using only the proven state values. Every row field in the response must match the
/// result of this lookup, because users may read the row directly from the response.
pub(super) fn check_row(
    answer: &Value,
    header: &BlockHeader,
    proven: &BTreeMap<Address, Option<Bytes>>,
) -> Result<Value> {
    let name = text_at(answer, "/container")?;
    let key = text_at(answer, "/key")?;
    let read =
        |address| proven.get(&address).cloned().context("the proof belongs to another container or key");
    let found = row_claim(name, key, header.time_ms, read)?;
    for (field, value) in found.as_object().into_iter().flatten() {
        ensure!(agrees(&answer[field], value), "the response field `{field}` does not match the proof");
    }
    let columns = found["columns"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let row = found["values"].as_array().map(|values| columns.zip(values.iter().cloned()).collect::<Value>());
    // Report the owner too, because anyone can create a new container with the name of a dropped one.
    let owner = find_definition(name, read)?.map(|definition| definition.owner.to_string());
    Ok(
        json!({"container": name, "key": key, "kind": "row", "owner": owner, "row": row, "status": found["status"]}),
    )
}

/// Whether two values are equal. A float such as `1.0` also matches `1`, because browsers and `jq` drop the `.0`.
fn agrees(shown: &Value, proven: &Value) -> bool {
    match (shown, proven) {
        (Value::Array(shown), Value::Array(proven)) => {
            shown.len() == proven.len()
                && shown.iter().zip(proven).all(|(shown, proven)| agrees(shown, proven))
        }
        _ if proven.is_f64() => shown.as_f64() == proven.as_f64(),
        _ => shown == proven,
    }
}
