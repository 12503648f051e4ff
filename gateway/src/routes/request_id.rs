//! The idempotency key or transfer id of a request, which may be in its body, its query or a header.
//!
//! A wrong reading would pay twice, or not at all. So whatever has two readings is refused.

use axum::http::HeaderValue;
use percent_encoding::percent_decode_str;
use txfamilies::request::Key;

/// The header of the IETF's draft `draft-ietf-httpapi-idempotency-key-header`.
pub(super) const ID_HEADER: &str = "Idempotency-Key";

const PLUS_ADVICE: &str = "Send it in the body, or write a plus sign as %2B and a space as %20";

#[derive(Debug, thiserror::Error)]
pub(super) enum IdError {
    #[error("the body's key or id has {0} bytes, but a key may have {most} and an id 64", most = Key::MAX_BYTES)]
    TooLong(usize),
    #[error("the query must be percent-encoded UTF-8")]
    NotUtf8,
    #[error("the `+` in the query's key or id may be a space or a plus sign. {PLUS_ADVICE}")]
    AmbiguousPlus,
    #[error("a `+` in the query is a space, but {0:?} with a plus sign is in use. {PLUS_ADVICE}")]
    UsedWithPlus(String),
    #[error(
        "the header {ID_HEADER} must be printable ASCII, because HTTP clients encode other characters differently. \
         Send the key or id in the body"
    )]
    HeaderNotAscii,
    #[error(
        r#"the header {ID_HEADER} begins with a quote, so it must be one quoted string, with only the escapes \" and \\"#
    )]
    HeaderMisquoted,
    #[error("{} has {:?}, but {} has {:?}. Send only one key or id", first.place, first.text, other.place, other.text)]
    Different { first: Box<RequestId>, other: Box<RequestId> },
}

#[derive(Clone, Debug)]
pub(super) struct RequestId {
    pub(super) text: String,
    /// What the sender means if it has built the URL by hand, so that its `+` is no space.
    pub(super) with_plus_signs: Option<String>,
    place: &'static str,
}

impl RequestId {
    /// A body may be large, and an id is quoted in the audit log and in the response.
    pub(super) fn in_body(text: String) -> Result<Self, IdError> {
        if text.len() > Key::MAX_BYTES {
            return Err(IdError::TooLong(text.len()));
        }
        Ok(Self { text, with_plus_signs: None, place: "the body" })
    }

    /// Most standard encoders write a space as `+`. They never write `%20`, and always write a plus sign as `%2B`.
    pub(super) fn in_query(encoded: &str) -> Result<Self, IdError> {
        let text = form_decoded(encoded)?;
        let mut with_plus_signs = None;
        if encoded.contains('+') {
            if encoded.contains("%20") || text.trim() != text {
                return Err(IdError::AmbiguousPlus);
            }
            if !text.contains('+') {
                with_plus_signs = Some(text.replace(' ', "+"));
            }
        }
        Ok(Self { text, with_plus_signs, place: "the query" })
    }

    /// The draft asks for a quoted string, and most clients send the bare text.
    pub(super) fn in_header(value: &HeaderValue) -> Result<Self, IdError> {
        let given = value.to_str().map_err(|_| IdError::HeaderNotAscii)?;
        let text = match given.strip_prefix('"') {
            Some(rest) => unquoted(rest).ok_or(IdError::HeaderMisquoted)?,
            None => given.to_owned(),
        };
        Ok(Self { text, with_plus_signs: None, place: "the header Idempotency-Key" })
    }

    /// The id that all of a request's places agree on.
    pub(super) fn agreed(ids: impl IntoIterator<Item = Self>) -> Result<Option<Self>, IdError> {
        let mut ids = ids.into_iter();
        let Some(mut first) = ids.next() else { return Ok(None) };
        for other in ids {
            if other.text != first.text {
                return Err(IdError::Different { first: Box::new(first), other: Box::new(other) });
            }
            // At most one of them is the query, so the other confirms its spaces.
            first.with_plus_signs = None;
        }
        Ok(Some(first))
    }
}

/// The usual decoders replace invalid UTF-8, so two different keys could become one (I3).
pub(super) fn form_decoded(encoded: &str) -> Result<String, IdError> {
    let spaced = encoded.replace('+', " ");
    percent_decode_str(&spaced).decode_utf8().map(String::from).map_err(|_| IdError::NotUtf8)
}

/// Reads a string of RFC 9651 after its opening quote.
fn unquoted(rest: &str) -> Option<String> {
    let (mut characters, mut text) = (rest.chars(), String::new());
    loop {
        match characters.next()? {
            '"' if characters.as_str().is_empty() => return Some(text),
            '"' => return None,
            '\\' => text.push(characters.next().filter(|escaped| matches!(escaped, '"' | '\\'))?),
            character => text.push(character),
        }
    }
}
