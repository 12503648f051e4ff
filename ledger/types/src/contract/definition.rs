//! The setting that defines a contract.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::{key, name_in};
use crate::external::{DefinitionError, Field, check_name, parse_flag, parse_versions, parse_writes};
use crate::{Address, AddressPrefix, Hash, setting};

pub const DEFINITION_BYTES: usize = 8_192;
/// The maximum number of parts of a module.
pub const PARTS: usize = 64;
pub const DEFAULT_FUEL: u64 = 20_000_000;
pub const MAX_FUEL: u64 = 100_000_000;

/// The value of the setting `dgt.contract.NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    /// The SHA-256 of each part of the module, in order.
    pub code: Vec<Hash>,
    pub versions: Vec<String>,
    /// Where the contract may change the state.
    pub writes: Vec<AddressPrefix>,
    pub calls: Vec<Callee>,
    /// The allowance of each transaction.
    pub fuel: u64,
    /// Whether the family `sabre` reaches it.
    pub sabre: bool,
    /// Whether all its transactions are rejected.
    pub paused: bool,
}

/// A built-in family that contracts can call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Callee {
    Container,
    Dec,
}

impl Callee {
    pub const ALL: [Self; 2] = [Self::Container, Self::Dec];

    pub fn name(self) -> &'static str {
        match self {
            Self::Container => "container",
            Self::Dec => "dec",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|callee| callee.name() == name)
    }
}

#[derive(Deserialize)]
struct Fields {
    #[serde(default)]
    code: Field,
    #[serde(default)]
    versions: Field,
    #[serde(default)]
    writes: Field,
    calls: Option<Field>,
    fuel: Option<Field>,
    sabre: Option<Field>,
    paused: Option<Field>,
    #[serde(flatten)]
    unknown: BTreeMap<String, IgnoredAny>,
}

impl Contract {
    pub fn parse(json: &str) -> Result<Self, DefinitionError> {
        if json.len() > DEFINITION_BYTES {
            return Err(DefinitionError::TooLong(DEFINITION_BYTES));
        }
        let fields: Fields = serde_json::from_str(json).map_err(|_| DefinitionError::NoObject)?;
        if let Some(unknown) = fields.unknown.keys().next() {
            return Err(DefinitionError::UnknownField(unknown.clone()));
        }
        let code = strings(&fields.code, |text| text.parse().ok());
        let calls = fields.calls.map_or(Some(Vec::new()), |calls| strings(&calls, Callee::named));
        let fuel = fields.fuel.map_or(Some(DEFAULT_FUEL), |fuel| fuel.0.as_u64());
        Ok(Self {
            code: code.filter(|code| (1..=PARTS).contains(&code.len())).ok_or(DefinitionError::Code)?,
            versions: parse_versions(&fields.versions.0)?,
            writes: parse_writes(&fields.writes.0)?,
            calls: calls.ok_or(DefinitionError::Calls)?,
            fuel: fuel.filter(|fuel| (1..=MAX_FUEL).contains(fuel)).ok_or(DefinitionError::Fuel)?,
            sabre: parse_flag("sabre", fields.sabre.as_ref())?,
            paused: parse_flag("paused", fields.paused.as_ref())?,
        })
    }

