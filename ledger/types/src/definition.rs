//! The setting that defines a family whose rules are not part of the node: an external family or a contract.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use thiserror::Error;

use crate::{AddressPrefix, contract, limits};

pub const NAME_BYTES: usize = 63;
/// The maximum number of versions in a definition, and of prefixes.
pub const LIST_ITEMS: usize = 16;

/// The built-in families whose names do not begin with one of [`RESERVED_NAME_PREFIXES`].
const BUILT_IN_NAMES: [&str; 7] = ["bgt", "container", "dec", "intkey", "sabre", "xcert", "xo"];
const RESERVED_NAME_PREFIXES: [&str; 2] = ["dgt_", "sawtooth_"];
/// Only built-in families write here. intkey's namespace is not listed, because its values have no owner.
pub const RESERVED_NAMESPACES: [&str; 6] = ["00", "176c20", "449095", "55621a", "5b7349", "c2939e"];

/// Why a name or a definition is invalid. These texts are hashed into blocks, so none of them comes from a library.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DefinitionError {
    #[error("a family's name must have 1 to {NAME_BYTES} characters of a-z, 0-9, _ and -")]
    Name,
    #[error("the name is reserved for built-in families")]
    ReservedName,
    #[error("the definition exceeds {0} bytes")]
    TooLong(usize),
    #[error("the definition must be a JSON object that has each field at most once")]
    NoObject,
    #[error("the field \"{0}\" is unknown")]
    UnknownField(String),
    #[error("versions must list 1 to {LIST_ITEMS} strings of 1 to {} bytes", limits::FAMILY_VERSION_BYTES)]
    Versions,
    #[error(
        "writes must list up to {LIST_ITEMS} address prefixes, each an even number of 6 to 16 lower-case hex characters"
    )]
    Writes,
    #[error("writes must avoid {0}, which is reserved for built-in families")]
    ReservedNamespace(&'static str),
    #[error("{0} must be true or false")]
    Flag(&'static str),
    #[error("code must list 1 to {} SHA-256 hashes, each of 64 lower-case hex characters", contract::PARTS)]
    Code,
    #[error("calls may list only dec and container")]
    Calls,
    #[error("fuel must be a whole number from 1 to {}", contract::MAX_FUEL)]
    Fuel,
    #[error("tables must list up to {} names of containers", contract::TABLES)]
    Tables,
    #[error("adopt must list up to {LIST_ITEMS} ids of containers, each of 128 lower-case hex characters")]
    Adopt,
}

/// A field of a definition, or null if no field has such a value. It is not read as a `Value`, because some features of
/// `serde_json` give a meaning to objects with certain keys.
#[derive(Default, Deserialize)]
#[serde(from = "Shape")]
pub(crate) struct Field(pub(crate) Value);

#[derive(Deserialize)]
#[serde(untagged)]
enum Shape {
    Flag(bool),
    Number(u64),
    Texts(Vec<String>),
    Other(IgnoredAny),
}

impl From<Shape> for Field {
    fn from(shape: Shape) -> Self {
        Self(match shape {
            Shape::Flag(flag) => flag.into(),
            Shape::Number(number) => number.into(),
            Shape::Texts(texts) => texts.into(),
            Shape::Other(IgnoredAny) => Value::Null,
        })
    }
}

/// The fields that every definition has, and those of its `Own` kind.
#[derive(Deserialize)]
pub(crate) struct Fields<Own> {
    #[serde(default)]
    pub(crate) versions: Field,
    #[serde(default)]
    pub(crate) writes: Field,
    pub(crate) paused: Option<Field>,
    #[serde(flatten)]
    pub(crate) own: Own,
    #[serde(flatten)]
    unknown: BTreeMap<String, IgnoredAny>,
}

impl<Own: DeserializeOwned> Fields<Own> {
    pub(crate) fn parse(json: &str, max_bytes: usize) -> Result<Self, DefinitionError> {
        if json.len() > max_bytes {
            return Err(DefinitionError::TooLong(max_bytes));
        }
        let fields: Self = serde_json::from_str(json).map_err(|_| DefinitionError::NoObject)?;
        match fields.unknown.keys().next() {
            Some(unknown) => Err(DefinitionError::UnknownField(unknown.clone())),
            None => Ok(fields),
        }
    }
}

/// Reads a kind of definition from the state. The type has `parse`, and `key` and `name_in` are in scope. This is no
/// trait, so that callers need no import.
macro_rules! read_from_setting {
    ($kind:ident) => {
        impl $kind {
            /// The definition that is in force under protocol 3, with the family's name. `state_value` is the value at
            /// the address of its setting.
            ///
            /// Earlier protocols store any value under any key, so a definition counts only with [`setting::CHECKED`]
            /// beside it.
            pub fn read(state_value: &[u8]) -> Option<(String, Self)> {
                let key = setting::value_of(setting::CHECKED, state_value)?;
                let name = name_in(&key).filter(|name| $crate::definition::check_cased_name(name).is_ok())?;
                Some((name.to_owned(), Self::parse(&setting::value_of(&key, state_value)?).ok()?))
            }

            /// Like [`Self::read`], for one family. `state` is not called for the name of a built-in family.
            pub fn find<E>(
                name: &str,
                state: impl FnOnce(&Address) -> Result<Option<bytes::Bytes>, E>,
            ) -> Result<Option<Self>, E> {
                if $crate::definition::check_cased_name(name).is_err() {
                    return Ok(None);
                }
                let found = state(&setting::address(&key(name)))?.and_then(|value| Self::read(&value));
                Ok(found.and_then(|(defined, family)| (defined == name).then_some(family)))
            }
        }
    };
}
pub(crate) use read_from_setting;

/// Defines how a kind of definition is stored under the module's `KEY_PREFIX`. The type has `parse`, `versions` and
/// `writes`.
macro_rules! defined_by_setting {
    ($kind:ident) => {
        $crate::definition::read_from_setting!($kind);

        impl $kind {
            pub fn has_version(&self, version: &str) -> bool {
                self.versions.iter().any(|listed| listed == version)
            }

            pub fn may_write(&self, address: &Address) -> bool {
                self.writes.iter().any(|prefix| prefix.covers(address))
            }
        }

        /// The key of a family's definition.
        pub fn key(name: &str) -> String {
            format!("{KEY_PREFIX}{name}")
        }

        /// The name in the key of a definition, valid or not. `None` for other keys.
        pub fn name_in(key: &str) -> Option<&str> {
            key.strip_prefix(KEY_PREFIX)
        }

        /// Covers the addresses of all definitions.
        pub fn definitions() -> AddressPrefix {
            // The namespace, and the hashes of the key's first two parts.
            setting::address(KEY_PREFIX).prefix(3 + 2 * 8)
        }

        /// Checks a vote on a family's setting, but not a contract's code. The empty value removes the family.
        pub fn check_setting(name: &str, value: &str) -> Result<(), DefinitionError> {
            check_name(name)?;
            if value.is_empty() { Ok(()) } else { $kind::parse(value).map(drop) }
        }
    };
}
pub(crate) use defined_by_setting;

pub fn check_name(name: &str) -> Result<(), DefinitionError> {
    if BUILT_IN_NAMES.contains(&name) || RESERVED_NAME_PREFIXES.iter().any(|it| name.starts_with(it)) {
        return Err(DefinitionError::ReservedName);
    }
    let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'));
    if is_plain && (1..=NAME_BYTES).contains(&name.len()) { Ok(()) } else { Err(DefinitionError::Name) }
}

/// Like [`check_name`], but allows capital letters, as an external family's name may have from protocol 4 on. Readers
/// need no protocol, since only a name that a vote has checked has a definition.
pub fn check_cased_name(name: &str) -> Result<(), DefinitionError> {
    if !name.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return check_name(name);
    }
    check_name(&name.to_ascii_lowercase())
}

