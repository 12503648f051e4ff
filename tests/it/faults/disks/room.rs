//! A node that runs out of space stops voting and reports the reason, but still serves reads. Once space has been
//! freed, the node votes again.

use ledger::store::{Durability, File, FileOptions, Writer};
use ledger_types::proto::client as proto;
use tests::client::{Client, Outcome};
use tests::faults::mount::Mount;
use tests::faults::{Action, Operation, Rule};
use tests::lmdb::{BLOCK, CONSENSUS, FILES, IDS, MERKLE, RECEIPTS};
use tests::load::{batch, set, signed};
use tests::node::{Home, Start};
use tests::pairs::{self, Layout};
use tests::stopped;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::{until, wait_for_file};

use crate::faults::disks::{Rig, check_committed, check_only_reads};

#[test]
fn a_node_stops_writing_on_a_full_disk_and_continues_after_a_restart_with_space() {
    check_failed_writes(Rig::new(), BLOCK, RECEIPTS);
}

#[test]
#[ignore = "slow"]
fn a_node_with_a_closed_pair_stops_writing_on_a_full_disk_and_continues_after_a_restart() {
    let rig = Rig::new();
    pairs::close_at_every_mib(&rig.home);
    let node = rig.start();
    node.client().commit(&pairs::filling("full"));
    node.stop();
    check_failed_writes(rig, "block-02.lmdb", "txn-receipts-02.lmdb");
}

/// `block` and `receipts` name the files of the newest pair.
fn check_failed_writes(mut rig: Rig, block: &'static str, receipts: &'static str) {
    let cases = [
        (CONSENSUS, Operation::Write, Action::Full, "No space left"),
        (CONSENSUS, Operation::Sync, Action::Full, "No space left"),
        (CONSENSUS, Operation::Write, Action::OverQuota, "quota"),
        (block, Operation::Write, Action::Full, "No space left"),
        (receipts, Operation::Write, Action::Full, "No space left"),
        (MERKLE, Operation::Write, Action::OverQuota, "quota"),
    ];
    for (number, (file, operation, action, words)) in cases.into_iter().enumerate() {
        let node = rig.start();
        rig.commit(&node, &format!("before {number}"));
        let rules = [Rule::new(file, operation, action)];
        let undecided = rig.break_under_batch(&node, &rules, &format!("amid {number}"));
        check_only_reads(node, &rig.committed, &[file, words]);
        rig.check_recovered(&undecided, &format!("after {number}"));
    }
}

#[test]
#[ignore = "needs root"]
fn a_node_notices_a_full_disk_before_it_damages_a_store() {
    check_full_disk(Layout::OnePair);
}

#[test]
#[ignore = "needs root"]
fn a_node_with_a_closed_pair_notices_a_full_disk_before_it_damages_a_store() {
    check_full_disk(Layout::PairPerMib);
}

fn check_full_disk(layout: Layout) {
    let home = Home::new();
    // A batch of 1 MB is admitted only with 114 MiB free.
    let disk = Mount::over(&home.path(), &["-t", "tmpfs", "-o", "size=144m", "dgt-test"]);
    if layout == Layout::PairPerMib {
        pairs::close_at_every_mib(&home);
    }
    let node = home.start();
    node.client().commit(&pairs::filling("full"));
    let first = batch("first");
    node.client().commit(&first);
    let committed = [first.header_signature];
    if layout == Layout::PairPerMib {
        // Wait until the closed pair's filter files have been written. This happens in the background and uses
        // temporary files. Removing a temporary file after the test has filled the disk would free up space.
        ["block-01.filter", "txn-receipts-01.filter"].iter().for_each(|name| wait_for_file(&home.file(name)));
    }
    disk.fill_but(0);
    // The node either refuses the batch, or accepts it but never commits it. If it measured the disk while that was
    // filling up, the reserve for governance applies for a moment.
    let amid = batch("amid");
    let post = || node.client().try_submit(std::slice::from_ref(&amid)).map(|answer| answer.status);
    let _ = until("no reserve is left", post, |status| !matches!(status, Ok(429)));
    check_only_reads(node, &committed, &[".lmdb", "must stay free"]);
    // Lock files need space too, and the last page can go to any of them.
    for pages in 0..12 {
        disk.fill_but(pages);
        let refusal = home.refusal();
        assert!(refusal.contains("must stay free") || refusal.contains("No space left"), "{refusal}");
    }

    disk.make_room();
    let node = home.start();
    check_committed(node.client(), &committed);
    node.client().commit(&amid);
    node.stop();
    home.on_folder("verify").ok();
    assert!(FILES.iter().all(|file| home.file(file).exists()));
    drop(disk);
}

