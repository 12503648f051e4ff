//! Reads JSON so that nothing is lost or guessed (I3). Numbers stay text until their type is known, and a name must not
//! occur twice in an object.

mod number;

use std::fmt;
use std::marker::PhantomData;

pub(super) use dgt_client::JsonMembers as Members;
use dgt_client::{JSON_DEPTH as DEPTH, canonical_json};
use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeOwned, Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

pub(super) use self::number::{NumberError, PlainNumber};
use super::problem::Problem;
use crate::body::text_of;
use crate::values::{Reservation, ValueQuota, outside_strings};

/// Parses a request's body. The reservation must be kept for as long as the result.
pub(super) fn parse_body<'a, T: DeserializeOwned>(
    body: &[u8],
    quota: &'a ValueQuota,
) -> Result<(T, Reservation<'a>), Problem> {
    let text = text_of(body).map_err(|error| Problem::Malformed(error.to_string()))?;
    if is_too_deep(body) {
        return Err(Problem::Malformed(format!("the body is nested more than {DEPTH} levels deep")));
    }
    let reservation = quota.for_json(body)?;
    let invalid = |cause: String| Problem::Malformed(format!("invalid body: {cause}"));
    let mut reader = serde_json::Deserializer::from_str(text);
    let Object(parsed) = serde_path_to_error::deserialize(&mut reader).map_err(|error| {
        let cause = describe(error.inner());
        invalid(if error.path().iter().next().is_some() {
            format!("{}: {cause}", error.path())
        } else {
            cause
        })
    })?;
    reader.end().map_err(|error| invalid(describe(&error)))?;
    Ok((parsed, reservation))
}

/// The error without the value that it may quote, which can be private.
fn describe(error: &serde_json::Error) -> String {
    let text = error.to_string();
    match text.rsplit_once(", expected ").filter(|_| text.starts_with("invalid type: ")) {
        Some((_, expected)) => format!("expected {expected}"),
        None => text,
    }
}

fn is_too_deep(text: &[u8]) -> bool {
    let mut depth = 0_usize;
    outside_strings(text).any(|byte| {
        match byte {
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        depth > DEPTH
    })
}

/// A contract's output, if it is JSON that a caller's parser can read as part of the response.
pub(super) fn embeddable(bytes: &[u8]) -> Option<Box<RawValue>> {
    let raw = serde_json::from_slice::<Box<RawValue>>(bytes).ok().filter(|_| !is_too_deep(bytes))?;
    // Only this finds a duplicate name or half a surrogate pair.
    canonical_json(raw.get()).is_ok().then_some(raw)
}

/// A struct that must be written as an object. Its derived reader alone would also take an array of its fields.
struct Object<T>(T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor(PhantomData))
    }
}

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ObjectVisitor<T> {
    type Value = Object<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Self::Value, A::Error> {
        T::deserialize(MapAccessDeserializer::new(map)).map(Object)
    }
}

/// Reads a field that is an [`Object`] or null.
pub(super) fn object<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    field: D,
) -> Result<Option<T>, D::Error> {
    Ok(Option::<Object<T>>::deserialize(field)?.map(|object| object.0))
}

/// Reads a field that is a list of [`Object`]s.
pub(super) fn objects<'de, D: Deserializer<'de>, T: Deserialize<'de>>(field: D) -> Result<Vec<T>, D::Error> {
    Ok(Vec::<Object<T>>::deserialize(field)?.into_iter().map(|object| object.0).collect())
}

/// Reads a field whose type takes a number as text, such as an amount. It may be any number, or the text of one.
pub(super) fn decimal<'de, D: Deserializer<'de>, T: DeserializeOwned>(field: D) -> Result<T, D::Error> {
    let plain = plain_number(field)?.map(|number| number.to_string());
    T::deserialize(serde_json::Value::from(plain)).map_err(D::Error::custom)
}

/// Reads a field whose type takes a whole number that is not negative. It may also be written as `3600.0` or `"36e2"`.
pub(super) fn whole<'de, D: Deserializer<'de>, T: DeserializeOwned>(field: D) -> Result<T, D::Error> {
    let plain = plain_number(field)?.map(|number| number.to_string().parse::<u64>()).transpose();
    let plain = plain.map_err(|_| D::Error::custom("expected a whole number from 0 to 2^64 - 1"))?;
    T::deserialize(serde_json::Value::from(plain)).map_err(D::Error::custom)
}

/// `None` for null.
fn plain_number<'de, D: Deserializer<'de>>(field: D) -> Result<Option<PlainNumber>, D::Error> {
    let Some(raw) = Option::<Box<RawValue>>::deserialize(field)? else { return Ok(None) };
    let text: String = serde_json::from_str(raw.get()).unwrap_or_else(|_| raw.get().to_owned());
    text.parse().map(Some).map_err(|error: NumberError| D::Error::custom(format_args!("the value {error}")))
}
