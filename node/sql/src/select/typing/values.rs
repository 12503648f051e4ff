//! The types of literals and parameters.

use rusqlite::types::Value;
use serde_json::Value as Json;
use txfamilies::container::{ColumnType, Value as RowValue};

use super::Translator;
use super::term::{Form, Term};
use crate::decimal::ExactNumber;
use crate::quotient::Quotient;
use crate::select::error::{Checked, invalid};
use crate::select::{SqlType, Statement};
use crate::sqlite::excerpt;

/// The names of the types that a client can give to a parameter.
const PARAMETER_TYPES: [(&str, SqlType); 8] = [
    ("BOOL", SqlType::Bool),
    ("LONG", SqlType::Long),
    ("DECIMAL", SqlType::Decimal),
    ("DOUBLE", SqlType::Double),
    ("STRING", SqlType::Text),
    ("BLOB", SqlType::Blob),
    ("DATE", SqlType::Date),
    ("TIMESTAMP", SqlType::Time),
];

impl Translator<'_, '_> {
    pub(super) fn typed_parameters(&self, statement: &Statement<'_>) -> Checked<Vec<Term>> {
        let Statement { parameters, types, .. } = statement;
        if !types.is_empty() && types.len() != parameters.len() {
            return Err(invalid(format!(
                "there are {} types for {} parameters",
                types.len(),
                parameters.len()
            )));
        }
        let typed = |(index, value): (usize, &Json)| {
            let name = types.get(index).and_then(Option::as_deref);
            self.parameter(value, name).map_err(|error| invalid(format!("parameter {}: {error}", index + 1)))
        };
        parameters.iter().enumerate().map(typed).collect()
    }

    fn parameter(&self, value: &Json, type_name: Option<&str>) -> Checked<Term> {
        // No stored text has one, and SQLite would take it for the end of a pattern or a text.
        if let Json::String(text) = value
            && text.contains('\0')
        {
            return Err(invalid("a text cannot contain NUL; send bytes as a BLOB, in hex"));
        }
        let Some(type_name) = type_name else { return untyped_parameter(value) };
        let Some((_, kind)) = PARAMETER_TYPES.into_iter().find(|(name, _)| *name == type_name) else {
            let names = PARAMETER_TYPES.map(|(name, _)| name).join(", ");
            return Err(invalid(format!("{} is not one of the types {names}", excerpt(type_name))));
        };
        match (value, kind) {
            (Json::Null, _) => Ok(Term::constant(Value::Null, kind)),
            (Json::String(hex), SqlType::Blob) => blob(hex),
            (Json::String(text), _) => self.convert(Term::text(text, SqlType::Untyped), kind),
            _ => self.convert(Term::text(&value.to_string(), SqlType::Untyped), kind),
        }
    }
}

fn untyped_parameter(value: &Json) -> Checked<Term> {
    Ok(match value {
        Json::Null => Term::constant(Value::Null, SqlType::Null),
        Json::Bool(truth) => Term::constant((*truth).into(), SqlType::Bool),
        Json::Number(digits) => number(&digits.to_string())?,
        Json::String(text) => {
            Term { form: Form::Parameter(text.clone()), ..Term::text(text, SqlType::Untyped) }
        }
        Json::Array(_) | Json::Object(_) => Term::text(&value.to_string(), SqlType::Json),
    })
}

/// A number without quotes.
pub(super) fn number(written: &str) -> Checked<Term> {
    let digits = written.replace('_', "").to_ascii_lowercase();
    let term = match digits.split_once("0x") {
        Some((sign @ ("" | "-"), hex)) => {
            i64::from_str_radix(&format!("{sign}{hex}"), 16).ok().map(Term::integer)
        }
        _ => spelled_number(&digits),
    };
    term.ok_or_else(|| invalid(format!("{} is not a number, or has too many digits", excerpt(written))))
}

/// The number that the text spells. One with a point or an exponent is exact, too.
pub(super) fn spelled_number(text: &str) -> Option<Term> {
    if let Ok(integer) = text.parse() {
        return Some(Term::integer(integer));
    }
    if let Some(decimal) = ExactNumber::parse(text) {
        return Some(Term::text(&decimal.to_string(), SqlType::Decimal));
    }
    let quotient = Quotient::parse(text)?;
    Some(Term::text(&quotient.to_string(), SqlType::Quotient))
}

pub(super) fn blob(hex: &str) -> Checked<Term> {
    match ColumnType::Blob.parse(hex) {
        Ok(RowValue::Blob(bytes)) => Ok(Term::constant(bytes.into(), SqlType::Blob)),
        _ => Err(invalid(format!("{} is not a BLOB in hex", excerpt(hex)))),
    }
}