#[test]
#[ignore = "needs root"]
fn a_validator_resumes_by_itself_once_its_disk_has_room() {
    let mut network = Testnet::create(1, 4);
    let disk = Mount::large_disk(&network.home(3).data());
    network.start_all();
    network.wait_linked();
    let mut batches = (0..).map(|number| batch(&format!("write {number}")));
    // The second round shows that a node that has resumed can do so again.
    for _ in 0..2 {
        disk.shrink();
        // A node notices a full disk when it writes.
        let write = || {
            network.client(0).commit(&batches.next().unwrap());
            network.status(3)["fault"].to_string()
        };
        until("the node has stopped", write, |fault| fault.contains("must stay free"));
        disk.grow();
        // The restart closes the node's connections.
        let is_ready = || network.client(3).try_get("/readyz").is_ok_and(|answer| answer.status == 200);
        until("the node is ready", is_ready, |is_ready| *is_ready);
    }
    // From here on, the quorum needs the resumed node's vote. Until it has reported its space, posts are refused.
    network.stop(2);
    let last = batch("last");
    let post = || network.client(0).try_submit(std::slice::from_ref(&last)).map(|answer| answer.status);
    let _ = until("the batch is accepted", post, |status| matches!(status, Ok(202)));
    network.client(0).commit(&last);
    network.stop(3);
    network.home(3).on_folder("verify").ok();
    network.kill_all();
}

#[test]
#[ignore = "needs root"]
fn a_disk_that_fills_up_during_a_write_is_reported_as_full() {
    let home = Home::new();
    let disk = Mount::small_disk(&home.path());
    let options = FileOptions { durability: Durability::EveryCommit, map_bytes: 1 << 27, must_exist: false };
    let file = File::open(&home.path().join("some.lmdb"), options).unwrap();
    // LMDB writes several pages in one system call. If only some of them fit, the result is a short write, not an
    // error.
    for pages in [0, 1, 5, 40] {
        let mut writer = file.write().unwrap();
        (0..500u32).for_each(|key| writer.put(&key.to_be_bytes(), &[pages as u8; 3_000]).unwrap());
        disk.fill_but(pages);
        let error = writer.commit().unwrap_err();
        assert!(error.is_out_of_space(), "{pages} pages left: {error}");
        disk.make_room();
        assert!(file.read().unwrap().is_empty().unwrap());
    }
    // A transaction larger than the free space fails before anything is written.
    let mut writer = file.write().unwrap();
    (0..100u32).for_each(|key| writer.put(&key.to_be_bytes(), &vec![1; 1 << 20]).unwrap());
    let error = writer.commit().unwrap_err().to_string();
    assert_says(&error, "must stay free");
    let mut writer = file.write().unwrap();
    writer.put(b"key", b"value").unwrap();
    writer.commit().unwrap();
}

/// The sizes of the memory maps in bytes. The vote store is left out, since its free pages delay the growth of its map.
fn map_sizes_without_vote_store(client: &Client) -> Vec<f64> {
    let metrics = client.metrics();
    let is_one = |line: &&str| line.starts_with("dgt_store_map_bytes{") && !line.contains(CONSENSUS);
    let lines = metrics.lines().filter(is_one);
    lines.map(|line| line.rsplit(' ').next().unwrap().parse().unwrap()).collect()
}

