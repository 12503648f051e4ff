//! The text of an idempotency key, and its limit under each protocol.

use std::fmt;
use std::str::FromStr;

use ledger_types::{Protocol, Rule};

use super::SINCE;
use crate::dec::Label;

/// An idempotency key that some protocol accepts. [`Key::since`] tells which.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key(String);

impl Key {
    /// The limit before [`Rule::LongIdempotencyKeys`].
    pub const SHORT_BYTES: usize = 64;
    pub const MAX_BYTES: usize = 255;

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The first protocol that accepts this key.
    pub fn since(&self) -> Protocol {
        if self.0.len() <= Self::SHORT_BYTES { SINCE } else { Rule::LongIdempotencyKeys.since() }
    }

    pub(super) fn parse_under(protocol: Protocol, text: &str) -> Result<Self, KeyLengthError> {
        let most = if protocol.has(Rule::LongIdempotencyKeys) { Self::MAX_BYTES } else { Self::SHORT_BYTES };
        if text.is_empty() || text.len() > most {
            return Err(KeyLengthError { most });
        }
        Ok(Self(text.to_owned()))
    }
}

impl FromStr for Key {
    type Err = KeyLengthError;

    fn from_str(text: &str) -> Result<Self, KeyLengthError> {
        Self::parse_under(Protocol::NEWEST, text)
    }
}

/// Quotes and escapes the key like a transfer id.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Label::write_quoted(f, &self.0)
    }
}

/// A text is empty, or too long for a key. The message becomes part of rejections, so it must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyLengthError {
    most: usize,
}

impl fmt::Display for KeyLengthError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expected 1 to {} bytes of text", self.most)
    }
}

impl std::error::Error for KeyLengthError {}
