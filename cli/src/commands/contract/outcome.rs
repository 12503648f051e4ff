//! Prints what a call did, or would do.

use std::io::Write;

use anyhow::Result;
use dgt_client::api::{Base64, Event, Receipt, Simulation};
use ledger_types::contract::CALL_EVENT;
use serde_json::{Value, json};

use crate::families::print_facts;
use crate::outcome::Report;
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

    pub(super) fn without_receipt() -> Self {
        // Without this field, a script would take the empty list for a call that has no output.
        Self { document: json!({"output_unknown": true}), data: Vec::new(), events: Vec::new(), fuel: None }
    }

    pub(super) fn committed(receipt: Receipt) -> Self {
        Self { document: json!(receipt), data: receipt.data, events: receipt.events, fuel: None }
    }

    /// Prints the outputs and events for a person, or returns them as the fields of the command's object.
    pub(super) fn print(mut self, out: &mut dyn Write, format: DocumentFormat) -> Result<Report> {
        if format != DocumentFormat::Default {
            // `data` as text, or null. Parsing it as JSON would round large numbers.
            self.document["output"] =
                self.data.iter().map(|it| Value::from(str::from_utf8(&it.0).ok())).collect();
            let fields = self.document.as_object().into_iter().flatten();
            return Ok(fields.fold(Report::default(), |report, (name, value)| report.with(name, value)));
        }
        let outputs = self.data.iter().map(|it| ("output", shown(&it.0)));
        let events = self.events.iter().map(|it| ("event", event(it)));
        let fuel = self.fuel.map(|fuel| ("fuel", fuel.to_string()));
        print_facts(out, &Vec::from_iter(outputs.chain(events).chain(fuel))).map(Report::from)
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
