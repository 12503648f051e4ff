//! Checks that strangers cannot write to a network that several organisations run.

use anyhow::Result;
use dgt_client::api::NodeState;
use genesis::NetworkFile;
use ledger_types::identity::{
    BATCH_SIGNER, DEFAULT_POLICY, TRANSACTION_SIGNER, TRANSACTOR, policy_address, policy_of, role_address,
    role_of,
};
use ledger_types::setting;
use ledger_types::user::Members;

use super::report::{Finding, Report};
use super::running::PATIENCE;
use crate::connection::client::Connection;
use crate::parties::openings::is_open;

/// The name that `dgt testnet create` gives a network. One person has all of its admin keys.
const TEST_NETWORK: &str = "testnet";

/// Adds the check `writers` for a consortium: a network with several validators and several members, unless it is a test
/// network. Returns whether the network is one.
pub(super) fn examine(report: &mut Report, node: &Connection, state: &NodeState, file: &NetworkFile) -> bool {
    if state.validators < 2 || file.name() == TEST_NETWORK {
        return false;
    }
    let unchecked = |error: anyhow::Error| Finding::unchecked("who may write", &error);
    let members = match setting_value(node, setting::AUTHORIZED_KEYS) {
        Ok(list) => Members::parse(&list).0.len(),
        Err(error) => {
            report.add("writers", "not checked", vec![unchecked(error)]);
            return false;
        }
    };
    if members < 2 {
        return false;
    }
    match writers(node) {
        Ok(Writers::Known) => report.add("writers", "only permitted keys", Vec::new()),
        Ok(Writers::AnyByDecision) => {
            report.add("writers", "any key, as the members have decided", Vec::new());
        }
        Ok(Writers::Any) => {
            let finding = Finding::error(
                format!(
                    "the network of {members} members is open: any key may write, even that of a former member"
                ),
                "enrol the keys that write, vote with `dgt proposal create sawtooth.identity.allowed_keys=KEY`, and \
                 create the policy as in docs/operate/users.md#closing-a-running-network. To stay open, vote with \
                 `dgt proposal create dgt.open=true`",
            );
            report.add("writers", "any key", vec![finding]);
        }
        Err(error) => report.add("writers", "not checked", vec![unchecked(error)]),
    }
    true
}

enum Writers {
    Known,
    /// The members have set [`setting::OPEN`].
    AnyByDecision,
    Any,
}

fn writers(node: &Connection) -> Result<Writers> {
    for role in [BATCH_SIGNER, TRANSACTION_SIGNER] {
        if !admits_strangers(node, role)? {
            return Ok(Writers::Known);
        }
    }
    Ok(if setting_value(node, setting::OPEN)? == "true" { Writers::AnyByDecision } else { Writers::Any })
}

/// A role that does not exist falls back to `transactor`, and that to the default policy.
fn admits_strangers(node: &Connection, role: &str) -> Result<bool> {
    let mut name = DEFAULT_POLICY.to_owned();
    for role in [TRANSACTOR, role] {
        let stored = node.probe(PATIENCE, |node| node.state(&role_address(role)))?;
        if let Some(found) = stored.and_then(|value| role_of(role, &value)) {
            name = found.policy_name;
        }
    }
    let stored = node.probe(PATIENCE, |node| node.state(&policy_address(&name)))?;
    let Some(policy) = stored.and_then(|value| policy_of(&name, &value)) else { return Ok(true) };
    Ok(is_open(&policy))
}

/// Empty if the setting is absent.
fn setting_value(node: &Connection, key: &str) -> Result<String> {
    let stored = node.probe(PATIENCE, |node| node.state(&setting::address(key)))?;
    Ok(stored.and_then(|value| setting::value_of(key, &value)).unwrap_or_default())
}
