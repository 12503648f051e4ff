//! The whole definition of a contract. Programs build a [`Contract`], so that type cannot gain the fields of protocol 4.

use std::ops::{Deref, DerefMut};

use serde::Deserialize;
use serde_json::json;

use super::definition::{Contract, DEFINITION_BYTES, OwnFields, key, name_in};
use crate::definition::{
    DefinitionError, Field, Fields, LIST_ITEMS, check_name, parse_flag, read_from_setting, strings,
};
use crate::{Address, Protocol, Rule, TransactionId, setting};

/// The maximum number of a contract's tables.
pub const TABLES: usize = 64;
const TABLE_NAME_BYTES: usize = 63;

/// The value of the setting `dgt.contract.NAME`. To build one, convert a [`Contract`] and set the other fields.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ContractSetting {
    pub contract: Contract,
    pub tables: Tables,
    /// Whether each call must name this network and a deadline in its [nonce](crate::nonce).
    pub deadline: bool,
    /// Whether a call may [act for a role](crate::acting).
    pub roles: bool,
}

/// The containers that a contract may open as its own.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tables {
    pub names: Vec<String>,
    /// The ids of those that somebody else has created.
    pub adopt: Vec<TransactionId>,
}

/// The fields of protocol 4. It repeats [`OwnFields`]: serde would report the fields of a second flattened level as
/// unknown.
#[derive(Deserialize)]
#[expect(dead_code, reason = "it only tells known fields from unknown ones")]
struct BeforeRoles {
    #[serde(default)]
    code: Field,
    calls: Option<Field>,
    fuel: Option<Field>,
    sabre: Option<Field>,
    tables: Option<Field>,
    adopt: Option<Field>,
    deadline: Option<Field>,
}

#[derive(Default, Deserialize)]
struct AllFields {
    #[serde(default)]
    code: Field,
    calls: Option<Field>,
    fuel: Option<Field>,
    sabre: Option<Field>,
    tables: Option<Field>,
    adopt: Option<Field>,
    deadline: Option<Field>,
    roles: Option<Field>,
}

impl ContractSetting {
    pub fn parse(json: &str) -> Result<Self, DefinitionError> {
        let mut fields = Fields::<AllFields>::parse(json, DEFINITION_BYTES)?;
        let AllFields { code, calls, fuel, sabre, tables, adopt, deadline, roles } =
            std::mem::take(&mut fields.own);
        Ok(Self {
            contract: Contract::of(&fields, &OwnFields { code, calls, fuel, sabre })?,
            tables: Tables {
                names: list(tables.as_ref(), TABLES, table_name).ok_or(DefinitionError::Tables)?,
                adopt: list(adopt.as_ref(), LIST_ITEMS, |id| id.parse().ok())
                    .ok_or(DefinitionError::Adopt)?,
            },
            deadline: parse_flag("deadline", deadline.as_ref())?,
            roles: parse_flag("roles", roles.as_ref())?,
        })
    }

    /// Checks a vote on a contract's setting by the rules of `protocol`, but not its code.
    pub fn check(protocol: Protocol, name: &str, value: &str) -> Result<(), DefinitionError> {
        if !protocol.has(Rule::ContractTables) || value.is_empty() {
            return super::check_setting(name, value);
        }
        check_name(name)?;
        if !protocol.has(Rule::ActingForRoles) {
            Fields::<BeforeRoles>::parse(value, DEFINITION_BYTES)?;
        }
        Self::parse(value).map(drop)
    }

    /// As [`Contract::to_json`].
    pub fn to_json(&self) -> String {
        let Tables { names, adopt } = &self.tables;
        let ids: Vec<String> = adopt.iter().map(TransactionId::to_string).collect();
        self.contract.to_json_with(&[
            ("tables", json!(names), !names.is_empty()),
            ("adopt", json!(ids), !ids.is_empty()),
            ("deadline", json!(true), self.deadline),
            ("roles", json!(true), self.roles),
        ])
    }

    /// The first protocol that accepts it.
    pub fn since(&self) -> Protocol {
        match (self.roles, self.deadline || self.tables != Tables::default()) {
            (true, _) => Rule::ActingForRoles.since(),
            (false, true) => Rule::ContractTables.since(),
            (false, false) => Rule::Contracts.since(),
        }
    }
}

read_from_setting!(ContractSetting);

impl From<Contract> for ContractSetting {
    fn from(contract: Contract) -> Self {
        Self { contract, tables: Tables::default(), deadline: false, roles: false }
    }
}

impl Deref for ContractSetting {
    type Target = Contract;

    fn deref(&self) -> &Contract {
        &self.contract
    }
}

impl DerefMut for ContractSetting {
    fn deref_mut(&mut self) -> &mut Contract {
        &mut self.contract
    }
}

fn list<T>(field: Option<&Field>, most: usize, item: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    field.map_or(Some(Vec::new()), |field| strings(&field.0, item)).filter(|items| items.len() <= most)
}

/// The family `container` checks the rest of its rules for names when the table is opened.
fn table_name(text: &str) -> Option<String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
    (is_plain && (1..=TABLE_NAME_BYTES).contains(&text.len())).then(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::{Contract, ContractSetting, DefinitionError as E, Protocol};

    fn with(fields: &str) -> String {
        format!(r#"{{"code":["{}"],"versions":["1"],"writes":[]{fields}}}"#, "ab".repeat(32))
    }

    #[test]
    fn the_new_fields_are_unknown_before_protocol_4() {
        let adopt = format!(r#","adopt":["{}"]"#, "cd".repeat(64));
        for (name, field) in
            [("tables", r#","tables":["a"]"#), ("adopt", &adopt), ("deadline", r#","deadline":true"#)]
        {
            let json = with(field);
            assert_eq!(ContractSetting::check(Protocol::V3, "c", &json), Err(E::UnknownField(name.into())));
            assert_eq!(ContractSetting::check(Protocol::V4, "c", &json), Ok(()));
            let setting = ContractSetting::parse(&json).unwrap();
            assert_eq!((setting.to_json(), setting.since()), (json, Protocol::V4));
        }
    }

    #[test]
    fn roles_are_unknown_before_protocol_5() {
        let json = with(r#","roles":true"#);
        assert_eq!(ContractSetting::check(Protocol::V4, "c", &json), Err(E::UnknownField("roles".into())));
        let setting = ContractSetting::parse(&json).unwrap();
        assert_eq!((setting.to_json(), setting.since()), (json, Protocol::V5));
    }

    #[test]
    fn every_definition_of_protocol_3_means_the_same() {
        for fields in [
            "",
            r#","calls":["dec"],"fuel":5,"sabre":true,"paused":true"#,
            r#","calls":null,"fuel":null,"sabre":null"#,
            r#","fuel":1,"fuel":2"#,
            r#","fuel":1e6"#,
            r#","gas":1"#,
        ] {
            let json = with(fields);
            assert_eq!(ContractSetting::parse(&json), Contract::parse(&json).map(Into::into), "{json}");
        }
    }

    #[test]
    fn an_invalid_field_is_refused_with_its_cause() {
        let many = format!(r#","tables":[{}]"#, [r#""a""#; 65].join(","));
        for (fields, cause) in [
            (r#","tables":"a""#, E::Tables),
            (r#","tables":["a b"]"#, E::Tables),
            (&many, E::Tables),
            (r#","adopt":["a"]"#, E::Adopt),
            (r#","deadline":900"#, E::Flag("deadline")),
        ] {
            assert_eq!(ContractSetting::parse(&with(fields)), Err(cause), "{fields}");
        }
    }
}
