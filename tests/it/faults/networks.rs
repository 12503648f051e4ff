//! Tests for networks of real nodes. A batch submitted to any node is committed exactly once on every node. Nodes
//! recover from kills, pauses, outdated files and lost files, and no validator casts conflicting votes.
//!
//! `DGT_NETWORK_KILLS` sets the number of failures injected under load (default 6). `DGT_SYNC_BLOCKS` sets the number
//! of blocks that a wiped node must fetch (default 300). `DGT_SEED` reproduces a run's random choices.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

use consensus::{Change, Record, Vote};
use ledger_types::certificate::{Candidate, Certificate, Certified, Statement};
use ledger_types::{BlockId, Signature, ValidatorId};
use tests::client::Outcome;
use tests::crowd::Crowd;
use tests::lmdb;
use tests::load::{batch, dec, inc, signed};
use tests::measure::number_from_env;
use tests::node::copy_files;
use tests::random::Random;
use tests::testnet::{Testnet, check_stopped};
use tests::user::assert_says_all;

/// The longest time between two failures.
const LONGEST_PEACE_MS: u64 = 700;
/// The longest time for which a node is paused. It is long enough for the node's peers to drop their links to it.
const LONGEST_PAUSE_MS: u64 = 3_000;

fn check_committed_once(clusters: u16, nodes: u16) {
    let network = Testnet::start(clusters, nodes);
    network.commit(0, &batch("counter"));
    let batches: Vec<_> = (0..network.len())
        .map(|index| signed(&[inc("counter", 1).with_nonce(network.name(index))]))
        .collect();
    let ids: Vec<String> = batches.iter().map(|batch| batch.header_signature.clone()).collect();
    for (index, batch) in batches.iter().enumerate() {
        network.client(index).submit(std::slice::from_ref(batch));
    }
    network.wait_committed(&ids);
    let refused = signed(&[dec("never", 1)]);
    network.client(0).submit(std::slice::from_ref(&refused));
    for index in 0..network.len() {
        let client = network.client(index);
        assert!(matches!(client.outcome(&refused.header_signature), Outcome::Invalid { .. }), "{index}");
        // Submit every batch again to every node, all in one list.
        client.submit(&batches);
    }
    network.commit(network.len() - 1, &batch("afterwards"));

    let head = network.wait_same_head();
    for index in 0..network.len() {
        let found = network.client(index).get("/transactions?limit=1000");
        let found = found["data"].as_array().unwrap();
        let distinct: BTreeSet<String> = found.iter().map(|it| it["header_signature"].to_string()).collect();
        assert_eq!(distinct.len(), found.len(), "{}", network.name(index));
        let nonces = |name: &String| found.iter().filter(|it| it["header"]["nonce"] == **name).count();
        for other in 0..network.len() {
            assert_eq!(nonces(&network.name(other)), 1, "{} at {head:?}", network.name(other));
        }
    }
    check_stopped(network);
}

#[test]
fn a_batch_submitted_to_any_of_four_nodes_commits_once_on_all() {
    check_committed_once(1, 4);
}

/// Causes one failure: kills a node, or pauses the leader.
fn trouble(network: &mut Testnet, random: &mut Random) {
    let moment = |random: &mut Random, longest| Duration::from_millis(random.below(0..longest));
    // Sleep for a random time, so that the failure strikes at an arbitrary moment.
    std::thread::sleep(moment(random, LONGEST_PEACE_MS));
    let index = usize::try_from(random.below(0..network.len() as u64)).unwrap();
    match random.below(0..3) {
        0 => {
            let leader = network.leader(index);
            network.pause(leader);
            std::thread::sleep(moment(random, LONGEST_PAUSE_MS));
            network.resume(leader);
        }
        1 => {
            network.kill(index);
            network.start_node(index);
        }
        _ => {
            network.kill(index);
            std::thread::sleep(moment(random, LONGEST_PAUSE_MS));
            network.start_node(index);
        }
    }
}

#[test]
#[ignore = "slow"]
fn no_outcome_is_lost_or_changed_by_kills_and_pauses_under_load() {
    let mut random = Random::from_env();
    let mut network = Testnet::start(2, 4);
    let crowd = Crowd::of(&network);
    let mut choices = random.fork();
    let rounds = number_from_env("DGT_NETWORK_KILLS", 4_u64);
    crowd.submit_during(&mut random, || (0..rounds).for_each(|_| trouble(&mut network, &mut choices)));
    network.wait_ready();
    let head = network.wait_same_head();
    eprintln!("{rounds} rounds, {:?}, height {}", crowd.check(), head.height);
    network.commit_until_all_vote("after");
    check_stopped(network);
}

