//! The result of a query.

use ledger_types::{Address, BlockId};
use rusqlite::Statement;
use rusqlite::types::ValueRef;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use txfamilies::container::{ColumnType, Value};

use super::error::SelectError;
use super::typing::SqlType;
use crate::catalog::FilePosition;
use crate::decimal::RoundingMode;
use crate::quotient::Quotient;
use crate::sqlite::BOOL;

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
        kinds: &[SqlType],
        position: &FilePosition,
        limits: AnswerLimits,
    ) -> Result<Self, SelectError> {
        let is = |index: usize, kind| kinds.get(index) == Some(&kind);
        let (columns, are_bool): (Vec<_>, Vec<_>) = statement
            .columns()
            .enumerate()
            .map(|(index, it)| {
                (it.name().to_owned(), it.decl_type() == Some(BOOL) || is(index, SqlType::Bool))
            })
            .unzip();
        let decimals = (0..columns.len())
            .filter(|index| is(*index, SqlType::Decimal) || is(*index, SqlType::Quotient))
            .collect();
        let name =
            |(index, is_bool): (usize, &bool)| if *is_bool { Some(BOOL) } else { kinds.get(index)?.name() };
        let types = are_bool.iter().enumerate().map(name).collect();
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
            let mut values = Vec::with_capacity(columns.len());
            for (index, is_bool) in are_bool.iter().enumerate() {
                let value = row.get_ref(index).map_err(SelectError::of_statement)?;
                let quotient =
                    value.as_str().ok().filter(|_| is(index, SqlType::Quotient)).and_then(Quotient::parse);
                let value = quotient.map_or_else(|| to_json(value, *is_bool), |it| quotient_to_json(&it));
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

/// A number, unless it is an amount so large that a number would have wrong cents.
fn quotient_to_json(quotient: &Quotient) -> Json {
    let number = quotient.to_f64();
    let cents = |it: &Quotient| it.round(2, RoundingMode::HalfAwayFromZero).to_string();
    let has_right_cents =
        || Quotient::parse(&number.to_string()).is_some_and(|it| cents(&it) == cents(quotient));
    match !(1e13..1e38).contains(&number.abs()) || has_right_cents() {
        true => number.into(),
        false => quotient.round(16, RoundingMode::HalfAwayFromZero).to_string().into(),
    }
}

fn to_json(value: ValueRef<'_>, is_bool: bool) -> Json {
    match value {
        ValueRef::Null => Json::Null,
        ValueRef::Integer(number @ 0..=1) if is_bool => (number == 1).into(),
        ValueRef::Integer(number) => ColumnType::Long.to_json(&Value::Integer(number)),
        ValueRef::Real(number) if number.is_finite() => number.into(),
        ValueRef::Real(infinity) => infinity.to_string().into(),
        ValueRef::Text(text) => String::from_utf8_lossy(text).into(),
        ValueRef::Blob(bytes) => ColumnType::Blob.to_json(&Value::Blob(bytes.to_vec())),
    }
}
