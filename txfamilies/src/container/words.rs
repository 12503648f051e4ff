//! One-line descriptions of payloads and state values.

use std::fmt;

use ledger_types::Address;

use super::address::is_definition_address;
use super::payload::{Payload, Verb};
use super::stored::{DefinitionSlot, StoredRow};

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.name;
        match &self.verb {
            Verb::Create(schema, _) => {
                write!(f, "create {name} with {}", counted(schema.columns(), "column"))
            }
            Verb::Put(rows) => write!(f, "put {} into {name}", counted(rows, "row")),
            Verb::Delete(keys) => write!(f, "delete {} from {name}", counted(keys, "row")),
            Verb::Alter(_) => write!(f, "alter {name}"),
            Verb::Drop => write!(f, "drop {name}"),
            Verb::Sweep(rows) => write!(f, "sweep {} of {name}", counted(rows, "row")),
        }
    }
}

pub(crate) fn describe_state(address: &Address, value: &[u8]) -> Option<String> {
    if !is_definition_address(address) {
        return Some(format!("a row with {}", counted(&StoredRow::decode(value).ok()?.values, "value")));
    }
    Some(match DefinitionSlot::decode(value).ok()? {
        DefinitionSlot::Live(live) => {
            format!("{} has {}", live.name, counted(live.schema.columns(), "column"))
        }
        DefinitionSlot::Dropped { name, .. } => format!("{name} was dropped"),
    })
}

pub(super) fn counted<T>(items: &[T], noun: &str) -> String {
    format!("{} {noun}{}", items.len(), if items.len() == 1 { "" } else { "s" })
}