/// Checks that the recovered nodes vote. Pauses the nodes in `paused`, so that a quorum needs the recovered nodes, and
/// then commits a batch.
fn check_needed(network: &Testnet, paused: &[usize], name: &str) {
    paused.iter().for_each(|index| network.pause(*index));
    let batch = batch(name);
    let client = network.client((0..network.len()).find(|index| !paused.contains(index)).unwrap());
    client.commit(&batch);
    paused.iter().for_each(|index| network.resume(*index));
    network.wait_committed(&[batch.header_signature]);
}

#[test]
#[ignore = "slow"]
fn a_node_restored_from_an_older_copy_syncs_and_votes_again() {
    let mut network = Testnet::start(1, 4);
    network.commit(0, &batch("before the copy"));
    network.stop(1);
    let copy = network.home(1).scratch("older");
    copy_files(&network.home(1).data(), &copy);
    network.start_node(1);
    for number in 0..10 {
        network.commit(number % 4, &batch(&format!("forgotten {number}")));
    }
    network.stop(1);
    for name in lmdb::FILES {
        lmdb::remove(&network.home(1).file(name));
    }
    copy_files(&copy, &network.home(1).data());
    network.start_node(1);
    let height = network.client(0).head().height;
    network.wait_height(1, height);
    network.commit_until_all_vote("with all");
    check_needed(&network, &[3], "needs the forgetful");
    check_stopped(network);
}

#[test]
#[ignore = "slow"]
fn without_a_quorum_nodes_refuse_batches_and_answer_reads() {
    let mut network = Testnet::start(1, 4);
    network.commit(0, &batch("before"));
    network.stop(3);
    network.commit(0, &batch("with three"));
    network.stop(2);
    let height = network.client(0).head().height;
    let never = batch("refused");
    for index in [0, 1] {
        let client = network.client(index);
        let ready = client.wait_refusal("");
        let refused = client.try_submit(std::slice::from_ref(&never)).unwrap();
        assert_eq!(refused.status, 503, "{refused:?}");
        [ready, refused.text].iter().for_each(|text| assert_says_all(text, &["2 of 4", "3"]));
        assert_eq!(client.head().height, height);
        assert_eq!(client.try_get("/healthz").unwrap().status, 200);
    }
    network.start_node(2);
    network.wait_ready();
    network.commit(1, &batch("with three again"));
    let outcomes = network.client(0).try_outcomes(&[never.header_signature], 0).unwrap();
    assert_eq!(outcomes, [Outcome::Unknown]);
    network.start_node(3);
    network.wait_ready();
    check_stopped(network);
}

