//! A contract's key where a command takes a key or an account. The key is a hash, so the test for mistyped keys would
//! refuse it. Instead, the contract must be deployed or proposed.

use anyhow::{Result, bail};
use ledger_types::contract::{self, ContractSetting};
use ledger_types::{PublicKey, Rule};
use txfamilies::dec::AccountId;

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_values};
use crate::reading::open_proposals;

/// `contract:NAME` names no contract.
#[derive(Debug)]
pub(crate) struct Unknown(String);

impl std::fmt::Display for Unknown {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// The name in `contract:NAME`.
pub(crate) fn name_in(text: &str) -> Option<&str> {
    text.strip_prefix("contract:")
}

/// The key of the contract that `text` names, as `contract:NAME` or by its key in hex. `None` for any other text.
pub(crate) fn resolve(node: &Connection, text: &str) -> Result<Option<PublicKey>> {
    Ok(named_by(node, text)?.map(|name| contract::signer(&name)))
}

/// Like [`resolve`], but gives the contract's name.
pub(crate) fn named_by(node: &Connection, text: &str) -> Result<Option<String>> {
    if let Some(name) = name_in(text) {
        if !known_names(node)?.iter().any(|known| known == name) {
            let protocol = node.protocol()?;
            let needed = Rule::Contracts.since();
            bail!(Unknown(if protocol.has(Rule::Contracts) {
                format!("no contract {name:?} is deployed or proposed; see `dgt contract list`")
            } else {
                format!("contracts need dgt.protocol {needed}, and this network has {protocol}")
            }));
        }
        return Ok(Some(name.to_owned()));
    }
    let Ok(key @ PublicKey::Ed25519(_)) = text.to_ascii_lowercase().parse() else { return Ok(None) };
    Ok(known_names(node)?.into_iter().find(|name| contract::signer(name) == key))
}

/// The name of a deployed or proposed contract that has one of these accounts. It takes two requests, and fails rather
/// than miss a contract.
pub(crate) fn of_account(node: &Connection, accounts: &[AccountId]) -> Result<Option<String>> {
    let has_one = |name: &String| accounts.contains(&AccountId::of_key(&contract::signer(name)));
    Ok(known_names(node)?.into_iter().find(has_one))
}

/// Reads the proposals first, so that one that is accepted meanwhile is not missed.
fn known_names(node: &Connection) -> Result<Vec<String>> {
    let node = &node.kept()?;
    let proposals = open_proposals::read(node)?;
    let proposed = proposals.iter().filter(|proposal| ContractSetting::parse(proposal.value()).is_ok());
    let mut names = Vec::from_iter(proposed.filter_map(|it| contract::name_in(it.key())).map(str::to_owned));
    let end = read_values(node, &contract::definitions().to_string(), &Window::in_large_pages(), |values| {
        names.extend(
            values.iter().filter_map(|value| ContractSetting::read(&value.data.0)).map(|(name, _)| name),
        );
        Ok(())
    })?;
    if let Some(gap) = end.gap("contracts") {
        bail!("cannot read the network's contracts: {gap}");
    }
    Ok(names)
}
