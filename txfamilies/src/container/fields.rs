//! The CBOR fields that describe a table. They appear both in the payload of `create` and in the stored definition.

use std::collections::BTreeSet;

use ledger_types::{Protocol, PublicKey, Rule, TransactionId};

use super::codec::TypedReader;
use super::definition::{Groups, TableOptions, Writers};
use super::identifier::Identifier;
use super::limits::{COLUMNS, KEY_COLUMNS, WRITERS};
use super::private::{self, Privacy};
use super::schema::{Column, TableSchema};
use super::value::{ColumnType, Value};
use crate::cbor::Item;
use crate::cbor_writer::map;

#[derive(Default)]
pub(super) struct TableFields {
    columns: Option<Vec<Column>>,
    key: Option<Vec<Identifier>>,
    insert_only: bool,
    /// `None` if the field is absent, `Some(None)` if it is null.
    pub(super) keep_ms: Option<Option<u64>>,
    pub(super) writers: Option<Writers>,
    pub(super) groups: Groups,
    private: Option<Vec<Column>>,
    pub(super) holders: Option<BTreeSet<PublicKey>>,
}

impl TableFields {
    pub(super) fn read(
        &mut self,
        reader: &mut TypedReader<'_>,
        key: &str,
        protocol: Protocol,
    ) -> Result<(), String> {
        match key {
            "Columns" => self.columns = Some(columns(reader, protocol)?),
            "Key" => self.key = Some(reader.list(KEY_COLUMNS, identifier)?),
            "InsertOnly" => self.insert_only = reader.bool()?,
            "Keep" => self.keep_ms = Some(reader.nullable(TypedReader::unsigned)?),
            "Writers" => {
                let (writers, groups) =
                    Writers::parse_under(protocol, &reader.list(WRITERS, TypedReader::text)?)?;
                (self.writers, self.groups) = (Some(writers), groups);
            }
            "Private" if protocol.has(Rule::PrivateColumns) => {
                self.private = Some(columns(reader, protocol)?);
            }
            "Holders" if protocol.has(Rule::PrivateColumns) => self.holders = Some(private::holders(reader)?),
            _ => return Err("unknown key".to_owned()),
        }
        Ok(())
    }

    pub(super) fn finish(self) -> Result<(TableSchema, TableOptions), String> {
        let schema = TableSchema::new(required("Columns", self.columns)?, &required("Key", self.key)?)?;
        let writers = self.writers.unwrap_or_default();
        let private = Privacy::of_fields(self.private, self.holders)?;
        let options =
            TableOptions { keep_ms: self.keep_ms.flatten(), insert_only: self.insert_only, writers, private };
        options.check(&schema)?;
        Ok((schema, options))
    }
}

pub(super) fn table_item<'a>(
    schema: &'a TableSchema,
    options: &'a TableOptions,
    groups: &Groups,
) -> Item<'a> {
    map! {
        "Columns" => Item::from_iter(schema.columns()),
        "Key" => Item::from_iter(schema.key_columns().map(|column| &column.name)),
        "InsertOnly" => options.insert_only,
        "Keep" => options.keep_ms,
        "Writers" => Item::from_iter(options.writers.texts_with(groups)),
        "Private" => options.private.as_ref().map(|it| Item::from_iter(&it.columns)),
        "Holders" => options.private.as_ref().map(|it| keys_item(&it.holders)),
    }
}

pub(super) fn keys_item(keys: &BTreeSet<PublicKey>) -> Item<'static> {
    keys.iter().map(PublicKey::to_string).collect()
}

pub(super) fn required<T>(key: &str, value: Option<T>) -> Result<T, String> {
    value.ok_or_else(|| format!("\"{key}\" is missing"))
}

pub(super) fn identifier(reader: &mut TypedReader<'_>) -> Result<Identifier, String> {
    reader.text()?.parse()
}

pub(super) fn transaction_id(reader: &mut TypedReader<'_>) -> Result<TransactionId, String> {
    reader.text()?.parse().map_err(|_| "expected a transaction id".to_owned())
}

pub(super) fn columns(reader: &mut TypedReader<'_>, protocol: Protocol) -> Result<Vec<Column>, String> {
    reader.list(COLUMNS, |reader| column(reader, protocol))
}

fn column(reader: &mut TypedReader<'_>, protocol: Protocol) -> Result<Column, String> {
    let mut parts = reader.list(4, TypedReader::value)?;
    parts.resize(4, Value::Bool(false));
    let [Value::Text(name), Value::Text(kind), Value::Bool(not_null), Value::Bool(indexed)] = &parts[..]
    else {
        return Err("expected [name, type, not null, indexed]".to_owned());
    };
    Ok(Column {
        name: name.parse()?,
        kind: ColumnType::under(protocol, kind)?,
        not_null: *not_null,
        indexed: *indexed,
    })
}

impl<'a> From<&'a Identifier> for Item<'a> {
    fn from(name: &'a Identifier) -> Self {
        name.as_str().into()
    }
}

impl<'a> From<&'a Column> for Item<'a> {
    fn from(Column { name, kind, not_null, indexed }: &'a Column) -> Self {
        Self::Array(vec![name.into(), kind.to_string().into(), Self::Bool(*not_null), Self::Bool(*indexed)])
    }
}
