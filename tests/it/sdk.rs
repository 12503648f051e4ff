//! Uses Sawtooth's unmodified Python SDK as a client: requests and responses must have Sawtooth's format.
//!
//! `DGT_SDK_NODES=N` tests the last `N` nodes of a 2x4 network (default 2). A new network is started for each node.

use std::process::Command;

use tests::binary::{Ran, run};
use tests::node::Home;
use tests::testnet::Testnet;
use tests::{tools, workspace};

/// Runs the Python client against a node, whose ledger must be fresh.
fn client(url: &str) -> Ran {
    let script = workspace::root().join("tests/it/python/intkey_client.py");
    let mut client = Command::new(tools::python_with_sdk());
    // `-B` keeps bytecode files out of the source folder, and `no_proxy` overrides proxies set in the environment.
    run(client.args(["-B"]).arg(script).arg(url).env("no_proxy", "*"))
}

fn check(ran: &Ran, log: &str) {
    assert_eq!(ran.code, Some(0), "{}\n{}\nthe node's log:\n{log}", ran.stdout, ran.stderr);
    assert!(ran.stderr.contains("\nOK"), "{ran:?}");
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sawtooth_sdk_signs_submits_and_reads_back() {
    let home = Home::new();
    let node = home.start();
    let ran = client(node.client().url());
    check(&ran, &node.stop());
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sawtooth_sdk_works_with_any_node_of_two_clusters() {
    let nodes: usize = std::env::var("DGT_SDK_NODES").map_or(2, |text| text.parse().unwrap());
    for from_last in 1..=nodes {
        let mut network = Testnet::start(2, 4);
        let index = network.len() - from_last;
        let ran = client(network.client(index).url());
        check(&ran, &network.stop(index));
    }
}
