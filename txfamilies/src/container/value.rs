//! Values and column types.
#![allow(
    clippy::disallowed_types,
    reason = "floats are only stored, compared and converted, which is deterministic"
)]

use std::fmt;
use std::str::FromStr;

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use ledger_types::{Protocol, Rule};

use super::decimal::DecimalType;
use super::rounding::loses_digits;
use super::timestamp;

/// The values of a row in column order, or the values of a key in key-column order. Missing trailing values are NULL.
pub type Row = Vec<Value>;

#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Null,
    Bool(bool),
    /// A value of any integer type, or a [`timestamp`].
    Integer(i64),
    Float(f32),
    Double(f64),
    /// A STRING, or a [DECIMAL](DecimalType).
    Text(String),
    Blob(Vec<u8>),
}

impl Value {
    /// The value's size in bytes, as counted against the [`KEY_BYTES`](super::limits::KEY_BYTES) limit.
    pub(super) fn size(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::Blob(bytes) => bytes.len(),
            _ => 8,
        }
    }

    /// Describes the value for a rejection message. Floats are not printed, because their formatting can differ between
    /// library versions.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Null => "NULL".to_owned(),
            Self::Bool(value) => value.to_string(),
            Self::Integer(number) => number.to_string(),
            Self::Float(_) | Self::Double(_) => "this floating-point number".to_owned(),
            Self::Text(text) => quoted(text),
            Self::Blob(_) => "a byte string".to_owned(),
        }
    }

    /// Converts a number to a double, turning -0 into 0. Returns `None` unless the result is exact and finite.
    fn exact_double(&self) -> Option<f64> {
        let double = match *self {
            Self::Integer(number) => {
                Some(number as f64).filter(|double| *double as i128 == i128::from(number))?
            }
            Self::Float(number) => number.into(),
            Self::Double(number) => number,
            _ => return None,
        };
        double.is_finite().then_some(if double == 0.0 { 0.0 } else { double })
    }
}