/// An endless series of batches, each of which sets 50 new intkey names.
fn load() -> impl Iterator<Item = proto::Batch> {
    (0..).map(|number: u32| {
        let sets: Vec<_> = (0..50).map(|index| set(&format!("load{number}-{index}"), 1)).collect();
        signed(&sets)
    })
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn memory_maps_grow_repeatedly_under_load() {
        let (home, _) = stopped::node();
        // Give each file the smallest possible LMDB map size. `dgt load` takes that size from the dump.
        for name in FILES.into_iter().chain([IDS]) {
            let file = home.file(name);
            home.user().ok(&format!("dgt dump {file:?} | sed 's/^mapsize=.*/mapsize=1048576/' > dump"));
            home.user().ok(&format!("dgt load {file:?} --from dump --replace"));
        }
        let node = home.start();
        let before = map_sizes_without_vote_store(node.client());
        assert!(before.len() == 4 && before.iter().all(|bytes| *bytes <= 2.0 * 1_048_576.0), "{before:?}");
        let mut load = load();
        while map_sizes_without_vote_store(node.client()).iter().any(|bytes| *bytes < 8.0 * 1_048_576.0) {
            let batches: Vec<_> = load.by_ref().take(20).collect();
            node.client().submit(&batches);
            let ids: Vec<String> = batches.iter().map(|batch| batch.header_signature.clone()).collect();
            let outcomes = node.client().try_outcomes(&ids, 60).unwrap();
            assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Committed), "{outcomes:?}");
        }
        node.stop();
        home.on_folder("verify").ok();
    }

    #[test]
    #[ignore = "slow"]
    fn map_gib_1_limits_each_file_to_1_gib() {
        const GIB: usize = 1 << 30;
        let (home, _) = stopped::node();
        let (node, first) = (home.start(), batch("first"));
        node.client().commit(&first);
        node.stop();
        // Pad the block file with records that are never read, until it is 2 MiB short of 1 GiB. Keep its map smaller than
        // 1 GiB, so that the node has to grow the map to the limit.
        let fillers: Vec<_> = (0..16u8).map(|number| [0xf0, number]).collect();
        let change = |map_bytes, change: &dyn Fn(&mut Writer<'_>, &[u8])| {
            let options = FileOptions { durability: Durability::OnlySync, map_bytes, must_exist: true };
            let file = File::open(&home.file(BLOCK), options).unwrap();
            for filler in &fillers {
                let mut writer = file.write().unwrap();
                change(&mut writer, filler);
                writer.commit().unwrap();
            }
            file.sync().unwrap();
        };
        let value = vec![7; GIB / fillers.len() - (1 << 17) - 4096];
        change(GIB - (1 << 20), &|writer, filler| writer.put(filler, &value).unwrap());

        let node = Start::new(&home).arg("--map-gib").arg("1").serve();
        node.client().wait_for("/status", "disk_reserve");
        let refused = node.client().try_submit(&[batch("second")]).unwrap();
        assert!(refused.status == 429 && refused.text.contains("--map-gib"), "{refused:?}");
        // Governance may use the rest of the map, which holds far fewer than 200 of these proposals.
        let (key, value) = (home.path().join("keys/admin.priv"), "x".repeat(60_000));
        let propose = |number| format!("dgt proposal create pad.n{number}={value} --key {key:?}");
        assert!((0..200).any(|number| node.user().run(&propose(number)).stderr.contains("the map of")));
        assert_eq!(map_sizes_without_vote_store(node.client()).into_iter().fold(0.0, f64::max), GIB as f64);
        let committed = [first.header_signature];
        check_only_reads(node, &committed, &[BLOCK, "the map of 1073741824 bytes is full", "--map-gib"]);
        assert!(home.file(BLOCK).metadata().unwrap().len() <= GIB as u64);

        let node = home.start();
        check_committed(node.client(), &committed);
        node.client().commit(&batch("second"));
        assert!(map_sizes_without_vote_store(node.client()).into_iter().any(|bytes| bytes > GIB as f64));
        node.stop();
        change(0, &|writer, filler| assert!(writer.delete(filler).unwrap()));
        home.on_folder("verify").ok();
    }
}