/// Adds records to a stopped node's vote store, runs `check`, then removes the records. Returns whether the check
/// failed.
fn fails_with(network: &Testnet, records: &[Record], check: impl FnOnce()) -> bool {
    let write = |changes: Vec<Change>| {
        let changes: Vec<_> = changes.iter().map(|change| (change.key(), change.value())).collect();
        network.consensus_file(0).write(&changes).unwrap();
    };
    write(records.iter().cloned().map(Change::Put).collect());
    let failed = catch_unwind(AssertUnwindSafe(check)).is_err();
    write(records.iter().map(|record| Change::Delete(record.key())).collect());
    failed
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_checks_of_stopped_networks_detect_violations() {
    let mut network = Testnet::start(1, 4);
    network.commit(0, &batch("before"));
    network.wait_same_head();
    network.stop_all();
    let older = network.home(0).scratch("older");
    copy_files(&network.home(0).data(), &older);
    network.check_votes();

    let candidate = Candidate { view: 900, height: 900, block: BlockId([9; 64]) };
    let signer = ValidatorId { cluster: 0, node: 0 };
    let vote = |statement| Record::Voted {
        epoch: 0,
        vote: Vote { signer, statement, signature: Signature([0; 64]) },
    };
    let both = [vote(Statement::Finalize(candidate)), vote(Statement::Nullify { from_view: 900, view: 900 })];
    assert!(fails_with(&network, &both, || network.check_votes()), "conflicting votes were not detected");
    let finalized = |height, block| {
        let certified = Certified::Finalization(Candidate { block: BlockId([block; 64]), ..candidate });
        Record::FinalizedAt { height, certificate: Certificate::new(0, certified, []).unwrap() }
    };
    let one = [finalized(899, 9)];
    assert!(
        !fails_with(&network, &one, || network.check_votes()),
        "a single final block must not be reported as a conflict"
    );
    let two = [finalized(899, 9), finalized(900, 8)];
    assert!(fails_with(&network, &two, || network.check_votes()), "conflicting blocks were not detected");
    network.check_votes();

    network.start_all();
    network.wait_ready();
    network.commit(0, &batch("after"));
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    copy_files(&older, &network.home(0).data());
    let differ = catch_unwind(AssertUnwindSafe(|| network.check_same_files())).is_err();
    assert!(differ, "the check did not detect that the nodes' files differ");
}

mod long {
    use tests::membership::ADMIN;
    use tests::wait::until;

    use super::*;

    /// The arbitrators of the newest view that has begun, as node 15 sees them. That node is no delegate.
    fn arbitrators(network: &Testnet) -> Vec<usize> {
        let views = network.client(15).get("/views?limit=1");
        let named = views["data"][0]["arbitrators"].as_array().cloned().unwrap_or_default();
        (0..network.len()).filter(|index| named.contains(&network.name(*index).into())).collect()
    }

    fn counted(network: &Testnet, metric: &str) -> f64 {
        network.running().into_iter().map(|index| network.client(index).metric(metric)).sum()
    }

    #[test]
    #[ignore = "timed"]
    fn four_clusters_keep_committing_while_their_arbitrators_are_killed() {
        let mut random = Random::from_env();
        let mut network = Testnet::start(4, 4);
        let crowd = Crowd::of(&network);
        crowd.submit_during(&mut random, || {
            for round in 0..number_from_env("DGT_NETWORK_KILLS", 6_u64).div_ceil(6) {
                let victims = until(
                    "an arbitrator in each cluster",
                    || arbitrators(&network),
                    |found| found.len() == 4,
                );
                assert!(victims.iter().all(|index| index % 4 < 2), "only delegates arbitrate: {victims:?}");
                victims.iter().for_each(|index| drop(network.kill(*index)));
                (0..3).for_each(|number| network.client(15).commit(&batch(&format!("{round} {number}"))));
                network.start_all();
                network.wait_linked();
            }
        });
        network.wait_same_head();
        eprintln!("{:?}", crowd.check());
        assert!(
            counted(&network, "dgt_relay_sections_total") > 0.0
                && counted(&network, "dgt_relay_fallbacks_total") > 0.0
        );

        let route = |way: &str| format!("dgt proposal create dgt.consensus.routing={way} {ADMIN}");
        network.user().refused(&route("relayed"), "must be auto, direct or relay");
        network.user().ok(&route("direct"));
        (0..3).for_each(|number| network.commit(0, &batch(&format!("direct {number}"))));
        assert_eq!(arbitrators(&network), [0; 0]);
        check_stopped(network);
    }

    #[test]
    #[ignore = "slow"]
    fn a_node_with_an_emptied_data_folder_fetches_all_blocks() {
        let blocks = number_from_env("DGT_SYNC_BLOCKS", 300_u64);
        let mut network = Testnet::start(1, 4);
        let made = Instant::now();
        while network.client(0).head().height < blocks {
            // Commit the batches one at a time, so that each gets its own block.
            for number in 0..50 {
                let name = format!("{number} after {}", network.client(0).head().height);
                network.client(number % 4).commit(&batch(&name));
            }
        }
        let made = made.elapsed();
        network.wipe(2);
        let late = batch("while it was away");
        network.commit(0, &late);
        let fetched = Instant::now();
        network.start_node(2);
        network.wait_committed(&[late.header_signature]);
        eprintln!("at least {blocks} blocks: built in {made:.1?}, fetched in {:.1?}", fetched.elapsed());
        network.commit_until_all_vote("with all");
        check_needed(&network, &[0], "needs the empty one");
        check_stopped(network);
    }

    #[test]
    #[ignore = "timed"]
    fn a_batch_submitted_to_any_node_commits_once_in_two_clusters() {
        check_committed_once(2, 4);
    }

    #[test]
    #[ignore = "slow"]
    fn killed_nodes_vote_again_after_a_restart() {
        let mut network = Testnet::start(2, 4);
        network.commit(0, &batch("before"));
        // There are four cases: kill one node, one node per cluster, a whole cluster, or all nodes. After the restart, some
        // nodes are paused, so that no quorum can form without the restarted nodes.
        let all: Vec<usize> = (0..network.len()).collect();
        for (name, killed, paused) in [
            ("one", vec![1], vec![2, 5]),
            ("pair", vec![3, 6], vec![0, 7]),
            ("cluster", network.cluster(1), vec![1]),
            ("all", all, vec![2, 5]),
        ] {
            killed.iter().for_each(|index| drop(network.kill(*index)));
            if killed.len() <= 2 {
                let running = network.running();
                network.commit(running[0], &batch(&format!("without {}", killed.len())));
            }
            network.start_all();
            network.wait_ready();
            network.commit_until_all_vote(name);
            check_needed(&network, &paused, &format!("needs {name}"));
        }
        check_stopped(network);
    }
}