/// Parses the field `versions` of a definition.
pub fn parse_versions(field: &Value) -> Result<Vec<String>, DefinitionError> {
    let version = |text: &str| (1..=limits::FAMILY_VERSION_BYTES).contains(&text.len()).then(|| text.into());
    strings(field, version)
        .filter(|versions| (1..=LIST_ITEMS).contains(&versions.len()))
        .ok_or(DefinitionError::Versions)
}

/// Parses the field `writes` of a definition.
pub fn parse_writes(field: &Value) -> Result<Vec<AddressPrefix>, DefinitionError> {
    let prefix = |text: &str| text.parse::<AddressPrefix>().ok().filter(|_| (6..=16).contains(&text.len()));
    let writes = strings(field, prefix).filter(|it| it.len() <= LIST_ITEMS).ok_or(DefinitionError::Writes)?;
    // No prefix is shorter than a reserved namespace, so none can contain one.
    let is_used = |reserved: &&str| writes.iter().any(|prefix| prefix.to_string().starts_with(reserved));
    match RESERVED_NAMESPACES.into_iter().find(is_used) {
        Some(reserved) => Err(DefinitionError::ReservedNamespace(reserved)),
        None => Ok(writes),
    }
}

/// Parses a field of a definition that is false unless it is given.
pub(crate) fn parse_flag(name: &'static str, field: Option<&Field>) -> Result<bool, DefinitionError> {
    field.map_or(Some(false), |field| field.0.as_bool()).ok_or(DefinitionError::Flag(name))
}

pub(crate) fn strings<T>(field: &Value, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    field.as_array()?.iter().map(|it| item(it.as_str()?)).collect()
}
