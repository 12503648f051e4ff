//! Converts definitions, rows and keys to and from the formats of the REST interface.

use api::ContainerError;
use ledger_types::Address;
use serde_json::{Value as Json, json};
use txfamilies::container::{Column, Definition, Identifier, Row, TableSchema, Value};

pub(super) fn definition(definition: &Definition) -> Json {
    let Definition { name, schema, options, .. } = definition;
    let column = |Column { name, kind, not_null, indexed }: &Column| json!({"indexed": indexed, "name": name.as_str(), "not_null": not_null, "type": kind.to_string()});
    json!({
        "address": name.address(),
        "columns": Json::from_iter(schema.columns().iter().map(column)),
        "id": definition.id,
        "insert_only": options.insert_only,
        "keep_ms": options.keep_ms,
        "key": Json::from_iter(schema.key_columns().map(|column| column.name.as_str())),
        "kind": schema.kind(),
        "name": name.as_str(),
        "owner": definition.owner.to_string(),
        "writers": options.writers.to_texts(),
    })
}

pub(super) fn row(schema: &TableSchema, address: Address, row: &[Value]) -> Json {
    json!({"address": address, "values": values(schema, row)})
}

/// The row as a JSON array with one value for each column, padded with nulls.
pub(super) fn values(schema: &TableSchema, row: &[Value]) -> Json {
    let padded = row.iter().chain(std::iter::repeat(&Value::Null));
    schema.columns().iter().zip(padded).map(|(column, value)| column.kind.to_json(value)).collect()
}

pub(super) fn parse_name(text: &str) -> Result<Identifier, ContainerError> {
    text.parse().map_err(ContainerError::InvalidName)
}

/// Parses a row's key. A single-column key is given as plain text, and a multi-column key as a JSON array of strings
/// and integers.
pub(super) fn parse_key(schema: &TableSchema, text: &str) -> Result<Row, ContainerError> {
    let texts = match schema.key().len() {
        1 => Some(vec![text.to_owned()]),
        count => texts_in_array(text).filter(|texts| texts.len() == count),
    };
    let texts = texts.ok_or_else(|| {
        let names: Vec<&str> = schema.key_columns().map(|column| column.name.as_str()).collect();
        ContainerError::InvalidKey(format!("expected a JSON array with the values of {}", names.join(", ")))
    })?;
    schema.key_columns().zip(&texts).map(|(column, text)| parse_value(column, text)).collect()
}

pub(super) fn parse_value(column: &Column, text: &str) -> Result<Value, ContainerError> {
    column.kind.parse(text).map_err(|reason| ContainerError::InvalidKey(format!("{}: {reason}", column.name)))
}

fn texts_in_array(text: &str) -> Option<Vec<String>> {
    let text_of = |item| match item {
        Json::String(text) => Some(text),
        other => other.as_i64().map(|number| number.to_string()),
    };
    serde_json::from_str::<Vec<Json>>(text).ok()?.into_iter().map(text_of).collect()
}
