//! Works out the definition that `dgt processor enable` proposes.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::api::{NodeState, RegisteredVersion};
use ledger_types::external::{self, ExternalFamily};
use serde_json::json;

use crate::families::{Families, suggestion};

#[derive(Debug, Args)]
pub(super) struct Addition {
    /// The family's name.
    pub(super) name: String,
    /// The family's versions, separated by commas [default: those that its processors have registered].
    #[arg(long, value_name = "VERSIONS", value_delimiter = ',')]
    versions: Vec<String>,
    /// The address prefixes under which the family may change the state, separated by commas [default: the namespaces
    /// that its processors have registered].
    #[arg(long, value_name = "PREFIXES", value_delimiter = ',')]
    writes: Vec<String>,
    /// Allow an address prefix that another family also writes to. The two families can then change each other's
    /// data.
    #[arg(long)]
    share: bool,
}

impl Addition {
    /// The family's present definition, if it has one, with the new versions and prefixes.
    pub(super) fn definition(&self, node: &NodeState, families: &Families) -> Result<ExternalFamily> {
        let name = &self.name;
        ensure!(
            !families.is_built_in(name),
            "the family {name:?} is built in: it runs without a processor, and a processor that registers for it \
             stays idle"
        );
        ensure!(
            !families.contracts.contains_key(name),
            "a contract is already named {name}, and would receive the transactions of the external family. To \
             remove the contract, run `dgt contract remove {name}`"
        );
        external::check_cased_name(name).with_context(|| format!("cannot enable {name:?}"))?;
        let old = families.external.get(name);
        let registered = self.registered(node, old.is_some())?;
        let versions = given_or(&self.versions, registered.iter().map(|it| &it.version));
        let used = registered.iter().filter(|it| versions.contains(&it.version));
        let writes = given_or(&self.writes, used.flat_map(|it| &it.namespaces));
        ensure!(
            old.is_some() || !writes.is_empty(),
            "no processor of {name} has registered a namespace for these versions; give the family's \
             address prefixes with --writes"
        );

        let empty = ExternalFamily { versions: Vec::new(), writes: Vec::new(), paused: false };
        let mut new = old.cloned().unwrap_or(empty);
        let added = Vec::from_iter(versions.into_iter().filter(|it| !new.has_version(it)).cloned());
        new.versions.extend(added);
        for text in writes {
            let prefixes = external::parse_writes(&json!([text])).with_context(|| {
                let advice = if self.writes.is_empty() { " (choose others with --writes)" } else { "" };
                format!("{name} cannot write under {text:?}{advice}")
            })?;
            for prefix in prefixes {
                if !new.writes.iter().any(|known| known.covers_all_of(&prefix)) {
                    if !self.share {
                        families.refuse_overlap(name, &prefix)?;
                    }
                    new.writes.push(prefix);
                }
            }
        }
        ExternalFamily::parse(&new.to_json()).with_context(|| format!("cannot enable {name}"))
    }

    /// The family's registrations. There may be none only if the flags say all that is needed.
    fn registered<'a>(&self, node: &'a NodeState, is_enabled: bool) -> Result<&'a [RegisteredVersion]> {
        let name = &self.name;
        let connected = node.processors.iter().filter(|family| !family.registered.is_empty());
        if let Some(family) = connected.clone().find(|family| family.name == *name) {
            return Ok(&family.registered);
        }
        let flags = [&self.versions, &self.writes].into_iter().filter(|flag| !flag.is_empty()).count();
        if flags == 2 || (flags == 1 && is_enabled) {
            return Ok(&[]);
        }
        let cure = match node.has_component_port {
            true => "Start its processor with the address in component.address, not the REST address",
            false => "The node's component port is closed: set component.address and start the processor",
        };
        let near = suggestion(name, connected.map(|family| &family.name));
        let end = if near.is_empty() { "." } else { &near };
        bail!(
            "no processor has registered {name} with this node{end} {cure}, or pass --versions and --writes"
        )
    }
}

/// Sorted, so that members whose processors registered in different orders propose the same value.
fn given_or<'a>(given: &'a [String], registered: impl Iterator<Item = &'a String>) -> BTreeSet<&'a String> {
    if given.is_empty() { registered.collect() } else { given.iter().collect() }
}

#[cfg(test)]
mod tests {
    use dgt::reason::reason;
    use serde_json::json;

    use super::{Addition, Families};
    use crate::reading::node_status::with_families;

    /// The definition or the refusal, if the family `jar` has registered these versions and namespaces.
    fn proposed(name: &str, writes: &[&str], registered: &[(&str, &[&str])]) -> String {
        let registered = Vec::from_iter(registered.iter().map(|(version, namespaces)| {
            json!({"connections": 1, "is_answering": true, "namespaces": namespaces, "version": version})
        }));
        let node = with_families(&[json!({"registered": registered})]);
        let writes = writes.iter().map(ToString::to_string).collect();
        let addition = Addition { name: name.into(), versions: Vec::new(), writes, share: false };
        addition
            .definition(&node, &Families::default())
            .map_or_else(|error| reason(&error), |it| it.to_json())
    }

    #[test]
    fn the_registration_fills_what_the_flags_leave_out() {
        assert_eq!(
            proposed("jar", &[], &[("2", &["bbbbbb", "a4d21900"]), ("1", &["a4d219"])]),
            r#"{"versions":["1","2"],"writes":["a4d219","bbbbbb"]}"#
        );
        assert_eq!(
            proposed("jar", &["a4d219"], &[("1", &["000000"])]),
            r#"{"versions":["1"],"writes":["a4d219"]}"#
        );
    }

    #[test]
    fn a_useless_registration_is_refused_with_the_way_out() {
        for (refusal, words) in [
            (proposed("jam", &[], &[("1", &[])]), "did you mean \"jar\"? Start its processor"),
            (proposed("jar", &[], &[("1", &[])]), "address prefixes with --writes"),
            (
                proposed("jar", &[], &[("1", &["000000"])]),
                "(choose others with --writes): writes must avoid 00",
            ),
            (proposed("jar", &[], &[("1", &["\u{1b}"])]), "under \"\\u{1b}\""),
        ] {
            assert!(refusal.contains(words), "{refusal}");
        }
    }
}
