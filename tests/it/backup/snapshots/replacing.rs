//! `dgt snapshot install --replace`, and what becomes of the node's standing.

use tests::lmdb::{CONSENSUS, MERKLE};
use tests::load::batch;
use tests::node::{Home, Start};
use tests::pruning::{Past, add_blocks, base_of};
use tests::testnet::Testnet;
use tests::user::assert_says;

use super::common::{Operator, assert_same_state, recipe};

/// A network of three can spare no node, so it commits only if this one votes, and nobody can vouch for lost votes.
#[test]
fn a_node_that_lost_its_state_votes_again_unless_it_also_lost_votes() {
    let mut network = Testnet::start(1, 3);
    let past = Past::commit(network.client(0));
    let head = network.wait_same_head();
    network.stop(2);
    let home = network.home(2).beside("net/dgt_clust/c1/dgt3");
    let user = home.user();
    let generation = home.path().join("keys/vote-generation");
    std::fs::remove_file(home.file(MERKLE)).unwrap();
    let [replace] = recipe("replace", &network);
    user.refused(&replace.replace(" --replace", ""), "--replace");
    assert!(!user.ok(&replace).contains("Before you start"));
    network.start_node(2);
    assert_eq!(base_of(network.client(2)), Some(head.height));
    network.commit_until_all_vote("again");
    past.assert_remembered(network.client(2));
    network.wait_same_head();

    // The vote store goes back within one run, so only the newer blocks show that it lacks votes.
    network.pause(2);
    std::fs::copy(home.file(CONSENSUS), user.file("votes")).unwrap();
    network.resume(2);
    network.commit(0, &batch("forgotten"));
    network.wait_same_head();
    network.stop(2);
    std::fs::write(home.file(CONSENSUS), std::fs::read(user.file("votes")).unwrap()).unwrap();
    let [replace] = recipe("replace", &network);
    assert_says(&user.ok(&replace), "Before you start the node: pbft_consensus-01.lmdb is older");

    // Nothing but the guard record tells this folder from that of a node that has never voted.
    std::fs::remove_dir_all(home.data()).unwrap();
    std::fs::remove_file(generation).unwrap();
    user.ok(&replace);
    network.start_node(2);
    network.client(2).wait_status("duty", "forgot");
    network.stop(2);
    network.start_with(2, &["--trust-vote-store"]);
    network.commit(2, &batch("trusted"));
    network.wait_same_head();
    network.stop_all();
    network.check_votes();
    assert_same_state(&home, network.home(0));
}

#[test]
fn a_node_whose_base_is_rolled_back_installs_the_agreed_block() {
    let mut network = Testnet::start(1, 1);
    add_blocks(network.client(0), 2);
    let agreed = network.client(0).head();
    add_blocks(network.client(0), 2);
    let (member, home) = (network.home(0).beside("net/dgt_clust/c1/dgt1"), network.home(0).beside("stats"));
    let url = network.client(0).url().to_owned();
    let undone = Operator::of(&member, network.client(0));
    let [install, start] = recipe("replica", &network);
    home.user().ok(&install);
    Operator { member: &member, block: agreed.id.clone() }.save("undone", &url).ok();
    network.stop(0);
    let rollback = agreed.rollback();
    member.on_folder(&rollback).ok();
    assert_says(&home.on_folder(&rollback).failed(1), "snapshot");
    network.start_node(0);

    let operator = Operator::of(&member, network.client(0));
    assert_says(&operator.install(&home, "undone --replace").failed(1), "or was rolled back");
    assert_says(&undone.install(&home, "undone --replace").failed(1), "which a rollback has undone");
    assert_says(&operator.install(&home, &format!("{url} --replace")).ok(), &agreed.id);
    let follow = start.split(' ').skip_while(|word| *word != "--follow").take(2);
    let replica = follow.fold(Start::new(&home), Start::arg).serve();
    network.commit(0, &batch("after"));
    replica.client().wait_same_head(network.client(0));
    replica.stop();
    network.stop(0);
    assert_same_state(&home, &member);
}

#[test]
fn a_network_that_has_only_a_snapshot_left_continues_after_a_rollback_to_it() {
    let mut network = Testnet::start(1, 3);
    let past = Past::commit(network.client(0));
    let head = network.wait_same_head();
    let member = network.home(0).beside("net/dgt_clust/c1/dgt1");
    let operator = Operator::of(&member, network.client(0));
    operator.save("snap", network.client(0).url()).ok();
    network.stop_all();
    for home in (0..3).map(|node| network.home(node)) {
        std::fs::remove_dir_all(home.data()).unwrap();
    }
    for node in 0..2 {
        operator.install(network.home(node), "snap").ok();
    }
    for home in (0..2).map(|node| network.home(node)) {
        home.on_folder(&head.rollback()).ok();
        home.on_folder("verify").ok();
    }
    (0..2).for_each(|node| network.start_node(node));
    // The third gets its ledger only now, from a node that has no block at all.
    operator.install(network.home(2), network.client(0).url()).ok();
    network.start_with(2, &["--trust-vote-store"]);
    network.commit_until_all_vote("again");
    past.assert_remembered(network.client(1));
    network.wait_same_head();
    network.stop_all();
    network.check_votes();
    assert_same_state(network.home(1), network.home(2));
}

#[test]
#[ignore = "needs script"]
fn a_person_is_asked_before_the_ledger_is_discarded() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("one"));
    let operator = Operator::of(&home, node.client());
    operator.save("snap", node.client().url()).ok();
    node.stop();
    let digests = home.digests();
    let line =
        format!("dgt snapshot install snap --replace --strict --block {} --home c1/dgt1", operator.block);
    let replace = |answer| home.user().at_terminal(&line, answer);
    let refused = replace("\n");
    assert_says(&refused.stdout, "This discards all blocks and receipts");
    assert_eq!((refused.code, home.digests()), (Some(1), digests));
    assert_says(&replace("y\n").ok(), "installed");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_emptied_node_finds_the_only_peer_with_old_blocks_though_it_did_not_sign_the_newest() {
        let mut network = Testnet::start(1, 4);
        network.commit_until_all_vote("first");
        network.stop(0);
        network.commit(1, &batch("newest"));
        network.start_node(0);
        let head = network.wait_same_head();
        let member = network.home(0).beside("net/dgt_clust/c1/dgt1");
        let operator = Operator::of(&member, network.client(0));
        operator.save("snap", network.client(0).url()).ok();
        for node in [1, 2] {
            network.stop(node);
            operator.install(network.home(node), "snap --replace").ok();
            network.start_node(node);
        }
        network.wipe(3);
        network.start_node(3);
        assert_eq!(network.wait_same_head(), head);
    }
}
