//! External families: those whose rules are not part of the node. The members define each one in a setting.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use thiserror::Error;

use crate::address::{Address, AddressPrefix};
use crate::{contract, limits, setting};

/// The key of a definition is this, followed by the family's name.
pub const KEY_PREFIX: &str = "dgt.processor.";
pub const NAME_BYTES: usize = 63;
pub const DEFINITION_BYTES: usize = 4_096;
/// The maximum number of versions in a definition, and of prefixes.
pub const LIST_ITEMS: usize = 16;

/// The built-in families whose names do not begin with one of [`RESERVED_NAME_PREFIXES`].
const BUILT_IN_NAMES: [&str; 7] = ["bgt", "container", "dec", "intkey", "sabre", "xcert", "xo"];
const RESERVED_NAME_PREFIXES: [&str; 2] = ["dgt_", "sawtooth_"];
/// Only built-in families write here. intkey's namespace is not listed, because its values have no owner.
pub const RESERVED_NAMESPACES: [&str; 6] = ["00", "176c20", "449095", "55621a", "5b7349", "c2939e"];
/// The feed and subscribers trust the events whose types begin like this.
pub const RESERVED_EVENTS: [&str; 7] =
    ["sawtooth/", "dgt/", "contract/", "dec/", "settings/", "identity/", "topology/"];

/// The values of [`setting::PROCESSOR_MS`]. The first is the default.
pub const PROCESSOR_MS: std::ops::RangeInclusive<u64> = 500..=10_000;

/// The value of the setting `dgt.processor.NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalFamily {
    pub versions: Vec<String>,
    /// Where the family may change the state.
    pub writes: Vec<AddressPrefix>,
    /// Whether all its transactions are rejected.
    pub paused: bool,
}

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

#[derive(Deserialize)]
struct Fields {
    #[serde(default)]
    versions: Field,
    #[serde(default)]
    writes: Field,
    paused: Option<Field>,
    #[serde(flatten)]
    unknown: BTreeMap<String, IgnoredAny>,
}

impl ExternalFamily {
    pub fn parse(json: &str) -> Result<Self, DefinitionError> {
        if json.len() > DEFINITION_BYTES {
            return Err(DefinitionError::TooLong(DEFINITION_BYTES));
        }
        let fields: Fields = serde_json::from_str(json).map_err(|_| DefinitionError::NoObject)?;
        if let Some(unknown) = fields.unknown.keys().next() {
            return Err(DefinitionError::UnknownField(unknown.clone()));
        }
        Ok(Self {
            versions: parse_versions(&fields.versions.0)?,
            writes: parse_writes(&fields.writes.0)?,
            paused: parse_flag("paused", fields.paused.as_ref())?,
        })
    }

