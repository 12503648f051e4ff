//! Tests for moving an existing validator to a new machine.

use tests::node::Start;
use tests::testnet::Testnet;

use crate::membership::common::{
    ADMIN, Newcomer, SECOND_ADMIN, assert_says, batch, dgt, require_two_votes, suggested, wait_all_vote_in,
    wait_for_words, wait_votes_in,
};

#[test]
#[ignore = "slow"]
fn two_members_replace_a_machine_and_the_old_one_is_told_when_it_returns() {
    let mut network = Testnet::start(1, 4);
    require_two_votes(&network);
    network.kill(2);
    let newcomer = Newcomer::new(&network, "c1-3", "new");
    let joined = dgt(&network, &newcomer.join).ok();
    let replace = suggested(&joined, "dgt topology replace c1-3");
    let node = newcomer.start();
    let proposed = dgt(&network, &format!("{replace} {ADMIN}")).ok();
    wait_for_words(&network, &format!("status --url {}", node.client().url()), "joining    waits");
    let api = node.client().url().trim_start_matches("http://");
    assert_says(&dgt(&network, &format!("doctor --home new --api {api}")).ok(), "has not joined yet");
    assert_says(&dgt(&network, "proposal list").ok(), "replace c1-3 with a machine at");
    assert_says(&dgt(&network, "topology show").ok(), "1 of 2 required votes");
    assert_says(&dgt(&network, &format!("{replace} {SECOND_ADMIN}")).failed(1), "already proposed");
    let vote = format!("{} {SECOND_ADMIN}", suggested(&proposed, "dgt proposal vote"));
    assert_says(&dgt(&network, &vote).ok(), "agreed on the change: replace c1-3");
    wait_votes_in(node.client(), 1);
    wait_all_vote_in(&network, 1);
    network.stop(3);
    network.commit(0, &batch("needs the new one"));

    network.start_node(2);
    wait_for_words(&network, &format!("status --url {}", network.client(2).url()), "replaced");
    network.stop(2);
    network.commit(0, &batch("undisturbed"));
}

#[test]
#[ignore = "slow"]
fn a_machine_with_saved_keys_needs_no_vote_even_after_a_rotation() {
    let mut network = Testnet::start(1, 4);
    dgt(&network, "rotate --home net/dgt_clust/c1/dgt3").ok();
    wait_all_vote_in(&network, 1);
    network.commit(0, &batch("rotated"));
    network.kill(2);
    let newcomer = Newcomer::new(&network, "c1-3", "new");
    std::fs::create_dir_all(newcomer.home.path().join("keys")).unwrap();
    for file in ["keys/vote.priv", "keys/net.priv"] {
        std::fs::copy(network.home(2).path().join(file), newcomer.home.path().join(file)).unwrap();
    }
    // The node has to take its seat in the middle of the epoch, when it has reached this block.
    let join = format!("{} --block {}", newcomer.join, network.client(0).head().id);
    assert_says(&dgt(&network, &join).ok(), "dgt start --home new --restored");
    dgt(&network, &format!("topology address {} --home new", newcomer.address)).ok();
    assert_eq!(network.client(0).get("/network")["data"]["addresses"]["c1-3"], *newcomer.address);
    let node = Start::as_settled(&newcomer.home, &[]).arg("--restored").serve();
    wait_votes_in(node.client(), 1);
    network.stop(3);
    network.commit(0, &batch("needs the new one"));
}
