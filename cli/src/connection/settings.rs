//! The network's settings and its protocol, as a node reports them.

use anyhow::{Result, ensure};
use ledger_types::{Rule, setting};

use crate::connection::client::Connection;

/// The current value of one setting.
pub(crate) fn read_setting(connection: &Connection, key: &str) -> Result<Option<String>> {
    Ok(connection.setting_value(key)?.and_then(|value| setting::value_of(key, &value)))
}

/// For reads, and for the writes that work under any protocol, such as votes. `who_needs` begins the error.
pub(crate) fn require_rule(connection: &Connection, rule: Rule, who_needs: &str) -> Result<()> {
    let (protocol, needed) = (connection.protocol()?, rule.since());
    let vote = |number| format!("`dgt proposal create {}={number}{}`", setting::PROTOCOL, connection.flag());
    ensure!(
        protocol.has(rule),
        "{who_needs} dgt.protocol {needed}, but the network runs {protocol}. Upgrade all nodes, then vote with {}",
        Vec::from_iter((protocol.number() + 1..=needed.number()).map(vote)).join(" and then ")
    );
    Ok(())
}
