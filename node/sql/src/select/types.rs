//! The types of a query's values: which type of PostgreSQL each one stands for, and how SQLite holds it.

use std::fmt;

use txfamilies::container::ColumnType;

use crate::sqlite::{DECIMAL, INSTANT, INTERVAL, QUOTIENT};

/// The numbers are ordered from the narrowest to the widest, and so are `Date`, `PlainTime` and `Time`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SqlType {
    /// `NULL`, which fits wherever a value does.
    Null,
    /// A quoted literal or a text parameter. It takes the type that its place calls for, and is text otherwise.
    Untyped,
    /// The integer 1 or 0.
    Bool,
    /// `integer`. It is computed with 64 bits, and differs from a `Long` only in the type of its sum.
    Integer,
    /// `bigint`.
    Long,
    /// A whole `numeric`, such as a sum of `Long`s. It is held and shown as an integer, but divides like a decimal.
    Total,
    /// `numeric`, as the text of an `ExactNumber` with PostgreSQL's scale.
    Decimal,
    /// A rounded quotient. It is held like a decimal, and shown like a quotient.
    Rounded,
    /// A `numeric` whose digits may have no end, as the text of a `Quotient`.
    Quotient,
    /// `double precision`, as a finite REAL.
    Double,
    Text,
    /// `bytea`.
    Blob,
    /// `date`, as text such as `2024-12-31`.
    Date,
    /// `timestamp`, which is what some clocks show. It is held like the `Time` at which the clocks of UTC show that.
    PlainTime,
    /// `timestamptz` in a session whose zone is UTC, as text such as `2024-12-31T14:05:00.000Z`. It has six decimals if
    /// three are not enough.
    Time,
    /// `time`, as text such as `14:05:00` or `14:05:00.25`.
    Clock,
    /// `interval`, as PostgreSQL prints it.
    Interval,
    /// `json`, as its text.
    Json,
    /// What `json_extract` and `json_each` give, as JSON text, but with NULL for `null`. It takes the type of the value
    /// that it meets, and is shown as the JSON value that it is.
    Extracted,
    /// Only in a signature: a value of any type, as it is held. As a result, the type of the first argument.
    Any,
    /// Only in a signature: a value of any type, as the text that PostgreSQL prints for it.
    AnyAsText,
    /// Only in a signature: a value of any type, as the text of PostgreSQL's `to_json`. NULL stays NULL.
    AnyAsJson,
}

impl SqlType {
    pub(super) fn of(column: ColumnType) -> Self {
        match column {
            ColumnType::Bool => Self::Bool,
            ColumnType::Byte | ColumnType::Short | ColumnType::Integer => Self::Integer,
            ColumnType::Long => Self::Long,
            ColumnType::Float | ColumnType::Double => Self::Double,
            ColumnType::Decimal(_) => Self::Decimal,
            ColumnType::String => Self::Text,
            ColumnType::Blob => Self::Blob,
            ColumnType::Timestamp => Self::Time,
        }
    }

    pub(super) fn is_number(self) -> bool {
        (Self::Integer..=Self::Double).contains(&self)
    }

    /// Whether SQLite holds the number as an integer.
    pub(super) fn is_whole(self) -> bool {
        (Self::Integer..=Self::Total).contains(&self)
    }

    pub(super) fn is_time(self) -> bool {
        (Self::Date..=Self::Time).contains(&self)
    }

    /// Whether a value becomes one of `target` without a cast.
    pub(super) fn widens_to(self, target: Self) -> bool {
        let are_related = (self.is_number() && target.is_number()) || (self.is_time() && target.is_time());
        self == target || (are_related && self < target)
    }

    /// The collation of a type that SQLite holds as text.
    pub(super) fn collation(self) -> Option<&'static str> {
        match self {
            Self::Decimal | Self::Rounded => Some(DECIMAL),
            Self::Quotient => Some(QUOTIENT),
            Self::PlainTime | Self::Time => Some(INSTANT),
            Self::Interval => Some(INTERVAL),
            Self::Untyped | Self::Text | Self::Date | Self::Clock | Self::Json | Self::Extracted => {
                Some("BINARY")
            }
            _ => None,
        }
    }
}

/// The name in messages.
impl fmt::Display for SqlType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Null => "NULL",
            Self::Bool => "BOOL",
            Self::Integer => "INTEGER",
            Self::Long => "LONG",
            Self::Total | Self::Decimal | Self::Rounded | Self::Quotient => "DECIMAL",
            Self::Double => "DOUBLE",
            Self::Untyped | Self::Text => "STRING",
            Self::Blob => "BLOB",
            Self::Date => "DATE",
            Self::PlainTime => "TIMESTAMP WITHOUT TIME ZONE",
            Self::Time => "TIMESTAMP",
            Self::Clock => "TIME",
            Self::Interval => "INTERVAL",
            Self::Json => "JSON",
            Self::Extracted => "a value from JSON",
            Self::Any | Self::AnyAsText | Self::AnyAsJson => "any value",
        })
    }
}
