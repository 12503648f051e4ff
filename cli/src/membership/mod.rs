//! Helpers for the commands that change the committee. The helpers read the committee from a node, describe changes,
//! and check evidence.

pub(super) mod cautions;
pub(super) mod evidence;
pub(super) mod quorum;
pub(super) mod signer;
pub(super) mod words;

use anyhow::{Context as _, Result, ensure};
use ledger_types::{Rule, setting};
use txfamilies::topology::{Membership, TopologyChange, endpoint_since};

use super::output::printable;
use crate::connection::client::Connection;

pub(super) fn read_membership(connection: &Connection) -> Result<Membership> {
    let value = connection.setting_value(setting::TOPOLOGY)?;
    value.and_then(|value| Membership::decode(&value)).context("the node's state has no valid dgt.topology")
}

/// Like [`read_membership`], but fails if the network's protocol version does not allow committee changes.
pub(super) fn read_changeable(connection: &Connection) -> Result<Membership> {
    ensure!(
        connection.protocol()?.has(Rule::CommitteeChanges),
        "the committee is fixed while dgt.protocol is 1. Upgrade all nodes to this version, then vote for the new \
         rules: dgt proposal create dgt.protocol=2{}",
        connection.flag()
    );
    read_membership(connection)
}

/// Fails if the network's protocol does not know the syntax of an address yet. The ledger's rejection would not say so.
pub(super) fn check_address(connection: &Connection, address: &str) -> Result<()> {
    let needed = endpoint_since(address);
    ensure!(
        needed < Rule::FinalDotInHosts.since() || connection.protocol()? >= needed,
        "{}: the ledger accepts a host name with a final dot only in dgt.protocol {needed} or later. Remove the \
         final dot",
        printable(address)
    );
    Ok(())
}

pub(super) fn check_addresses(connection: &Connection, change: &TopologyChange) -> Result<()> {
    change.addresses().try_for_each(|(_, address)| check_address(connection, address))
}
