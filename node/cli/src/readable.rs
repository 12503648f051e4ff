//! Adds human-readable fields to JSON documents: times in UTC, and summaries of payloads and state values.

use anyhow::{Result, ensure};
use ledger_types::Address;
use ledger_types::receipt::Event;
use serde_json::Value;
use txfamilies::{dec, describe};

use super::item::{bytes_at, text_at};
use crate::commands::receipt::ReceiptSource;
use dgt::clock::utc;

/// The name of the field that holds the summary of a payload or a state value.
pub(super) const SUMMARY: &str = "summary";
/// The name of the field that holds a block's time.
pub(super) const TIME: &str = "time";
/// The name of the field that says whether a command of the family dec was executed.
pub(super) const OUTCOME: &str = "outcome";

/// Adds the time, summary and outcome fields to committed blocks, batches or transactions, and to everything nested in
/// them.
pub(super) fn annotate(documents: &mut [Value], source: &dyn ReceiptSource) -> Result<()> {
    let mut commands = Vec::new();
    documents.iter_mut().for_each(|document| annotate_by_payload(document, &mut commands));
    let ids =
        commands.iter().map(|(transaction, _)| text_at(transaction, "/header_signature").map(str::to_owned));
    let receipts = source.receipts(&ids.collect::<Result<Vec<_>>>()?)?;
    ensure!(receipts.len() == commands.len(), "/receipts: the response lacks a receipt");
    for ((transaction, command), receipt) in commands.into_iter().zip(&receipts) {
        add_outcome(transaction, &command, tally_of(receipt));
    }
    Ok(())
}

/// Leaves the transactions whose receipts are needed in `undecided`.
fn annotate_by_payload<'a>(document: &'a mut Value, undecided: &mut Vec<(&'a mut Value, dec::Payload)>) {
    if let Some(time) = time_of(document) {
        document[TIME] = time.into();
    }
    match document.get("header").and_then(|header| dec_command(header, document)) {
        Some(command) if command.may_be_approval() => return undecided.push((document, command)),
        Some(command) => add_outcome(document, &command, None),
        None => {
            if let Some(summary) = summary_of(document) {
                document[SUMMARY] = summary.into();
            }
        }
    }
    let fields = document.as_object_mut().into_iter().flatten();
    let parts = fields.filter(|(name, _)| ["batches", "transactions"].contains(&name.as_str()));
    for part in parts.filter_map(|(_, parts)| parts.as_array_mut()).flatten() {
        annotate_by_payload(part, undecided);
    }
}

/// The command in a transaction's payload, if `header` names the family dec.
pub(super) fn dec_command(header: &Value, transaction: &Value) -> Option<dec::Payload> {
    let (family, version) = (header["family_name"].as_str()?, header["family_version"].as_str()?);
    describe::dec_command(family, version, &bytes_at(transaction, "/payload").ok()?)
}

pub(super) fn add_outcome(transaction: &mut Value, command: &dec::Payload, tally: Option<dec::Tally>) {
    transaction[SUMMARY] = command.summary(tally).into();
    transaction[OUTCOME] = command.outcome(tally).into();
}

/// The approvals so far, if the receipt is that of an approval that executed nothing.
pub(super) fn tally_of(receipt: &Value) -> Option<dec::Tally> {
    events_of(receipt).iter().find_map(dec::Tally::of_event)
}

/// The events of a receipt, without their data.
pub(super) fn events_of(receipt: &Value) -> Vec<Event> {
    let text = |item: &Value, name: &str| item[name].as_str().unwrap_or_default().to_owned();
    let events = receipt["events"].as_array().into_iter().flatten().map(|event| {
        let attributes = event["attributes"].as_array().into_iter().flatten();
        Event {
            event_type: text(event, "event_type"),
            attributes: attributes.map(|pair| (text(pair, "key"), text(pair, "value"))).collect(),
            data: bytes::Bytes::new(),
        }
    });
    events.collect()
}

/// A block's time in UTC, or `None` if the node runs an older version that does not report the time.
pub(super) fn time_of(block: &Value) -> Option<String> {
    block.get("time_ms")?.as_str()?.parse().ok().map(utc)
}

/// What a transaction asks for, if its family is known.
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
