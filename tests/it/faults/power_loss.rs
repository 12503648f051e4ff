//! Power losses. The test records every write and sync of a real node. From the recording it builds disk images that
//! could result from a power loss during a sync. A node must recover from each image without losing a batch that was
//! reported as committed.
//!
//! `DGT_POWER_LOSS=all` simulates 20 random power losses at every sync; `DGT_POWER_LOSS=E,N` simulates N losses at
//! every E-th sync (default `10,3`). `DGT_SEED` reproduces the random choices but not the recorded run, so on failure
//! the test keeps the disk image and prints its path.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Instant;

use ledger::store::FileName;
use ledger_types::BatchId;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tempfile::TempDir;
use tests::client::{Client, Outcome};
use tests::faults::disk::{Disk, Found, Kept};
use tests::faults::outcome::Network;
use tests::faults::recorder;
use tests::faults::recording::{self, Event};
use tests::load::{Load, batch};
use tests::node::{Home, Start};
use tests::pairs::{self, Layout};
use tests::random::Random;
use tests::workspace;

/// Several clients submit at the same time, so that the processing of consecutive blocks overlaps.
const CLIENTS: usize = 3;
/// The number of disk images that are also checked by starting the real binary on them.
const STARTS: usize = 4;

/// How many power losses to simulate. The test picks one sync out of `every`, and simulates `choices` random power
/// losses during each sync that it picks.
struct Extent {
    every: usize,
    choices: usize,
}

impl Extent {
    fn from_env() -> Self {
        let text = std::env::var("DGT_POWER_LOSS").unwrap_or_else(|_| "10,3".to_owned());
        if text == "all" {
            return Self { every: 1, choices: 20 };
        }
        let numbers = text.split_once(',').and_then(|(e, n)| Some((e.parse().ok()?, n.parse().ok()?)));
        let (every, choices) =
            numbers.unwrap_or_else(|| panic!("DGT_POWER_LOSS={text} must be `all` or `E,N`"));
        Self { every, choices }
    }
}

/// The height at which the recording ends. It is low for `PairPerMib`: that case only needs the node to start a new
/// pair of files, and it simulates power losses at every sync.
fn blocks(layout: Layout) -> u64 {
    if layout == Layout::OnePair { 100 } else { 4 }
}

/// Submits batches until the head reaches height `blocks`. Returns the ids of the batches reported as committed.
fn submit(client: &Client, mut load: Load, blocks: u64) -> BTreeSet<String> {
    let mut committed = BTreeSet::new();
    while client.head().height < blocks {
        let batch: proto::Batch = load.next_batch();
        if client.decide(&batch) == Outcome::Committed {
            committed.insert(batch.header_signature);
        }
    }
    committed
}

/// Records the disk activity of a node that already has a chain. Returns the initial disk, the recorded events, and the
/// node's folder afterwards.
fn recorded_run(layout: Layout, random: &mut Random) -> (Disk, Vec<Event>, Home) {
    let home = layout.new_home();
    let node = home.start();
    node.client().commit(&batch("past"));
    if layout == Layout::PairPerMib {
        node.client().commit(&pairs::filling("full"));
    }
    node.stop();
    let before = Disk::of(&home.path());
    let log = home.scratch("recording");
    let node = Start::under(&home, &recorder(&log)).serve();
    let reported: BTreeSet<String> = std::thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|number| {
                let load = Load::new(Curve::Ed25519, &format!("client{number}"), random.fork());
                let client = node.client().clone();
                scope.spawn(move || submit(&client, load, blocks(layout)))
            })
            .collect();
        clients.into_iter().flat_map(|client| client.join().unwrap()).collect()
    });
    node.stop();
    let events = recording::read(&log);
    assert_eq!(reported_in(&events), reported, "the recording must contain every reported commit");
    (before, events, home)
}

fn reported_in(events: &[Event]) -> BTreeSet<String> {
    let reported = events.iter().filter_map(|event| match event {
        Event::Committed(ids) => Some(ids),
        _ => None,
    });
    reported.flatten().cloned().collect()
}

/// Creates a temporary folder, in memory if possible, since syncs need not be durable here.
fn scratch() -> TempDir {
    let memory = Path::new("/dev/shm");
    let within = if memory.is_dir() { memory.to_owned() } else { std::env::temp_dir() };
    TempDir::with_prefix_in("dgt-power-", within).unwrap()
}

fn write_found(found: &Found, home: &Path) {
    let data = home.join("data");
    for name in FileName::all_in(&data).unwrap() {
        name.remove_from(&data).unwrap();
    }
    for (name, bytes) in &found.files {
        std::fs::write(name.path_in(&data), bytes).unwrap();
    }
    std::fs::write(home.join("keys/vote-generation"), &found.generation).unwrap();
}

