//! Helpers for the commands that change the committee. The helpers read the committee from a node, describe changes,
//! and check evidence.

pub(super) mod cautions;
pub(super) mod evidence;
pub(super) mod signer;
pub(super) mod words;

use anyhow::{Context as _, Result, ensure};
use ledger_types::{Protocol, setting};
use txfamilies::topology::Membership;

use super::client::Connection;

pub(super) fn read_membership(connection: &Connection) -> Result<Membership> {
    let value = connection.setting_value(setting::TOPOLOGY)?;
    value.and_then(|value| Membership::decode(&value)).context("the node's state has no valid dgt.topology")
}

/// Like [`read_membership`], but fails if the network's protocol version does not allow committee changes.
pub(super) fn read_changeable(connection: &Connection) -> Result<Membership> {
    ensure!(
        connection.protocol()? >= Protocol::V2,
        "the committee is fixed while dgt.protocol is 1. Upgrade all nodes to this version, then vote for the new \
         rules: dgt proposal create dgt.protocol=2{}",
        connection.flag()
    );
    read_membership(connection)
}
