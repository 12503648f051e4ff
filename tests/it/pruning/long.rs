//! Repetitions, and scenarios that have to wait.

mod network;

use tests::binary::{self, run};
use tests::faults::Operation::{Open, Sync, Through, Write};
use tests::faults::{Action, Faults, Rule};
use tests::lmdb::{BLOCK, CONSENSUS, MERKLE, RECEIPTS};
use tests::node::{Home, Start};
use tests::pairs;

use super::common::{
    KEPT_BLOCKS, PRUNE_ALL, add_blocks, assert_says, base_of, batch, close_pair, end_epoch,
    finalized_heights, on_folder, prunable, start,
};
use crate::membership::growing::grow;
use crate::replicas::common::wait_for_words;

/// Copies a node's whole folder over another.
fn copy(from: &Home, to: &Home) {
    let _ = std::fs::remove_dir_all(to.path());
    run(from.at_home("cp").arg("-a").args([from.path(), to.path()])).ok();
}

#[test]
#[ignore = "slow"]
fn a_kill_at_any_step_leaves_the_old_ledger_or_the_pruned_one() {
    let (network, past, base) = prunable();
    let home = network.home(0);
    let saved = home.beside("saved");
    copy(home, &saved);
    let faults = Faults::of(home);
    let wrapper = faults.wrapper();
    let files =
        [BLOCK, RECEIPTS, "block-02.lmdb", "txn-receipts-02.lmdb", "ids-01.lmdb", MERKLE, CONSENSUS, "data"];
    let mut outcomes = Vec::new();
    let steps = files.into_iter().flat_map(|file| [Write, Through, Sync].map(|it| (file, it)));
    // The vote store is opened before the pruning, and again after it.
    for (file, operation) in steps.chain([(CONSENSUS, Open)]) {
        for skip in 0.. {
            copy(&saved, home);
            let rule = Rule::new(file, operation, Action::Kill).after(skip);
            faults.set(&[rule]);
            let mut prune = home.at_home(&wrapper[0]);
            prune
                .args(&wrapper[1..])
                .arg(binary::dgt())
                .args(PRUNE_ALL.split(' '))
                .arg("--home")
                .arg(home.path());
            if let ended @ binary::Ran { code: Some(_), .. } = run(&mut prune) {
                ended.ok();
                break;
            }
            // Half of the operators repeat the command at once, and the others start the node first.
            if outcomes.len() % 2 == 0 {
                let node = Start::as_settled(home, &[]).arg("--trust-vote-store").serve();
                let found = base_of(node.client());
                assert!(found.is_none_or(|found| found == base), "{rule}");
                node.client().commit(&batch("after the kill"));
                node.stop();
                assert_eq!(home.file(BLOCK).exists(), found.is_none(), "{rule}");
                assert_eq!(finalized_heights(&network, 0)[0] == 1, found.is_none(), "{rule}");
            }
            let printed = on_folder(home, PRUNE_ALL).ok();
            println!("{rule}: {}", printed.lines().next().unwrap());
            outcomes.push(printed.starts_with("deleted"));
            assert!(!home.file(BLOCK).exists() && !home.file(RECEIPTS).exists(), "{rule}");
            assert_eq!(finalized_heights(&network, 0)[1], base, "{rule}");
            on_folder(home, "verify --quick").ok();
            let node = Start::as_settled(home, &[]).arg("--trust-vote-store").serve();
            past.assert_remembered(node.client());
            node.stop();
        }
    }
    assert!(
        outcomes.contains(&true) && outcomes.contains(&false),
        "kills must fall on both sides of the commit"
    );
}

/// The first lags within the epoch, the second has lost its files, and the third has missed a boundary.
#[test]
#[ignore = "slow"]
fn a_validator_that_no_peer_can_serve_is_told_to_install_a_snapshot() {
    std::thread::scope(|scope| {
        for (is_wiped, has_boundary) in [(false, false), (true, false), (false, true)] {
            scope.spawn(move || {
                let mut network = start(4);
                network.commit(0, &batch("seen by all"));
                if is_wiped {
                    network.wipe(3);
                } else {
                    network.stop(3);
                }
                if has_boundary {
                    end_epoch(&network);
                }
                close_pair(network.client(0));
                add_blocks(network.client(0), KEPT_BLOCKS + 8);
                network.wait_same_head();
                network.stop_all();
                (0..3).for_each(|index| drop(on_folder(network.home(index), PRUNE_ALL).ok()));
                network.start_all();
                wait_for_words(network.client(3), "/status", "run `dgt snapshot install --replace`");
                assert_eq!(network.client(3).try_get("/readyz").unwrap().status, 503);
                assert!(network.status(3)["fault"].is_null() || is_wiped);
                for index in 0..4 {
                    let log = network.stop(index);
                    assert!(!log.contains("cannot answer") && !log.contains("violation"), "{log}");
                }
            });
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_restored_founder_learns_from_pruned_peers_that_it_is_not_alone() {
    let mut network = start(1);
    network.commit(0, &batch("alone"));
    network.stop(0);
    let saved = network.home(0).beside("saved");
    copy(network.home(0), &saved);
    network.start_node(0);
    let restart = |home: &Home| Start::as_settled(home, &[]).serve();
    let homes = grow(&network).map(|(node, newcomer)| {
        node.stop();
        pairs::close_at_every_mib(&newcomer.home);
        (restart(&newcomer.home), newcomer.home)
    });
    network.commit(0, &batch("grown"));
    close_pair(network.client(0));
    add_blocks(network.client(0), 2 * KEPT_BLOCKS);
    network.stop(0);
    let _peers = homes.map(|(node, home)| {
        node.stop();
        assert_says(&on_folder(&home, PRUNE_ALL).ok(), "deleted the blocks 0 to");
        restart(&home)
    });

    copy(&saved, network.home(0));
    network.start_node(0);
    assert_eq!(network.client(0).try_submit(&[batch("fork")]).unwrap().status, 503);
    assert_says(&network.status(0)["joining"]["detail"].to_string(), "the network has reached epoch 1");
}
