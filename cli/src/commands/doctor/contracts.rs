//! Checks that the contracts of a running node's network can be called.

use anyhow::Result;
use dgt_client::Client;
use dgt_client::api::DeployedContract;

use super::report::Finding;
use super::running::PATIENCE;
use crate::connection::client::Connection;
use crate::families::{Families, blocked, unpermitted};

/// Returns the number of contracts, too. The findings are warnings, because the node itself is sound.
pub(super) fn findings(node: &Connection) -> Result<(usize, Vec<Finding>)> {
    let node = &node.probe(PATIENCE, |client| Ok(Connection::of(client)))?;
    let contracts = node.ask(Client::contracts)?;
    if contracts.is_empty() {
        return Ok((0, Vec::new()));
    }
    let external = Families::read(node)?.external;
    let mut findings = Vec::new();
    for DeployedContract { name, definition, module, .. } in &contracts {
        if external.contains_key(name) {
            let fix = format!(
                "remove either the contract or the external family: `dgt proposal create dgt.processor.{name}=` \
                 removes the external family"
            );
            findings.push(Finding::warning(format!("the contract {name} hides an external family"), fix));
        }
        if definition.paused {
            continue;
        }
        if let Some(reason) = &module.problem {
            let fix = format!(
                "store the contract's module with `dgt contract deploy`, or remove the contract with `dgt \
                     contract remove {name}`"
            );
            findings.push(Finding::warning(format!("the contract {name} has no valid code: {reason}"), fix));
        }
        let unpermitted = unpermitted(node, name, &definition.versions)?;
        for fix in blocked(node, name, &definition.tables)?.into_iter().chain(unpermitted) {
            findings.push(Finding::warning(format!("calls of the contract {name} are rejected"), fix));
        }
    }
    Ok((contracts.len(), findings))
}