/// Quotes the first 64 characters of a string, escaped to ASCII. Unlike `{:?}`, this does not depend on Unicode tables,
/// so every node gets the same result. That makes it safe for rejection messages, which are hashed into blocks.
pub(super) fn quoted(text: &str) -> String {
    let mut characters = text.chars();
    let start: String = characters.by_ref().take(64).flat_map(char::escape_default).collect();
    format!("\"{start}{}\"", if characters.next().is_some() { "..." } else { "" })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnType {
    Bool,
    Byte,
    Short,
    Integer,
    Long,
    Float,
    Double,
    String,
    Blob,
    Timestamp,
    Decimal(DecimalType),
}

impl ColumnType {
    /// The types that take no parameters.
    pub const ALL: [Self; 10] = [
        Self::Bool,
        Self::Byte,
        Self::Short,
        Self::Integer,
        Self::Long,
        Self::Float,
        Self::Double,
        Self::String,
        Self::Blob,
        Self::Timestamp,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::Bool => "BOOL",
            Self::Byte => "BYTE",
            Self::Short => "SHORT",
            Self::Integer => "INTEGER",
            Self::Long => "LONG",
            Self::Float => "FLOAT",
            Self::Double => "DOUBLE",
            Self::String => "STRING",
            Self::Blob => "BLOB",
            Self::Timestamp => "TIMESTAMP",
            Self::Decimal(_) => "DECIMAL",
        }
    }

    /// Parses the name of a type that `protocol` has.
    pub(super) fn under(protocol: Protocol, text: &str) -> Result<Self, String> {
        let has_decimals = protocol.has(Rule::Decimals);
        if has_decimals && let Some(decimal) = DecimalType::of_name(text) {
            return decimal.map(Self::Decimal);
        }
        Self::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(text)).ok_or_else(|| {
            let mut names = Self::ALL.map(Self::name).to_vec();
            names.extend(has_decimals.then_some("DECIMAL(p,s)"));
            format!("unknown type {}: use one of {}", quoted(text), names.join(", "))
        })
    }

    pub fn can_be_key(self) -> bool {
        !matches!(self, Self::Bool | Self::Float | Self::Double | Self::Blob | Self::Decimal(_))
    }

    /// Converts a value to this type's stored form, or fails if it does not fit exactly. Every type accepts NULL.
    pub fn accept(self, value: Value) -> Result<Value, String> {
        let fits = match (self, &value) {
            (Self::Decimal(decimal), _) => return decimal.accept(&value),
            (_, Value::Null)
            | (Self::Bool, Value::Bool(_))
            | (Self::Long, Value::Integer(_))
            | (Self::Blob, Value::Blob(_)) => true,
            (Self::Byte, Value::Integer(number)) => i8::try_from(*number).is_ok(),
            (Self::Short, Value::Integer(number)) => i16::try_from(*number).is_ok(),
            (Self::Integer, Value::Integer(number)) => i32::try_from(*number).is_ok(),
            (Self::Timestamp, Value::Integer(ms)) => timestamp::RANGE.contains(ms),
            (Self::String, Value::Text(text)) if text.contains('\0') => {
                return Err("a STRING cannot contain NUL".to_owned());
            }
            (Self::String, Value::Text(_)) => true,
            (Self::Float | Self::Double, Value::Integer(_) | Value::Float(_) | Value::Double(_)) => {
                return self.accept_number(&value);
            }
            _ => false,
        };
        if fits { Ok(value) } else { Err(self.mismatch(&value.describe())) }
    }

    fn accept_number(self, value: &Value) -> Result<Value, String> {
        match value.exact_double() {
            Some(double) if self == Self::Double => Ok(Value::Double(double)),
            Some(double) if f64::from(double as f32) == double => Ok(Value::Float(double as f32)),
            _ => Err(format!("{} has no exact, finite value as a {self}", value.describe())),
        }
    }

    fn mismatch(self, value: &str) -> String {
        format!("{value} is not {} {self}", if self == Self::Integer { "an" } else { "a" })
    }

    /// Parses text in the format that [`Self::to_text`] writes. A timestamp may have any format that [`timestamp`]
    /// accepts. A number is refused if a float would lose digits that count.
    pub fn parse(self, text: &str) -> Result<Value, String> {
        let value = match self {
            Self::Bool => text.to_ascii_lowercase().parse().ok().map(Value::Bool),
            Self::Byte | Self::Short | Self::Integer | Self::Long => text.parse().ok().map(Value::Integer),
            Self::Float => text.parse().ok().map(Value::Float),
            Self::Double => text.parse().ok().map(Value::Double),
            Self::String | Self::Decimal(_) => return self.accept(Value::Text(text.to_owned())),
            Self::Blob => HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok().map(Value::Blob),
            Self::Timestamp => timestamp::parse(text).map(Value::Integer),
        };
        match value.and_then(|value| self.accept(value).ok()) {
            Some(value) if loses_digits(text, &value) => {
                Err(format!("{} would lose digits as a {self}; a DECIMAL column is exact", quoted(text)))
            }
            Some(value) => Ok(value),
            None => Err(self.mismatch(&quoted(text))),
        }
    }

    /// Formats a value of this type as text. Returns `None` for NULL. Blobs are written in hex.
    pub fn to_text(self, value: &Value) -> Option<String> {
        Some(match value {
            Value::Null => return None,
            Value::Bool(value) => value.to_string(),
            Value::Integer(ms) if self == Self::Timestamp => timestamp::format(*ms),
            Value::Integer(number) => number.to_string(),
            Value::Float(number) => format!("{number:?}"),
            Value::Double(number) => format!("{number:?}"),
            Value::Text(text) => text.clone(),
            Value::Blob(bytes) => HEXLOWER.encode(bytes),
        })
    }

    /// A value of this type as JSON. Integers whose magnitude exceeds 2^53 become strings, because JavaScript would
    /// round them.
    pub fn to_json(self, value: &Value) -> serde_json::Value {
        match *value {
            Value::Bool(value) => value.into(),
            Value::Integer(number) if self != Self::Timestamp && number.unsigned_abs() <= 1 << 53 => {
                number.into()
            }
            // Widen to `f64` via decimal text, so that 0.1 does not become 0.10000000149.
            Value::Float(number) => number.to_string().parse::<f64>().ok().into(),
            Value::Double(number) => number.into(),
            _ => self.to_text(value).into(),
        }
    }
}

impl FromStr for ColumnType {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::under(Protocol::NEWEST, text)
    }
}

impl fmt::Display for ColumnType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Decimal(decimal) => decimal.fmt(f),
            _ => f.pad(self.name()),
        }
    }
}
