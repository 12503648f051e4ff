//! `dgt healthcheck --spare`, and the other figures that count who can vote.

use serde_json::{Value, json};
use tests::admin::Administered;
use tests::binary::Ran;
use tests::load::batch;
use tests::pruning::{self, KEPT_BLOCKS, PRUNE_ALL, add_blocks, close_pair};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait};

fn spare(network: &Testnet, index: usize) -> Ran {
    network.home(index).on_folder("healthcheck --spare")
}

/// Waits until a node says why the last of four validators does not vote, and asserts that it does not count it.
fn wait_not_counted(network: &Testnet, index: usize, why: &str) -> Value {
    let field = if index == 3 { "/why_not_voting" } else { "/links/2/why_not_voting" };
    let is_named = |status: &Value| status.pointer(field) == Some(&json!(why)) && status["voting"] == 3;
    let status = until(&format!("{} says {why}", network.name(index)), || network.status(index), is_named);
    assert_eq!([&status["network_state"], &status["may_fail"]], [&json!("UNSTABLE"), &json!(0)]);
    status
}

/// Lets the others prune the blocks that the stopped last node lacks, and starts all four.
fn leave_behind(network: &mut Testnet) {
    close_pair(network.client(0));
    add_blocks(network.client(0), KEPT_BLOCKS + 4);
    network.wait_same_head();
    network.stop_all();
    (0..3).for_each(|index| assert_says(&network.home(index).on_folder(PRUNE_ALL).ok(), "deleted"));
    network.start_all();
}

#[test]
fn the_only_node_cannot_be_spared() {
    let site = Administered::start();
    site.add("root", "admin");
    assert_says(&site.dgt("", "healthcheck --spare").failed(1), "cannot spare");
    let rest = site.home.dgt(["healthcheck", "--spare", "--url", site.node.client().url()]);
    assert_says(&rest.failed(1), "needs a node's admin port");
}

#[test]
#[ignore = "slow"]
fn one_of_four_can_be_spared_only_while_all_vote() {
    let mut network = Testnet::start(1, 4);
    let wait_for = |network: &Testnet, code, words: &str| {
        wait(words, || {
            let ran = spare(network, 0);
            let text = ran.stdout + &ran.stderr;
            if ran.code == Some(code) && text.contains(words) { Ok(()) } else { Err(text) }
        });
    };
    wait_for(&network, 0, "can spare this node");
    // Its link stays up, and it still counts as heard.
    network.pause(3);
    spare(&network, 0).failed(1);
    network.resume(3);
    network.stop(3);
    wait_for(&network, 1, "cannot spare a validator now: 3 can vote");
    network.stop(2);
    wait_for(&network, 1, "2 of 4 validators are heard");
    (2..4).for_each(|index| network.start_node(index));
    wait_for(&network, 0, "can spare this node");
}

mod long {
    use std::net::TcpListener;
    use std::time::{Duration, Instant};

    use tests::lmdb::{self, CONSENSUS};
    use tests::membership::ADMIN;
    use tests::testnet::free_ports;
    use tests::tools::at_another_time;
    use tests::user::assert_says_all;

    use super::*;