    /// The definition without the fields that have their default. Equal definitions give equal texts, as members need
    /// who each propose the same one.
    pub fn to_json(&self) -> String {
        let code: Vec<String> = self.code.iter().map(Hash::to_string).collect();
        let writes: Vec<String> = self.writes.iter().map(AddressPrefix::to_string).collect();
        let calls: Vec<&str> = self.calls.iter().map(|callee| callee.name()).collect();
        let fields = [
            ("code", json!(code), true),
            ("versions", json!(self.versions), true),
            ("writes", json!(writes), true),
            ("calls", json!(calls), !calls.is_empty()),
            ("fuel", json!(self.fuel), self.fuel != DEFAULT_FUEL),
            ("sabre", json!(true), self.sabre),
            ("paused", json!(true), self.paused),
        ];
        let shown = fields.iter().filter(|(.., is_shown)| *is_shown);
        let shown: Vec<String> = shown.map(|(name, value, _)| format!(r#""{name}":{value}"#)).collect();
        format!("{{{}}}", shown.join(","))
    }

    /// The definition that is in force under protocol 3, with the contract's name. `state_value` is the value at the
    /// address of its setting.
    ///
    /// Earlier protocols store any value under any key, so a definition counts only with [`setting::CHECKED`] beside it.
    pub fn read(state_value: &[u8]) -> Option<(String, Self)> {
        let key = setting::value_of(setting::CHECKED, state_value)?;
        let name = name_in(&key).filter(|name| check_name(name).is_ok())?;
        Some((name.to_owned(), Self::parse(&setting::value_of(&key, state_value)?).ok()?))
    }

    /// Like [`Self::read`], for one contract. `state` is not called for the name of a built-in family.
    pub fn find<E>(
        name: &str,
        state: impl FnOnce(&Address) -> Result<Option<Bytes>, E>,
    ) -> Result<Option<Self>, E> {
        if check_name(name).is_err() {
            return Ok(None);
        }
        let found = state(&setting::address(&key(name)))?.and_then(|value| Self::read(&value));
        Ok(found.and_then(|(defined, contract)| (defined == name).then_some(contract)))
    }

    pub fn has_version(&self, version: &str) -> bool {
        self.versions.iter().any(|listed| listed == version)
    }

    pub fn may_write(&self, address: &Address) -> bool {
        self.writes.iter().any(|prefix| prefix.covers(address))
    }
}

/// Checks a vote on a contract's setting, but not its code. The empty value removes the contract.
pub fn check_setting(name: &str, value: &str) -> Result<(), DefinitionError> {
    check_name(name)?;
    if value.is_empty() { Ok(()) } else { Contract::parse(value).map(drop) }
}

fn strings<T>(field: &Field, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    field.0.as_array()?.iter().map(|it| item(it.as_str()?)).collect()
}

#[cfg(test)]
mod tests {
    use super::{Contract, DefinitionError as E};

    fn with(fields: &str) -> String {
        format!(r#"{{"code":["{}"],"versions":["1"],"writes":["a4d219"]{fields}}}"#, "ab".repeat(32))
    }

    #[test]
    fn a_definition_survives_its_encoding() {
        for json in [with(""), with(r#","calls":["dec","container"],"fuel":5,"sabre":true,"paused":true"#)] {
            assert_eq!(Contract::parse(&json).unwrap().to_json(), json);
        }
    }

    #[test]
    fn an_invalid_definition_is_refused_with_its_cause() {
        let parts = |count| vec![format!(r#""{}""#, "ab".repeat(32)); count].join(",");
        let code = |list: &str| format!(r#"{{"code":[{list}],"versions":["1"],"writes":[]}}"#);
        assert!(Contract::parse(&code(&parts(64))).is_ok());
        for (json, cause) in [
            (code(&parts(0)), E::Code),
            (code(&parts(65)), E::Code),
            (code(&parts(1).to_uppercase()), E::Code),
            (with(r#","calls":["intkey"]"#), E::Calls),
            (with(r#","calls":"dec""#), E::Calls),
            (with(r#","fuel":0"#), E::Fuel),
            (with(r#","fuel":100000001"#), E::Fuel),
            (with(r#","fuel":1e6"#), E::Fuel),
            (with(r#","fuel":{"$serde_json::private::RawValue":"5"}"#), E::Fuel),
            (with(r#","calls":[{"$serde_json::private::RawValue":"\"dec\""}]"#), E::Calls),
            (with(r#","gas":{"$serde_json::private::RawValue":1}"#), E::UnknownField("gas".into())),
            (with(r#","sabre":"yes""#), E::Flag("sabre")),
            (with(r#","gas":1"#), E::UnknownField("gas".into())),
            (with(r#","fuel":1,"fuel":2"#), E::NoObject),
            (with("").replace("a4d219", "00c0de"), E::ReservedNamespace("00")),
            (with("") + &" ".repeat(8_192), E::TooLong(8_192)),
        ] {
            assert_eq!(Contract::parse(&json), Err(cause), "{json}");
        }
    }
}
