//! Works out the definition that `dgt contract deploy` proposes.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use ledger_types::contract::{
    Callee, Contract, ContractSetting, DEFAULT_FUEL, MAX_FUEL, Tables, default_prefix,
};
use ledger_types::external::{LIST_ITEMS, parse_writes};
use ledger_types::{AddressPrefix, Hash, TransactionId};
use serde_json::json;
use txfamilies::container::Opener;

use crate::connection::client::Connection;
use crate::families::{Families, Needs, slot_of};

/// In place of a list, this empties it.
const NONE: &str = "none";

#[derive(Debug, Args)]
pub(super) struct Terms {
    /// The family versions that the contract serves, separated by commas [default for a new contract: 1.0].
    #[arg(long, value_name = "VERSIONS", value_delimiter = ',')]
    versions: Vec<String>,
    /// The address prefixes under which the contract may change the state, separated by commas, or `none` [default
    /// for a new contract: the first 6 hex characters of the SHA-512 of its name].
    #[arg(long, value_name = "PREFIXES", value_delimiter = ',')]
    writes: Vec<String>,
    /// The families that the contract may call, separated by commas [default: those in its Cargo.toml].
    #[arg(long, value_name = "FAMILIES", value_delimiter = ',', value_parser = ["container", "dec", NONE])]
    calls: Vec<String>,
    /// The most fuel that a call may use [default for a new contract: 20000000].
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=MAX_FUEL))]
    fuel: Option<u64>,
    /// Let Sabre clients call the contract through the family `sabre`. That family's role then applies in place of
    /// the contract's role.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    sabre: Option<bool>,
    /// Accept only calls that name this network and a deadline [default: `deadline` in the project's Cargo.toml].
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    deadline: Option<bool>,
    /// Accept calls with `--as ROLE`, which the contract sees as signed by the role's key. One person can then call
    /// as several signers.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    roles: Option<bool>,
    /// Existing containers that the contract takes over, with their rows, as its tables of the same names. Separate
    /// them by commas.
    #[arg(long, value_name = "TABLES", value_delimiter = ',')]
    adopt: Vec<String>,
    /// Allow an address prefix that another family also writes to. The two families can then change each other's
    /// data.
    #[arg(long)]
    share: bool,
}

impl Terms {
    /// The contract's present definition, or else the defaults, with this code and what the options change.
    /// `manifest` has the calls of a project whose SDK is too old to put them into the module.
    pub(super) fn definition(
        &self,
        connection: &Connection,
        families: &Families,
        name: &str,
        code: Vec<Hash>,
        (needs, manifest): (&Needs, &[Callee]),
    ) -> Result<ContractSetting> {
        let manifest = [&needs.calls, manifest].concat();
        let has_none = |list: &[String]| list.iter().any(|it| it == NONE);
        ensure!(
            !has_none(&self.versions),
            "a contract needs at least one version; to stop all calls, use `dgt contract pause`"
        );
        ensure!(self.calls.len() == 1 || !has_none(&self.calls), "--calls takes either families or `none`");
        let old = families.contracts.get(name);
        let writes = self.writes(name, old.map(|it| &it.contract))?;
        let is_granted = |prefix| old.is_some_and(|old| old.writes.iter().any(|it| it.covers_all_of(prefix)));
        for prefix in writes.iter().filter(|it| !self.share && !is_granted(it)) {
            families.refuse_overlap(name, prefix)?;
        }
        let versions = match old {
            _ if !self.versions.is_empty() => distinct(&self.versions),
            Some(old) => old.versions.clone(),
            None => vec!["1.0".to_owned()],
        };
        // In one order, so that all members propose the same value.
        let calls = match old {
            _ if !self.calls.is_empty() => callees(|it| self.calls.iter().any(|given| given == it.name())),
            Some(old) if manifest.is_empty() => old.calls.clone(),
            _ => callees(|it| manifest.contains(it)),
        };
        let mut new = ContractSetting::from(Contract {
            code,
            versions,
            writes,
            calls,
            fuel: self.fuel.or(old.map(|it| it.fuel)).unwrap_or(DEFAULT_FUEL),
            sabre: self.sabre.or(old.map(|it| it.sabre)).unwrap_or(false),
            paused: old.is_some_and(|it| it.paused),
        });
        new.deadline = self.deadline.or(needs.deadline).unwrap_or(old.is_some_and(|it| it.deadline));
        new.roles = self.roles.unwrap_or(old.is_some_and(|it| it.roles));
        new.tables.names = needs.tables.iter().map(|table| table.name.to_string()).collect();
        let mut adopt = BTreeSet::from_iter(self.adopted(connection, needs)?);
        adopt.extend(old.iter().flat_map(|it| &it.tables.adopt));
        // Only then, so that the same command finds its definition unchanged once the contract has opened the tables.
        if adopt.len() > LIST_ITEMS {
            let needed = needing_adoption(connection, (name, &new.tables), needs)?;
            adopt.retain(|id| needed.contains(id));
        }
        new.tables.adopt = Vec::from_iter(adopt);
        ContractSetting::parse(&new.to_json()).with_context(|| format!("cannot deploy {name}"))
    }