/// A new node folder with the keys and settings of `from` and the files in `found`.
fn home_with(found: &Found, from: &Home) -> Home {
    let home = Home::new();
    for folder in ["data", "keys", "etc"] {
        std::fs::create_dir_all(home.path().join(folder)).unwrap();
    }
    for folder in ["keys", "etc"] {
        for entry in std::fs::read_dir(from.path().join(folder)).unwrap() {
            let entry = entry.unwrap();
            std::fs::copy(entry.path(), home.path().join(folder).join(entry.file_name())).unwrap();
        }
    }
    write_found(found, &home.path());
    // The node would take the image for an old copy. Unlike --trust-vote-store, this mark leaves the rollback guard on.
    std::fs::write(home.path().join("keys/test-network"), "").unwrap();
    home
}

/// Saves the files for debugging after a node has failed to recover from them.
fn keep(found: &Found) -> PathBuf {
    let kept = workspace::cache_dir().join("power-loss-failed");
    std::fs::create_dir_all(kept.join("data")).unwrap();
    std::fs::create_dir_all(kept.join("keys")).unwrap();
    write_found(found, &kept);
    kept
}

/// Checks that the binary starts, still reports every committed batch, and commits a new one. Then checks the node's
/// files with `dgt verify`.
fn check_start(home: &Home, reported: &BTreeSet<String>) {
    let node = home.start();
    let ids: Vec<String> = reported.iter().cloned().collect();
    let outcomes = if ids.is_empty() { Vec::new() } else { node.client().try_outcomes(&ids, 0).unwrap() };
    assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Committed), "{outcomes:?}");
    node.client().commit(&batch("after"));
    node.stop();
    home.on_folder("verify").ok();
}

#[test]
fn a_power_loss_at_any_sync_loses_no_committed_batch() {
    check_power_losses(Layout::OnePair);
}

fn check_power_losses(layout: Layout) {
    let mut extent = Extent::from_env();
    if layout == Layout::PairPerMib {
        extent.every = 1;
    }
    let mut random = Random::from_env();
    let (mut disk, events, home) = recorded_run(layout, &mut random);
    assert_eq!(pairs::count(&home) > 1, layout == Layout::PairPerMib);
    let network = Network::of(&home.path());
    let folder = scratch();
    for name in ["data", "keys"] {
        std::fs::create_dir(folder.path().join(name)).unwrap();
    }
    let syncs = events.iter().filter(|event| event.is_sync()).count();
    let started = Instant::now();
    let mut sync = 0;
    let mut outcomes = 0;
    let mut lossy = 0;
    let mut reported: Vec<BatchId> = Vec::new();
    let first = random.index(extent.every);
    let starts: BTreeSet<usize> = (0..STARTS).map(|_| random.index(syncs / extent.every)).collect();
    for (position, event) in events.iter().enumerate() {
        if event.is_sync() {
            if sync % extent.every == first {
                for choice in 0..extent.choices {
                    let kept = Kept::choose(choice, &mut random);
                    let found = disk.after_loss_during(event, kept, &mut random);
                    write_found(&found, folder.path());
                    let checked = network.check(&folder.path().join("data"), &found.generation, &reported);
                    if let Err(reason) = checked {
                        let kept_at = keep(&found);
                        panic!(
                            "power loss during sync {sync} of {syncs} (record {position}), choice {choice} \
                             ({kept:?}): {reason}; the files are kept in {}",
                            kept_at.display()
                        );
                    }
                    outcomes += 1;
                    lossy += usize::from(found != disk.everything());
                    if choice + 1 == extent.choices && starts.contains(&(sync / extent.every)) {
                        check_start(&home_with(&found, &home), &reported_in(&events[..position]));
                    }
                }
            }
            sync += 1;
        }
        if let Event::Committed(ids) = event {
            reported.extend(ids.iter().map(|id| id.parse::<BatchId>().unwrap()));
        }
        disk.apply(event);
    }
    let after = Disk::of(&home.path());
    assert_eq!(
        disk.everything().files,
        after.everything().files,
        "the recording must reproduce the final files"
    );
    eprintln!(
        "{} blocks, {} batches reported as committed, {} writes, {syncs} syncs: \
         checked {outcomes} disk images, {lossy} of them with lost writes, in {:.0} s",
        blocks(layout),
        reported.len(),
        events.iter().filter(|event| matches!(event, Event::Write { .. })).count(),
        started.elapsed().as_secs_f64()
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_power_loss_while_a_pair_begins_loses_no_committed_batch() {
        check_power_losses(Layout::PairPerMib);
    }
}
