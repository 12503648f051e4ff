//! Builds and encodes nested CBOR values. Map keys are written in ascending order, so equal values have the same
//! encoding.

use std::convert::Infallible;

use minicbor::Encoder;
use minicbor::encode::Error;

use crate::cbor::Item;

/// Builds a map from `key => value` pairs, omitting pairs whose value is `None`.
macro_rules! map {
    ($($key:expr => $value:expr),+ $(,)?) => {{
        use $crate::cbor::Item;
        let entries = [$((std::borrow::Cow::from($key), Item::from($value))),+];
        Item::Map(entries.into_iter().filter(|(_, value)| !matches!(value, Item::Null)).collect())
    }};
}
pub(crate) use map;

/// Merges two maps. If a key appears in both, the second map's value wins.
pub(crate) fn merged<'a>(mut first: Item<'a>, second: Item<'a>) -> Item<'a> {
    if let (Item::Map(entries), Item::Map(more)) = (&mut first, second) {
        entries.extend(more);
    }
    first
}

pub(crate) fn encode(item: &Item<'_>) -> Vec<u8> {
    let mut encoder = Encoder::new(Vec::with_capacity(512));
    write(&mut encoder, item).expect("invariant: writing to a vector does not fail");
    encoder.into_writer()
}

#[allow(clippy::disallowed_types, reason = "the bits of a double are only copied")]
fn write(encoder: &mut Encoder<Vec<u8>>, item: &Item<'_>) -> Result<(), Error<Infallible>> {
    match item {
        Item::Unsigned(number) => encoder.u64(*number)?.ok(),
        Item::Negative(number) => encoder.int(*number)?.ok(),
        Item::Double(bits) => encoder.f64(f64::from_bits(*bits))?.ok(),
        Item::Float(bits) => encoder.f32(f32::from_bits(*bits))?.ok(),
        Item::Bool(value) => encoder.bool(*value)?.ok(),
        Item::Null => encoder.null()?.ok(),
        Item::Other => encoder.undefined()?.ok(),
        Item::Text(text) => encoder.str(text)?.ok(),
        Item::Bytes(bytes) => encoder.bytes(bytes)?.ok(),
        Item::Array(items) => {
            encoder.array(items.len() as u64)?;
            items.iter().try_for_each(|item| write(encoder, item))
        }
        Item::Map(entries) => {
            encoder.map(entries.len() as u64)?;
            entries.iter().try_for_each(|(key, item)| write(encoder.str(key)?, item))
        }
    }
}

impl From<u64> for Item<'_> {
    fn from(number: u64) -> Self {
        Self::Unsigned(number)
    }
}

impl From<bool> for Item<'_> {
    fn from(value: bool) -> Self {
        Self::Bool(value)
    }
}

impl<'a> From<&'a str> for Item<'a> {
    fn from(text: &'a str) -> Self {
        Self::Text(text.into())
    }
}

impl From<String> for Item<'_> {
    fn from(text: String) -> Self {
        Self::Text(text.into())
    }
}

impl<T: Into<Self>> From<Option<T>> for Item<'_> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}

impl<T: Into<Self>> FromIterator<T> for Item<'_> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self::Array(items.into_iter().map(Into::into).collect())
    }
}
