//! `CAST(value AS type)`.

use super::overloads::{best_row, filled, rows_named};
use super::term::{Clocks, Term};
use super::{Translator, hints};
use crate::select::SqlType::{self, Extracted, Json, Null, Quotient, Text, Untyped};
use crate::select::error::{Checked, invalid};
use crate::select::syntax::tree::TypeName;
use crate::select::{Signature, SignatureKind};

/// The names of the casts in the table of functions, and how a query can spell them.
const TYPE_NAMES: [(&str, &[&str]); 16] = [
    ("bool", &["BOOL", "BOOLEAN"]),
    ("byte", &["BYTE", "TINYINT"]),
    ("short", &["SHORT", "SMALLINT", "INT2"]),
    ("integer", &["INTEGER", "INT", "INT4", "MEDIUMINT"]),
    ("long", &["LONG", "BIGINT", "INT8", "INT64"]),
    ("decimal", &["DECIMAL", "NUMERIC", "DEC", "NUMBER"]),
    ("double", &["DOUBLE", "DOUBLE PRECISION", "FLOAT", "FLOAT4", "FLOAT8", "REAL"]),
    ("text", &["STRING", "TEXT", "CLOB", "VARCHAR", "NVARCHAR", "CHARACTER VARYING", "VARCHAR2"]),
    ("blob", &["BLOB", "BYTEA", "BINARY", "VARBINARY"]),
    ("date", &["DATE"]),
    ("timestamp", &["TIMESTAMP", "TIMESTAMP WITHOUT TIME ZONE", "DATETIME", "DATETIME2"]),
    ("timestamptz", &["TIMESTAMPTZ", "TIMESTAMP WITH TIME ZONE"]),
    ("time", &["TIME", "TIME WITHOUT TIME ZONE"]),
    ("interval", &["INTERVAL"]),
    ("json", &["JSON"]),
    ("jsonb", &["JSONB"]),
];

impl Translator<'_, '_> {
    pub(super) fn cast(&self, term: Term, type_name: &TypeName) -> Checked<Term> {
        let TypeName { name: written, sizes } = type_name;
        let Some((name, _)) = TYPE_NAMES.iter().find(|(_, spellings)| spellings.contains(&written.as_str()))
        else {
            return Err(invalid(format!(
                "cannot cast to {written}: use BOOL, BYTE, SHORT, INTEGER, LONG, DOUBLE, DECIMAL(p,s), STRING, \
                 VARCHAR(n), BLOB, TIMESTAMPTZ, TIMESTAMP, DATE, TIME, INTERVAL or JSON"
            )));
        };
        match (*name, &sizes[..]) {
            (_, []) | ("decimal", [_, _]) | ("timestamp" | "timestamptz" | "time", [_]) => {
                self.cast_by_name(term, name, sizes)
            }
            ("decimal", [precision]) => self.cast_by_name(term, name, &[*precision, 0]),
            ("text", [length]) if *length > 0 => self.cast_by_name(self.cast_to(term, Text)?, name, sizes),
            _ => Err(invalid(format!("cannot cast to {written} of this size; leave the size out"))),
        }
    }

    pub(super) fn cast_to(&self, term: Term, target: SqlType) -> Checked<Term> {
        let name = match target {
            SqlType::Bool => "bool",
            SqlType::Integer => "integer",
            SqlType::Long | SqlType::Total => "long",
            SqlType::Decimal | SqlType::Rounded | Quotient => "decimal",
            SqlType::Double => "double",
            SqlType::Blob => "blob",
            SqlType::Date => "date",
            SqlType::PlainTime => "timestamp",
            SqlType::Time => "timestamptz",
            SqlType::Clock => "time",
            SqlType::Interval => "interval",
            Json => "json",
            _ => "text",
        };
        Ok(Term { kind: target, ..self.cast_by_name(term, name, &[])? })
    }

    fn cast_by_name(&self, term: Term, name: &str, sizes: &[i64]) -> Checked<Term> {
        let term = match (term.kind, name) {
            (Null, _) => self.convert(term, Text)?,
            (Untyped, _) => Term { kind: Text, ..term },
            (Extracted, "json" | "jsonb") => Term { kind: Json, ..term },
            (Extracted, _) if name != "text" => self.cast_to(term, Text)?,
            (SqlType::Date, "time") => return Err(hints::no_cast(term.kind, name)),
            (Quotient, "text") => return Err(invalid(hints::QUOTIENT_AS_TEXT)),
            _ => term,
        };
        let mut arguments = vec![term];
        arguments.extend(sizes.iter().map(|size| Term::integer(*size)));
        let mut rows = rows_named(name, |kind| kind == SignatureKind::Cast);
        if arguments[0].kind == Extracted {
            rows.retain(|row| row.parameters[0] == Extracted);
        }
        let row = best_row(&rows, &arguments).ok_or_else(|| hints::no_cast(arguments[0].kind, name))?;
        let value = self.widened(arguments.remove(0), row)?;
        let mut places = vec!["$1"];
        places.extend(arguments.iter().map(|size| size.sql.as_str()));
        match filled(row, &places) {
            // An index on a column still serves, and an expression still matches the same one in GROUP BY.
            sql if sql == "$1" && value.kind == row.result => Ok(value),
            sql => self.apply(&format!("({sql})"), &value, row.result),
        }
    }

    /// A cast says that a local time is meant as one in UTC.
    fn widened(&self, mut term: Term, row: &Signature) -> Checked<Term> {
        if row.parameters[0] == SqlType::Time {
            term.clocks = Clocks::Unknown;
        }
        self.convert(term, row.parameters[0])
    }
}
