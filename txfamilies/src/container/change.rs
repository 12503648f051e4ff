//! Describes what a committed transaction changed in a container, so that copies in other databases can be updated.

use ledger_types::Transaction;
use ledger_types::contract::{CALL_EVENT, ContainerCall};
use ledger_types::receipt::{Receipt, StateChange};

use super::definition::Definition;
use super::identifier::Identifier;
use super::payload::{FAMILY, Payload, VERSION, Verb};
use super::stored::{DefinitionSlot, StoredRow};
use super::value::Row;

#[derive(Clone, Debug, PartialEq)]
pub enum ContainerChange {
    /// The whole definition after `create` or `alter`.
    Defined(Box<Definition>),
    /// The rows that were written, in stored form and in address order. Their keys are distinct.
    Put(Identifier, Vec<Row>),
    /// The keys passed to `delete`, including any that matched no row.
    Deleted(Identifier, Vec<Row>),
    Dropped(Identifier),
}

impl ContainerChange {
    pub fn name(&self) -> &Identifier {
        match self {
            Self::Defined(definition) => &definition.name,
            Self::Put(name, _) | Self::Deleted(name, _) | Self::Dropped(name) => name,
        }
    }

    /// Whether [`Self::of`] may find a change. Decodes nothing.
    pub fn may_be_in(transaction: &Transaction, receipt: &Receipt) -> bool {
        is_of_family(transaction) || receipt.events.iter().any(|event| event.event_type == CALL_EVENT)
    }

    /// Derives the changes from a transaction and its receipt, in the order in which they were made. A transaction of
    /// this family makes at most one, and a contract's one for each call. Never fails for a committed transaction.
    pub fn of(transaction: &Transaction, receipt: &Receipt) -> Result<Vec<Self>, String> {
        if is_of_family(transaction) {
            return Self::of_command(&transaction.payload, &receipt.state_changes).map(Vec::from_iter);
        }
        let mut changes = Vec::new();
        for call in receipt.events.iter().filter_map(ContainerCall::of) {
            let call = call.map_err(|error| error.to_string())?;
            changes.extend(Self::of_command(&call.payload, &call.changes)?);
        }
        Ok(changes)
    }

    /// `None` for a sweep, which has no visible effect.
    fn of_command(payload: &[u8], changes: &[StateChange]) -> Result<Option<Self>, String> {
        let Payload { name, verb, .. } = Payload::decode(payload)?;
        let mut written = changes.iter().filter_map(|change| change.value.as_deref());
        Ok(Some(match verb {
            Verb::Create(..) | Verb::Alter(_) | Verb::Drop => {
                match DefinitionSlot::decode(written.next().ok_or("the receipt has no definition")?)? {
                    DefinitionSlot::Live(definition) => Self::Defined(definition),
                    DefinitionSlot::Dropped { name, .. } => Self::Dropped(name),
                }
            }
            Verb::Put(_) => {
                let rows = written.map(|value| StoredRow::decode(value).map(|row| row.values));
                Self::Put(name, rows.collect::<Result<_, _>>()?)
            }
            Verb::Delete(keys) => Self::Deleted(name, keys),
            Verb::Sweep(_) => return Ok(None),
        }))
    }
}

fn is_of_family(transaction: &Transaction) -> bool {
    transaction.header.family_name == FAMILY && transaction.header.family_version == VERSION
}
