//! Reads one level of a JSON text. Members stay slices of that text, so nothing is converted or copied.

use std::borrow::Cow;
use std::fmt;

use serde::Deserializer as _;
use serde::de::{Error as _, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use crate::select::functions::Computed;
use crate::sqlite::excerpt;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Object,
    Array,
    Scalar,
}

impl Shape {
    /// The shape that the text has if it is valid.
    pub(super) fn of(json: &str) -> Self {
        match json.trim_ascii_start().as_bytes().first() {
            Some(b'{') => Self::Object,
            Some(b'[') => Self::Array,
            _ => Self::Scalar,
        }
    }
}

/// Checks the text, and returns it without the space around it.
pub(super) fn validated(json: &str) -> Computed<&str> {
    let value: &RawValue = serde_json::from_str(json).map_err(|error| invalid(json, &error))?;
    Ok(value.get())
}

/// Checks the text, and calls `visit` with each member's key and JSON. An array's members have no key, and a scalar has
/// no members.
pub(super) fn for_each_member<'a>(
    json: &'a str,
    visit: impl FnMut(Option<Cow<'a, str>>, &'a str) -> Computed<()>,
) -> Computed<()> {
    if Shape::of(json) == Shape::Scalar {
        return validated(json).map(drop);
    }
    let mut failure = None;
    let mut parser = serde_json::Deserializer::from_str(json);
    let visited = parser.deserialize_any(MemberVisitor { visit, failure: &mut failure });
    if let Some(failure) = failure {
        return Err(failure);
    }
    Ok(visited.and_then(|()| parser.end()).map_err(|error| invalid(json, &error))?)
}

/// The value of a key in an object. If the key is repeated, it is the last.
pub(super) fn field<'a>(json: &'a str, name: &str) -> Computed<Option<&'a str>> {
    let mut found = None;
    for_each_member(json, |key, value| {
        if key.as_deref() == Some(name) {
            found = Some(value);
        }
        Ok(())
    })?;
    Ok(found)
}

/// An element of an array. The first is 0, and the last -1.
pub(super) fn element(json: &str, index: i64) -> Computed<Option<&str>> {
    let wanted = if index < 0 { index + member_count(json)? } else { index };
    let (mut position, mut found) = (0, None);
    for_each_member(json, |key, value| {
        if key.is_none() && position == wanted {
            found = Some(value);
        }
        position += 1;
        Ok(())
    })?;
    Ok(found)
}

pub(super) fn member_count(json: &str) -> Computed<i64> {
    let mut count = 0;
    for_each_member(json, |_, _| {
        count += 1;
        Ok(())
    })?;
    Ok(count)
}

/// Of a checked value: the characters of a string, nothing for `null`, and otherwise the JSON itself.
pub(super) fn text_of(value: &str) -> Computed<Option<Cow<'_, str>>> {
    if value == "null" { Ok(None) } else { unquoted(value).map(Some) }
}

/// Of a checked value: the characters of a string, and otherwise the JSON itself.
pub(super) fn unquoted(value: &str) -> Computed<Cow<'_, str>> {
    let Some(inner) = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) else {
        return Ok(Cow::Borrowed(value));
    };
    if !inner.contains('\\') {
        return Ok(Cow::Borrowed(inner));
    }
    let text: String = serde_json::from_str(value).map_err(|error| invalid(value, &error))?;
    // SQLite would take it for the end of the text, so that a pattern matches only what comes before.
    if text.contains('\0') {
        return Err(
            r"a JSON string with \u0000 cannot become a text; remove that with replace() first".into()
        );
    }
    Ok(Cow::Owned(text))
}

/// A text as a JSON string. The library escapes the same characters as PostgreSQL, and in the same way.
pub(super) fn quoted(text: &str) -> Computed<String> {
    Ok(serde_json::to_string(text)?)
}

fn invalid(json: &str, error: &serde_json::Error) -> String {
    format!("{} is not valid JSON: {error}", excerpt(json))
}

struct MemberVisitor<'f, F> {
    visit: F,
    /// The error of `visit`, which must not be reported as invalid JSON.
    failure: &'f mut Option<Box<dyn std::error::Error + Send + Sync>>,
}

impl<'de, F: FnMut(Option<Cow<'de, str>>, &'de str) -> Computed<()>> Visitor<'de> for MemberVisitor<'_, F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object or an array")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<(), A::Error> {
        while let Some((key, value)) = members.next_entry::<&'de RawValue, &'de RawValue>()? {
            let visited = unquoted(key.get()).and_then(|key| (self.visit)(Some(key), value.get()));
            if let Err(failure) = visited {
                *self.failure = Some(failure);
                return Err(A::Error::custom("stopped"));
            }
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut members: A) -> Result<(), A::Error> {
        while let Some(value) = members.next_element::<&'de RawValue>()? {
            if let Err(failure) = (self.visit)(None, value.get()) {
                *self.failure = Some(failure);
                return Err(A::Error::custom("stopped"));
            }
        }
        Ok(())
    }
}
