//! The networks and files that these tests begin with.

use tests::binary::Ran;
use tests::node::{Home, Node};
use tests::testnet::Testnet;
use tests::user::User;
use tests::workspace;

/// A network whose query timeouts are long enough for a busy machine.
pub(super) fn four_nodes() -> Testnet {
    let mut network = Testnet::create(1, 4);
    let patient = ["env", "DGT_QUERY_WAIT_MS=60000", "DGT_QUERY_TIMEOUT_MS=120000"];
    (0..4).for_each(|node| network.run_under(node, patient.map(Into::into).into()));
    network.start_all();
    network.wait_ready();
    network
}

/// A network of one node, and its user.
pub(super) fn lone() -> (User, Node) {
    let node = Home::new().start();
    (node.user(), node)
}

/// Like [`lone`], with the container `t`.
pub(super) fn with_container(arguments: &str) -> (User, Node) {
    let (user, node) = lone();
    user.ok(&format!("dgt container create t {arguments}"));
    (user, node)
}

/// The first row of a query's result. Retries while the node's SQL file is being rebuilt.
pub(super) fn first_row(user: &User, sql: &str) -> String {
    user.wait_for(&format!("dgt query -F csv '{sql}' | sed -n 2p"), "\n").trim().to_owned()
}

/// Runs the command that a refusal has printed with these flags at its end.
#[track_caller]
pub(super) fn run_printed(user: &User, refusal: &str, flags: &str) -> Ran {
    let mut lines = refusal.lines().map(str::trim);
    let found = lines.find(|line| line.starts_with("dgt container import ") && line.ends_with(flags));
    user.save("next.sh", found.unwrap_or_else(|| panic!("no command with {flags} in:\n{refusal}")));
    user.run("sh next.sh")
}

pub(super) fn save_griddb_export(user: &User) {
    user.ok(&format!("cp '{}'/* .", workspace::root().join("tests/vectors/griddb").display()));
}