    pub fn to_json(&self) -> String {
        let writes: Vec<String> = self.writes.iter().map(AddressPrefix::to_string).collect();
        let paused = if self.paused { r#","paused":true"# } else { "" };
        format!(r#"{{"versions":{},"writes":{}{paused}}}"#, json!(self.versions), json!(writes))
    }

    /// The definition that is in force under protocol 3, with the family's name. `state_value` is the value at the
    /// address of its setting.
    ///
    /// Earlier protocols store any value under any key, so a definition counts only with [`setting::CHECKED`] beside it.
    pub fn read(state_value: &[u8]) -> Option<(String, Self)> {
        let key = setting::value_of(setting::CHECKED, state_value)?;
        let name = name_in(&key).filter(|name| check_name(name).is_ok())?;
        Some((name.to_owned(), Self::parse(&setting::value_of(&key, state_value)?).ok()?))
    }

    /// Like [`Self::read`], for one family. `state` is not called for the name of a built-in family.
    pub fn find<E>(
        name: &str,
        state: impl FnOnce(&Address) -> Result<Option<bytes::Bytes>, E>,
    ) -> Result<Option<Self>, E> {
        if check_name(name).is_err() {
            return Ok(None);
        }
        let found = state(&setting::address(&key(name)))?.and_then(|value| Self::read(&value));
        Ok(found.and_then(|(defined, family)| (defined == name).then_some(family)))
    }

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

pub fn check_name(name: &str) -> Result<(), DefinitionError> {
    if BUILT_IN_NAMES.contains(&name) || RESERVED_NAME_PREFIXES.iter().any(|it| name.starts_with(it)) {
        return Err(DefinitionError::ReservedName);
    }
    let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'));
    if is_plain && (1..=NAME_BYTES).contains(&name.len()) { Ok(()) } else { Err(DefinitionError::Name) }
}

/// Checks a vote on a family's setting. The empty value removes the family.
pub fn check_setting(name: &str, value: &str) -> Result<(), DefinitionError> {
    check_name(name)?;
    if value.is_empty() { Ok(()) } else { ExternalFamily::parse(value).map(drop) }
}

/// The one of [`RESERVED_EVENTS`] with which the type begins.
pub fn reserved_event(event_type: &str) -> Option<&'static str> {
    RESERVED_EVENTS.into_iter().find(|prefix| event_type.starts_with(prefix))
}

/// How long a leader asks its processors about one batch, given the value of [`setting::PROCESSOR_MS`]. An invalid
/// value, which only an earlier protocol can have stored, counts as absent.
pub fn processor_ms(value: Option<&str>) -> u64 {
    let ms = value.and_then(|text| text.parse().ok());
    ms.filter(|ms| PROCESSOR_MS.contains(ms)).unwrap_or(*PROCESSOR_MS.start())
}

/// Parses the field `versions` of a definition.
pub fn parse_versions(field: &Value) -> Result<Vec<String>, DefinitionError> {
    let version = |text: &str| (1..=limits::FAMILY_VERSION_BYTES).contains(&text.len()).then(|| text.into());
    list(field, version).filter(|versions| !versions.is_empty()).ok_or(DefinitionError::Versions)
}

/// Parses the field `writes` of a definition.
pub fn parse_writes(field: &Value) -> Result<Vec<AddressPrefix>, DefinitionError> {
    let prefix = |text: &str| text.parse::<AddressPrefix>().ok().filter(|_| (6..=16).contains(&text.len()));
    let writes = list(field, prefix).ok_or(DefinitionError::Writes)?;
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

fn list<T>(field: &Value, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    let items = field.as_array().filter(|items| items.len() <= LIST_ITEMS)?;
    items.iter().map(|it| item(it.as_str()?)).collect()
}

#[cfg(test)]
mod tests {
    use super::DefinitionError as E;
    use super::{ExternalFamily, check_name, processor_ms};

    #[test]
    fn a_definition_survives_its_encoding() {
        for json in [
            r#"{"versions":["1.0","\"2\""],"writes":["a4d219","1cf126aabbccddee"]}"#,
            r#"{"versions":["1"],"writes":[],"paused":true}"#,
        ] {
            assert_eq!(ExternalFamily::parse(json).unwrap().to_json(), json);
        }
    }

    #[test]
    fn an_invalid_definition_is_refused_with_its_cause() {
        let writes = |list: &str| format!(r#"{{"versions":["1"],"writes":[{list}]}}"#);
        let versions = |list: &str| format!(r#"{{"versions":[{list}],"writes":[]}}"#);
        let with = |field: &str| format!(r#"{{"versions":["1"],"writes":[],{field}}}"#);
        for (json, cause) in [
            (r#"[["1"],[],false]"#.to_owned(), E::NoObject),
            (with(r#""writes":["a4d219"]"#), E::NoObject),
            (with(r#""pause":true"#), E::UnknownField("pause".into())),
            (with(r#""paused":1"#), E::Flag("paused")),
            (with(r#""paused":{"$serde_json::private::RawValue":"true"}"#), E::Flag("paused")),
            (versions("") + &" ".repeat(4_096), E::TooLong(4_096)),
            (versions(""), E::Versions),
            (versions("1.0"), E::Versions),
            (versions(&[r#""1""#; 17].join(",")), E::Versions),
            (r#"{"versions":["1"]}"#.to_owned(), E::Writes),
            (writes(r#""a4d2""#), E::Writes),
            (writes(r#""a4d2190""#), E::Writes),
            (writes(r#""A4D219""#), E::Writes),
            (writes(r#""a4d219a4d219a4d219""#), E::Writes),
            (writes(r#""a4d219","00ec01""#), E::ReservedNamespace("00")),
            (writes(r#""c2939e26""#), E::ReservedNamespace("c2939e")),
        ] {
            assert_eq!(ExternalFamily::parse(&json), Err(cause), "{json}");
        }
    }

    #[test]
    fn names_are_plain_and_not_reserved() {
        for (name, expected) in [
            ("simple_supply-2", Ok(())),
            (&"a".repeat(63), Ok(())),
            (&"a".repeat(64), Err(E::Name)),
            ("", Err(E::Name)),
            ("Jar", Err(E::Name)),
            ("jar.", Err(E::Name)),
            ("dec", Err(E::ReservedName)),
            ("dgt_next", Err(E::ReservedName)),
        ] {
            assert_eq!(check_name(name), expected, "{name}");
        }
    }

    #[test]
    fn an_invalid_time_counts_as_the_default() {
        let values = [None, Some("0"), Some("10001"), Some("soon"), Some("10000")];
        assert_eq!(values.map(processor_ms), [500, 500, 500, 500, 10_000]);
    }
}
