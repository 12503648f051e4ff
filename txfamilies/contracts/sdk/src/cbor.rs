//! As much CBOR as `dec` and containers use. A library would make every module larger.

use crate::{Result, Value, ensure, reject};

// Major types.
const BYTES: u8 = 2;
pub(crate) const TEXT: u8 = 3;
pub(crate) const ARRAY: u8 = 4;
pub(crate) const MAP: u8 = 5;
pub(crate) const FALSE: u8 = 0xf4;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Item {
    Null,
    Bool(bool),
    Integer(i64),
    Double(f64),
    /// As a node stores a FLOAT. It is read as a `Double`.
    #[cfg(not(target_arch = "wasm32"))]
    Float(f32),
    Text(String),
    Bytes(Vec<u8>),
    Array(Vec<Item>),
    Map(Vec<(String, Item)>),
}

impl From<&str> for Item {
    fn from(text: &str) -> Self {
        Self::Text(text.into())
    }
}

impl Item {
    /// Give the keys in ascending order, as the ledger's own clients do.
    pub(crate) fn map<const N: usize>(entries: [(&str, Self); N]) -> Self {
        Self::Map(entries.into_iter().map(|(key, item)| (key.into(), item)).collect())
    }

    /// `Null` if there is no such field.
    pub(crate) fn field(&self, name: &str) -> &Self {
        let Self::Map(entries) = self else { return &Self::Null };
        entries.iter().find(|(key, _)| key == name).map_or(&Self::Null, |(_, item)| item)
    }

    /// Empty unless this is an array.
    pub(crate) fn items(&self) -> &[Self] {
        if let Self::Array(items) = self { items } else { &[] }
    }

    /// Empty unless this is a text.
    pub(crate) fn text(&self) -> &str {
        if let Self::Text(text) = self { text } else { "" }
    }

    pub(crate) fn integer(&self) -> Option<i64> {
        if let Self::Integer(number) = self { Some(*number) } else { None }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(256);
        self.write(&mut bytes);
        bytes
    }

    /// `Null` for an array or a map.
    pub(crate) fn value(&self) -> Value<'_> {
        match self {
            Self::Bool(value) => Value::Bool(*value),
            Self::Integer(number) => Value::Integer(*number),
            Self::Double(number) => Value::Double(*number),
            Self::Bytes(bytes) => Value::Blob(bytes),
            Self::Text(text) => Value::Text(text.into()),
            _ => Value::Null,
        }
    }

    fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Array(items) => {
                write_head(out, ARRAY, items.len() as u64);
                items.iter().for_each(|item| item.write(out));
            }
            Self::Map(entries) => {
                write_head(out, MAP, entries.len() as u64);
                for (key, item) in entries {
                    write_string(out, TEXT, key.as_bytes());
                    item.write(out);
                }
            }
            #[cfg(not(target_arch = "wasm32"))]
            Self::Float(number) => out.extend([0xfa].into_iter().chain(number.to_be_bytes())),
            _ => write_value(out, &self.value()),
        }
    }

    /// Only for what the ledger's families write: nesting has no limit here.
    pub(crate) fn decode(mut bytes: &[u8]) -> Result<Self> {
        Self::read(&mut bytes)
    }

    fn read(rest: &mut &[u8]) -> Result<Self> {
        Ok(match rest.first().map(|first| first >> 5) {
            Some(ARRAY) => {
                Self::Array((0..read_head(rest)?.1).map(|_| Self::read(rest)).collect::<Result<_>>()?)
            }
            Some(MAP) => {
                let entries = 0..read_head(rest)?.1;
                let entry = |_| Ok((Self::read(rest)?.text().into(), Self::read(rest)?));
                Self::Map(entries.map(entry).collect::<Result<_>>()?)
            }
            _ => match read_value(rest)? {
                Value::Null => Self::Null,
                Value::Bool(value) => Self::Bool(value),
                Value::Integer(number) => Self::Integer(number),
                Value::Double(number) => Self::Double(number),
                Value::Text(text) => Self::Text(text.into()),
                Value::Blob(bytes) => Self::Bytes(bytes.into()),
            },
        })
    }
}

/// An item's first byte, and its number or length.
pub(crate) fn read_head(rest: &mut &[u8]) -> Result<(u8, u64)> {
    let first = take(rest, 1)?[0];
    let number = match first & 31 {
        small @ ..24 => u64::from(small),
        size @ 24..28 => {
            take(rest, 1 << (size - 24))?.iter().fold(0, |all, byte| all << 8 | u64::from(*byte))
        }
        _ => reject!("{INVALID}"),
    };
    Ok((first, number))
}

pub(crate) fn read_value<'a>(rest: &mut &'a [u8]) -> Result<Value<'a>> {
    let (first, number) = read_head(rest)?;
    Ok(match (first >> 5, first) {
        (0, _) => Value::Integer(i64::try_from(number).or(Err(INVALID))?),
        (1, _) => Value::Integer(-1 - i64::try_from(number).or(Err(INVALID))?),
        (BYTES, _) => Value::Blob(take(rest, number)?),
        (TEXT, _) => Value::Text(str::from_utf8(take(rest, number)?).or(Err(INVALID))?.into()),
        (_, FALSE | 0xf5) => Value::Bool(first != FALSE),
        (_, 0xf6) => Value::Null,
        (_, 0xfa) => Value::Double(f32::from_bits(number as u32).into()),
        (_, 0xfb) => Value::Double(f64::from_bits(number)),
        _ => reject!("{INVALID}"),
    })
}

pub(crate) fn write_value(out: &mut Vec<u8>, value: &Value<'_>) {
    match value {
        Value::Null => out.push(0xf6),
        Value::Bool(value) => out.push(FALSE + u8::from(*value)),
        Value::Integer(number @ 0..) => write_head(out, 0, number.unsigned_abs()),
        Value::Integer(number) => write_head(out, 1, number.unsigned_abs() - 1),
        Value::Double(number) => {
            out.push(0xfb);
            out.extend_from_slice(&number.to_be_bytes());
        }
        Value::Blob(bytes) => write_string(out, BYTES, bytes),
        Value::Text(text) => write_string(out, TEXT, text.as_bytes()),
    }
}

const INVALID: &str = "Invalid CBOR";

fn take<'a>(rest: &mut &'a [u8], length: u64) -> Result<&'a [u8]> {
    ensure!(length <= rest.len() as u64, "{INVALID}");
    let taken;
    (taken, *rest) = rest.split_at(length as usize);
    Ok(taken)
}

pub(crate) fn write_head(out: &mut Vec<u8>, major: u8, number: u64) {
    let (size, length) = match number {
        ..24 => (number as u8, 0),
        24..0x100 => (24, 1),
        0x100..0x1_0000 => (25, 2),
        0x1_0000..0x1_0000_0000 => (26, 4),
        _ => (27, 8),
    };
    out.push(major << 5 | size);
    out.extend_from_slice(&number.to_be_bytes()[8 - length..]);
}

fn write_string(out: &mut Vec<u8>, major: u8, bytes: &[u8]) {
    write_head(out, major, bytes.len() as u64);
    out.extend_from_slice(bytes);
}
