//! The parameters of a query, with the types that JSON cannot show.

use data_encoding::HEXLOWER;
use serde_json::Value;

/// A parameter for [`Client::typed_query`](crate::Client::typed_query). A text that meets a TIMESTAMP is compared as a
/// time, but only a [`Timestamp`](Self::Timestamp) is never compared as text.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum SqlParameter {
    /// A string takes the type of what it meets, like a quoted literal. A number is like an unquoted one.
    Untyped(Value),
    /// As in RFC 3339, such as `2024-12-31T14:05:00+01:00`.
    Timestamp(String),
    /// Such as `2024-12-31`.
    Date(String),
    /// Such as `10.50`.
    Decimal(String),
    /// It must be finite.
    Double(f64),
    /// A text that is never converted.
    String(String),
    /// Bytes.
    Blob(Vec<u8>),
}

impl SqlParameter {
    /// The value in a request, and the name of its type, which is empty if it has none.
    pub(crate) fn encoded(&self) -> (Value, &'static str) {
        match self {
            Self::Untyped(value) => (value.clone(), ""),
            Self::Timestamp(text) => (text.as_str().into(), "TIMESTAMP"),
            Self::Date(text) => (text.as_str().into(), "DATE"),
            Self::Decimal(text) => (text.as_str().into(), "DECIMAL"),
            Self::Double(number) if number.is_finite() => ((*number).into(), "DOUBLE"),
            // As a JSON number it would become null, and the node would not refuse it.
            Self::Double(number) => (number.to_string().into(), "DOUBLE"),
            Self::String(text) => (text.as_str().into(), "STRING"),
            Self::Blob(bytes) => (HEXLOWER.encode(bytes).into(), "BLOB"),
        }
    }
}
