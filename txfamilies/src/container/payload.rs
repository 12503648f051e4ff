//! The payload: a CBOR map with the keys `Verb` and `Name`, plus keys specific to the verb.

use std::collections::BTreeSet;

use ledger_types::{Hash, Protocol, PublicKey, Rule, TransactionId};

use super::address::RowSuffix;
use super::codec::TypedReader;
use super::definition::{Groups, TableOptions, Writers, public_key};
use super::fields::{TableFields, columns, identifier, keys_item, required, table_item, transaction_id};
use super::identifier::Identifier;
use super::limits::{INDEXED_COLUMNS, RENAMES, ROWS_PER_TRANSACTION};
use super::schema::{Column, TableSchema};
use super::value::{Row, quoted};
use crate::cbor::{Item, Map};
use crate::cbor_writer::{encode, map, merged};
use crate::client::UnsignedTransaction;

pub const FAMILY: &str = "container";
pub const VERSION: &str = "1.0";

/// A command for one container.
///
/// The fields `of` and `until_ms` protect against replay. Anyone can post a rejected batch again, much later or on
/// another network. Without these fields, the replayed batch could overwrite newer rows.
#[derive(Clone, Debug, PartialEq)]
pub struct Payload {
    pub name: Identifier,
    pub verb: Verb,
    /// The expected id of the container. The verbs `create` and `sweep` do not take this field.
    pub of: Option<TransactionId>,
    /// The latest block time at which the transaction is still valid.
    pub until_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Verb {
    Create(TableSchema, TableOptions),
    Put(Vec<Row>),
    /// Deletes the rows with these keys.
    Delete(Vec<Row>),
    Alter(Alteration),
    Drop,
    /// Removes expired rows, and rows of a dropped container, from the state.
    Sweep(Vec<RowSuffix>),
}

/// Changes to a container's definition, applied in the order of the fields below. `None` means no change.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Alteration {
    /// The [digest](super::Definition::digest) that the definition must have. The lists below are complete, so one that
    /// was made from an outdated definition would undo a newer change.
    pub was: Option<Hash>,
    /// Pairs of old and new column names. All renames happen at once, so two columns can swap names.
    pub rename: Vec<(Identifier, Identifier)>,
    pub add: Vec<Column>,
    /// The complete list of indexed columns.
    pub index: Option<Vec<Identifier>>,
    /// The new retention period. `Some(None)` means that rows are kept forever.
    pub keep_ms: Option<Option<u64>>,
    /// The complete list. It also replaces the [groups](super::Definition::groups): to keep them, send the payload with
    /// [`Payload::transaction_with`].
    pub writers: Option<Writers>,
    pub owner: Option<PublicKey>,
    /// The complete list of those who hold the private values besides the owner.
    pub holders: Option<BTreeSet<PublicKey>>,
}

impl Verb {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Create(..) => "create",
            Self::Put(_) => "put",
            Self::Delete(_) => "delete",
            Self::Alter(_) => "alter",
            Self::Drop => "drop",
            Self::Sweep(_) => "sweep",
        }
    }

    fn takes(&self, key: &str) -> bool {
        let own: &[&str] = match self {
            Self::Create(..) => &["Columns", "Key", "Keep", "InsertOnly", "Writers", "Private", "Holders"],
            Self::Put(_) => &["Of", "Rows"],
            Self::Delete(_) => &["Of", "Keys"],
            Self::Alter(_) => &["Of", "Was", "Rename", "Add", "Index", "Keep", "Writers", "Owner", "Holders"],
            Self::Drop => &["Of"],
            Self::Sweep(_) => &["Rows"],
        };
        own.contains(&key) || ["Verb", "Name", "Until"].contains(&key)
    }
}

impl Payload {
    pub fn new(name: Identifier, verb: Verb) -> Self {
        Self { name, verb, of: None, until_ms: None }
    }

    pub fn transaction(&self) -> UnsignedTransaction {
        self.transaction_with(&Groups::new())
    }

    /// Like [`Self::transaction`]. If the verb lists writers, the groups join them.
    pub fn transaction_with(&self, groups: &Groups) -> UnsignedTransaction {
        let prefix = vec![self.name.prefix().to_string()];
        let transaction = UnsignedTransaction::new(FAMILY, VERSION, &[], self.encode_with(groups));
        UnsignedTransaction { inputs: prefix.clone(), outputs: prefix, ..transaction }
    }

    pub fn encode(&self) -> Vec<u8> {
        self.encode_with(&Groups::new())
    }

    fn encode_with(&self, groups: &Groups) -> Vec<u8> {
        let own = match &self.verb {
            Verb::Create(schema, options) => table_item(schema, options, groups),
            Verb::Put(rows) => map! { "Rows" => Item::from_iter(rows.iter().map(Item::from_iter)) },
            Verb::Delete(keys) => map! { "Keys" => Item::from_iter(keys.iter().map(Item::from_iter)) },
            Verb::Alter(alteration) => alteration.item(groups),
            Verb::Drop => Item::Map(Map::new()),
            Verb::Sweep(rows) => {
                map! { "Rows" => Item::from_iter(rows.iter().map(|row| Item::Bytes(row.0[..].into()))) }
            }
        };
        let of = self.of.map(|id| id.to_string());
        let common =
            map! { "Verb" => self.verb.name(), "Name" => &self.name, "Of" => of, "Until" => self.until_ms };
        encode(&merged(common, own))
    }

