//! Version 1.1 of the family: a transaction that only reads, and is rejected unless rows are as it expects. Placed
//! before a put or a delete in the same batch, it makes that conditional.
//!
//! It is a version of its own because released programs decode the payloads of 1.0 in blocks, and refuse a new key there.

use std::fmt;

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::hash::sha256;
use ledger_types::{Hash, Protocol, Rule, Transaction};

use super::address::NAMESPACE;
use super::apply::read_slot;
use super::codec::TypedReader;
use super::definition::Definition;
use super::fields::{identifier, required};
use super::identifier::Identifier;
use super::limits::ROWS_PER_TRANSACTION;
use super::payload::FAMILY;
use super::steps;
use super::stored::{DefinitionSlot, StoredRow};
use super::value::{Row, quoted};
use crate::cbor::Item;
use crate::cbor_writer::{encode, map};
use crate::client::UnsignedTransaction;

/// What some rows of a container must be.
#[derive(Clone, Debug, PartialEq)]
pub struct Condition {
    pub name: Identifier,
    /// The [digest](Definition::digest) that the definition must have, if any.
    pub was: Option<Hash>,
    /// Keys, each with the [version](row_version) of its row. `None` says that there is no such row, or an expired one.
    pub rows: Vec<(Row, Option<Hash>)>,
}

/// The version of a row: the SHA-256 of its value in the state.
pub fn row_version(stored: &[u8]) -> Hash {
    sha256(&[stored])
}

impl Condition {
    /// The version of the family.
    pub const VERSION: &str = "1.1";
    /// How the rejection begins if the condition does not hold.
    pub const CONFLICT: &str = "conflict: ";

    pub fn transaction(&self) -> UnsignedTransaction {
        let keys = Item::from_iter(self.rows.iter().map(|(key, _)| Item::from_iter(key)));
        let versions = Item::from_iter(self.rows.iter().map(|(_, it)| it.map(|it| it.to_string())));
        let was = self.was.map(|it| it.to_string());
        let payload =
            encode(&map! { "Name" => &self.name, "Was" => was, "Keys" => keys, "Versions" => versions });
        let transaction = UnsignedTransaction::new(FAMILY, Self::VERSION, &[], payload);
        UnsignedTransaction { inputs: vec![self.name.prefix().to_string()], ..transaction }
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let (mut name, mut was, mut keys, mut versions) = (None, None, None, None);
        let read = |reader: &mut TypedReader<'_>, key: &str| {
            match key {
                "Name" => name = Some(identifier(reader)?),
                "Was" => was = Some(hash(reader)?),
                "Keys" => keys = Some(reader.list(ROWS_PER_TRANSACTION, TypedReader::row)?),
                "Versions" => versions = Some(reader.list(ROWS_PER_TRANSACTION, |it| it.nullable(hash))?),
                _ => return Err(format!("a condition does not take {}", quoted(key))),
            }
            Ok(())
        };
        TypedReader::whole(bytes, |reader| reader.map(read))?;
        let (keys, versions) = (required("Keys", keys)?, required("Versions", versions)?);
        match keys.len() == versions.len() {
            true => Ok(Self {
                name: required("Name", name)?,
                was,
                rows: keys.into_iter().zip(versions).collect(),
            }),
            false => Err("expected one version for each key".to_owned()),
        }
    }

    fn check(self, definition: &Definition, context: &mut dyn Context) -> Result<(), ApplyError> {
        let conflict = |what: String| Err(ApplyError::Invalid(format!("{}{what}", Self::CONFLICT)));
        if let Some(was) = self.was {
            context.count_steps(steps::of_definition(definition))?;
            if was != definition.digest() {
                return conflict(format!("{} was altered since its definition was read", self.name));
            }
        }
        for (number, (key, expected)) in (1..).zip(self.rows) {
            context.count_steps(steps::PER_LOOK_UP + steps::of_values(key.len()))?;
            let key = definition.schema.check_key(key);
            let key = key.map_err(|error| ApplyError::Invalid(error.at(format_args!("row {number}"))))?;
            match (expected, version_of(definition, &key, context)?) {
                (expected, found) if expected == found => {}
                (None, _) => return conflict(format!("row {number} exists")),
                (_, None) => return conflict(format!("row {number} does not exist")),
                _ => return conflict(format!("row {number} has another version")),
            }
        }
        Ok(())
    }
}

fn version_of(
    definition: &Definition,
    key: &Row,
    context: &mut dyn Context,
) -> Result<Option<Hash>, ApplyError> {
    let Some(stored) = context.get(&definition.row_address(key))? else { return Ok(None) };
    let row = StoredRow::decode(&stored).map_err(ApplyError::Invalid)?;
    context.count_steps(steps::of_row(&row))?;
    Ok(definition.holds(&row, context.block_time_ms()).then(|| row_version(&stored)))
}

fn hash(reader: &mut TypedReader<'_>) -> Result<Hash, String> {
    reader.text()?.parse().map_err(|_| "expected a SHA-256 in hex".to_owned())
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "check {} of {}", super::words::counted(&self.rows, "row"), self.name)
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct ConditionFamily;

impl TransactionFamily for ConditionFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: Condition::VERSION,
            namespaces: &[NAMESPACE],
            commands: &[],
        }
    }

    fn since(&self) -> Protocol {
        Rule::RowConditions.since()
    }

    fn steps_per_byte(&self) -> usize {
        steps::PER_BYTE
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let condition = Condition::decode(&transaction.payload)
            .map_err(|reason| ApplyError::Invalid(format!("invalid payload: {reason}")))?;
        match read_slot(context, condition.name.address())?.as_deref() {
            Some(DefinitionSlot::Live(found)) if found.name == condition.name => {
                condition.check(found, context)
            }
            _ => Err(ApplyError::Invalid(format!("there is no container {}", condition.name))),
        }
    }
}
