//! The result of a query.

use ledger_types::{Address, BlockId};
use rusqlite::Statement;
use rusqlite::types::ValueRef;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use txfamilies::container::{ColumnType, Value};

use super::error::SelectError;
use super::types::SqlType;
use super::typing::ResultColumn;
use crate::catalog::FilePosition;
use crate::decimal::RoundingMode;
use crate::quotient::Quotient;
use crate::time::plain_text;

/// Size limits for a query result. Exceeding one is an error, because a truncated result could be mistaken for a
/// complete one.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct AnswerLimits {
    pub rows: usize,
    /// The maximum total size of the values, encoded as JSON.
    pub bytes: usize,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ResultSet {
    pub columns: Vec<String>,
    pub rows: Vec<Vec<Json>>,
    /// The height of the last block that is reflected in the result.
    pub height: u64,
    pub head: BlockId,
    /// Of a private query: in how many rows the private values were missing or invalid.
    pub unreadable_rows: Option<u64>,
    /// The address of the first of those rows, and its description for a person.
    pub first_unreadable: Option<(Address, String)>,
    /// The name of each column's type, if it has only one.
    pub types: Vec<Option<&'static str>>,
    /// The positions of the columns whose strings are decimals.
    decimals: Vec<usize>,
}

impl ResultSet {
    pub(super) fn read(
        statement: &mut Statement<'_>,
        typed: &[ResultColumn],
        position: &FilePosition,
        limits: AnswerLimits,
    ) -> Result<Self, SelectError> {
        let explained: Vec<ResultColumn>;
        let typed = if typed.is_empty() {
            let untyped =
                |name: &str| ResultColumn { name: name.to_owned(), kind: SqlType::Null, is_reading: false };
            explained = statement.column_names().map(untyped).collect();
            &explained
        } else {
            typed
        };
        let columns = typed.iter().map(|column| column.name.clone()).collect();
        let types: Vec<Option<&str>> = typed.iter().map(type_name).collect();
        let decimals =
            (0..types.len()).filter(|index| matches!(types[*index], Some("DECIMAL" | "QUOTIENT"))).collect();
        let too_large = |limit: String| {
            SelectError::Aborted(format!("the result has more than {limit}; add a LIMIT or a WHERE clause"))
        };
        let mut cursor = statement.raw_query();
        let mut rows = Vec::new();
        let mut bytes = 0;
        while let Some(row) = cursor.next().map_err(SelectError::of_statement)? {
            if rows.len() == limits.rows {
                return Err(too_large(format!("{} rows (query.rows)", limits.rows)));
            }
            let mut values = Vec::with_capacity(typed.len());
            for (index, column) in typed.iter().enumerate() {
                let value = to_json(row.get_ref(index).map_err(SelectError::of_statement)?, column);
                bytes += value.to_string().len() + 1;
                if bytes > limits.bytes {
                    return Err(too_large(format!("{} bytes (query.answer_mib)", limits.bytes)));
                }
                values.push(value);
            }
            rows.push(values);
        }
        Ok(Self {
            columns,
            rows,
            height: position.height,
            head: position.head,
            unreadable_rows: None,
            first_unreadable: None,
            types,
            decimals,
        })
    }

    /// Formats a header line, then the rows. Text is always quoted, to distinguish the empty string from NULL.
    pub fn to_csv(&self) -> String {
        let quoted = |text: &str| format!("\"{}\"", text.replace('"', "\"\""));
        let field = |(index, value): (usize, &Json)| match value {
            Json::Null => String::new(),
            Json::String(number) if self.decimals.contains(&index) => number.clone(),
            Json::String(text) => quoted(text),
            other => other.to_string(),
        };
        let header = self.columns.iter().map(|name| quoted(name)).collect();
        let rows = self.rows.iter().map(|row| row.iter().enumerate().map(field).collect());
        [header].into_iter().chain(rows).map(|line: Vec<String>| line.join(",") + "\n").collect()
    }
}

/// A number, unless it is beyond the range of numbers, or an amount so large that a number would have wrong cents.
fn quotient_to_json(quotient: &Quotient) -> Json {
    let number = quotient.to_f64();
    if !number.is_normal() && !quotient.is_zero() {
        return quotient.settled().to_string().into();
    }
    let cents = |it: &Quotient| it.round(2, RoundingMode::HalfAwayFromZero).to_string();
    let has_right_cents =
        || Quotient::parse(&number.to_string()).is_some_and(|it| cents(&it) == cents(quotient));
    match !(1e13..1e38).contains(&number.abs()) || has_right_cents() {
        true => number.into(),
        false => quotient.round(16, RoundingMode::HalfAwayFromZero).to_string().into(),
    }
}

/// The name of a column's type in an answer, unless its values can have several.
fn type_name(column: &ResultColumn) -> Option<&'static str> {
    Some(match column.kind {
        SqlType::Null | SqlType::Extracted => return None,
        SqlType::Bool => "BOOL",
        SqlType::Integer | SqlType::Long | SqlType::Total => "LONG",
        SqlType::Decimal => "DECIMAL",
        SqlType::Rounded | SqlType::Quotient => "QUOTIENT",
        SqlType::Double => "DOUBLE",
        SqlType::Blob => "BLOB",
        SqlType::Time | SqlType::PlainTime if !column.is_reading => "TIMESTAMP",
        _ => "STRING",
    })
}

fn to_json(value: ValueRef<'_>, column: &ResultColumn) -> Json {
    match value {
        ValueRef::Null => Json::Null,
        ValueRef::Integer(number) if column.kind == SqlType::Bool => (number == 1).into(),
        ValueRef::Integer(number) => ColumnType::Long.to_json(&Value::Integer(number)),
        ValueRef::Real(number) => number.into(),
        ValueRef::Text(text) => text_to_json(&String::from_utf8_lossy(text), column),
        ValueRef::Blob(bytes) => ColumnType::Blob.to_json(&Value::Blob(bytes.to_vec())),
    }
}

fn text_to_json(text: &str, column: &ResultColumn) -> Json {
    let converted = match column.kind {
        SqlType::Rounded if let Ok(whole) = text.parse() => {
            Some(ColumnType::Long.to_json(&Value::Integer(whole)))
        }
        SqlType::Rounded | SqlType::Quotient => Quotient::parse(text).as_ref().map(quotient_to_json),
        SqlType::Extracted => extracted_to_json(text),
        SqlType::PlainTime if column.is_reading => Some(plain_text(text).into()),
        _ => None,
    };
    converted.unwrap_or_else(|| text.into())
}

/// `None` for what stays text: an object, an array, and a number that could lose digits.
fn extracted_to_json(text: &str) -> Option<Json> {
    if text.starts_with(['{', '[']) {
        return None;
    }
    let value: Json = serde_json::from_str(text).ok()?;
    if let Some(integer) = value.as_i64() {
        return Some(ColumnType::Long.to_json(&Value::Integer(integer)));
    }
    let shown = value.to_string();
    let loses_digits = value.is_number() && text.len() > f64::DIGITS as usize && shown != text;
    if loses_digits { None } else { Some(value) }
}