    /// Decodes a payload by the newest rules, which accept all that older ones did. It leaves out the groups among
    /// the writers, which [`Self::decode_with_groups`] gives.
    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        Self::decode_under(Protocol::NEWEST, bytes)
    }

    pub fn decode_under(protocol: Protocol, bytes: &[u8]) -> Result<Self, String> {
        Self::decode_with_groups(protocol, bytes).map(|(payload, _)| payload)
    }

    /// Also gives the groups among the writers, which a `Payload` cannot hold.
    pub fn decode_with_groups(protocol: Protocol, bytes: &[u8]) -> Result<(Self, Groups), String> {
        let mut fields = PayloadFields::default();
        let keys =
            TypedReader::whole(bytes, |reader| reader.map(|reader, key| fields.read(reader, key, protocol)))?;
        let groups = std::mem::take(&mut fields.table.groups);
        let payload = fields.finish()?;
        match keys.iter().find(|key| !payload.verb.takes(key)) {
            Some(key) => Err(format!("{} does not take {}", payload.verb.name(), quoted(key))),
            None => Ok((payload, groups)),
        }
    }
}

impl Alteration {
    fn item(&self, groups: &Groups) -> Item<'_> {
        // Add `Keep` separately: it may be an explicit null, which `map!` would leave out.
        let keep = self.keep_ms.map(|keep| ("Keep".into(), keep.into()));
        let others = map! {
            "Was" => self.was.map(|was| was.to_string()),
            "Rename" => Item::from_iter(self.rename.iter().map(|(old, new)| Item::from_iter([old, new]))),
            "Add" => Item::from_iter(&self.add),
            "Index" => self.index.as_ref().map(Item::from_iter),
            "Writers" => self.writers.as_ref().map(|it| Item::from_iter(it.texts_with(groups))),
            "Owner" => self.owner.map(|owner| owner.to_string()),
            "Holders" => self.holders.as_ref().map(keys_item),
        };
        merged(others, Item::Map(keep.into_iter().collect()))
    }
}

/// The union of the fields of all verbs. All fields are read before any is interpreted, because `Verb` may be the map's
/// last key.
#[derive(Default)]
struct PayloadFields {
    verb: Option<String>,
    name: Option<Identifier>,
    of: Option<TransactionId>,
    until_ms: Option<u64>,
    rows: Option<Vec<RowsItem>>,
    keys: Option<Vec<Row>>,
    table: TableFields,
    alteration: Alteration,
}

impl PayloadFields {
    fn read(&mut self, reader: &mut TypedReader<'_>, key: &str, protocol: Protocol) -> Result<(), String> {
        match key {
            "Verb" => self.verb = Some(reader.text()?),
            "Name" => self.name = Some(identifier(reader)?),
            "Of" => self.of = Some(transaction_id(reader)?),
            "Until" => self.until_ms = Some(reader.unsigned()?),
            "Rows" => self.rows = Some(reader.list(ROWS_PER_TRANSACTION, RowsItem::read)?),
            "Keys" => self.keys = Some(reader.list(ROWS_PER_TRANSACTION, TypedReader::row)?),
            "Was" if protocol.has(Rule::ConditionalAlterations) => {
                self.alteration.was = Some(reader.text()?.parse().map_err(|_| "expected a SHA-256 in hex")?);
            }
            "Rename" => self.alteration.rename = reader.list(RENAMES, old_and_new_name)?,
            "Add" => self.alteration.add = columns(reader, protocol)?,
            "Index" => self.alteration.index = Some(reader.list(INDEXED_COLUMNS, identifier)?),
            "Owner" => self.alteration.owner = Some(public_key(&reader.text()?)?),
            _ => self.table.read(reader, key, protocol)?,
        }
        Ok(())
    }

    fn finish(self) -> Result<Payload, String> {
        let rows = required("Rows", self.rows).map(Vec::into_iter);
        let verb = match required("Verb", self.verb)?.as_str() {
            "create" => self.table.finish().map(|(schema, options)| Verb::Create(schema, options))?,
            "put" => Verb::Put(rows?.map(RowsItem::into_values).collect::<Result<_, _>>()?),
            "delete" => Verb::Delete(required("Keys", self.keys)?),
            "alter" => {
                let TableFields { keep_ms, writers, holders, .. } = self.table;
                Verb::Alter(Alteration { keep_ms, writers, holders, ..self.alteration })
            }
            "drop" => Verb::Drop,
            "sweep" => Verb::Sweep(rows?.map(RowsItem::into_suffix).collect::<Result<_, _>>()?),
            other => return Err(format!("unknown verb {}", quoted(other))),
        };
        Ok(Payload { name: required("Name", self.name)?, verb, of: self.of, until_ms: self.until_ms })
    }
}

fn old_and_new_name(reader: &mut TypedReader<'_>) -> Result<(Identifier, Identifier), String> {
    let names = <[Identifier; 2]>::try_from(reader.list(2, identifier)?);
    names.map(Into::into).map_err(|_| "expected [old name, new name]".to_owned())
}

enum RowsItem {
    Values(Row),
    Suffix(RowSuffix),
}

impl RowsItem {
    fn read(reader: &mut TypedReader<'_>) -> Result<Self, String> {
        if reader.is_at_array() {
            return reader.row().map(Self::Values);
        }
        let suffix = reader.bytes().ok().and_then(|bytes| bytes.try_into().ok());
        Ok(Self::Suffix(RowSuffix(suffix.ok_or("expected an array for put, or 24 bytes for sweep")?)))
    }

    fn into_values(self) -> Result<Row, &'static str> {
        match self {
            Self::Values(row) => Ok(row),
            Self::Suffix(_) => Err("put takes rows as arrays of values"),
        }
    }

    fn into_suffix(self) -> Result<RowSuffix, &'static str> {
        match self {
            Self::Suffix(suffix) => Ok(suffix),
            Self::Values(_) => Err("sweep takes the last 24 bytes of addresses"),
        }
    }
}
