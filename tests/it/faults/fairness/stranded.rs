//! A call that a node has accepted commits in a quiet network, although the other nodes have not kept it.
//!
//! A node that alone has a call still commits it if it happens to lead next. So each test has two calls, one after the
//! other.

use ledger_types::contract::DEFAULT_FUEL;
use ledger_types::proto::client as proto;
use tests::client::Outcome;
use tests::load::{raw, set};
use tests::testnet::Testnet;
use tests::wait::until;
use txfamilies::UnsignedTransaction;

use super::common::{batch, count, deploy, enable, ids, quick};

fn assert_ready(network: &Testnet, index: usize) {
    assert_eq!(network.status(index)["is_ready"], true, "{}", network.status(index));
}

#[test]
#[ignore = "slow"]
fn the_last_holder_of_a_call_passes_it_on() {
    let mut network = Testnet::start(1, 4);
    deploy(&network, &["notes"], DEFAULT_FUEL);
    // Dependencies keep the calls pending while their origin and two other nodes restart.
    let firsts = ["a", "b"].map(|name| batch("customer", [set(name, 1)]));
    let calls = firsts.each_ref().map(|first| {
        let dependencies = vec![first.transactions[0].header_signature.clone()];
        batch("customer", [UnsignedTransaction { dependencies, ..quick("notes") }])
    });
    network.client(0).submit(&calls);
    until("a peer has the calls", || count(network.client(3), &calls, &Outcome::Pending), |it| *it == 2);
    (0..3).for_each(|index| drop(network.stop(index)));
    network.start_all();
    network.wait_linked();
    network.commit_until_all_vote("restarted");
    assert_eq!(count(network.client(0), &calls, &Outcome::Unknown), 2);

    for (first, call) in firsts.iter().zip(ids(&calls)) {
        network.commit(0, first);
        network.wait_committed(&[call]);
        assert_ready(&network, 3);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn stuck_batches_of_other_queues_leave_room_for_calls() {
        let network = Testnet::start(1, 4);
        deploy(&network, &["notes"], DEFAULT_FUEL);
        ["absent", "missing"].iter().for_each(|family| enable(&network, family, &["1.0"]));
        let large = |family| raw(family, "1.0", vec![0; 1 << 20]);
        let waiting = UnsignedTransaction { dependencies: vec!["0".repeat(128)], ..large("intkey") };
        // Each queue takes half of what the earlier ones have left.
        for (stuck, mib) in [(waiting, 32), (large("absent"), 16), (large("missing"), 8)] {
            let stuck: Vec<proto::Batch> =
                (0..mib).map(|key| batch(&key.to_string(), [stuck.clone()])).collect();
            for node in (0..3).map(|index| network.client(index)) {
                for batch in stuck.chunks(1).filter(|batch| count(node, batch, &Outcome::Unknown) > 0) {
                    assert!([202, 429].contains(&node.try_submit(batch).unwrap().status));
                }
            }
        }
        for node in (0..3).map(|index| network.client(index)) {
            let mib = node.metric("dgt_pool_bytes") / f64::from(1 << 20);
            assert!(mib > 48.0, "{mib} MiB leave room for batches of peers");
        }

        for _ in 0..2 {
            network.commit(3, &batch("customer", [quick("notes")]));
            assert_ready(&network, 3);
        }
    }
}
