//! Kills, stops and wipes real nodes while their committee changes.
//!
//! `DGT_BOUNDARY_KILLS` sets the minimum number of kills (default 10). `DGT_SEED` reproduces a run's random choices.

use std::slice;
use std::time::{Duration, Instant};

use ledger_types::proto::client as proto;
use tests::client::Outcome;
use tests::crowd::Crowd;
use tests::load::batch;
use tests::measure::number_from_env;
use tests::node::copy_files;
use tests::random::Random;
use tests::testnet::{Testnet, check_stopped};
use tests::user::assert_says;
use tests::wait::{until, wait};
use txfamilies::topology::ChangeStep;

/// Waits until all running nodes are in `epoch`. `batch` triggers the change to that epoch, and is posted again
/// whenever node 0 reports it as unknown.
fn reach(network: &Testnet, epoch: u64, batch: &proto::Batch) {
    wait(&format!("epoch {epoch}"), || {
        let outcome =
            network.client(0).try_outcomes(slice::from_ref(&batch.header_signature), 0).unwrap().remove(0);
        assert!(!matches!(outcome, Outcome::Invalid { .. }), "{outcome:?}");
        if outcome == Outcome::Unknown {
            network.client(0).try_submit(slice::from_ref(batch)).unwrap();
        }
        let running = network.running();
        match running.iter().all(|index| network.epoch(*index) == epoch) {
            true => Ok(()),
            false => Err(running.iter().map(|index| format!("\n{}", network.status(*index))).collect()),
        }
    });
}

fn cross(network: &Testnet, batch: &proto::Batch) {
    reach(network, network.epoch(0) + 1, batch);
}

fn removal(network: &Testnet, nodes: impl IntoIterator<Item = usize>) -> proto::Batch {
    let remove = |index| ChangeStep::Remove { name: network.name(index), evidence: None };
    network.proposal(nodes.into_iter().map(remove).collect(), false)
}

/// Drives a network across epoch boundaries, and kills nodes at each boundary.
struct Killer {
    network: Testnet,
    random: Random,
    kills: u64,
}

impl Killer {
    /// Ends the epoch with `batch`. Kills and restarts one or two nodes, either before the boundary or as soon as some
    /// node crosses it. Only nodes with an index below `nodes` are killed.
    fn cross(&mut self, batch: &proto::Batch, nodes: usize) {
        let Self { network, random, kills } = self;
        network.wait_ready();
        let epoch = network.epoch(0) + 1;
        network.client(0).try_submit(slice::from_ref(batch)).unwrap();
        let latest_ms = if random.once_in(3) { random.below(0..500) } else { 10_000 };
        let deadline = Instant::now() + Duration::from_millis(latest_ms);
        while Instant::now() < deadline && network.epoch(random.index(nodes)) < epoch {}
        let first = random.index(nodes);
        for offset in 0..=usize::from(random.once_in(2)) {
            let log = network.kill((first + offset) % nodes);
            // The colon marks a ban. Without it, the words are only one possible cause of a closed connection.
            assert!(!log.contains("protocol violation:") && !log.contains("own signature missing"), "{log}");
            *kills += 1;
        }
        network.start_all();
        reach(network, epoch, batch);
    }

    /// Crosses more boundaries, without adding or removing validators, until the total number of kills reaches `kills`.
    fn kill_up_to(&mut self, kills: u64, validators: usize) {
        assert_eq!(self.network.status(0)["validators"], validators);
        while self.kills < kills {
            for delegate in [false, true] {
                let step = ChangeStep::Delegate { name: self.network.name(1), delegate };
                self.cross(&self.network.proposal(vec![step], false), validators);
            }
        }
    }
}

#[test]
fn a_removal_waits_while_the_remaining_nodes_would_have_no_quorum() {
    let mut network = Testnet::start(1, 4);
    network.commit_until_all_vote("before");
    network.stop(3);
    let removal = removal(&network, [2]);
    network.commit(0, &removal);
    let change = || network.status(0)["change"].to_string();
    until("the status explains why the removal is delayed", change, |it| it.contains("has no link to c1-4"));
    network.commit_until_all_vote("meanwhile");
    assert_eq!(network.epoch(0), 0);
    network.start_node(3);
    reach(&network, 1, &removal);
    network.commit(2, &batch("after leaving"));
    check_stopped(network);
}

