//! How containers are encoded in state: a definition is a CBOR map, and a row is a CBOR array. Both include a drop
//! count: how many times a container with this name has been dropped. If a row's count differs from the definition's,
//! the row belongs to a dropped container and is treated as absent, even before a sweep deletes it.

use ledger_types::hash::sha256;
use ledger_types::{Hash, Protocol};

use super::codec::{TypedReader, encode_row, signed};
use super::definition::{Definition, public_key};
use super::fields::{TableFields, identifier, required, table_item, transaction_id};
use super::identifier::Identifier;
use super::limits::COLUMNS;
use super::value::{Row, Value};
use crate::cbor::Item;
use crate::cbor_writer::{encode, map, merged};

/// The state value stored at the address of a container's definition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DefinitionSlot {
    Live(Box<Definition>),
    /// The tombstone of a dropped container. It keeps the name, because a sweep needs it to compute the addresses of
    /// the remaining rows. The count `drops` includes this drop.
    Dropped {
        name: Identifier,
        drops: u64,
        /// Whether it had private columns. Then its name stays taken, or a look-alike could capture later writes.
        was_private: bool,
    },
}

impl DefinitionSlot {
    pub fn name(&self) -> &Identifier {
        match self {
            Self::Live(definition) => &definition.name,
            Self::Dropped { name, .. } => name,
        }
    }

    /// Returns the definition, or `None` if the container was dropped or the slot belongs to another name with the same
    /// address.
    pub fn definition_of(self, name: &Identifier) -> Option<Definition> {
        match self {
            Self::Live(definition) if definition.name == *name => Some(*definition),
            _ => None,
        }
    }

    /// Whether `row`, which belongs to the container in this slot, is visible to readers. A sweep may delete rows that
    /// are not visible.
    pub fn holds(&self, row: &StoredRow, block_time_ms: u64) -> bool {
        matches!(self, Self::Live(definition) if definition.holds(row, block_time_ms))
    }

    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Live(definition) => definition.encode(),
            Self::Dropped { name, drops, was_private } => encode(
                &map! { "Name" => name, "Drops" => *drops, "WasPrivate" => was_private.then_some(true) },
            ),
        }
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let (mut name, mut drops, mut id, mut created_ms, mut owner, mut expired_until) = Default::default();
        let mut table = TableFields::default();
        let (mut was_private, mut alterations, mut contract) = (false, 0, None);
        let read = |reader: &mut TypedReader<'_>, key: &str| {
            match key {
                "Name" => name = Some(identifier(reader)?),
                "Drops" => drops = Some(reader.unsigned()?),
                "Id" => id = Some(transaction_id(reader)?),
                "Created" => created_ms = Some(reader.unsigned()?),
                "Owner" => owner = Some(public_key(&reader.text()?)?),
                "Alterations" => alterations = reader.unsigned()?,
                "Contract" => contract = Some(reader.text()?),
                "ExpiredUntil" => expired_until = Some(reader.integer()?),
                "WasPrivate" => was_private = reader.bool()?,
                _ => table.read(reader, key, Protocol::NEWEST)?,
            }
            Ok(())
        };
        TypedReader::whole(bytes, |reader| reader.map(read))?;
        let name = required("Name", name)?;
        let drops = required("Drops", drops)?;
        let Some(id) = id else { return Ok(Self::Dropped { name, drops, was_private }) };
        let created_ms = required("Created", created_ms)?;
        let owner = required("Owner", owner)?;
        let groups = std::mem::take(&mut table.groups);
        let (schema, options) = table.finish()?;
        Ok(Self::Live(Box::new(Definition {
            name,
            id,
            created_ms,
            drops,
            owner,
            schema,
            options,
            expired_until,
            alterations,
            contract,
            groups,
        })))
    }
}

impl Definition {
    /// Whether the row belongs to this container and has not expired.
    pub fn holds(&self, row: &StoredRow, block_time_ms: u64) -> bool {
        row.drops == self.drops && !self.has_expired(&row.values, block_time_ms)
    }

    /// The SHA-256 of its value in the state.
    pub fn digest(&self) -> Hash {
        sha256(&[&self.encode()])
    }

    /// Encodes this definition as a [`DefinitionSlot`].
    pub fn encode(&self) -> Vec<u8> {
        let own = map! {
            "Name" => &self.name,
            "Drops" => self.drops,
            "Id" => self.id.to_string(),
            "Created" => self.created_ms,
            "Owner" => self.owner.to_string(),
            "ExpiredUntil" => self.expired_until.map(signed),
            "Alterations" => (self.alterations > 0).then_some(self.alterations),
            "Contract" => self.contract.as_deref(),
        };
        encode(&merged(own, table_item(&self.schema, &self.options, &self.groups)))
    }
}

/// The value at the address of a row.
#[derive(Clone, Debug, PartialEq)]
pub struct StoredRow {
    pub drops: u64,
    pub values: Row,
}

impl StoredRow {
    pub fn encode(&self) -> Vec<u8> {
        encode(&[Item::from(self.drops)].into_iter().chain(self.values.iter().map(Item::from)).collect())
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let mut values = TypedReader::whole(bytes, |reader| reader.list(1 + COLUMNS, TypedReader::value))?;
        let Some(&Value::Integer(drops @ 0..)) = values.first() else {
            return Err("expected the number of drops".to_owned());
        };
        values.remove(0);
        Ok(Self { drops: drops.unsigned_abs(), values })
    }
}

/// The size of a row or key in a payload, in bytes.
pub fn encoded_len(row: &[Value]) -> usize {
    encode_row(row).len()
}
