//! `dgt join --snapshot`.

use tests::crowd::Crowd;
use tests::node::Start;
use tests::random::Random;
use tests::testnet::{Testnet, free_ports, wait};

use super::common::{Past, assert_same_state, assert_says, base_of, batch, on_folder, recipe, typed};
use crate::membership::common::{ADMIN, dgt, suggested, wait_all_vote_in, wait_votes_in};

#[test]
fn a_fifth_validator_joins_under_load_after_a_rollback_and_a_boundary() {
    join_after(1, 0);
}

/// The newcomer joins a network that has had a rollback, so many boundaries, and at least so many blocks.
pub(super) fn join_after(boundaries: u64, height: u64) {
    let mut network = Testnet::start(1, 4);
    dgt(&network, &format!("proposal create dgt.state.keep_versions=64 {ADMIN}")).ok();
    let past = Past::commit(network.client(0));
    let agreed = network.wait_same_head();
    network.commit(0, &batch("undone"));
    network.stop_all();
    for index in 0..4 {
        on_folder(
            network.home(index),
            &format!("rollback --to-height {} --to-block {}", agreed.height, agreed.id),
        )
        .ok();
    }
    network.start_all();
    network.wait_ready();
    for (epoch, rule) in (1..=boundaries).zip(["nodes", "clusters"].into_iter().cycle()) {
        dgt(&network, &format!("topology quorum {rule} {ADMIN}")).ok();
        wait_all_vote_in(&network, epoch);
    }

    let home = network.home(0).beside("node5");
    let crowd = Crowd::of(&network);
    let (join, fifth) = crowd.submit_during(&mut Random::from_env(), || {
        network.wait_height(0, height);
        let [join, ..] = recipe::<3>("Joining by snapshot", &network);
        let join = join.replace(":8105", &format!(":{}", free_ports(15)));
        let joined = typed(&network, &join).ok();
        assert_says(&joined, "snapshot  of block");
        assert_eq!(typed(&network, &join).ok(), joined);
        let fifth = Start::as_settled(&home, &[]).serve();
        dgt(&network, &format!("{} {ADMIN}", suggested(&joined, "dgt topology add"))).ok();
        wait_votes_in(fifth.client(), boundaries + 1);
        (join, fifth)
    });
    let client = fifth.client();
    assert!(base_of(client).unwrap() > past.height.max(height.saturating_sub(1)));
    assert_eq!(client.get("/network")["data"]["epochs"].as_array().unwrap().len() as u64, boundaries + 1);
    wait_all_vote_in(&network, boundaries + 1);
    network.stop(3);
    network.commit(0, &batch("needs the fifth"));
    past.assert_remembered(client);
    assert_says(&typed(&network, &join).failed(1), "is the node running?");

    wait("the fifth has the newest block", || {
        (client.head() == network.wait_same_head()).then_some(()).ok_or_else(String::new)
    });
    fifth.stop();
    assert_says(&typed(&network, &join).ok(), "the node keeps the ledger that it has");
    network.stop_all();
    network.check_votes();
    assert_same_state(&home, network.home(0));
}
