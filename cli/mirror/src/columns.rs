//! Converts the column types and values of containers to and from PostgreSQL's notation.

use txfamilies::container::{ColumnType, Definition, DefinitionSlot, TableSchema, Value};

use crate::error::{Result, undecodable};

pub(crate) fn sql_type(kind: ColumnType) -> String {
    let name = match kind {
        ColumnType::Bool => "boolean",
        ColumnType::Byte | ColumnType::Short => "smallint",
        ColumnType::Integer => "integer",
        ColumnType::Long => "bigint",
        ColumnType::Float => "real",
        ColumnType::Double => "double precision",
        ColumnType::Decimal(it) => return format!("numeric({},{})", it.precision(), it.scale()),
        ColumnType::String => "text",
        ColumnType::Blob => "bytea",
        ColumnType::Timestamp => "timestamptz(3)",
    };
    name.to_owned()
}

/// The value of `ledger.definitions.kinds`.
pub(crate) fn kinds_of(schema: &TableSchema) -> Vec<String> {
    schema.columns().iter().map(|column| column.kind.to_string()).collect()
}

pub(crate) fn to_sql_text(kind: ColumnType, value: &Value) -> Option<String> {
    kind.to_text(value).map(|text| if kind == ColumnType::Blob { format!("\\x{text}") } else { text })
}

pub(crate) fn from_sql_text(kind: ColumnType, text: Option<&str>) -> std::result::Result<Value, String> {
    let Some(text) = text else { return Ok(Value::Null) };
    match kind {
        ColumnType::Bool if matches!(text, "t" | "f") => Ok(Value::Bool(text == "t")),
        ColumnType::Blob => kind.parse(text.strip_prefix("\\x").unwrap_or(text)),
        // Only PostgreSQL's floats have an exponent, and the last of their digits may differ from Rust's.
        ColumnType::Float | ColumnType::Double if text.contains('e') => {
            let value = if kind == ColumnType::Float {
                text.parse().map(Value::Float)
            } else {
                text.parse().map(Value::Double)
            };
            value.map_or_else(|_| kind.parse(text), |value| kind.accept(value))
        }
        ColumnType::Timestamp => {
            kind.parse(text).map_err(|reason| format!("{reason} (must be whole milliseconds)"))
        }
        _ => kind.parse(text),
    }
}

/// Decodes `ledger.definitions.encoded`.
pub(crate) fn decode_definition(encoded: &[u8]) -> Result<Definition> {
    match DefinitionSlot::decode(encoded).map_err(|reason| undecodable("a definition", reason))? {
        DefinitionSlot::Live(definition) => Ok(*definition),
        DefinitionSlot::Dropped { .. } => Err(undecodable("a definition", "the container was dropped")),
    }
}
