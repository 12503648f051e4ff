//! Reads the families of a network, and finds those that write under the same prefix.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, bail};
use dgt_client::Client;
use dgt_client::api::Family;
use ledger_types::contract::{self, ContractSetting};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::{AddressPrefix, Rule};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_values};
use crate::connection::settings::require_rule;

#[derive(Default)]
pub(crate) struct Families {
    pub(crate) built_in: Vec<Family>,
    pub(crate) external: BTreeMap<String, ExternalFamily>,
    pub(crate) contracts: BTreeMap<String, ContractSetting>,
}

impl Families {
    /// Before protocol 3, a network has only built-in families.
    pub(crate) fn read(connection: &Connection) -> Result<Self> {
        let external = definitions(connection, external::definitions(), ExternalFamily::read)?;
        let contracts = definitions(connection, contract::definitions(), ContractSetting::read)?;
        let mut built_in = connection.ask(Client::families)?;
        built_in.retain(|it| !external.contains_key(&it.name) && !contracts.contains_key(&it.name));
        Ok(Self { built_in, external, contracts })
    }

    /// Fails unless the network can have external families.
    pub(crate) fn with_processors(connection: &Connection) -> Result<Self> {
        require_rule(connection, Rule::DefinedFamilies, "processors need")?;
        Self::read(connection)
    }

    /// Fails unless the network can have contracts.
    pub(crate) fn with_contracts(connection: &Connection) -> Result<Self> {
        require_rule(connection, Rule::Contracts, "contracts need")?;
        Self::read(connection)
    }

    pub(crate) fn is_built_in(&self, name: &str) -> bool {
        self.built_in.iter().flat_map(|family| &family.names).any(|known| known == name)
    }

    pub(super) fn contract(&self, name: &str) -> Result<&ContractSetting> {
        self.contracts.get(name).with_context(|| {
            let hint = match suggestion(name, self.contracts.keys()) {
                _ if self.external.contains_key(name) => "; it is an external family: see `dgt processor`".into(),
                _ if self.is_built_in(name) => "; it is a built-in family".into(),
                near if near.is_empty() => {
                    "; `dgt contract list` shows the contracts, and `dgt proposal list` those that wait for votes".into()
                }
                near => near,
            };
            format!("there is no contract {name:?}{hint}")
        })
    }

    /// Says whose data the family `name` could change if it wrote under `prefix`.
    pub(crate) fn overlaps(&self, name: &str, prefix: &AddressPrefix) -> Vec<String> {
        let built_in = self.built_in.iter().flat_map(|family| {
            family.namespaces.iter().filter_map(move |it| Some(("family", &family.name, it.parse().ok()?)))
        });
        let external = self.external.iter().map(|(name, it)| ("family", name, &it.writes));
        let contracts = self.contracts.iter().map(|(name, it)| ("contract", name, &it.writes));
        let defined = external
            .chain(contracts)
            .flat_map(|(kind, name, writes)| writes.iter().map(move |it| (kind, name, *it)));
        built_in
            .chain(defined)
            .filter(|(_, other, it)| *other != name && (it.covers_all_of(prefix) || prefix.covers_all_of(it)))
            .map(|(kind, other, it)| {
                format!(
                    "the {kind} {other:?} writes under {it}, which overlaps the prefix {prefix}. {name} could \
                     therefore change that {kind}'s data"
                )
            })
            .collect()
    }

    /// For a command that was not given `--share`.
    pub(crate) fn refuse_overlap(&self, name: &str, prefix: &AddressPrefix) -> Result<()> {
        match self.overlaps(name, prefix).first() {
            Some(overlap) => bail!("{overlap}; pass --share if that is intended"),
            None => Ok(()),
        }
    }
}

/// The definition of a contract. This is a single read if there is one, so a vote to pause works on a busy node.
pub(crate) fn contract_named(connection: &Connection, name: &str) -> Result<ContractSetting> {
    match ContractSetting::find(name, |address| connection.state(address))? {
        Some(contract) => Ok(contract),
        None => Families::with_contracts(connection)?.contract(name).cloned(),
    }
}

fn definitions<T>(
    connection: &Connection,
    prefix: AddressPrefix,
    read: fn(&[u8]) -> Option<(String, T)>,
) -> Result<BTreeMap<String, T>> {
    let mut found = BTreeMap::new();
    read_values(connection, &prefix.to_string(), &Window::default(), |values| {
        found.extend(values.iter().filter_map(|value| read(&value.data.0)));
        Ok(())
    })?
    .whole("definitions")?;
    Ok(found)
}

/// The end of a sentence that suggests the nearest of the `known` names. Empty if none is near.
pub(crate) fn suggestion<'a>(name: &str, known: impl Iterator<Item = &'a String>) -> String {
    let name = &name.to_ascii_lowercase();
    let distances = known.map(|it| (strsim::levenshtein(name, &it.to_ascii_lowercase()), it));
    let nearest = distances.filter(|(distance, it)| *distance <= 3 || it.contains(name)).min();
    nearest.map(|(_, it)| format!("; did you mean {it:?}?")).unwrap_or_default()
}
