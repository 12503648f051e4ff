//! Contracts, as `/tx_families` lists them.

use ledger_types::contract::{Contract, ContractSetting};
use ledger_types::external::DefinitionError;
use ledger_types::{Hash, TransactionId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::scalars::Hex;

/// A contract that is in force, or paused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DeployedContract {
    pub definition: ContractDefinition,
    /// The public key with which it calls other families.
    #[schemars(with = "Hex<64>")]
    pub key: String,
    pub module: ModuleSummary,
    pub name: String,
}

/// The setting `dgt.contract.NAME`, with its defaults filled in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct ContractDefinition {
    /// The ids of the containers that it may take over as tables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<Hex<128>>")]
    pub adopt: Vec<TransactionId>,
    /// The families that it may call.
    pub calls: Vec<String>,
    /// The SHA-256 of each part of the module.
    #[schemars(with = "Vec<Hex<64>>")]
    pub code: Vec<Hash>,
    /// Whether each call must name the network and a deadline in its nonce.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deadline: bool,
    /// The allowance of each transaction.
    pub fuel: u64,
    pub paused: bool,
    /// Whether a call may act for a role.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub roles: bool,
    /// Whether the family `sabre` reaches it.
    pub sabre: bool,
    /// The names of its tables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tables: Vec<String>,
    pub versions: Vec<String>,
    /// The address prefixes under which it may change the state.
    pub writes: Vec<String>,
}

/// What the stored parts of a module amount to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct ModuleSummary {
    /// The size. Null while a part is not stored.
    pub bytes: Option<usize>,
    /// The SHA-256 of the whole module. Null while a part is not stored.
    #[schemars(with = "Option<Hex<64>>")]
    pub hash: Option<Hash>,
    /// Why the code is not valid, so that every call is rejected. It may quote the module.
    pub problem: Option<String>,
    /// The section `dgt.schema`, if it is JSON of at most 64 KiB and 32 levels: by convention, the JSON Schema of the
    /// payloads. It is whatever the module's author wrote.
    pub schema: Option<Value>,
}

impl From<&Contract> for ContractDefinition {
    fn from(contract: &Contract) -> Self {
        Self::from(&ContractSetting::from(contract.clone()))
    }
}

impl From<&ContractSetting> for ContractDefinition {
    fn from(contract: &ContractSetting) -> Self {
        Self {
            adopt: contract.tables.adopt.clone(),
            deadline: contract.deadline,
            tables: contract.tables.names.clone(),
            calls: contract.calls.iter().map(|callee| callee.name().to_owned()).collect(),
            code: contract.code.clone(),
            fuel: contract.fuel,
            paused: contract.paused,
            roles: contract.roles,
            sabre: contract.sabre,
            versions: contract.versions.clone(),
            writes: contract.writes.iter().map(ToString::to_string).collect(),
        }
    }
}

impl ContractDefinition {
    /// The definition in the form that a proposal needs.
    pub fn to_setting(&self) -> Result<ContractSetting, DefinitionError> {
        ContractSetting::parse(&json!(self).to_string())
    }

    /// The same under protocol 3. Fails rather than lose a field of a later one.
    pub fn to_contract(&self) -> Result<Contract, DefinitionError> {
        Contract::parse(&json!(self).to_string())
    }
}

impl ModuleSummary {
    /// The names of the payload's variants, if the schema describes an enum as `serde` tags it, externally or
    /// internally.
    pub fn commands(&self) -> Vec<String> {
        let Some(schema) = &self.schema else { return Vec::new() };
        let variants = schema["oneOf"].as_array().map_or(std::slice::from_ref(schema), Vec::as_slice);
        variants.iter().flat_map(tags).filter_map(Value::as_str).map(str::to_owned).collect()
    }
}

fn tags(variant: &Value) -> Vec<&Value> {
    if let Some(words) = variant["enum"].as_array() {
        return words.iter().collect();
    }
    let fields = variant["properties"].as_object().into_iter().flat_map(|fields| fields.values());
    let constant = std::iter::once(variant).chain(fields).find_map(|it| it.get("const"));
    match (constant, variant["required"].as_array().map(Vec::as_slice)) {
        (Some(tag), _) => vec![tag],
        (None, Some([only])) if variant["additionalProperties"] == false => vec![only],
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use schemars::{JsonSchema, schema_for};
    use serde_json::json;

    use super::ModuleSummary;

    #[derive(JsonSchema)]
    #[schemars(rename_all = "snake_case")]
    #[expect(dead_code)]
    enum External {
        Count,
        /// A comment gives a variant its own schema.
        Reset,
        Add {
            amount: u32,
        },
    }

    #[derive(JsonSchema)]
    #[schemars(tag = "verb")]
    #[expect(dead_code)]
    enum Internal {
        Count,
        Add { amount: u32 },
    }

    #[test]
    fn the_commands_are_the_variants_of_the_schema() {
        let commands = |schema| ModuleSummary { schema: Some(schema), ..ModuleSummary::default() }.commands();
        assert_eq!(commands(json!(schema_for!(External))), ["count", "reset", "add"]);
        assert_eq!(commands(json!(schema_for!(Internal))), ["Count", "Add"]);
        for other in [json!(7), json!({"oneOf": [null, {"enum": [1]}]}), json!({"required": ["field"]})] {
            assert_eq!(commands(other), [""; 0]);
        }
    }
}
