//! What the nodes report during an outage, also with several clusters.

use dgt::clusters::lacking;
use ledger_types::topology::{Cluster, NetKey, QuorumRule, Validator};
use ledger_types::{Quorum, Topology, ValidatorId, VoteKey};
use tests::load::batch;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait};

#[test]
#[ignore = "slow"]
fn writes_work_again_once_as_many_validators_are_back_as_the_status_asks_for() {
    // Three of four would be a quorum, but each cluster also needs both of its nodes.
    let mut network = Testnet::start(2, 2);
    (2..4).for_each(|node| drop(network.stop(node)));
    assert_says(&network.client(0).wait_refusal("2 of 4 validators are heard"), "until 2 more are back");
    network.start_node(2);
    assert_says(&network.client(0).wait_refusal("3 of 4 validators are heard"), "until one more is back");
    network.start_node(3);
    network.commit(0, &batch("back"));
}

#[test]
fn the_first_node_of_several_clusters_says_how_many_it_waits_for() {
    let network = Testnet::create(2, 2);
    let node = network.home(0).start();
    assert_says(&node.greeting().join("\n"), "Waiting for 3 more validators of 4");
}

#[test]
#[ignore = "slow"]
fn a_node_can_be_spared_while_a_node_of_another_cluster_is_down() {
    let mut network = Testnet::start(2, 4);
    network.stop(6);
    for node in [1, 5] {
        until("the stopped node is missed", || network.status(node), |status| status["voting"] == 7);
    }
    let spare = |node: usize| network.home(node).on_folder("healthcheck --spare");
    assert_says(&spare(5).failed(1), "7 can vote");
    wait("the first cluster can spare a node", || {
        let ran = spare(1);
        if ran.code == Some(0) { Ok(()) } else { Err(ran.stderr) }
    });
    network.stop(1);
    network.commit(0, &batch("spared"));
}

#[test]
#[ignore = "slow"]
fn an_idle_link_is_not_saturated_while_a_batch_waits_for_a_quorum() {
    let mut network = Testnet::start(1, 4);
    let waiting = batch("waiting");
    // Paused nodes still count as heard for some seconds, so the batch is accepted.
    (2..4).for_each(|node| network.pause(node));
    network.client(0).submit(&[waiting]);
    (2..4).for_each(|node| drop(network.kill(node)));
    // The batch is lined up again after 2 and 6 s, and cannot leave without a quorum.
    let client = network.client(0);
    until("the batch has waited", || client.metric("dgt_pool_oldest_seconds"), |seconds| *seconds >= 8.0);
    let link = client.status()["links"][0].take();
    assert!(link["is_up"] == true && link.get("saturation").is_none(), "{link}");
    assert!(client.metric(r#"dgt_link_wait_seconds{validator="c1-2",name="c1-2"}"#) < 1.0);
}

fn topology(shape: &[u8]) -> Topology {
    let mut keys = 0..;
    let mut key = || [keys.next().unwrap(); 32];
    let clusters = ["a", "b", "c", "d"].iter().zip(shape).map(|(cluster, size)| {
        let validators = (1..=*size).map(|node| Validator {
            name: format!("{cluster}{node}"),
            vote_key: VoteKey(key()),
            net_key: NetKey(key()),
            delegate: true,
        });
        Cluster { name: (*cluster).to_owned(), validators: validators.collect() }
    });
    Topology::new(clusters.collect()).unwrap()
}

#[test]
fn only_clusters_that_the_quorum_needs_are_blamed() {
    let network = topology(&[4; 4]);
    let with = |up: [u16; 4]| lacking(&network, |id| id.node < up[usize::from(id.cluster)]);
    assert_eq!(with([0, 4, 4, 3]), None);
    assert_eq!(with([0, 3, 3, 3]).unwrap(), "9 of 16 heard, 11 must vote");
    assert_eq!(
        with([0, 2, 4, 4]).unwrap(),
        "a: 0 of 4 heard, 3 must vote; b: 2 of 4 heard, 3 must vote; only 1 of these 2 clusters must recover"
    );
}

#[test]
fn the_shortfall_is_the_fewest_validators_that_complete_a_quorum() {
    for shape in [&[4][..], &[2, 2], &[4, 4], &[5, 2], &[3, 3, 2], &[2, 2, 2, 3]] {
        for rule in [QuorumRule::Clusters, QuorumRule::Nodes] {
            let network = topology(shape).with_rule(rule);
            let (quorum, all) =
                (Quorum::of(&network), Vec::from_iter(network.validators().map(|(id, _)| id)));
            let chosen = |set: u32| -> Vec<ValidatorId> {
                (0..all.len()).filter(|index| set >> index & 1 == 1).map(|index| all[index]).collect()
            };
            let sets = 0..1 << all.len();
            let quorums = Vec::from_iter(sets.clone().filter(|set| quorum.is_met_by(chosen(*set))));
            for up in sets {
                let fewest = quorums.iter().map(|set| (set & !up).count_ones() as usize).min();
                assert_eq!(Some(quorum.shortfall(chosen(up))), fewest, "{shape:?} {rule:?} {up:b}");
            }
        }
    }
}
