//! Times as clients write them. A clock is finer than the milliseconds that a TIMESTAMP keeps, so its time is
//! truncated, except in a key. No result of a block depends on this module.

use std::fmt;
use std::str::FromStr;

use super::timestamp;
use super::value::Value;

const DATE_BYTES: usize = "2024-12-31".len();

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrittenTime {
    /// Milliseconds since 1970, rounded down.
    pub ms: i64,
    /// Whether the time lies between `ms` and the next millisecond.
    pub is_finer: bool,
    /// Whether it has a time of day without an offset, which was read as UTC.
    pub lacks_offset: bool,
}

/// Its text follows the value, or a word for it. It quotes nothing, because the value may be private.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeError {
    Invalid,
    /// Two such keys could become one, and the second row would replace the first.
    FinerThanKey,
}

impl WrittenTime {
    /// The value that a column stores.
    pub fn stored(self, is_key: bool) -> Result<Value, TimeError> {
        if is_key && self.is_finer {
            return Err(TimeError::FinerThanKey);
        }
        Ok(Value::Integer(self.ms))
    }
}

impl FromStr for WrittenTime {
    type Err = TimeError;

    /// Takes what [`timestamp::parse`] takes, with any number of decimals. A zone's name may follow an offset, as in
    /// Java's `2027-01-05T13:00+01:00[Europe/Berlin]`. The offset then decides.
    fn from_str(text: &str) -> Result<Self, TimeError> {
        let (text, has_zone_name) = match text.split_once('[') {
            Some((instant, zone)) if zone.ends_with(']') => (instant, true),
            _ => (text, false),
        };
        let clock = text.get(DATE_BYTES..).ok_or(TimeError::Invalid)?;
        let has_offset = clock.contains(['Z', 'z', '+', '-']);
        if has_zone_name && !has_offset {
            return Err(TimeError::Invalid);
        }
        let lacks_offset = !clock.is_empty() && !has_offset;

        let Some((seconds, rest)) = text.split_once(['.', ',']) else {
            let ms = timestamp::parse(text).ok_or(TimeError::Invalid)?;
            return Ok(Self { ms, is_finer: false, lacks_offset });
        };
        let (decimals, offset) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
        let (kept, finer) = decimals.split_at(decimals.len().min(3));
        let ms = timestamp::parse(&format!("{seconds}.{kept}{offset}")).ok_or(TimeError::Invalid)?;
        Ok(Self { ms, is_finer: finer.bytes().any(|digit| digit != b'0'), lacks_offset })
    }
}

impl fmt::Display for TimeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Invalid => "is not a TIMESTAMP; write it as in 2024-12-31T14:05:00Z",
            Self::FinerThanKey => {
                "is finer than a millisecond, and a key is never truncated, because two keys could become one; \
                 truncate it to milliseconds"
            }
        })
    }
}

impl std::error::Error for TimeError {}
