//! Turns the JSON of one cell into a value of its column's type. It takes what standard encoders write, and refuses
//! what has two readings.

use dgt_client::api::Base64;
use serde::Deserialize;
use txfamilies::container::{ColumnType, TimeError, Value, WrittenTime, timestamp};

use crate::writes::json::{NumberError, PlainNumber};

/// A smaller count since 1970 may be seconds, up to the year 5138. As milliseconds, it is in the years 1966 to 1973.
const LEAST_MILLISECONDS: u64 = 100_000_000_000;

/// Its text follows the words "the value". It quotes nothing, because the value may be private.
#[derive(Debug, thiserror::Error)]
pub(super) enum CellError {
    #[error("is not of the type {kind}; send {form}", kind = .0, form = form_of(.0))]
    WrongKind(ColumnType),
    #[error("has half a surrogate pair, so it is not Unicode")]
    NotUnicode,
    #[error("contains NUL, which a STRING cannot")]
    Nul,
    #[error(transparent)]
    Number(#[from] NumberError),
    #[error("has a fraction, but the type {0} has only whole numbers")]
    Fraction(ColumnType),
    #[error("has too many decimals for the type {0}; round it")]
    Decimals(ColumnType),
    #[error("is outside the range of the type {0}")]
    OutOfRange(ColumnType),
    #[error("would lose digits as a {0}, or is outside its range; a DECIMAL column is exact")]
    LosesDigits(ColumnType),
    #[error(transparent)]
    Time(#[from] TimeError),
    #[error(
        "has no offset, so it may be UTC or a local time; end it with Z, or with an offset such as +01:00"
    )]
    NoOffset,
    #[error(
        "may be seconds or milliseconds since 1970; send a text such as \"2027-01-05T12:00:00Z\", or milliseconds \
         for a time after March 1973"
    )]
    SecondsOrMilliseconds,
    #[error(
        "is not within the years 1 to 9999 as milliseconds since 1970; send a text such as \"2027-01-05T12:00:00Z\""
    )]
    NotMilliseconds,
    #[error("may be hex or base64; send {BLOB_FORMS}")]
    HexOrBase64,
    #[error("is not hex; send {BLOB_FORMS}")]
    NotHex,
    #[error("must have only the field base64, with a text in the standard alphabet and with padding")]
    NotBase64,
}

const BLOB_FORMS: &str = r#"hex in lower case, or {"base64": "..."}"#;

fn form_of(kind: &ColumnType) -> &'static str {
    match kind {
        ColumnType::Bool => "true or false",
        ColumnType::String => "a text",
        ColumnType::Blob => BLOB_FORMS,
        ColumnType::Timestamp => r#"a text such as "2027-01-05T12:00:00Z""#,
        _ => "a number",
    }
}

/// Go, .NET and Jackson write bytes in base64, which only this wrapper tells from hex.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrappedBytes {
    base64: Base64,
}

pub(super) fn typed(kind: ColumnType, is_key: bool, json: &str) -> Result<Value, CellError> {
    if json.starts_with('"') {
        let text: String = serde_json::from_str(json).map_err(|_| CellError::NotUnicode)?;
        return of_text(kind, is_key, &text);
    }
    let is_number = json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    match kind {
        _ if json == "null" => Ok(Value::Null),
        ColumnType::Bool => json.parse().map(Value::Bool).map_err(|_| CellError::WrongKind(kind)),
        ColumnType::Blob if json.starts_with('{') => {
            let wrapped: WrappedBytes = serde_json::from_str(json).map_err(|_| CellError::NotBase64)?;
            Ok(Value::Blob(wrapped.base64.0.to_vec()))
        }
        ColumnType::String | ColumnType::Blob => Err(CellError::WrongKind(kind)),
        _ if !is_number => Err(CellError::WrongKind(kind)),
        ColumnType::Timestamp => Ok(since_1970(json)?.stored(is_key)?),
        _ => number(kind, json),
    }
}

fn of_text(kind: ColumnType, is_key: bool, text: &str) -> Result<Value, CellError> {
    match kind {
        ColumnType::Bool => Err(CellError::WrongKind(kind)),
        ColumnType::String => kind.parse(text).map_err(|_| CellError::Nul),
        ColumnType::Blob => hex(text),
        ColumnType::Timestamp => {
            let time: WrittenTime = text.parse()?;
            // Python's `datetime.now()` and Java's `LocalDateTime` are in a zone that the gateway cannot know.
            if time.lacks_offset {
                return Err(CellError::NoOffset);
            }
            Ok(time.stored(is_key)?)
        }
        _ => number(kind, text),
    }
}

fn number(kind: ColumnType, text: &str) -> Result<Value, CellError> {
    if matches!(kind, ColumnType::Float | ColumnType::Double) {
        return kind.parse(text).map_err(|_| match text.parse::<PlainNumber>() {
            Err(NumberError::NotANumber) => NumberError::NotANumber.into(),
            _ => CellError::LosesDigits(kind),
        });
    }
    let number: PlainNumber = text.parse()?;
    if let ColumnType::Decimal(decimal) = kind {
        if number.fraction.len() > usize::from(decimal.scale()) {
            return Err(CellError::Decimals(kind));
        }
    } else if !number.fraction.is_empty() {
        return Err(CellError::Fraction(kind));
    }
    kind.parse(&number.to_string()).map_err(|_| CellError::OutOfRange(kind))
}

fn since_1970(json: &str) -> Result<WrittenTime, CellError> {
    let number: PlainNumber = json.parse()?;
    let whole: i64 = number.whole.parse().map_err(|_| CellError::NotMilliseconds)?;
    let is_finer = !number.fraction.is_empty();
    let is_zero = whole == 0 && !is_finer;
    if whole.unsigned_abs() < LEAST_MILLISECONDS && !is_zero {
        return Err(CellError::SecondsOrMilliseconds);
    }
    let ms = if number.is_negative { -whole - i64::from(is_finer) } else { whole };
    if !timestamp::RANGE.contains(&ms) {
        return Err(CellError::NotMilliseconds);
    }
    Ok(WrittenTime { ms, is_finer, lacks_offset: false })
}

/// Hex in lower case is what a node returns, so a row can be put back as it was read. Other base64 is refused, so that
/// no caller comes to rely on it.
fn hex(text: &str) -> Result<Value, CellError> {
    let bytes = ColumnType::Blob.parse(text).map_err(|_| CellError::NotHex)?;
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return Err(CellError::HexOrBase64);
    }
    Ok(bytes)
}
