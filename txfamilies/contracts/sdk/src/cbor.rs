//! As much CBOR as `dec` and containers use. A library would make every module larger.

use crate::{Result, ensure, reject};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Item {
    Null,
    Bool(bool),
    Integer(i64),
    Double(f64),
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

    fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Null => out.push(0xf6),
            Self::Bool(value) => out.push(0xf4 + u8::from(*value)),
            Self::Integer(number @ 0..) => write_head(out, 0, number.unsigned_abs()),
            Self::Integer(number) => write_head(out, 1, number.unsigned_abs() - 1),
            Self::Double(number) => {
                out.push(0xfb);
                out.extend_from_slice(&number.to_be_bytes());
            }
            Self::Bytes(bytes) => write_string(out, 2, bytes),
            Self::Text(text) => write_string(out, 3, text.as_bytes()),
            Self::Array(items) => {
                write_head(out, 4, items.len() as u64);
                items.iter().for_each(|item| item.write(out));
            }
            Self::Map(entries) => {
                write_head(out, 5, entries.len() as u64);
                for (key, item) in entries {
                    write_string(out, 3, key.as_bytes());
                    item.write(out);
                }
            }
        }
    }

    /// Only for what the ledger's families write: nesting has no limit here.
    pub(crate) fn decode(mut bytes: &[u8]) -> Result<Self> {
        Self::read(&mut bytes)
    }

    fn read(rest: &mut &[u8]) -> Result<Self> {
        let first = take(rest, 1)?[0];
        let number = match first & 31 {
            small @ ..24 => u64::from(small),
            size @ 24..28 => {
                take(rest, 1 << (size - 24))?.iter().fold(0, |all, byte| all << 8 | u64::from(*byte))
            }
            _ => reject!("{INVALID}"),
        };
        Ok(match (first >> 5, first) {
            (0, _) => Self::Integer(i64::try_from(number).or(Err(INVALID))?),
            (1, _) => Self::Integer(-1 - i64::try_from(number).or(Err(INVALID))?),
            (2, _) => Self::Bytes(take(rest, number)?.into()),
            (3, _) => str::from_utf8(take(rest, number)?).or(Err(INVALID))?.into(),
            (4, _) => Self::Array((0..number).map(|_| Self::read(rest)).collect::<Result<_>>()?),
            (5, _) => {
                let entry = |_| Ok((Self::read(rest)?.text().into(), Self::read(rest)?));
                Self::Map((0..number).map(entry).collect::<Result<_>>()?)
            }
            (_, 0xf4 | 0xf5) => Self::Bool(first == 0xf5),
            (_, 0xf6) => Self::Null,
            (_, 0xfa) => Self::Double(f32::from_bits(number as u32).into()),
            (_, 0xfb) => Self::Double(f64::from_bits(number)),
            _ => reject!("{INVALID}"),
        })
    }
}

const INVALID: &str = "Invalid CBOR";

fn take<'a>(rest: &mut &'a [u8], length: u64) -> Result<&'a [u8]> {
    ensure!(length <= rest.len() as u64, "{INVALID}");
    let taken;
    (taken, *rest) = rest.split_at(length as usize);
    Ok(taken)
}

fn write_head(out: &mut Vec<u8>, major: u8, number: u64) {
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
