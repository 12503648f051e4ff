//! Adds human-readable fields to JSON documents: times in UTC, and summaries of payloads and state values.

use anyhow::{Result, bail, ensure};
pub(crate) use api::order_shape;
use dgt_client::api::{Order, Receipt, Transaction, U64};
use ledger_types::TransactionId;
use ledger_types::receipt::{self, Event};
use serde_json::{Value, json};
use txfamilies::{dec, describe};

use crate::connection::client::{Connection, typed};
use dgt::clock::utc;

/// The name of the field that holds the summary of a payload or a state value.
pub(crate) const SUMMARY: &str = "summary";
/// The name of the field that holds a block's time.
pub(crate) const TIME: &str = "time";
/// The name of the field that says whether a command of the family dec was executed.
pub(crate) const OUTCOME: &str = "outcome";
/// Receipts per request.
const RECEIPTS: usize = 20;

pub(crate) trait ReceiptSource {
    /// The receipts of committed transactions, in the order of `ids`.
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>>;
}

impl ReceiptSource for Connection {
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>> {
        let mut receipts = Vec::new();
        for some in ids.chunks(RECEIPTS) {
            match self.data::<Vec<Value>>("/receipts", &[("id", &some.join(","))]) {
                Ok(found) => receipts.extend(found),
                // Together, several large receipts may exceed the response size limit, so request them one at a time.
                Err(_) if some.len() > 1 => {
                    for id in some {
                        receipts.extend(self.receipts(std::slice::from_ref(id))?);
                    }
                }
                Err(error) => return Err(error),
            }
        }
        Ok(receipts)
    }
}

/// Adds the time, summary and outcome fields to committed blocks, batches or transactions, and to everything nested in
/// them.
pub(crate) fn annotate(documents: &mut [Value], source: &dyn ReceiptSource) -> Result<()> {
    let mut commands = Vec::new();
    documents.iter_mut().for_each(|document| annotate_by_payload(document, &mut commands));
    let receipts = source.receipts(&Vec::from_iter(commands.iter().map(|(_, id, _)| id.clone())))?;
    ensure!(receipts.len() == commands.len(), "/receipts: the response is missing a receipt");
    for ((transaction, _, command), receipt) in commands.into_iter().zip(&receipts) {
        add_outcome(transaction, &command, tally_of(&events_of(typed(receipt)?)));
    }
    Ok(())
}

/// Leaves the transactions whose receipts are needed, with their ids, in `undecided`.
fn annotate_by_payload<'a>(
    document: &'a mut Value,
    undecided: &mut Vec<(&'a mut Value, String, dec::Ticket)>,
) {
    if let Some(time) = time_of(document) {
        document[TIME] = time.into();
    }
    if let Some(transaction) = document.get("payload").and_then(|_| typed::<Transaction>(document).ok()) {
        let Transaction { header, header_signature: id, payload, .. } = &transaction;
        match dec::Ticket::decode(&header.family_name, &header.family_version, &payload.0) {
            Some(command) if command.may_be_approval() => undecided.push((document, id.to_string(), command)),
            Some(command) => add_outcome(document, &command, None),
            None => {
                if let Some(summary) = summary_of(&transaction) {
                    document[SUMMARY] = summary.into();
                }
            }
        }
        return;
    }
    let fields = document.as_object_mut().into_iter().flatten();
    let parts = fields.filter(|(name, _)| ["batches", "transactions"].contains(&name.as_str()));
    for part in parts.filter_map(|(_, parts)| parts.as_array_mut()).flatten() {
        annotate_by_payload(part, undecided);
    }
}

pub(crate) fn add_outcome(transaction: &mut Value, command: &dec::Ticket, tally: Option<dec::Tally>) {
    transaction[SUMMARY] = command.summary(tally).into();
    transaction[OUTCOME] = command.outcome(tally).into();
}

/// What a transfer id has executed. Only a payment of coins has `amount` and `to`.
pub(crate) fn execution_document(execution: &dec::Execution) -> Value {
    let dec::Execution { transaction, time_ms, instruction, approved_by } = execution;
    let mut document = json!({
        "approved_by": Value::from_iter(approved_by.iter().map(ToString::to_string)),
        "command": instruction.to_string(),
        "order": order_document(&order_shape(instruction)),
        "time": utc(*time_ms),
        "transaction": TransactionId(*transaction),
    });
    if let Some(
        dec::Command::Order(dec::Order::Pay { to, amount, .. }) | dec::Command::Payout { to, amount, .. },
    ) = instruction.command()
    {
        document["amount"] = amount.to_string().into();
        document["to"] = to.to_string().into();
    }
    if let Some(run) = instruction.run() {
        let dec::RunSummary { count, total, part, parts, .. } = run.summary();
        document["run"] = json!({"count": count, "part": part, "parts": parts, "total": total.to_string()});
    }
    document
}

/// The fields that an order's verb has. Its sentence stands beside them.
pub(crate) fn order_document(order: &Order) -> Value {
    let mut document = json!(order);
    if let Some(fields) = document.as_object_mut() {
        fields.retain(|name, value| !value.is_null() && !["encoded", "text"].contains(&name.as_str()));
        fields.extend(order.until_ms.map(|U64(until_ms)| ("until".to_owned(), utc(until_ms).into())));
    }
    document
}

/// The approvals so far, if the events are those of an approval that executed nothing.
pub(crate) fn tally_of(events: &[Event]) -> Option<dec::Tally> {
    events.iter().find_map(dec::Tally::of_event)
}

/// The events of a receipt, as the families read them.
pub(crate) fn events_of(receipt: Receipt) -> Vec<Event> {
    receipt::Receipt::from(receipt).events
}

/// A block's time in UTC, or `None` for any other document.
pub(crate) fn time_of(block: &Value) -> Option<String> {
    typed(block.get("time_ms")?).ok().map(|U64(ms)| utc(ms))
}

/// What a transaction asks for, if its family is known.
pub(crate) fn summary_of(Transaction { header, payload, .. }: &Transaction) -> Option<String> {
    describe::transaction(&header.family_name, &header.family_version, &payload.0)
}

/// Returns the field `key` of a document or of its header. If `key` is `None`, returns the whole document.
pub(crate) fn part(document: &Value, key: Option<&str>) -> Result<Value> {
    let Some(key) = key else { return Ok(document.clone()) };
    match document.get(key).or_else(|| document["header"].get(key)) {
        Some(value) => Ok(value.clone()),
        None => bail!("there is no key {key:?} in the document or its header"),
    }
}
