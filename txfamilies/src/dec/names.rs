//! Identifiers: account ids, token ids and user-chosen labels.

use std::fmt;
use std::str::FromStr;

use borsh::{BorshDeserialize, BorshSerialize};
use data_encoding::HEXLOWER;
use ledger_types::PublicKey;
use ledger_types::hash::sha256;
use sha3::{Digest as _, Keccak256};

use super::violation::{Violation, require};

/// The coin's name in the legacy client's payloads and state records.
pub(super) const COIN_CODE: &str = "DEC";

/// An account id: 20 bytes of a public key's hash, followed by a 2-byte checksum. The ids of aliases and targets have
/// the same form.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct AccountId([u8; 22]);

impl AccountId {
    /// The reserved id under which the transfer ids of payouts have their records. Its hash is all zeros, so no key has
    /// this account.
    pub const POOLS: Self = Self([0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x2d, 0x3a]);

    pub fn of_key(key: &PublicKey) -> Self {
        Self::of_text(&key.to_string())
    }

    /// Derives the id of a target (a thing for sale) from its creator's key and its name.
    pub fn of_target(creator: &PublicKey, name: &Label) -> Self {
        Self::of_text(&format!("{creator}.{}", name.as_str()))
    }

    /// Derives an id from an alias, or from a public key in hex.
    pub fn of_text(text: &str) -> Self {
        Self::with_checksum(&Keccak256::digest(text)[12..])
    }

    fn with_checksum(hash: &[u8]) -> Self {
        let hex = HEXLOWER.encode(hash);
        let checksum = sha256(&[hex.as_bytes(), &sha256(&[hex.as_bytes()]).0]);
        let mut bytes = [0; 22];
        bytes[..20].copy_from_slice(hash);
        bytes[20..].copy_from_slice(&checksum.0[..2]);
        Self(bytes)
    }
}

impl FromStr for AccountId {
    type Err = Violation;

    fn from_str(text: &str) -> Result<Self, Violation> {
        let bytes = text.strip_prefix("0x").and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
        let id = bytes.and_then(|bytes| bytes.try_into().ok()).map(Self);
        id.filter(|id| *id == Self::with_checksum(&id.0[..20])).ok_or(Violation::InvalidAccount)
    }
}

impl fmt::Display for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for AccountId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A user-chosen name or transfer id, 1 to 64 bytes long.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct Label(String);

impl Label {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Labels and idempotency keys appear in rejections, which are hashed into blocks. The output therefore must not depend
    /// on Unicode tables, which change between versions of Rust.
    pub(crate) fn write_quoted(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
        let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
        if is_plain { f.write_str(text) } else { write!(f, "\"{}\"", text.escape_default()) }
    }
}

impl FromStr for Label {
    type Err = Violation;

    fn from_str(text: &str) -> Result<Self, Violation> {
        require!((1..=64).contains(&text.len()), InvalidLabel);
        Ok(Self(text.to_owned()))
    }
}

/// Quotes and escapes the label unless it is a plain ASCII word.
impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Self::write_quoted(f, &self.0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub struct TokenId(String);

impl FromStr for TokenId {
    type Err = Violation;

    fn from_str(text: &str) -> Result<Self, Violation> {
        let is_plain = text.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
        require!(is_plain && (3..=12).contains(&text.len()) && text != COIN_CODE, InvalidToken);
        Ok(Self(text.to_owned()))
    }
}

/// A valid id needs no escaping, but one that a client decodes from a node's answer may not be valid.
impl fmt::Display for TokenId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0.escape_default())
    }
}
