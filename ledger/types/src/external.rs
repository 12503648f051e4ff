//! External families: those whose rules are not part of the node. The members define each one in a setting.

use serde_json::json;

pub use crate::definition::{
    DefinitionError, LIST_ITEMS, NAME_BYTES, RESERVED_NAMESPACES, check_cased_name, check_name,
    parse_versions, parse_writes,
};
use crate::definition::{Fields, defined_by_setting, parse_flag};
use crate::{Address, AddressPrefix, Protocol, Rule, setting};

/// The key of a definition is this, followed by the family's name.
pub const KEY_PREFIX: &str = "dgt.processor.";
pub const DEFINITION_BYTES: usize = 4_096;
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

impl ExternalFamily {
    pub fn parse(json: &str) -> Result<Self, DefinitionError> {
        let fields = Fields::<()>::parse(json, DEFINITION_BYTES)?;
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
}

defined_by_setting!(ExternalFamily);

/// Like [`check_setting`], by the rules of `protocol`.
pub fn check_setting_under(protocol: Protocol, name: &str, value: &str) -> Result<(), DefinitionError> {
    match protocol.has(Rule::CapitalsInFamilyNames) {
        true => check_setting(&name.to_ascii_lowercase(), value),
        false => check_setting(name, value),
    }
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