    /// Asserts that the first node counts all four validators, but is not sure of the last one.
    fn assert_last_is_doubted(network: &Testnet) {
        until("all count", || network.status(0), |status| status["voting"] == 4);
        // The first answer may be due to a new link, and a peer's vitals take some seconds.
        for _ in 0..2 {
            wait("only the last is doubted", || {
                let ran = spare(network, 0);
                if ran.stderr.contains("now: c1-4 may be") { Ok(()) } else { Err(ran.stdout + &ran.stderr) }
            });
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_only_link_of_a_validator_cannot_be_spared() {
        let mut network = Testnet::start(1, 4);
        network.commit_until_all_vote("first");
        let links = network.status(1)["links"].clone();
        let [first, third] = [0, 1].map(|at| links[at]["endpoint"].as_str().unwrap().replace("tcp://", ""));
        let (port, silent) = (free_ports(2), TcpListener::bind("127.0.0.1:0").unwrap());
        // Two move to ports that the last does not know. It keeps running, since it could not begin to vote without them.
        for (own, port, other) in
            [(1, port, format!("c1-3={third}")), (2, port + 1, format!("c1-2=127.0.0.1:{port}"))]
        {
            let peers =
                format!("--set=network.peers=c1-1={first},{other},c1-4={}", silent.local_addr().unwrap());
            network.stop(own);
            network.start_with(own, &[&peers, &format!("--set=network.address=127.0.0.1:{port}")]);
            network.client(own).wait_status("duty", "votes");
        }
        until("the last hears only the first", || network.status(3), |status| status["heard"] == 2);
        assert_last_is_doubted(&network);
    }

    #[test]
    #[ignore = "needs faketime"]
    fn a_validator_with_a_wrong_clock_is_no_proof() {
        let mut network = Testnet::start(1, 4);
        network.stop(3);
        network.run_under(3, at_another_time("-5m"));
        network.start_node(3);
        assert_last_is_doubted(&network);
    }

    #[test]
    #[ignore = "slow"]
    fn a_new_link_is_no_proof_for_three_of_the_longest_delays() {
        let network = Testnet::start(1, 4);
        network.user().ok(&format!("dgt proposal create dgt.consensus.delta_max_ms=60000 {ADMIN}"));
        assert_says(&spare(&network, 0).failed(1), "may be starting");
    }

    #[test]
    #[ignore = "slow"]
    fn a_validator_that_is_stuck_before_a_boundary_knows_how_far_behind_it_is() {
        let mut network = pruning::start(4);
        network.stop(3);
        pruning::end_epoch(&network);
        leave_behind(&mut network);
        (0..3).for_each(|index| drop(wait_not_counted(&network, index, "behind")));
        let newest = network.client(0).head().height;
        let is_true = |it: &Value| it["why_not_voting"] == "behind" && pruning::number(&it["lag"]) == newest;
        assert!(until("it knows", || network.status(3), is_true)["voting"].as_u64() < Some(4));
    }

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn a_validator_with_a_damaged_vote_store_counts_nowhere() {
        let mut network = Testnet::start(1, 4);
        network.commit(0, &batch("sound"));
        network.stop(3);
        let file = network.home(3).file(CONSENSUS);
        let flip = |value: &str| format!("{}{}", if value.starts_with('0') { "1" } else { "0" }, &value[1..]);
        lmdb::load(&lmdb::with_value(&lmdb::dump(&file), "06", flip), &file);
        network.start_node(3);
        (0..4).for_each(|index| drop(wait_not_counted(&network, index, "lost_votes")));
        spare(&network, 0).failed(1);
    }

    #[test]
    #[ignore = "timed"]
    fn nobody_is_behind_in_a_busy_network_that_relays() {
        let network = Testnet::start(3, 3);
        network.commit_until_all_vote("first");
        let end = Instant::now() + Duration::from_secs(25);
        for index in (0..network.len()).cycle().take_while(|_| Instant::now() < end) {
            add_blocks(network.client(index), 1);
            let status = network.status(index);
            assert!(status["is_ready"] == true && !status.to_string().contains("\"behind\""), "{status}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_validator_that_is_stuck_below_its_pruned_peers_counts_nowhere() {
        let mut network = pruning::start(4);
        network.stop(3);
        leave_behind(&mut network);
        // Also while the status still gives it time to catch up.
        until("the stuck node is heard", || network.status(0), |status| status["heard"] == 4);
        spare(&network, 0).failed(1);

        (0..4).for_each(|index| drop(wait_not_counted(&network, index, "behind")));
        assert_says(&spare(&network, 1).failed(1), "3 can vote");
        let words = ["UNSTABLE, 0 more may fail", "3 of 4 can vote", "it does not vote: it is behind"];
        assert_says_all(&network.user().ok("dgt status"), &words);
        assert_says(
            &network.home(0).on_folder("doctor").stdout,
            "c1-4 is linked, but does not vote: it is behind",
        );
        let lines = ["dgt_validators_voting 3", "dgt_peer_votes{validator=\"c1-4\",name=\"c1-4\"} 0"];
        assert_says_all(&network.client(0).metrics(), &lines);
        assert_says_all(&network.client(3).metrics(), &["dgt_votes 0", "dgt_obstacle{kind=\"behind\"} 1"]);

        network.stop(0);
        let refusal = network.client(1).wait_refusal("c1-4 cannot vote");
        assert!(!refusal.contains("accept"), "{refusal}");
        assert_eq!(network.status(1)["network_state"], "WAIT");
        let waiting = batch("waiting");
        network.client(1).submit(std::slice::from_ref(&waiting));
        network.start_node(0);
        network.stop(3);
        network.wait_committed(&[waiting.header_signature]);
    }
}
