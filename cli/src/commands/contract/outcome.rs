//! Prints what a call did, or would do.

use std::io::Write;

use anyhow::{Context as _, Result};
use dgt_client::api::{Base64, Batch, BatchState, Event, Simulation};
use ledger_types::contract::CALL_EVENT;
use serde_json::{Value, json};

use crate::connection::client::Connection;
use crate::connection::pages::path_of;
use crate::families::print_facts;
use crate::output::{DocumentFormat, python_bytes};

pub(super) struct Outcome {
    /// The simulation or the receipt, as the node describes them.
    document: Value,
    data: Vec<Base64>,
    events: Vec<Event>,
    fuel: Option<u64>,
}

impl Outcome {
    pub(super) fn simulated(simulation: Simulation) -> Self {
        let document = json!(simulation);
        Self { document, data: simulation.data, events: simulation.events, fuel: Some(simulation.fuel) }
    }

    pub(super) fn without_receipt(batch: &str, status: BatchState) -> Self {
        // Without this field, a script would take the empty list for a call that has no output.
        let document = json!({"batch_id": batch, "status": status, "output_unknown": true});
        Self { document, data: Vec::new(), events: Vec::new(), fuel: None }
    }

    /// The call is the batch's last transaction.
    pub(super) fn committed(connection: &Connection, batch: &str) -> Result<Self> {
        let Batch { transactions, .. } = connection.data(&path_of("batches", batch)?, &[])?;
        let call = transactions.last().context("the batch has no transaction")?;
        let receipt = connection.ask(|node| node.receipt(&call.header_signature))?;
        let mut document = json!(receipt);
        document["batch_id"] = batch.into();
        document["status"] = json!(BatchState::Committed);
        Ok(Self { document, data: receipt.data, events: receipt.events, fuel: None })
    }

    pub(super) fn print(mut self, out: &mut dyn Write, format: DocumentFormat) -> Result<()> {
        if format != DocumentFormat::Default {
            // `data` as text, or null. Parsing it as JSON would round large numbers.
            self.document["output"] =
                self.data.iter().map(|it| Value::from(str::from_utf8(&it.0).ok())).collect();
            let fields = self.document.as_object().into_iter().flatten();
            fields.for_each(|(name, value)| crate::outcome::add(name, value));
            return Ok(());
        }
        let outputs = self.data.iter().map(|it| ("output", shown(&it.0)));
        let events = self.events.iter().map(|it| ("event", event(it)));
        let fuel = self.fuel.map(|fuel| ("fuel", fuel.to_string()));
        print_facts(out, &Vec::from_iter(outputs.chain(events).chain(fuel)))
    }
}

pub(super) fn event(Event { event_type, attributes, data }: &Event) -> String {
    let word = |text: &str| match text.is_empty() || text.contains([' ', '=', '"']) {
        true => Value::from(text).to_string(),
        false => text.to_owned(),
    };
    let attributes = attributes.iter().map(|it| format!("{}={}", word(&it.key), word(&it.value)));
    let data = (!data.0.is_empty()).then(|| match event_type == CALL_EVENT {
        true => format!("({} bytes)", data.0.len()),
        false => shown(&data.0),
    });
    Vec::from_iter([word(event_type)].into_iter().chain(attributes).chain(data)).join(" ")
}

/// Text as it is, and other bytes as `dgt state` shows them.
fn shown(bytes: &[u8]) -> String {
    let text = str::from_utf8(bytes).ok().filter(|text| !text.is_empty() && !text.contains('\0'));
    text.map_or_else(|| python_bytes(bytes), str::to_owned)
}
