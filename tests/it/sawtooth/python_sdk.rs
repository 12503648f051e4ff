//! Uses Sawtooth's unmodified Python SDK as a client: requests and responses must have Sawtooth's format.
//!
//! `DGT_SDK_NODES=N` tests the last `N` nodes of a 2x4 network (default 2). A new network is started for each node.

use tests::binary::{Ran, run};
use tests::measure::number_from_env;
use tests::node::Home;
use tests::processors::python;
use tests::testnet::Testnet;

/// Runs the Python client against a node, whose ledger must be fresh.
fn client(url: &str) -> Ran {
    run(python("tests/it/sawtooth/python/intkey_client.py").arg(url))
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

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Sawtooth's SDK"]
    fn the_sawtooth_sdk_works_with_any_node_of_two_clusters() {
        let nodes: usize = number_from_env("DGT_SDK_NODES", 2);
        for from_last in 1..=nodes {
            let mut network = Testnet::start(2, 4);
            let index = network.len() - from_last;
            let ran = client(network.client(index).url());
            check(&ran, &network.stop(index));
        }
    }
}
