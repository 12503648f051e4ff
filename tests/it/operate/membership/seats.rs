//! What nodes report while one of them has no seat, and what they call each other.

use serde_json::{Value, json};
use tests::load::batch;
use tests::membership::ADMIN;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait};
use txfamilies::topology::ChangeStep;

/// Waits for the first status of node 0 in which a field of its link to `peer` has this value.
fn status_with_link(network: &Testnet, peer: usize, field: &str, value: bool) -> Value {
    until(&format!("{field} is {value}"), || network.status(0), |it| it["links"][peer - 1][field] == value)
}

#[test]
#[ignore = "slow"]
fn a_validator_without_its_vote_key_is_not_ready_and_the_others_name_it() {
    let mut network = Testnet::create(1, 4);
    network.rename("c1-3", "gamma");
    network.rename("c1-4", "c1-3");
    network.start_all();
    network.wait_ready();
    let user = network.user();
    let keys = ["keys/vote.priv", "keys/vote.pub"].map(|file| network.home(2).path().join(file));
    let saved = keys.each_ref().map(|file| std::fs::read(file).unwrap());
    user.ok("dgt rotate --home net/dgt_clust/c1/dgt3");
    network.wait_votes_in(1);
    network.stop(2);
    keys.iter().zip(saved).for_each(|(file, key)| std::fs::write(file, key).unwrap());
    network.start_node(2);

    wait("the missing key is certain", || {
        let reason = user.fails("dgt healthcheck --home net/dgt_clust/c1/dgt3");
        let is_certain = network.status(2)["obstacle"]["kind"] == "no_vote_key";
        if is_certain { Ok(()) } else { Err(reason) }
    });
    let doctor = user.run("dgt doctor --home net/dgt_clust/c1/dgt3");
    assert_says(&doctor.stdout, "does not vote; the vote key of gamma (place c1-3) in epoch 1 is not in");
    doctor.failed(1);
    for line in ["dgt_ready 0", "dgt_fault 1", "dgt_votes 0", "dgt_obstacle{kind=\"no_vote_key\"} 1"] {
        assert_says(&network.client(2).metrics(), line);
    }

    let status = status_with_link(&network, 2, "is_voting", false);
    assert_eq!([&status["network_state"], &status["voting"]], [&json!("UNSTABLE"), &json!(3)]);
    let report = user.ok("dgt doctor --home net/dgt_clust/c1/dgt1");
    assert_says(&report, "gamma (place c1-3) is linked, but does not vote");
    assert_says(&user.ok("dgt peer list"), "up     it does not vote");
    assert_says(&network.client(0).metrics(), "dgt_link_up{validator=\"c1-3\",name=\"gamma\"} 1");

    // The key may not vote on settings, so these commands only show what a member would be told.
    let remove = |name: &str| user.run(&format!("dgt topology remove {name} --key stranger.priv"));
    user.ok("dgt keygen stranger --key-dir .");
    assert_says(
        &remove("c1-4").failed(1),
        "the validator at that position is c1-3. Use the validator's name",
    );
    let wrong = remove("c1-3");
    assert_says(&wrong.stderr, "at the position c1-4, not gamma, which is at the position c1-3");
    assert_says(&wrong.stdout, "absent    gamma (place c1-3): not voting now, so the others are no quorum");

    // A peer that exits is missed at once, not only after seconds of silence.
    network.stop(3);
    let status = status_with_link(&network, 3, "is_up", false);
    assert_eq!([&status["network_state"], &status["is_ready"]], [&json!("WAIT"), &json!(false)]);
    let reason = status["obstacle"]["detail"].as_str().unwrap();
    assert_says(reason, "Missing: c1-3 (place c1-4). Linked, but not voting: gamma (place c1-3)");
    user.refused("dgt healthcheck", reason);
    assert_says(&user.run("dgt bgt set alice 1 --wait 1").failed(3), reason);
    assert_says(&user.ok("dgt status"), &format!("ready      no\nobstacle   {reason}\n"));
    assert_says(&network.stop(0), "peer=gamma (place c1-3)");
}

#[test]
#[ignore = "slow"]
fn a_removed_node_is_not_ready_once_it_is_cut_off_and_can_be_added_again() {
    let network = Testnet::start(1, 2);
    let user = network.user();
    let removed = &network.client(0).get("/topology")["data"]["children"]["c1"]["children"]["c1-2"];
    let add = ChangeStep::Add {
        name: "c1-2".to_owned(),
        cluster: "c1".to_owned(),
        vote_key: removed["vote_key"].as_str().unwrap().parse().unwrap(),
        net_key: removed["net_key"].as_str().unwrap().parse().unwrap(),
        address: network.client(0).get("/network")["data"]["addresses"]["c1-2"].as_str().unwrap().to_owned(),
        delegate: true,
    };
    let second = format!("--url {}", network.client(1).url());
    user.ok(&format!("dgt topology remove c1-2 {ADMIN}"));
    user.wait_for(&format!("dgt status {second}"), "leaving    done");
    network.client(0).commit(&network.rotation(0));
    wait("the removed node refuses writes", || {
        let answer = network.client(1).try_submit(&[batch("late")]).unwrap();
        if answer.text.contains("cannot forward batches") { Ok(()) } else { Err(answer.text) }
    });
    user.refused(&format!("dgt healthcheck {second}"), "cannot forward batches");

    network.client(0).commit(&network.proposal(vec![add], true));
    network.wait_votes_in(3);
    network.commit(1, &batch("needs both"));
}
