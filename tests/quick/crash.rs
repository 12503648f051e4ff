//! Kills a node under load. Checks that no outcome reported to a client is lost, and that the files stay consistent.
//!
//! `DGT_KILLS` sets the number of kills (default 10). `DGT_SEED` reproduces a run's random choices.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use ledger_types::signature::Curve;
use tests::client::{Client, Outcome};
use tests::lmdb::{self, BLOCK, CONSENSUS, MERKLE, RECEIPTS};
use tests::load::{Load, batch};
use tests::measure::number_from_env;
use tests::node::{Home, Start, copy_files};
use tests::pairs::{self, Layout};
use tests::random::Random;
use tests::wait::wait;

const CLIENTS: usize = 4;
/// The node is killed after a random delay of at most this many microseconds.
const LONGEST_LIFE_US: u64 = 400_000;

/// Submits batches until the node is killed. Sends each outcome to `decided` as soon as it is known.
fn submit_until_gone(
    client: &Client,
    load: &mut Load,
    killed: &AtomicBool,
    decided: &Sender<(String, Outcome)>,
) {
    loop {
        let batches: Vec<_> = (0..3).map(|_| load.next_batch()).collect();
        let ids: Vec<String> = batches.iter().map(|batch| batch.header_signature.clone()).collect();
        let answered = client.try_submit(&batches).and_then(|answer| {
            assert_eq!(answer.status, 202, "{answer:?}");
            client.try_outcomes(&ids, 30)
        });
        match answered {
            Ok(outcomes) => {
                assert!(
                    !outcomes.contains(&Outcome::Unknown),
                    "an accepted batch must not be UNKNOWN: {outcomes:?}"
                );
                ids.into_iter().zip(outcomes).for_each(|decision| decided.send(decision).unwrap());
            }
            Err(error) => {
                assert!(
                    killed.load(Ordering::SeqCst),
                    "the node stopped answering before it was killed: {error}"
                );
                return;
            }
        }
    }
}

/// Kills the node at a random moment under load. Adds the outcomes that clients have seen to `answered`.
fn kill_under_load(
    home: &Home,
    layout: Layout,
    loads: &mut [Load],
    random: &mut Random,
    answered: &mut BTreeMap<String, Outcome>,
) {
    let node = home.start();
    check_answered(node.client(), answered);
    if layout == Layout::PairPerMib {
        // Fill the current pair of files, so that the next block starts a new pair.
        let filling = pairs::filling(&format!("full{}", answered.len()));
        answered.insert(filling.header_signature.clone(), node.client().decide(&filling));
    }
    let killed = AtomicBool::new(false);
    let client = node.client().clone();
    let (sender, decided): (_, Receiver<(String, Outcome)>) = channel();
    std::thread::scope(|scope| {
        for load in loads {
            load.renew();
            let client = client.clone();
            let killed = &killed;
            let sender = sender.clone();
            scope.spawn(move || submit_until_gone(&client, load, killed, &sender));
        }
        // Sleep for a random time, so that the kill comes at an arbitrary moment.
        std::thread::sleep(Duration::from_micros(random.below(0..LONGEST_LIFE_US)));
        killed.store(true, Ordering::SeqCst);
        node.kill();
    });
    drop(sender);
    answered.extend(decided.into_iter().filter(|(_, outcome)| *outcome != Outcome::Pending));
}

/// Checks that the node still reports every outcome that clients have seen.
fn check_answered(client: &Client, answered: &BTreeMap<String, Outcome>) {
    let ids: Vec<String> = answered.keys().cloned().collect();
    for (id, outcome) in ids.iter().zip(client.try_outcomes(&ids, 0).unwrap()) {
        assert_eq!(outcome, answered[id], "batch {id}");
    }
}

#[test]
fn no_outcome_is_lost_by_kills_under_load() {
    check_kills(Layout::OnePair);
}

