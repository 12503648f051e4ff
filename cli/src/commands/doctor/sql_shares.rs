//! Checks that every container has a table in a running node's SQL file.

use dgt::home::Home;
use query::{FILE_NAME, UsedShare};

use super::report::{Finding, Report};
use super::running::PATIENCE;
use crate::connection::client::Connection;
use crate::parties::names::Names;

pub(super) fn examine(report: &mut Report, home: &Home, node: &Connection) {
    let file = home.data().join(FILE_NAME);
    // The log exists only while the node keeps the file up to date, so not if SQL is off or no container exists.
    if !home.data().join(format!("{FILE_NAME}-wal")).exists() {
        return;
    }
    let findings = match UsedShare::all_in(&file) {
        Ok(shares) if shares.is_empty() => return,
        Ok(shares) => findings(node, shares),
        Err(error) => vec![Finding::unchecked("the SQL file", &error.into())],
    };
    report.add("sql", "tables for containers", findings);
}

fn findings(node: &Connection, shares: Vec<(UsedShare, u32)>) -> Vec<Finding> {
    let ids = shares.iter().filter_map(|(share, _)| share.member.as_ref());
    let names =
        node.probe(PATIENCE, |client| Ok(Connection::of(client))).ok().map(|node| Names::of(&node, ids));
    let finding = |(share, waiting): (UsedShare, u32)| {
        let member = share.member.map(|id| names.as_ref().and_then(|names| names.get(&id)).unwrap_or(id));
        let containers = if waiting == 1 { "container has" } else { "containers have" };
        Finding::warning(
            format!("{waiting} {containers} no SQL: {}", UsedShare { member, ..share }),
            "find unneeded containers with `dgt container list --sizes`, and drop them; see \
             docs/reference/sql.md, Shares of the SQL file",
        )
    };
    shares.into_iter().map(finding).collect()
}