    /// The ids of the containers that `--adopt` names.
    fn adopted(&self, connection: &Connection, needs: &Needs) -> Result<Vec<TransactionId>> {
        let id = |name: &String| {
            let table = needs.tables.iter().find(|table| table.name.matches(name.trim()));
            let name = &table
                .with_context(|| {
                    format!(
                        "cannot adopt {name:?}: the contract has no such table. The contract's tables are {:?}",
                        Vec::from_iter(needs.tables.iter().map(|it| it.name.as_str()))
                    )
                })?
                .name;
            let container = slot_of(connection, name)?.and_then(|slot| slot.definition_of(name));
            Ok(container.with_context(|| format!("cannot adopt {name}: there is no such container"))?.id)
        };
        self.adopt.iter().map(id).collect()
    }

    fn writes(&self, name: &str, old: Option<&Contract>) -> Result<Vec<AddressPrefix>> {
        match (&self.writes[..], old) {
            ([], Some(old)) => Ok(old.writes.clone()),
            ([], None) => {
                let prefix = default_prefix(name).to_string();
                parse_writes(&json!([prefix])).with_context(|| {
                    format!("the name {name} gives the prefix {prefix}, which cannot be used. Choose another prefix \
                         with --writes")
                })
            }
            ([only], _) if only == NONE => Ok(Vec::new()),
            (given, _) => parse_writes(&json!(distinct(given)))
                .with_context(|| format!("{name} cannot write under {given:?}")),
        }
    }

    /// The defaults rarely suit a module that was written for Sabre.
    pub(super) fn sabre_advice(&self) -> Vec<String> {
        let advice = [
            (
                self.writes.is_empty(),
                "a Sabre module chooses its own addresses; name their prefixes with --writes",
            ),
            (self.sabre.is_none(), "Sabre's clients reach this module only with --sabre"),
        ];
        advice.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).collect()
    }
}

/// The ids of the containers that the contract cannot open unless `adopt` lists them. `tables` lists none.
fn needing_adoption(
    connection: &Connection,
    (contract, tables): (&str, &Tables),
    needs: &Needs,
) -> Result<Vec<TransactionId>> {
    let by = Opener { contract, tables, transaction: TransactionId::ZERO, now_ms: 0 };
    let mut ids = Vec::new();
    for table in &needs.tables {
        let slot = slot_of(connection, &table.name)?.filter(|slot| table.change(Some(slot), by).is_err());
        ids.extend(slot.and_then(|slot| slot.definition_of(&table.name)).map(|it| it.id));
    }
    Ok(ids)
}

fn callees(is_wanted: impl Fn(&Callee) -> bool) -> Vec<Callee> {
    Callee::ALL.into_iter().filter(is_wanted).collect()
}

/// Keeps the order: the first prefix is the one that the contract is told.
fn distinct(given: &[String]) -> Vec<String> {
    let mut kept = Vec::new();
    for item in given.iter().map(|it| it.trim().to_owned()) {
        if !kept.contains(&item) {
            kept.push(item);
        }
    }
    kept
}