fn check_kills(layout: Layout) {
    let mut random = Random::from_env();
    let home = layout.new_home();
    let mut loads: Vec<Load> = (0..CLIENTS)
        .map(|number| {
            let curve = if number % 2 == 0 { Curve::Ed25519 } else { Curve::Secp256k1 };
            Load::new(curve, &format!("client{number}"), random.fork())
        })
        .collect();
    let mut answered = BTreeMap::new();
    let kills: u64 = number_from_env("DGT_KILLS", 10);
    for _ in 0..kills {
        kill_under_load(&home, layout, &mut loads, &mut random, &mut answered);
        if random.once_in(3) {
            // Also kill the node during recovery.
            let starting = Start::new(&home).spawn();
            std::thread::sleep(Duration::from_micros(random.below(0..LONGEST_LIFE_US)));
            starting.kill();
        }
    }
    let committed = answered.values().filter(|outcome| **outcome == Outcome::Committed).count();
    eprintln!(
        "{kills} kills, {committed} batches answered COMMITTED, {} INVALID",
        answered.len() - committed
    );
    assert!(committed > 0, "none of the submitted batches was committed");
    assert!(layout == Layout::OnePair || u64::from(pairs::count(&home)) >= kills.min(256));

    let node = home.start();
    check_answered(node.client(), &answered);
    // A block that was proposed before the last kill may become final only now.
    node.client().commit(&batch("settled"));
    let head = node.client().head();
    node.stop();
    home.on_folder("verify").ok();
    check_rebuild(&home, &answered);
    let node = home.start();
    assert_eq!(node.client().head(), head, "re-execution from block 0 must give the same state root");
    node.client().commit(&batch("after"));
    node.stop();
}

/// Checks that a rebuild from block 0 leaves the state and receipt stores with the same records as before.
fn check_rebuild(home: &Home, answered: &BTreeMap<String, Outcome>) {
    let before = home.digests();
    lmdb::remove(&home.file(MERKLE));
    lmdb::remove(&home.file(RECEIPTS));
    let node = Start::new(home).arg("--rebuild").serve();
    check_answered(node.client(), answered);
    node.stop();
    // The comparison excludes the vote store, which changes at every start.
    assert_eq!(home.digests()[..3], before[..3]);
}

/// Simulates the loss of recent writes: the block, receipt and state stores are reverted to an earlier copy, while the
/// vote store stays intact. The node must recover the lost blocks from its vote store.
#[test]
#[ignore = "needs the LMDB tools"]
fn lost_blocks_are_recovered_from_the_vote_store() {
    let home = Home::new();
    home.start().stop();
    let synced = home.scratch("synced");
    copy_files(&home.data(), &synced);
    let (head, batches) = wait("the node is killed before it deletes the block bodies", || {
        let node = home.start();
        let number = node.client().head().height;
        let batches = [1, 2].map(|index| batch(&format!("{number}-{index}")));
        batches.iter().for_each(|batch| node.client().commit(batch));
        let head = node.client().head();
        node.kill();
        // The node deletes a block's body from the vote store once the block is durable. If that happened before the
        // kill, the vote store cannot restore the block, so try again.
        let dump = lmdb::dump(&home.file(CONSENSUS));
        if batches.iter().all(|batch| dump.contains(&batch.header_signature)) {
            return Ok((head, batches));
        }
        home.start().stop();
        copy_files(&home.data(), &synced);
        Err("it has deleted them".to_owned())
    });
    for name in [BLOCK, MERKLE, RECEIPTS] {
        std::fs::copy(synced.join(name), home.file(name)).unwrap();
    }
    let node = home.start();
    assert_eq!(node.client().head(), head);
    for batch in &batches {
        assert_eq!(node.client().outcome(&batch.header_signature), Outcome::Committed);
    }
    node.stop();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn no_outcome_is_lost_by_kills_with_files_that_close_at_every_mib() {
        check_kills(Layout::PairPerMib);
    }
}
