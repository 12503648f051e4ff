//! A struct as a table. `#[derive(Row)]` writes the calls of what is here.
#![allow(missing_docs, reason = "only macros use what has none")]

use crate::cbor::{self, read_value, write_head, write_value};
use crate::{Column, Error, Host, Result, Value};

/// A struct whose values are the rows of a table. Members query the table with SQL, prove its rows and mirror them, but
/// only the contract changes it.
///
/// Derive it, and list the struct in [`contract!`](crate::contract). It gets the functions `get`, `put` and `delete`.
///
/// ```
/// use dgt_contract_sdk::{Host, Key, Result, Row, TestHost, contract, ensure};
///
/// #[derive(Row)]
/// #[row(table = "names")]
/// struct Name {
///     #[row(key)]
///     name: String,
///     #[row(index)]
///     owner: Key,
/// }
///
/// contract!(apply, tables = [Name]);
///
/// fn apply(host: &mut impl Host, name: String) -> Result {
///     ensure!(Name::get(host, &name)?.is_none(), "{name} is taken");
///     Name { name, owner: host.signer() }.put(host)
/// }
///
/// let (mut host, first) = (TestHost::new(apply), TestHost::key("first"));
/// host.send(&first, "north").unwrap();
/// assert_eq!(Name::get(&host, "north").unwrap().unwrap().owner, first);
/// ```
///
/// | in `#[row(...)]` | on | meaning |
/// |---|---|---|
/// | `table = "NAME"` | the struct | The container's name, which no other on the network may have |
/// | `insert_only` | the struct | Rows can be neither changed nor deleted |
/// | `key` | a field | It is part of the key. `get` and `delete` take these fields in their order |
/// | `index` | a field | SQL gets an index on it |
/// | `name = "NAME"` | a field | The column's name, in place of the field's. It keeps the values of a renamed field |
/// | `type = "TIMESTAMP"` | a field | The column's type, in place of that of its [`Column`](trait@Column) |
/// | `default`, `default = 5`, `default = "EUR"` | a field | The column allows NULL, which reads as this value. A text is parsed |
///
/// A later version may add indexes, and fields that are an `Option` or have a default. It may leave such fields out
/// again: their columns keep their values.
pub trait Row {
    #[doc(hidden)]
    fn declaration() -> &'static [u8];

    /// The table's name, and [`rust_type`] of each column by its name.
    #[doc(hidden)]
    fn rust_types() -> (&'static str, serde_json::Value);
}

/// What `dgt contract deploy` compares with the module that it replaces. Paths are left out, since moving a type changes
/// no row.
pub fn rust_type<T: Column>() -> serde_json::Value {
    let (path, variants) = T::rust_type();
    let name = String::from_iter(path.split_inclusive(['<', ' ']).filter_map(|it| it.rsplit("::").next()));
    match variants {
        [] => serde_json::json!({"rust": name}),
        _ => serde_json::json!({"rust": name, "variants": variants}),
    }
}

pub struct Declaration {
    pub name: &'static str,
    pub columns: &'static [Declared],
    pub key: &'static [&'static str],
    pub insert_only: bool,
}

pub struct Declared {
    pub name: &'static str,
    pub kind: &'static str,
    pub not_null: bool,
    pub is_indexed: bool,
}

impl Declaration {
    /// The first `N` bytes of the payload that creates the table, and its whole length. The compiler does this, so that
    /// it costs no fuel.
    pub const fn encode<const N: usize>(&self) -> ([u8; N], usize) {
        let mut out = Fixed([0; N], 0);
        out.head(cbor::MAP, 5).text("Verb").text("create").text("Name").text(self.name);
        out.text("InsertOnly").flag(self.insert_only).text("Key").head(cbor::ARRAY, self.key.len());
        let (mut key, mut columns) = (self.key, self.columns);
        while let [name, rest @ ..] = key {
            out.text(name);
            key = rest;
        }
        out.text("Columns").head(cbor::ARRAY, columns.len());
        while let [column, rest @ ..] = columns {
            out.head(cbor::ARRAY, 4).text(column.name).text(column.kind);
            out.flag(column.not_null).flag(column.is_indexed);
            columns = rest;
        }
        (out.0, out.1)
    }
}

/// Writes CBOR without allocating. It counts the bytes that do not fit.
struct Fixed<const N: usize>([u8; N], usize);

impl<const N: usize> Fixed<N> {
    const fn bytes(&mut self, mut bytes: &[u8]) -> &mut Self {
        while let [byte, rest @ ..] = bytes {
            if self.1 < N {
                self.0[self.1] = *byte;
            }
            (self.1, bytes) = (self.1 + 1, rest);
        }
        self
    }

    const fn head(&mut self, major: u8, length: usize) -> &mut Self {
        match length {
            ..24 => self.bytes(&[major << 5 | length as u8]),
            _ => self.bytes(&[major << 5 | 25]).bytes(&(length as u16).to_be_bytes()),
        }
    }

    const fn text(&mut self, text: &str) -> &mut Self {
        self.head(cbor::TEXT, text.len()).bytes(text.as_bytes())
    }

    const fn flag(&mut self, flag: bool) -> &mut Self {
        self.bytes(&[cbor::FALSE + flag as u8])
    }
}

pub fn encode(values: &[Value<'_>]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(256);
    write_head(&mut bytes, cbor::ARRAY, values.len() as u64);
    values.iter().for_each(|value| write_value(&mut bytes, value));
    bytes
}

/// The values of a stored row that have not been read yet.
pub struct Values<'a>(&'a [u8]);

impl Values<'_> {
    pub fn read<T: Column>(&mut self, column: &str) -> Result<T> {
        let value = read_value(&mut self.0)?;
        let problem = if matches!(value, Value::Null) { " is NULL" } else { " does not fit its field" };
        T::from_value(value).ok_or_else(|| Error::new(["column ", column, problem].concat()))
    }
}

pub fn get<R>(
    host: &impl Host,
    (table, declaration): (&str, &'static [u8]),
    key: &[Value<'_>],
    read: impl FnOnce(&mut Values<'_>) -> Result<R>,
) -> Result<Option<R>> {
    let Some(bytes) = host.get_row(declaration, &encode(key))? else { return Ok(None) };
    let mut values = Values(&bytes);
    cbor::read_head(&mut values.0)?;
    read(&mut values).map(Some).map_err(|error| unreadable(table, key, error.message()))
}

/// The error for a stored row that does not fit its struct.
pub(crate) fn unreadable(table: &str, key: &[Value<'_>], cause: &str) -> Error {
    let shown = |value: &Value<'_>| match value {
        Value::Integer(number) => number.to_string(),
        other => other.text().unwrap_or_default().to_owned(),
    };
    let key = Vec::from_iter(key.iter().map(shown)).join(", ");
    Error::new(format!("Invalid row in {table}: {cause}, at the key {key}"))
}