#[test]
#[ignore = "slow"]
fn an_emptied_founder_does_not_continue_the_epoch_in_which_it_was_alone() {
    let mut network = Testnet::start(1, 1);
    let to_four = (0..3).map(|_| network.start_newcomer(0)).collect();
    cross(&network, &network.proposal(to_four, true));
    network.commit_until_all_vote("grown");
    network.wipe(0);
    std::fs::remove_file(network.home(0).path().join("keys/vote-generation")).unwrap();
    network.start_node(0);
    assert_eq!(network.client(0).try_submit(&[batch("fork")]).unwrap().status, 503);
    assert_says(&network.status(0)["joining"]["detail"].to_string(), "run `dgt doctor`");

    network.stop(0);
    let join = format!("network.join={}", network.client(1).url());
    network.start_with(0, &["--restored", "--set", &join]);
    network.wait_same_head();
    network.commit_until_all_vote("back");
    check_stopped(network);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_network_grows_rotates_and_shrinks_under_load_while_nodes_are_killed() {
        let kills = number_from_env("DGT_BOUNDARY_KILLS", 10);
        let mut random = Random::from_env();
        let mut network = Testnet::start(1, 1);
        let to_four = (0..3).map(|_| network.start_newcomer(0)).collect();
        let to_eight = (0..4).map(|_| network.start_newcomer(1)).collect();
        let crowd = Crowd::of(&network);
        let mut killer = Killer { network, random: random.fork(), kills: 0 };
        crowd.submit_during(&mut random, || {
            killer.cross(&killer.network.proposal(to_four, true), 4);
            killer.kill_up_to(kills / 3, 4);
            killer.cross(&killer.network.proposal(to_eight, true), 8);
            (0..8).for_each(|index| killer.cross(&killer.network.rotation(index), 8));
            killer.kill_up_to(2 * kills / 3, 8);
            killer.cross(&removal(&killer.network, [7]), 8);
            killer.kill_up_to(kills, 7);
            killer.cross(&removal(&killer.network, 1..7), 7);
        });
        let Killer { network, kills, .. } = killer;
        network.commit(0, &batch("alone"));
        assert_eq!(network.status(0)["validators"], 1);
        let head = network.wait_same_head();
        eprintln!("{kills} kills, {} epochs, height {}, {:?}", network.epoch(0), head.height, crowd.check());
        check_stopped(network);
    }

    #[test]
    #[ignore = "slow"]
    fn nodes_that_missed_several_epochs_catch_up_over_their_links_and_vote() {
        let mut network = Testnet::start(1, 4);
        network.commit_until_all_vote("before");
        network.stop(3);
        let backup = network.home(3).scratch("epoch 0");
        copy_files(&network.home(3).data(), &backup);
        (0..3).for_each(|index| cross(&network, &network.rotation(index)));
        let rejoin = |network: &mut Testnet, name| {
            network.start_all();
            network.wait_same_head();
            network.commit_until_all_vote(name);
        };
        rejoin(&mut network, "absent");

        cross(&network, &network.rotation(3));
        network.commit_until_all_vote("rotated");
        network.stop(3);
        copy_files(&backup, &network.home(3).data());
        rejoin(&mut network, "restored");

        // Wipe the node and delete its retired vote key, so that it has no seat while it catches up on the first epochs.
        network.wipe(3);
        for file in ["vote-3.pub", "vote-3.priv"] {
            std::fs::remove_file(network.home(3).path().join("keys").join(file)).unwrap();
        }
        rejoin(&mut network, "emptied");
        let log = network.stop(3);
        assert!(
            log.contains("vote history lost"),
            "the node must report its lost vote history once it has a seat: {log}"
        );
        check_stopped(network);
    }
}
