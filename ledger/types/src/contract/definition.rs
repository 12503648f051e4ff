//! The setting that defines a contract.

use serde::Deserialize;
use serde_json::{Value, json};

use super::KEY_PREFIX;
use crate::definition::{
    DefinitionError, Field, Fields, check_name, defined_by_setting, parse_flag, parse_versions, parse_writes,
    strings,
};
use crate::{Address, AddressPrefix, Hash, setting};

pub const DEFINITION_BYTES: usize = 8_192;
/// The maximum number of parts of a module.
pub const PARTS: usize = 64;
pub const DEFAULT_FUEL: u64 = 20_000_000;
pub const MAX_FUEL: u64 = 100_000_000;

/// The value of the setting `dgt.contract.NAME` under protocol 3. It does not read one that has the fields of a later
/// protocol, as [`ContractSetting`](super::ContractSetting) does.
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
pub(super) struct OwnFields {
    #[serde(default)]
    pub(super) code: Field,
    pub(super) calls: Option<Field>,
    pub(super) fuel: Option<Field>,
    pub(super) sabre: Option<Field>,
}

impl Contract {
    pub fn parse(json: &str) -> Result<Self, DefinitionError> {
        let fields = Fields::<OwnFields>::parse(json, DEFINITION_BYTES)?;
        Self::of(&fields, &fields.own)
    }

    pub(super) fn of<Own>(fields: &Fields<Own>, own: &OwnFields) -> Result<Self, DefinitionError> {
        let code = strings(&own.code.0, |text| text.parse().ok());
        let calls = own.calls.as_ref().map_or(Some(Vec::new()), |calls| strings(&calls.0, Callee::named));
        let fuel = own.fuel.as_ref().map_or(Some(DEFAULT_FUEL), |fuel| fuel.0.as_u64());
        Ok(Self {
            code: code.filter(|code| (1..=PARTS).contains(&code.len())).ok_or(DefinitionError::Code)?,
            versions: parse_versions(&fields.versions.0)?,
            writes: parse_writes(&fields.writes.0)?,
            calls: calls.ok_or(DefinitionError::Calls)?,
            fuel: fuel.filter(|fuel| (1..=MAX_FUEL).contains(fuel)).ok_or(DefinitionError::Fuel)?,
            sabre: parse_flag("sabre", own.sabre.as_ref())?,
            paused: parse_flag("paused", fields.paused.as_ref())?,
        })
    }

    /// The definition without the fields that have their default. Equal definitions give equal texts, as members need
    /// who each propose the same one.
    pub fn to_json(&self) -> String {
        self.to_json_with(&[])
    }

    /// Each of the `later` fields has its name, its value, and whether that differs from the default.
    pub(super) fn to_json_with(&self, later: &[(&str, Value, bool)]) -> String {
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
        let shown = fields.iter().chain(later).filter(|(.., is_shown)| *is_shown);
        let shown: Vec<String> = shown.map(|(name, value, _)| format!(r#""{name}":{value}"#)).collect();
        format!("{{{}}}", shown.join(","))
    }
}

defined_by_setting!(Contract);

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
