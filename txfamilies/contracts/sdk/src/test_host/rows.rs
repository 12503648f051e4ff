//! Checks and stores rows as the family `container` does. `dgt contract test` compares the result with the real one.

use super::TestHost;
use crate::cbor::Item;
use crate::container::Container;
use crate::{Host as _, Result, decimal, ensure, reject};

const KEY_BYTES: usize = 1024;
const ROW_BYTES: usize = 64 * 1024;

/// A column of a definition.
#[derive(Clone, Copy)]
pub(super) struct Column<'a> {
    pub(super) name: &'a str,
    pub(super) kind: &'a str,
    pub(super) not_null: bool,
    pub(super) is_indexed: bool,
}

impl<'a> Column<'a> {
    pub(super) fn all_of(definition: &'a Item) -> Vec<Self> {
        let column = |column: &'a Item| {
            let part = |index: usize| column.items().get(index).unwrap_or(&Item::Null);
            let is_key = definition.field("Key").items().contains(part(0));
            let [not_null, is_indexed] = [2, 3].map(|index| *part(index) == Item::Bool(true));
            Self { name: part(0).text(), kind: part(1).text(), not_null: not_null || is_key, is_indexed }
        };
        definition.field("Columns").items().iter().map(column).collect()
    }

    pub(super) fn item(self) -> Item {
        Item::Array(vec![
            self.name.into(),
            self.kind.into(),
            Item::Bool(self.not_null),
            Item::Bool(self.is_indexed),
        ])
    }

    /// The type in one spelling.
    pub(super) fn kind(self) -> String {
        self.kind.to_ascii_uppercase().replace(' ', "")
    }

    /// The stored form of a value.
    fn accept(self, value: Item) -> Result<Item> {
        let kind = self.kind();
        let is_within = |bits: u32, number: i64| matches!(number >> (bits - 1), 0 | -1);
        let value = match (kind.as_str(), value) {
            (_, Item::Null) if self.not_null => reject!("NULL is not allowed"),
            ("STRING", Item::Text(text)) if text.contains('\0') => reject!("a STRING cannot contain NUL"),
            ("FLOAT" | "DOUBLE", Item::Integer(number)) if (number as f64) as i128 == number.into() => {
                return self.accept(Item::Double(number as f64));
            }
            // The sum turns -0 into 0.
            ("DOUBLE", Item::Double(number)) if number.is_finite() => Item::Double(number + 0.0),
            ("FLOAT", Item::Double(number)) if number.is_finite() && f64::from(number as f32) == number => {
                Item::Float(number as f32 + 0.0)
            }
            (_, Item::Integer(number)) if kind.starts_with("DECIMAL") => exact(&kind, &number.to_string())?,
            (_, Item::Text(text)) if kind.starts_with("DECIMAL") => exact(&kind, &text)?,
            ("BYTE", value @ Item::Integer(number)) if is_within(8, number) => value,
            ("SHORT", value @ Item::Integer(number)) if is_within(16, number) => value,
            ("INTEGER", value @ Item::Integer(number)) if is_within(32, number) => value,
            ("TIMESTAMP", value @ Item::Integer(-62_135_596_800_000..=253_402_300_799_999))
            | ("LONG", value @ Item::Integer(_))
            | ("BOOL", value @ Item::Bool(_))
            | ("STRING", value @ Item::Text(_))
            | ("BLOB", value @ Item::Bytes(_))
            | (_, value @ Item::Null) => value,
            (_, Item::Integer(number)) => {
                reject!("{number} is not {} {kind}", if kind == "INTEGER" { "an" } else { "a" })
            }
            (_, value) => reject!("{value:?} does not fit the type {kind}"),
        };
        ensure!(
            !self.is_indexed || size(&value) <= KEY_BYTES,
            "an indexed value can have at most {KEY_BYTES} bytes"
        );
        Ok(value)
    }
}

fn exact(kind: &str, text: &str) -> Result<Item> {
    let numbers = kind.strip_prefix("DECIMAL(").and_then(|rest| rest.strip_suffix(')')?.split_once(','));
    let numbers = numbers.and_then(|(digits, scale)| digits.parse::<u32>().ok().zip(scale.parse().ok()));
    let (digits, scale) = numbers.ok_or_else(|| format!("there is no type {kind}"))?;
    let units = decimal::units(text, scale).map_err(|error| format!("{text:?} is not a {kind}: {error}"))?;
    ensure!(units.unsigned_abs().checked_ilog10() < Some(digits), "{text:?} is too large for a {kind}");
    Ok(Item::Text(decimal::text(units, scale)))
}

fn size(value: &Item) -> usize {
    match value {
        Item::Text(text) => text.len(),
        Item::Bytes(bytes) => bytes.len(),
        _ => 8,
    }
}

impl Container {
    /// The stored values of the row with this key. `place` names the row in a rejection.
    pub(super) fn find(&self, host: &TestHost, key: &[Item], place: &str) -> Result<Option<Vec<Item>>> {
        ensure!(
            key.iter().map(size).sum::<usize>() <= KEY_BYTES,
            "{place}: a key can have at most {KEY_BYTES} bytes"
        );
        let columns = Column::all_of(&self.definition);
        for (name, value) in self.definition.field("Key").items().iter().zip(key) {
            let column = columns.iter().filter(|column| column.name == name.text());
            column.copied().try_for_each(|column| accept(column, value.clone(), place).map(drop))?;
        }
        let stored = host.get(&self.row_address(host, key)).map(|bytes| Item::decode(&bytes)).transpose()?;
        Ok(stored.map(|row| row.items()[1..].into()))
    }

    pub(super) fn store(&self, host: &mut TestHost, mut row: Vec<Item>, place: &str) -> Result {
        let mut columns = Column::all_of(&self.definition);
        row.resize(columns.len(), Item::Null);
        // A value may be older than its index, and can stay whatever its size.
        let stored = self.find(host, &self.key_of(&row), place).ok().flatten().unwrap_or_default();
        for (column, (new, old)) in columns.iter_mut().zip(row.iter().zip(&stored)) {
            column.is_indexed &= new != old;
        }
        let accepted = columns.into_iter().zip(row).map(|(column, value)| accept(column, value, place));
        let mut row = accepted.collect::<Result<Vec<_>>>()?;
        while row.pop_if(|last| *last == Item::Null).is_some() {}
        let (key, name) = (self.key_of(&row), self.name());
        let old = self.find(host, &key, place)?;
        let encoded = Item::Array(row.clone()).encode();
        ensure!(encoded.len() <= ROW_BYTES, "{place}: a row can have at most {ROW_BYTES} bytes");
        let new = Item::decode(&encoded)?;
        ensure!(
            !self.is_insert_only() || old.is_none_or(|old| old == new.items()),
            "{place}: a different row with this key exists, and {name} is insert-only"
        );
        row.insert(0, Item::Integer(0));
        host.set(&self.row_address(host, &key), &Item::Array(row).encode());
        Ok(())
    }

    pub(super) fn remove(&self, host: &mut TestHost, key: &[Item]) -> Result {
        ensure!(!self.is_insert_only(), "{} is insert-only, so its rows cannot be deleted", self.name());
        host.delete(&self.row_address(host, key));
        Ok(())
    }

    fn is_insert_only(&self) -> bool {
        *self.definition.field("InsertOnly") == Item::Bool(true)
    }
}

fn accept(column: Column<'_>, value: Item, place: &str) -> Result<Item> {
    Ok(column.accept(value).map_err(|reason| format!("{place}, {}: {reason}", column.name))?)
}
