//! Simulates replacing machines: nodes are restored from outdated backups into empty folders. Each restored node loses
//! `keys/vote-generation`, because backups do not include that file.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tests::client::{Client, Outcome};
use tests::load::{batch, set, signed_by};
use tests::testnet::Testnet;
use tests::wait::wait;

/// Stops, backs up and restarts one node at a time, then commits more batches so that all backups are outdated.
fn back_up(network: &mut Testnet) -> Vec<PathBuf> {
    network.commit_until_all_vote("before");
    let backups = (0..network.len())
        .map(|index| {
            network.stop(index);
            let backup = network.path().join(format!("backup-{index}"));
            network.home(index).on_folder(&format!("backup create {backup:?}")).ok();
            network.start_node(index);
            network.commit_until_all_vote(&format!("backed-up-{index}"));
            backup
        })
        .collect();
    network.commit_until_all_vote("after");
    backups
}

/// Simulates moving a stopped node to a new machine: keeps only its settings and keys, and restores `backup`.
fn replace(network: &Testnet, index: usize, backup: &Path) {
    let home = network.home(index);
    std::fs::remove_dir_all(home.data()).unwrap();
    std::fs::create_dir(home.data()).unwrap();
    std::fs::remove_file(home.path().join("keys/vote-generation")).unwrap();
    home.on_folder(&format!("backup restore {backup:?}")).ok();
}

fn wait_until_it_votes(network: &Testnet, index: usize) -> Duration {
    let began = Instant::now();
    network.client(index).wait_status("duty", "votes");
    began.elapsed()
}

fn check(mut network: Testnet) {
    network.commit_until_all_vote("at the end");
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    network.check_votes();
}

/// Submits batches one after the other, and returns the ids of those reported as committed.
fn keep_posting(client: &Client, name: &str, stop: &AtomicBool) -> Vec<String> {
    let mut committed = Vec::new();
    for number in 0.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let batch = signed_by(name, &[set(&format!("{name}-{number}"), 1)]);
        // While a node is down, the others may refuse batches for a moment.
        if client.try_submit(std::slice::from_ref(&batch)).is_ok_and(|answer| answer.status == 202) {
            let id = batch.header_signature;
            let outcome = client.try_outcomes(std::slice::from_ref(&id), 20);
            committed.extend(outcome.is_ok_and(|it| it == [Outcome::Committed]).then_some(id));
        }
    }
    committed
}

/// Replaces all nodes one after the other, without waiting for each replacement to start voting.
fn replace_all_in_haste(is_under_load: bool) {
    let mut network = Testnet::start(1, 4);
    let backups = back_up(&mut network);
    let client = network.client(3).clone();
    let last = batch("last");
    network.commit(0, &last);
    let stop = AtomicBool::new(!is_under_load);
    let mut committed = std::thread::scope(|scope| {
        let poster = scope.spawn(|| keep_posting(&client, "haste", &stop));
        for (index, backup) in backups.iter().enumerate() {
            network.stop(index);
            replace(&network, index, backup);
            network.start_node(index);
        }
        stop.store(true, Ordering::Relaxed);
        poster.join().unwrap()
    });
    committed.push(last.header_signature);
    let has_recovered = wait("all nodes are ready, or all recommend `dgt rollback`", || {
        let answers: Vec<_> = (0..4).map(|index| network.client(index).try_get("/readyz").unwrap()).collect();
        let are_ready = answers.iter().all(|answer| answer.status == 200);
        let recommend = answers.iter().all(|answer| answer.text.contains("dgt rollback"));
        if are_ready || recommend { Ok(are_ready) } else { Err(format!("{answers:?}")) }
    });
    if has_recovered {
        network.wait_committed(&committed);
    }
    network.stop_all();
    network.check_votes();
}

#[test]
#[ignore = "slow"]
fn a_restore_from_a_set_without_a_vote_names_the_command_against_signing_twice() {
    let mut network = Testnet::create(1, 4);
    network.start_node(0);
    network.stop(0);
    network.home(0).on_folder("backup create set").ok();
    network.start_all();
    network.commit_until_all_vote("before");
    network.stop_all();
    std::fs::remove_file(network.home(0).path().join("keys/vote-generation")).unwrap();
    let refusal = network.home(0).on_folder("backup restore set --replace").failed(1);
    assert!(refusal.contains("dgt next-start --restored"), "{refusal}");

    network.home(0).on_folder("backup restore set --replace --strict=false").ok();
    network.home(0).on_folder("next-start --restored").ok();
    network.start_node(0);
    assert_eq!(network.status(0)["duty"], "forgot");
    (1..4).for_each(|index| network.start_node(index));
    wait_until_it_votes(&network, 0);
    check(network);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "timed"]
    fn nodes_replaced_one_after_the_other_vote_again_without_help() {
        let mut network = Testnet::start(1, 4);
        let backups = back_up(&mut network);
        for (index, backup) in backups.iter().enumerate() {
            network.stop(index);
            replace(&network, index, backup);
            network.start_node(index);
            let took = wait_until_it_votes(&network, index);
            assert!(took < Duration::from_secs(10), "{} took {took:?} to resume voting", network.name(index));
        }
        check(network);
    }

    #[test]
    #[ignore = "slow"]
    fn nodes_that_were_moved_without_their_keys_folder_need_no_rollback() {
        const TRUST: &str = "next-start --trust-vote-store";
        let mut network = Testnet::start(1, 4);
        network.commit_until_all_vote("before");
        network.stop_all();
        for index in 0..network.len() {
            let set = network.home(index).scratch(&format!("set-{index}"));
            network.home(index).on_folder(&format!("backup create {set:?}")).ok();
            replace(&network, index, &set);
        }
        network.start_all();
        network.client(0).wait_refusal("too many nodes were restored at once");
        network.stop_all();
        (0..network.len()).for_each(|index| drop(network.home(index).on_folder(TRUST).ok()));
        network.start_all();
        check(network);
    }

    #[test]
    #[ignore = "slow"]
    fn every_node_recommends_a_rollback_when_too_many_are_replaced_at_once() {
        let mut network = Testnet::start(1, 4);
        let backups = back_up(&mut network);
        for index in [0, 1] {
            network.stop(index);
            replace(&network, index, &backups[index]);
        }
        network.start_all();
        (0..network.len()).for_each(|index| drop(network.client(index).wait_refusal("dgt rollback")));
        network.stop_all();
        network.check_votes();
    }

    #[test]
    #[ignore = "slow"]
    fn nodes_replaced_without_waiting_recover_or_all_name_the_command_that_helps() {
        replace_all_in_haste(false);
        replace_all_in_haste(true);
    }

    #[test]
    #[ignore = "timed"]
    fn replacing_nodes_under_load_loses_no_committed_batch() {
        let mut network = Testnet::start(1, 4);
        let backups = back_up(&mut network);
        let mut committed = Vec::new();
        for (index, backup) in backups.iter().enumerate() {
            let client = Client::new(network.client((index + 1) % backups.len()).url());
            let stop = AtomicBool::new(false);
            std::thread::scope(|scope| {
                let poster = scope.spawn(|| keep_posting(&client, &format!("load-{index}"), &stop));
                network.stop(index);
                replace(&network, index, backup);
                network.start_node(index);
                let took = wait_until_it_votes(&network, index);
                stop.store(true, Ordering::Relaxed);
                committed.extend(poster.join().unwrap());
                assert!(took < Duration::from_secs(10), "{} took {took:?} under load", network.name(index));
            });
        }
        assert!(!committed.is_empty());
        network.wait_committed(&committed);
        check(network);
    }
}
