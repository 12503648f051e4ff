//! Tests for clients that connect through a load balancer. The balancer assigns connections to the nodes round-robin,
//! so reads and writes reach different nodes.

use tests::testnet::Testnet;
use tests::{front, tools, workspace};

const EXAMPLES: usize = 8;

/// Returns the URL of a round-robin balancer in front of a network.
fn balancer(network: &Testnet) -> String {
    let nodes = Vec::from_iter((0..network.len()).map(|it| network.client(it).url().replace("http://", "")));
    let mut turns = nodes.into_iter().cycle();
    format!("http://{}", front::forward(move || turns.next().unwrap(), drop))
}

mod long {
    use tests::client::{Client, Outcome};
    use tests::load::{set, signed};
    use tests::measure::number_from_env;

    use super::*;

    #[test]
    #[ignore = "slow"]
    fn every_batch_commits_and_is_readable_on_every_node() {
        let network = Testnet::start(1, 4);
        let balancer = balancer(&network);
        // A new client opens its own connection, which leads to the next node.
        let client = || Client::new(&balancer);
        for number in 0..number_from_env("DGT_BALANCER_BATCHES", 200_u32) {
            let name = number.to_string();
            let batch = signed(&[set(&name, 7)]);
            client().submit(std::slice::from_ref(&batch));
            let id = batch.header_signature;
            let outcomes = client().try_outcomes(std::slice::from_ref(&id), 30).unwrap();
            assert_eq!(outcomes, [Outcome::Committed], "{name}");
            let address = txfamilies::intkey::address(&name);
            let value = client().get(&format!("/state/{address}?after={id}"));
            assert!(value["data"].is_string(), "{name}: {value}");
        }
    }

    #[test]
    #[ignore = "needs Sawtooth's SDK"]
    fn the_documented_example_works_behind_a_balancer() {
        let network = Testnet::start(1, 4);
        let balancer = balancer(&network);
        let script = workspace::root().join("docs/examples/first_transaction.py");
        for _ in 0..EXAMPLES {
            let python = tools::python_with_sdk();
            let printed =
                network.user().ok(&format!("'{}' -B '{}' {balancer}", python.display(), script.display()));
            assert!(printed.trim().ends_with(" is 42"));
        }
    }
}
