//! Tests the removal of a validator that equivocates. It equivocates because two nodes run with its key.

use std::process::Command;

use serde_json::json;
use tests::binary::run;
use tests::node::Start;
use tests::testnet::Testnet;

use crate::membership::common::{
    ADMIN, SECOND_ADMIN, assert_says, batch, dgt, require_two_votes, suggested, wait_all_vote_in,
    wait_for_words,
};

/// Makes the leader equivocate: it proposes a block, then a copy of the leader proposes a different block in the same
/// view. Two other nodes are paused meanwhile, so that the view cannot end. Returns two node indices: the leader, which
/// is now stopped, and the node that saw both proposals.
fn run_the_leader_twice(network: &mut Testnet) -> (usize, usize) {
    let twin = network.home(0).beside("twin");
    let mut attempts = 0;
    let [leader, witness, paused @ ..] =
        network.wait("the leader accepts a batch that cannot become final", || {
            attempts += 1;
            network.commit_until_all_vote(&format!("attempt{attempts}"));
            network.wait_same_head();
            let view = network.status(0)["view"].take();
            let leader = network.leader(0);
            let nodes @ [_, _, paused @ ..] = [0, 1, 2, 3].map(|offset| (leader + offset) % 4);
            network.pause(leader);
            run(Command::new("cp").arg("-aT").arg(network.home(leader).path()).arg(twin.path())).ok();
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
    network.wait("the leader no longer hears a quorum", || match network.status(leader) {
        status if status["is_quorum_heard"] == false => Ok(()),
        status => Err(status.to_string()),
    });
    network.kill(leader);
    let second = Start::as_settled(&twin, &[]).arg("--trust-vote-store").serve();
    let status = format!("status --url {}", network.client(witness).url());
    wait_for_words(network, &status, &format!("offenders  {} in view", network.name(leader)));
    second.kill();
    paused.iter().for_each(|index| network.resume(*index));
    network.wait_ready();
    (leader, witness)
}

#[test]
#[ignore = "slow"]
fn a_node_that_runs_twice_is_removed_with_proof_and_false_proofs_get_no_vote() {
    let mut network = Testnet::start(1, 4);
    require_two_votes(&network);
    let (offender, witness) = run_the_leader_twice(&mut network);
    let [name, innocent] = [offender, witness].map(|index| network.name(index));
    // Start a new epoch, to check that evidence from an earlier epoch stays valid.
    dgt(&network, &format!("rotate --home net/dgt_clust/c1/dgt{}", witness + 1)).ok();
    wait_all_vote_in(&network, 1);
    let vote = |proposed: &str| {
        dgt(&network, &format!("{} {SECOND_ADMIN}", suggested(proposed, "dgt proposal vote")))
    };

    let evidence = network.status(witness)["offenders"][0]["evidence"].as_str().unwrap().to_owned();
    for (accused, proof, cause) in [
        (&innocent, format!("0:{evidence}"), format!("signed by {name}")),
        (&name, format!("1:{evidence}"), "not valid in epoch 1".to_owned()),
        (&name, "0:00".to_owned(), "not EPOCH:HEX".to_owned()),
    ] {
        let change = json!({"changes": [{"do": "remove", "name": accused, "evidence": proof}]});
        let proposed = dgt(&network, &format!("proposal create dgt.topology={change} --force {ADMIN}")).ok();
        assert_says(&vote(&proposed).failed(1), &cause);
    }

    let url = network.client(witness).url();
    let proposed = dgt(&network, &format!("topology remove {name} --evidence --url {url} {ADMIN}")).ok();
    network.wait_same_head();
    assert_says(&vote(&proposed).ok(), &format!("verified: {name} signed conflicting statements"));
    wait_all_vote_in(&network, 2);
    assert_eq!(network.status(witness)["validators"], 3);
    network.commit(witness, &batch("afterwards"));
}
