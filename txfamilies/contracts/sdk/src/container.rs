//! Containers: tables on the ledger that members query with SQL, prove and mirror to PostgreSQL.
//!
//! This module is for those that others create. For a contract's own, derive [`Row`](trait@crate::Row).
//!
//! A contract can read any container. To write, it must list `"container"` in `calls`, and be a writer or the owner.
//!
//! ```
//! use dgt_contract_sdk::container::Container;
//! use dgt_contract_sdk::{Host, Result, TestHost};
//!
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Visits {
//!     door: String,
//!     count: u32,
//! }
//!
//! fn apply(host: &mut impl Host, door: String) -> Result {
//!     let visits = Container::open_own(host, "visits")?;
//!     let count = visits.get(host, &door)?.map_or(0, |row: Visits| row.count) + 1;
//!     visits.put(host, &Visits { door, count })?;
//!     host.answer(&count)
//! }
//!
//! let (mut host, guard) = (TestHost::new(apply), TestHost::key("guard"));
//! host.add_container("visits", &[("door", "STRING"), ("count", "LONG")], &["door"]);
//! host.send(&guard, "north").unwrap();
//! assert_eq!(host.send(&guard, "north").unwrap().answer::<u32>(), 2);
//! ```

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde::de::value::MapDeserializer;
use serde_json::{Map, Value};

use crate::cbor::Item;
use crate::{Address, Host, Result, ensure, finite, hex, reject, row};

const NAMESPACE: [u8; 3] = [0x55, 0x62, 0x1a];
/// The namespace, and the hash of the container's name.
const PREFIX_BYTES: usize = 11;

/// A container as it is defined now.
///
/// A row is a struct whose fields are named like the columns, in lower case. An `Option` can be NULL, and so can a
/// field with `#[serde(default)]`. A key is the value of the key's column, or a tuple if it has several.
///
/// | column | field |
/// |---|---|
/// | BOOL, STRING, integers, FLOAT, DOUBLE | `bool`; `String`, or what JSON writes as text; an integer; `f32`; `f64` |
/// | TIMESTAMP | an integer: milliseconds since 1970 |
/// | DECIMAL | `String`, [`Decimal`](crate::Decimal), or [`Amount`](crate::dec::Amount) |
/// | BLOB | a `String` of hex in lower case |
pub struct Container {
    pub(crate) address: Address,
    pub(crate) definition: Item,
}

impl Container {
    /// Reads the definition. Fails if there is no such container.
    pub fn open(host: &impl Host, name: &str) -> Result<Self> {
        let address = definition_address(host, name);
        let definition = host.get(&address).map_or(Ok(Item::Null), |bytes| Item::decode(&bytes))?;
        // A dropped container keeps its name, but has no id.
        let exists = definition.field("Name").text().eq_ignore_ascii_case(name)
            && *definition.field("Id") != Item::Null;
        ensure!(exists, "There is no container {name}");
        Ok(Self { address, definition })
    }

    /// Like [`open`](Self::open), but fails unless the contract is the owner and there is no other writer. Use it for
    /// rows that the contract relies on: anyone can create a container under a free name.
    ///
    /// It cannot tell who wrote the rows before the container was handed over. So the voters must check that the
    /// container is the contract's already, has the intended definition, and is empty.
    pub fn open_own(host: &impl Host, name: &str) -> Result<Self> {
        let container = Self::open(host, name)?;
        let (own, definition) = (host.contract_key(), &container.definition);
        let is_own = definition
            .field("Writers")
            .items()
            .iter()
            .chain([definition.field("Owner")])
            .all(|key| key.text() == own.as_str());
        ensure!(is_own, "The container {name} must belong to this contract, and have no other writer");
        Ok(container)
    }

    /// The row with this key, including what this transaction has written. An expired row is `None`.
    pub fn get<R: DeserializeOwned>(&self, host: &impl Host, key: impl Serialize) -> Result<Option<R>> {
        let key = self.key(key)?;
        let Some(bytes) = host.get(&self.row_address(host, &key)) else { return Ok(None) };
        let stored = Item::decode(&bytes)?;
        let Some((drops, values)) = stored.items().split_first() else { return Ok(None) };
        if drops != self.definition.field("Drops")
            || self.key_of(values) != key
            || self.has_expired(host, &key)
        {
            return Ok(None);
        }
        let values = values.iter().chain(std::iter::repeat(&Item::Null));
        let fields =
            self.columns().zip(values).map(|((name, _), value)| (name.to_ascii_lowercase(), json_of(value)));
        let unreadable = |cause: String| {
            row::unreadable(self.name(), &Vec::from_iter(key.iter().map(Item::value)), &cause)
        };
        struct_of(fields.collect()).map(Some).map_err(unreadable)
    }

    /// Adds a row, or replaces the one with its key. Columns without a field become NULL. A field without a column is
    /// an error, and a value that its column refuses ends the transaction.
    pub fn put(&self, host: &mut impl Host, row: &impl Serialize) -> Result {
        self.put_all(host, std::slice::from_ref(row))
    }

    /// Puts rows with distinct keys, for the fuel of one call.
    pub fn put_all(&self, host: &mut impl Host, rows: &[impl Serialize]) -> Result {
        finite::check(rows)?;
        let row = |row| match serde_json::to_value(row)? {
            Value::Object(fields) => self.row(fields),
            _ => reject!("A row must be a struct"),
        };
        let rows = Item::Array(rows.iter().map(row).collect::<Result<_>>()?);
        host.call(
            "container",
            &Item::map([("Name", self.name().into()), ("Rows", rows), ("Verb", "put".into())]).encode(),
        );
        Ok(())
    }

    /// Deletes the row with this key, if there is one.
    pub fn delete(&self, host: &mut impl Host, key: impl Serialize) -> Result {
        let keys = Item::Array(vec![Item::Array(self.key(key)?)]);
        let payload = Item::map([("Keys", keys), ("Name", self.name().into()), ("Verb", "delete".into())]);
        host.call("container", &payload.encode());
        Ok(())
    }

    pub(crate) fn name(&self) -> &str {
        self.definition.field("Name").text()
    }

    /// Their names and types.
    fn columns(&self) -> impl Iterator<Item = (&str, &str)> {
        self.definition.field("Columns").items().iter().map(|column| match column.items() {
            [name, kind, ..] => (name.text(), kind.text()),
            _ => ("", ""),
        })
    }

    /// Their positions in a row, and their types.
    fn key_columns(&self) -> impl Iterator<Item = (usize, &str)> {
        let find = |key: &Item| self.columns().enumerate().find(|(_, (name, _))| *name == key.text());
        self.definition
            .field("Key")
            .items()
            .iter()
            .filter_map(find)
            .map(|(position, (_, kind))| (position, kind))
    }

    fn row(&self, mut fields: Map<String, Value>) -> Result<Item> {
        let value = |(name, kind): (&str, &str)| {
            item_of(fields.remove(&name.to_ascii_lowercase()).unwrap_or_default(), kind)
        };
        let values = self.columns().map(value).collect::<Result<_>>()?;
        match fields.keys().next() {
            Some(field) => reject!("The container {} has no column {field}", self.name()),
            None => Ok(Item::Array(values)),
        }
    }

    /// A key of the wrong type is an error, because it would never be found.
    fn key(&self, key: impl Serialize) -> Result<Vec<Item>> {
        let values = match serde_json::to_value(key)? {
            Value::Array(values) => values,
            value => vec![value],
        };
        let fits = |((_, kind), value): ((usize, &str), &Value)| {
            if kind == "STRING" { value.is_string() } else { value.is_i64() }
        };
        let is_key = values.len() == self.key_columns().count() && self.key_columns().zip(&values).all(fits);
        ensure!(is_key, "The key does not fit the container {}", self.name());
        values.into_iter().map(|value| item_of(value, "")).collect()
    }

    pub(crate) fn key_of(&self, row: &[Item]) -> Vec<Item> {
        self.key_columns().filter_map(|(position, _)| row.get(position).cloned()).collect()
    }

    pub(crate) fn row_address(&self, host: &impl Host, key: &[Item]) -> Address {
        let mut order = [0; 8];
        match key.first() {
            Some(Item::Integer(number)) => order = (number ^ i64::MIN).to_be_bytes(),
            Some(Item::Text(text)) => {
                order.iter_mut().zip(text.bytes()).for_each(|(place, byte)| *place = byte)
            }
            _ => {}
        }
        let part = (self.definition.field("Drops").integer().unwrap_or(0) % 255) as u8 + 1;
        let hash = host.sha256(&Item::Array(key.into()).encode());
        Address::from_parts(&[&self.address.0[..PREFIX_BYTES], &[part], &order, &hash])
    }

    /// Only a container whose key begins with a time has these fields.
    fn has_expired(&self, host: &impl Host, key: &[Item]) -> bool {
        let by_age = self.definition.field("Keep").integer().map(|keep| host.time_ms().cast_signed() - keep);
        let limit = by_age.max(self.definition.field("ExpiredUntil").integer());
        limit.zip(key.first().and_then(Item::integer)).is_some_and(|(limit, time)| time <= limit)
    }
}

pub(crate) fn definition_address(host: &impl Host, name: &str) -> Address {
    let hash = host.sha256(name.to_ascii_lowercase().as_bytes());
    Address::from_parts(&[&NAMESPACE, &hash[..PREFIX_BYTES - NAMESPACE.len()]])
}

/// A NULL that its field does not take counts as a missing field, which may have a default.
fn struct_of<R: DeserializeOwned>(mut fields: Map<String, Value>) -> Result<R, String> {
    loop {
        let error = match R::deserialize(&fields) {
            Ok(row) => return Ok(row),
            Err(error) => error,
        };
        // serde's error does not name the field, but reading stops there.
        let (mut rest, mut last) = (fields.iter(), None);
        let noted = std::iter::from_fn(|| {
            last = rest.next();
            last.map(|(name, value)| (name.as_str(), value))
        });
        drop(R::deserialize(MapDeserializer::<_, serde_json::Error>::new(noted)));
        match last.map(|(name, value)| (name.clone(), value.is_null())) {
            Some((name, true)) => fields.remove(&name),
            Some((name, false)) => return Err(format!("column {name}: {error}")),
            None => return Err(error.to_string()),
        };
    }
}

fn item_of(value: Value, kind: &str) -> Result<Item> {
    Ok(match value {
        Value::Null => Item::Null,
        Value::Bool(value) => Item::Bool(value),
        Value::Number(number) if number.is_f64() => Item::Double(number.as_f64().unwrap_or_default()),
        Value::Number(number) => Item::Integer(number.as_i64().ok_or("A number is too large for a column")?),
        Value::String(text) if kind == "BLOB" => {
            let bytes = hex::decode(text.as_bytes()).filter(|_| text.len().is_multiple_of(2));
            Item::Bytes(bytes.ok_or("A BLOB must be given as hex in lower case")?)
        }
        Value::String(text) => Item::Text(text),
        Value::Array(_) | Value::Object(_) => reject!("A column cannot hold a list or a struct"),
    })
}

fn json_of(item: &Item) -> Value {
    match item {
        Item::Bool(value) => (*value).into(),
        Item::Integer(number) => (*number).into(),
        Item::Double(number) => (*number).into(),
        Item::Text(text) => text.as_str().into(),
        Item::Bytes(bytes) => hex::encode(bytes).into(),
        _ => Value::Null,
    }
}
