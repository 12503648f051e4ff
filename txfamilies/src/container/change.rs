//! Describes what a committed transaction changed in a container, so that copies in other databases can be updated.

use ledger_types::Transaction;
use ledger_types::receipt::Receipt;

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

    /// Derives the change from a transaction and its receipt. Never fails for a committed transaction. Returns `None`
    /// if the transaction belongs to another family, or if it is a sweep, which has no visible effect.
    pub fn of(transaction: &Transaction, receipt: &Receipt) -> Result<Option<Self>, String> {
        if transaction.header.family_name != FAMILY || transaction.header.family_version != VERSION {
            return Ok(None);
        }
        let Payload { name, verb, .. } = Payload::decode(&transaction.payload)?;
        let mut written = receipt.state_changes.iter().filter_map(|change| change.value.as_deref());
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
