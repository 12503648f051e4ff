use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::{Error, Result, ensure, hex};

/// The public key of a signer or a contract. In JSON it is a text of 64 (ed25519) or 66 (secp256k1) hex characters.
///
/// Only lower case is accepted, so each key has one spelling, and one row in a [`Table`](crate::Table).
#[derive(Clone, Debug, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[allow(clippy::derived_hash_with_manual_eq, reason = "it is the equality of the texts")]
#[serde(try_from = "String")]
pub struct Key(pub(crate) String);

/// Compares eight characters at a time, because WebAssembly has no instruction that compares memory.
impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        let (ours, theirs) = (self.0.as_bytes(), other.0.as_bytes());
        ours.len() == theirs.len() && words(ours).zip(words(theirs)).all(|(ours, theirs)| ours == theirs)
    }
}

/// All characters of a key. The last word may overlap the one before it.
fn words(text: &[u8]) -> impl Iterator<Item = u64> {
    text.as_chunks().0.iter().chain(text.last_chunk()).map(|word| u64::from_le_bytes(*word))
}

impl Key {
    /// The key in hex.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The 32 or 33 bytes that the hex stands for.
    pub fn to_bytes(&self) -> Vec<u8> {
        hex::decode(self.0.as_bytes()).unwrap_or_default()
    }
}

impl TryFrom<String> for Key {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        let is_key = matches!(text.len(), 64 | 66) && words(text.as_bytes()).all(hex::are_digits);
        ensure!(is_key, "a public key has 64 or 66 hex characters in lower case");
        Ok(Self(text))
    }
}

impl FromStr for Key {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        text.to_owned().try_into()
    }
}

/// The characters of the hex.
impl AsRef<[u8]> for Key {
    fn as_ref(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for Key {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Key".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({
            "description": "A public key in hex.",
            "type": "string",
            "pattern": "^([0-9a-f]{2}){32,33}$",
        })
    }
}

/// The place of a value in the state. It is written as 70 hex characters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(pub [u8; 35]);

impl Address {
    /// Joins the parts, and cuts the result or fills it with zeros.
    pub fn from_parts(parts: &[&[u8]]) -> Self {
        let mut address = [0; 35];
        let mut start = 0;
        for part in parts {
            let length = part.len().min(address.len() - start);
            address[start..start + length].copy_from_slice(&part[..length]);
            start += length;
        }
        Self(address)
    }
}

impl FromStr for Address {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let bytes = hex::decode(text.as_bytes()).filter(|_| text.len() == 70);
        Ok(Self::from_parts(&[&bytes.ok_or("an address has 70 hex characters in lower case")?]))
    }
}

impl fmt::Display for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(&self.0))
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, formatter)
    }
}
