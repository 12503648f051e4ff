//! How numbers, bytes and words are written in JSON.

use std::borrow::Cow;
use std::fmt;

use base64::Engine as _;
use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Gives a type a schema that cannot be derived. The schema is repeated at each use unless it is `named`.
macro_rules! schema {
    (named $name:ident $schema:tt) => {
        schema!($name, false, $schema);
    };
    ($name:ident $schema:tt) => {
        schema!($name, true, $schema);
    };
    ($name:ident, $inline:literal, $schema:tt) => {
        impl schemars::JsonSchema for $name {
            fn inline_schema() -> bool {
                $inline
            }

            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($name).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!($schema)
            }
        }
    };
}
pub(crate) use schema;

/// Defines an enum that is a word in JSON. With `else Other`, readers accept the words that later versions add. `as`
/// gives a variant its number, so that a new one does not change those of the released ones.
macro_rules! words {
    (
        $(#[$doc:meta])* $name:ident { $($(#[$about:meta])* $variant:ident = $word:literal $(as $number:literal)?,)* }
        $(else $other:ident $(as $other_number:literal)?)?
    ) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
        pub enum $name {
            $($(#[$about])* #[serde(rename = $word)] $variant $(= $number)?,)*
            $(
                /// A word of a later version. No node of this version sends it.
                #[serde(other, rename = "other")]
                $other $(= $other_number)?,
            )?
        }

        impl $name {
            /// The words that this version knows.
            pub const ALL: [Self; [$($word),*].len()] = [$(Self::$variant),*];

            /// The word in JSON.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)*
                    $(Self::$other => "other",)?
                }
            }

            /// `None` if this version does not know the word.
            pub fn named(name: &str) -> Option<Self> {
                Self::ALL.into_iter().find(|word| word.name() == name)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }

        $crate::scalars::schema!($name, true, {"type": "string", "enum": [$($word),*]});
    };
}
pub(crate) use words;

/// A 64-bit number. It is a string in JSON, because many parsers lose precision above 2^53.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct U64(pub u64);

schema!(U64 {"type": "string", "pattern": "^[0-9]+$"});

impl fmt::Display for U64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for U64 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for U64 {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let number = String::deserialize(deserializer)?.parse();
        number.map(Self).map_err(|_| D::Error::custom("expected a 64-bit decimal number"))
    }
}

/// Bytes that are base64 in JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Base64(pub Bytes);

schema!(Base64 {"type": "string", "contentEncoding": "base64"});

impl Base64 {
    /// Whether there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl From<Vec<u8>> for Base64 {
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes.into())
    }
}

impl AsRef<[u8]> for Base64 {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Display for Base64 {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Base64Display::new(&self.0, &STANDARD).fmt(f)
    }
}

impl Serialize for Base64 {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Base64 {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = STANDARD.decode(String::deserialize(deserializer)?);
        bytes.map(Self::from).map_err(|error| D::Error::custom(format_args!("invalid base64: {error}")))
    }
}

/// The schema of an id, a hash, a key or an address.
pub(crate) struct Hex<const CHARS: usize>;

impl<const CHARS: usize> JsonSchema for Hex<CHARS> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("Hex{CHARS}").into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "pattern": format!("^[0-9a-f]{{{CHARS}}}$")})
    }
}
