//! Says what a definition changes and what is risky about it, for those who propose it or vote on it.

use std::io::Write;

use anyhow::Result;
use ledger_types::contract::{self, Callee, ContractModule as _, ContractSetting};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::{AddressPrefix, Rule};
use txfamilies::settings::check_value;

use super::code::Code;
use super::defined::Families;
use super::escrow::limit_warnings;
use super::permitted::unpermitted;
use super::rust_types::RustTypes;
use super::tables::{abandoned, opening};
use crate::ask::{NoDoubt, warn};
use crate::connection::client::Connection;
use crate::output::printable;

/// A label and its text.
type Fact = (&'static str, String);

#[derive(Default)]
pub(crate) struct Review {
    pub(crate) facts: Vec<Fact>,
    pub(crate) warnings: Vec<String>,
    /// Why the calls that use a table would be rejected. They are among the warnings, too.
    pub(crate) obstacles: Vec<String>,
    /// Whether a warning says that rows could be hidden, unreadable or planted.
    pub(crate) endangers_rows: bool,
    /// Whether a warning says that the family could change another family's data, or that one of them hides the other.
    pub(crate) intrudes: bool,
}

impl Review {
    /// Empty unless the setting is a definition that the network would accept.
    pub(crate) fn of_setting(connection: &Connection, key: &str, value: &str) -> Result<Self> {
        let Some(name) = contract::name_in(key).or(external::name_in(key)) else {
            return Ok(Self::default());
        };
        let protocol = connection.protocol()?;
        if !protocol.has(Rule::DefinedFamilies) || check_value(key, value, protocol).is_err() {
            return Ok(Self::default());
        }
        let families = Families::read(connection)?;
        if external::name_in(key).is_some() {
            return Ok(ExternalFamily::parse(value)
                .map(|new| Self::of_external(&families, name, &new))
                .unwrap_or_default());
        }
        match ContractSetting::parse(value) {
            Ok(new) => {
                Self::of_contract(connection, &families, name, &new, &Code::stored(connection, &new.code)?)
            }
            Err(_) => Ok(match families.contract(name) {
                Ok(old) => Self::of_removal(name, old),
                Err(unknown) => Self { warnings: vec![unknown.to_string()], ..Self::default() },
            }),
        }
    }

    fn of_external(families: &Families, name: &str, new: &ExternalFamily) -> Self {
        let old = families.external.get(name).map(|it| &it.writes[..]);
        let mut warnings = new_overlaps(families, name, old, &new.writes);
        if families.contracts.contains_key(name) {
            warnings.push(format!("the contract {name} hides an external family of the same name"));
        }
        Self { intrudes: !warnings.is_empty(), warnings, ..Self::default() }
    }

    pub(crate) fn of_removal(name: &str, old: &ContractSetting) -> Self {
        let mut effect =
            "Its state and its coins stay, and pass to any later contract of this name".to_owned();
        if !old.writes.is_empty() && old.writes != [contract::default_prefix(name)] {
            let prefixes: Vec<String> = old.writes.iter().map(ToString::to_string).collect();
            effect += &format!(
                ". A later contract finds the state only if that contract is deployed with --writes {}",
                prefixes.join(",")
            );
        }
        if !old.tables.names.is_empty() {
            effect += ". Until then, the keys in dgt.container.admins can drop its tables";
        }
        Self { facts: vec![("contract", format!("{name}, removed. {effect}"))], ..Self::default() }
    }

    /// `code` is the module of `new`.
    pub(crate) fn of_contract(
        connection: &Connection,
        families: &Families,
        name: &str,
        new: &ContractSetting,
        code: &Code,
    ) -> Result<Self> {
        let old = families.contracts.get(name);
        let mut facts = vec![("module", code.to_string())];
        let mut loses_schema = false;
        let tables_of =
            |code: &Code| code.needs.as_ref().map(|needs| needs.tables.clone()).unwrap_or_default();
        let mut present = Vec::new();
        // `None` if the module stays.
        let mut replaced_types = old.is_none().then(RustTypes::default);
        let kind = match old {
            None => {
                facts.push(("key", contract::signer(name).to_string()));
                facts.extend(fields(new));
                "new"
            }
            Some(old) => {
                present = tables_of(code);
                if old.code != new.code {
                    let replaced = Code::stored(connection, &old.code)?;
                    loses_schema = replaced.has_schema() && !code.has_schema();
                    present = tables_of(&replaced);
                    replaced_types = Some(RustTypes::of(&replaced));
                    facts.push(("replaces", replaced.to_string()));
                }
                let changed = fields(old).into_iter().zip(fields(new)).filter(|(old, new)| old != new);
                facts.extend(changed.map(|((label, old), (_, new))| (label, format!("{old} -> {new}"))));
                if old.code == new.code { "with the same module" } else { "upgraded" }
            }
        };
        facts.insert(0, ("contract", format!("{name}, {kind}")));

        let mut warnings = new_overlaps(families, name, old.map(|it| &it.writes[..]), &new.writes);
        if old.is_none() && families.external.contains_key(name) {
            warnings.push(format!("the contract would hide the external family {name}"));
        }
        let intrudes = !warnings.is_empty();
        if loses_schema {
            warnings.push(
                "the new module has no schema of its payloads; `dgt contract build` adds one".to_owned(),
            );
        }
        let had_roles = old.is_some_and(|old| old.roles);
        if new.roles && !had_roles {
            facts.push(("signers", format!(
                "{name} accepts calls made on behalf of a role, so a person with several roles can count as several \
                 signers. Calls by two signers then do not prove that two people agree"
            )));
        } else if had_roles && !new.roles {
            warnings.push(format!(
                "{name} no longer takes calls for roles. Anything in the contract that only a role can claim, such as \
                 coins in escrow, is locked until the contract is deployed with --roles again"
            ));
        }
        // A paused contract is later resumed without a comparison, so an upgrade must tell of its tables now.
        let only_pauses = new.paused && old.is_some_and(|it| it.code == new.code && it.tables == new.tables);
        let (mut obstacles, types) = (Vec::new(), RustTypes::of(code));
        let mut risks = old.map_or(Ok(Vec::new()), |old| abandoned(connection, name, old, new))?;
        if let Some(first) = old.and_then(|old| old.writes.first())
            && new.writes.first() != Some(first)
        {
            risks.push(format!(
                "the first prefix changes in the contract's --writes list, so {name} may no longer find its existing \
                 state under {first}"
            ));
        }
        for table in &tables_of(code) {
            match opening(
                connection,
                families,
                (name, new),
                table,
                present.iter().find(|it| it.name == table.name),
            )? {
                Ok(opening) => {
                    facts.push(("table", opening.summary));
                    warnings.extend(opening.warnings.into_iter().filter(|_| !only_pauses));
                    risks.extend(opening.risk.filter(|_| !only_pauses));
                    let stored = opening.stored.as_ref();
                    risks.extend(replaced_types.iter().flat_map(|it| types.misfits(it, table, stored)));
                }
                Err(obstacle) => obstacles.push(obstacle),
            }
        }
        let endangers_rows = !risks.is_empty();
        warnings.extend(risks);
        // Nothing must stand in the way of a vote to pause.
        if !new.paused {
            warnings.extend(obstacles.iter().cloned());
            warnings.extend(
                code.needs.as_ref().err().map(|error| format!("the module's needs are unknown: {error:#}")),
            );
            warnings.extend(match &code.module {
                Err(_) => Some(format!("{name} would have no valid code, so all calls would be rejected")),
                Ok(module) if module.since() > connection.protocol()? => Some(format!(
                    "the module needs dgt.protocol {}, so all calls would be rejected",
                    module.since()
                )),
                Ok(module) => (module.imports("call") && new.calls.is_empty()).then(|| {
                    format!(
                        "the module imports `call`, but {name} is not permitted to call any family. Deploy the \
                         contract with --calls, and list the families that the module calls"
                    )
                }),
            });
            warnings.extend(unpermitted(connection, name, &new.versions)?);
            if new.calls.contains(&Callee::Dec) {
                warnings.extend(limit_warnings(connection, name)?);
            }
        }
        Ok(Self { facts, warnings, obstacles, endangers_rows, intrudes })
    }

    /// Prints the facts to `out`, and the warnings to standard error.
    pub(crate) fn print(&self, out: &mut dyn Write) -> Result<()> {
        print_facts(out, &self.facts)?;
        out.flush()?;
        self.warnings.iter().for_each(|warning| warn(NoDoubt::Certain, printable(warning)));
        Ok(())
    }
}

/// The overlaps of the prefixes that the family does not have yet.
fn new_overlaps(
    families: &Families,
    name: &str,
    old: Option<&[AddressPrefix]>,
    new: &[AddressPrefix],
) -> Vec<String> {
    let added = new.iter().filter(|it| !old.unwrap_or_default().iter().any(|known| known.covers_all_of(it)));
    added.flat_map(|prefix| families.overlaps(name, prefix)).collect()
}

/// A contract's definition in words, without its code.
pub(crate) fn fields(contract: &ContractSetting) -> [Fact; 10] {
    let list = |items: Vec<String>| if items.is_empty() { "none".to_owned() } else { items.join(", ") };
    let flag = |is_set| if is_set { "yes" } else { "no" }.to_owned();
    [
        ("versions", list(contract.versions.clone())),
        ("writes", list(contract.writes.iter().map(ToString::to_string).collect())),
        ("calls", list(contract.calls.iter().map(|it| it.name().to_owned()).collect())),
        ("tables", list(contract.tables.names.clone())),
        ("adopts", list(contract.tables.adopt.iter().map(|id| format!("{:.16}", id.to_string())).collect())),
        ("deadline", flag(contract.deadline)),
        ("roles", flag(contract.roles)),
        ("fuel", contract.fuel.to_string()),
        ("sabre", flag(contract.sabre)),
        ("paused", flag(contract.paused)),
    ]
}

pub(crate) fn print_facts(out: &mut dyn Write, facts: &[Fact]) -> Result<()> {
    Ok(facts.iter().try_for_each(|(label, text)| writeln!(out, "{label:<9} {}", printable(text)))?)
}
