//! The columns and rows of a CSV export.

use anyhow::Result;
use serde_json::Value;

use super::choices::What;
use super::list;
use crate::item::{cell_at, count_of};
use crate::output::{Cell, Column, Row};
use crate::readable::{OUTCOME, SUMMARY, TIME};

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

pub(super) fn block(block: &Value) -> Result<Row> {
    let batches = list(block, "batches");
    Ok(vec![
        cell_at(block, "/header/block_num")?,
        cell_at(block, "/header_signature")?,
        cell_at(block, "/header/previous_block_id")?,
        cell_at(block, "/header/state_root_hash")?,
        cell_at(block, "/header/signer_public_key")?,
        Cell::Number(batches.len() as u64),
        Cell::Number(batches.iter().map(|batch| count_of(batch, "transactions")).sum()),
        text_of(block, TIME),
    ])
}

/// Reads a text field that may be missing: older nodes do not report times, and not every payload has a summary.
fn text_of(item: &Value, name: &str) -> Cell {
    Cell::Text(item[name].as_str().unwrap_or_default().to_owned())
}

pub(super) fn batch(batch: &Value) -> Result<Row> {
    Ok(vec![
        cell_at(batch, "/block_num")?,
        cell_at(batch, "/header_signature")?,
        cell_at(batch, "/header/signer_public_key")?,
        Cell::Number(count_of(batch, "transactions")),
        text_of(batch, TIME),
    ])
}

pub(super) fn transaction(batch: &Value, transaction: &Value) -> Result<Row> {
    Ok(vec![
        cell_at(transaction, "/block_num")?,
        cell_at(batch, "/header_signature")?,
        cell_at(transaction, "/header_signature")?,
        cell_at(transaction, "/header/family_name")?,
        cell_at(transaction, "/header/family_version")?,
        cell_at(transaction, "/header/signer_public_key")?,
        // Bytes stay in base64, as in JSON.
        cell_at(transaction, "/payload")?,
        text_of(transaction, TIME),
        text_of(transaction, SUMMARY),
        text_of(transaction, OUTCOME),
    ])
}

pub(super) fn state(value: &Value) -> Result<Row> {
    Ok(vec![cell_at(value, "/address")?, cell_at(value, "/data")?, text_of(value, SUMMARY)])
}

pub(super) fn receipt(receipt: &Value) -> Result<Row> {
    Ok(vec![
        cell_at(receipt, "/block_num")?,
        cell_at(receipt, "/id")?,
        Cell::Number(count_of(receipt, "state_changes")),
        Cell::Number(count_of(receipt, "events")),
        Cell::Number(count_of(receipt, "data")),
        text_of(receipt, TIME),
    ])
}
