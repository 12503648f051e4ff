//! A translated expression, and what is known about its values.

use rusqlite::types::Value;
use txfamilies::container::{ColumnType, Value as RowValue};

use crate::select::SqlType;
use crate::sqlite::literal;

#[derive(Clone, Debug)]
pub(super) struct Term {
    /// It can be an operand as it is. Equal expressions have equal SQL.
    pub(super) sql: String,
    pub(super) kind: SqlType,
    pub(super) form: Form,
    /// How many bits a whole number needs at most, with its sign.
    pub(super) bits: u32,
    pub(super) clocks: Clocks,
}

#[derive(Clone, Debug)]
pub(super) enum Form {
    /// A column of a table or a subquery. It has the collation of its type.
    Column {
        is_nullable: bool,
        is_indexed: bool,
    },
    Constant(Value),
    /// The text of a parameter without a type.
    Parameter(String),
    /// [Arithmetic](super::arithmetic) that has this faster SQL, which does not check for overflow.
    Unchecked(String),
    /// The product of a whole number and a decimal constant. A sum multiplies only once, at its end.
    Scaled(Box<[Term; 2]>),
    /// What `->>` reads from JSON, which may have been a number there.
    JsonText,
    /// Text with `COLLATE NOCASE`.
    Caseless,
    Other,
}

/// Whose clocks show a date or a plain time. What is computed from several values takes the last of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Clocks {
    /// It was written without a zone, or it is neither a date nor a plain time.
    Unknown,
    Utc,
    /// Those of another zone. Taking it for a time in UTC would be a mistake.
    Local,
}

impl Term {
    pub(super) fn new(sql: impl Into<String>, kind: SqlType) -> Self {
        Self { sql: sql.into(), kind, form: Form::Other, bits: i64::BITS, clocks: Clocks::Unknown }
    }

    pub(super) fn condition(sql: impl AsRef<str>) -> Self {
        Self::new(format!("({})", sql.as_ref()), SqlType::Bool)
    }

    pub(super) fn constant(value: Value, kind: SqlType) -> Self {
        let mut bits = i64::BITS;
        let sql = match &value {
            Value::Null => "NULL".to_owned(),
            Value::Integer(number) => {
                bits = (i64::BITS + 1 - number.unsigned_abs().leading_zeros()).min(i64::BITS);
                format!("({number})")
            }
            Value::Real(number) if number.fract() == 0.0 && number.abs() < 1e15 => format!("({number:.1})"),
            // SQLite does not promise to read a literal as the nearest number.
            Value::Real(number) => format!("_real('{number:e}')"),
            Value::Text(text) => literal(text),
            Value::Blob(bytes) => blob(bytes),
        };
        Self { form: Form::Constant(value), bits, ..Self::new(sql, kind) }
    }

    pub(super) fn text(text: &str, kind: SqlType) -> Self {
        Self::constant(Value::Text(text.to_owned()), kind)
    }

    pub(super) fn integer(number: i64) -> Self {
        let kind = if i32::try_from(number).is_ok() { SqlType::Integer } else { SqlType::Long };
        Self::constant(Value::Integer(number), kind)
    }

    pub(super) fn value(&self) -> Option<Value> {
        match &self.form {
            Form::Constant(value) => Some(value.clone()),
            Form::Parameter(text) => Some(Value::Text(text.clone())),
            _ => None,
        }
    }

    pub(super) fn constant_text(&self) -> Option<&str> {
        match &self.form {
            Form::Constant(Value::Text(text)) | Form::Parameter(text) => Some(text),
            _ => None,
        }
    }

    pub(super) fn constant_integer(&self) -> Option<i64> {
        if let Form::Constant(Value::Integer(number)) = self.form { Some(number) } else { None }
    }

    pub(super) fn is_column(&self) -> bool {
        matches!(self.form, Form::Column { .. })
    }

    pub(super) fn is_constant(&self) -> bool {
        matches!(self.form, Form::Constant(_) | Form::Parameter(_))
    }

    pub(super) fn is_nullable(&self) -> bool {
        !matches!(self.form, Form::Column { is_nullable: false, .. })
    }

    /// The SQL for a place that checks for overflow itself.
    pub(super) fn unchecked(&self) -> &str {
        if let Form::Unchecked(sql) = &self.form { sql } else { &self.sql }
    }

    /// The SQL for a place where the value is compared, sorted or grouped. It names even the default collation, because
    /// SQLite passes one on to the enclosing expressions, as from a time to a text that is computed from it.
    pub(super) fn collated(&self) -> String {
        match (&self.form, self.kind.collation()) {
            (Form::Caseless, _) => format!("{} COLLATE NOCASE", self.sql),
            (Form::Column { .. }, _) | (_, None) => self.sql.clone(),
            (_, Some(collation)) => format!("{} COLLATE {collation}", self.sql),
        }
    }

    /// The column `sql` of a subquery that selects this term. As in PostgreSQL, a literal is text from there on.
    pub(super) fn as_column(&self, sql: String) -> Self {
        let form = match self.form {
            Form::Column { .. } | Form::Caseless => self.form.clone(),
            _ => Form::Column { is_nullable: true, is_indexed: false },
        };
        let kind = if self.kind == SqlType::Untyped { SqlType::Text } else { self.kind };
        Self { sql, kind, form, bits: self.bits, clocks: self.clocks }
    }

    /// A value of the type `kind` that `sql` computes from `operands`.
    pub(super) fn derived<'a>(
        sql: String,
        kind: SqlType,
        operands: impl IntoIterator<Item = &'a Self>,
    ) -> Self {
        let mut term = Self::new(sql, kind);
        if matches!(kind, SqlType::Date | SqlType::PlainTime) {
            term.clocks = operands.into_iter().map(|operand| operand.clocks).max().unwrap_or(Clocks::Unknown);
        }
        term
    }
}

fn blob(bytes: &[u8]) -> String {
    let hex = ColumnType::Blob.to_json(&RowValue::Blob(bytes.to_vec()));
    format!("x'{}'", hex.as_str().unwrap_or_default())
}
