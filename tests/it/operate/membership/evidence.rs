//! Tests the removal of a validator that equivocates. It equivocates because two nodes run with its key.

use serde_json::json;
use tests::load::batch;
use tests::membership::ADMIN;
use tests::node::Start;
use tests::testnet::Testnet;
use tests::user::{assert_says, suggested};
use tests::wait::{until, wait};

use crate::operate::membership::common::{SECOND_ADMIN, require_two_votes};

/// Makes the leader equivocate: it proposes a block, then a copy of the leader proposes a different block in the same
/// view. Two other nodes are paused meanwhile, so that the view cannot end. Returns two node indices: the leader, which
/// is now stopped, and the node that saw both proposals.
fn run_the_leader_twice(network: &mut Testnet) -> (usize, usize) {
    let twin = network.home(0).beside("twin");
    let mut attempts = 0;
    let [leader, witness, paused @ ..] = wait("the leader accepts a batch that cannot become final", || {
        attempts += 1;
        network.commit_until_all_vote(&format!("attempt{attempts}"));
        network.wait_same_head();
        let view = network.status(0)["view"].take();
        let leader = network.leader(0);
        let nodes @ [_, _, paused @ ..] = [0, 1, 2, 3].map(|offset| (leader + offset) % 4);
        network.pause(leader);
        twin.user().copy(network.home(leader).path(), twin.path());
        network.resume(leader);
        paused.iter().for_each(|index| network.pause(*index));
        // The leader accepts batches only until it notices that the paused nodes are silent.
        let answer = network.client(leader).try_submit(&[batch(&format!("twice{attempts}"))]).unwrap();
        if answer.status == 202 && network.status(leader)["view"] == view {
            return Ok(nodes);
        }
        paused.iter().for_each(|index| network.resume(*index));
        Err(answer.text)
    });
    until(
        "the leader no longer hears a quorum",
        || network.status(leader),
        |it| it["is_quorum_heard"] == false,
    );
    network.kill(leader);
    let second = Start::as_settled(&twin, &[]).arg("--trust-vote-store").serve();
    network.user_of(witness).wait_for("dgt status", &format!("offenders  {} in view", network.name(leader)));
    second.kill();
    paused.iter().for_each(|index| network.resume(*index));
    network.wait_ready();
    (leader, witness)
}

#[test]
#[ignore = "slow"]
fn a_node_that_runs_twice_is_removed_with_proof_and_false_proofs_get_no_vote() {
    let mut network = Testnet::start(1, 4);
    require_two_votes(&network.user());
    let (offender, witness) = run_the_leader_twice(&mut network);
    let user = network.user();
    let [name, innocent] = [offender, witness].map(|index| network.name(index));
    // Start a new epoch, to check that evidence from an earlier epoch stays valid.
    user.ok(&format!("dgt rotate --home net/dgt_clust/c1/dgt{}", witness + 1));
    network.wait_votes_in(1);
    let vote =
        |proposed: &str| user.run(&format!("{} {SECOND_ADMIN}", suggested(proposed, "dgt proposal vote")));

    let evidence = network.status(witness)["offenders"][0]["evidence"].as_str().unwrap().to_owned();
    for (accused, proof, cause) in [
        (&innocent, format!("0:{evidence}"), format!("signed by {name}")),
        (&name, format!("1:{evidence}"), "not valid in epoch 1".to_owned()),
        (&name, "0:00".to_owned(), "not EPOCH:HEX".to_owned()),
    ] {
        let change = json!({"changes": [{"do": "remove", "name": accused, "evidence": proof}]});
        let proposed = user.ok(&format!("dgt proposal create 'dgt.topology={change}' --force {ADMIN}"));
        assert_says(&vote(&proposed).failed(1), &cause);
    }

    let url = network.client(witness).url();
    let proposed =
        user.ok(&format!("dgt topology remove {name} --evidence --for-approval --url {url} {ADMIN}"));
    network.wait_same_head();
    assert_says(&vote(&proposed).ok(), &format!("verified: {name} signed conflicting statements"));
    network.wait_votes_in(2);
    assert_eq!(network.status(witness)["validators"], 3);
    network.commit(witness, &batch("afterwards"));
}
