//! The columns and rows of a CSV export.

use anyhow::Result;
use dgt_client::api::{Batch, Block, Receipt, StateValue, Transaction};
use ledger_types::BatchId;
use serde_json::Value;

use super::choices::What;
use crate::connection::client::typed;
use crate::output::{Cell, Column, Row};
use crate::reading::readable::{OUTCOME, SUMMARY, TIME};

macro_rules! columns {
    ($($name:literal),+) => { &[$(Column { key: $name, heading: $name }),+] };
}

pub(super) fn columns(what: What) -> &'static [Column] {
    match what {
        What::Blocks => columns![
            "block_num",
            "block_id",
            "previous_block_id",
            "state_root_hash",
            "signer_public_key",
            "batches",
            "transactions",
            "time"
        ],
        What::Batches => columns!["block_num", "batch_id", "signer_public_key", "transactions", "time"],
        What::Transactions => columns![
            "block_num",
            "batch_id",
            "transaction_id",
            "family_name",
            "family_version",
            "signer_public_key",
            "payload",
            "time",
            "summary",
            "outcome"
        ],
        What::State => columns!["address", "data", "summary"],
        What::Receipts => columns!["block_num", "transaction_id", "state_changes", "events", "data", "time"],
    }
}

pub(super) fn block(item: &Value) -> Result<Row> {
    let Block { batches, header, header_signature, .. } = typed(item)?;
    Ok(vec![
        Cell::shown(&header.block_num),
        Cell::shown(&header_signature),
        Cell::Text(header.previous_block_id),
        Cell::shown(&header.state_root_hash),
        Cell::shown(&header.signer_public_key),
        Cell::count(batches.len()),
        Cell::count(batches.iter().map(|batch| batch.transactions.len()).sum()),
        text_of(item, TIME),
    ])
}

/// Reads a text field that the export has added. It may be missing, because not every payload has a summary.
fn text_of(item: &Value, name: &str) -> Cell {
    Cell::Text(item[name].as_str().unwrap_or_default().to_owned())
}

pub(super) fn batch(item: &Value) -> Result<Row> {
    let Batch { header, header_signature, transactions, .. } = typed(item)?;
    Ok(vec![
        text_of(item, "block_num"),
        Cell::shown(&header_signature),
        Cell::Text(header.signer_public_key),
        Cell::count(transactions.len()),
        text_of(item, TIME),
    ])
}

pub(super) fn transaction(batch: &BatchId, item: &Value) -> Result<Row> {
    let Transaction { header, header_signature, payload, .. } = typed(item)?;
    Ok(vec![
        text_of(item, "block_num"),
        Cell::shown(batch),
        Cell::shown(&header_signature),
        Cell::Text(header.family_name),
        Cell::Text(header.family_version),
        Cell::Text(header.signer_public_key),
        // Bytes stay in base64, as in JSON.
        Cell::id(&payload),
        text_of(item, TIME),
        text_of(item, SUMMARY),
        text_of(item, OUTCOME),
    ])
}

pub(super) fn state(item: &Value) -> Result<Row> {
    let StateValue { address, data } = typed(item)?;
    Ok(vec![Cell::shown(&address), Cell::id(&data), text_of(item, SUMMARY)])
}

pub(super) fn receipt(item: &Value) -> Result<Row> {
    let Receipt { data, events, id, state_changes } = typed(item)?;
    Ok(vec![
        text_of(item, "block_num"),
        Cell::shown(&id),
        Cell::count(state_changes.len()),
        Cell::count(events.len()),
        Cell::count(data.len()),
        text_of(item, TIME),
    ])
}
