//! The throughput of one node: `cargo bench --bench spine [-- load|state|large|pruned|calibration]`.
//!
//! The release binary runs as a separate process with an empty folder and full durability. All batches are signed
//! before the measurement starts. A few threads post them over REST, each with one request in flight, and every batch
//! must end up COMMITTED. The transactions are counted in the block store afterwards. The machine may be busy, so each
//! run includes a calibration: compare ratios instead of absolute figures.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::path::Path;
use std::time::{Duration, Instant};

use bytes::Bytes;
use ledger::state::{Top, tree};
use ledger::state_file::{self, StateView};
use ledger::store::{Durability, File, FileOptions, pages};
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Address, BlockHeader};
use tests::client::Outcome;
use tests::load::{inc, key, set};
use tests::measure::{CpuTimes, calibrate, per_second};
use tests::node::Home;
use txfamilies::sign_batch;

/// The number of threads that post batches, each with one request in flight.
const POSTERS: usize = 16;
/// The number of transactions in one measurement.
const TRANSACTIONS: usize = 20_000;

fn main() {
    let only: Vec<String> = std::env::args().skip(1).filter(|word| !word.starts_with('-')).collect();
    let wanted = |part: &str| only.is_empty() || only.iter().any(|word| word == part);
    println!("calibration, this run");
    calibrate();
    if wanted("load") {
        println!("one node, closed loop with {POSTERS} requests in flight, durable writes");
        for curve in [Curve::Ed25519, Curve::Secp256k1] {
            for batch_size in [1, 100] {
                load(curve, batch_size);
            }
        }
        alone();
    }
    if wanted("state") {
        println!(
            "state writes (1,000 random keys per block, including Merkle root and LMDB), reads, page check"
        );
        state(&[100_000, 1_000_000]);
    }
    if only.iter().any(|word| word == "large") {
        println!("state writes, reads and page check with ten million keys");
        state(&[10_000_000]);
    }
    if wanted("pruned") {
        println!("state writes, with all but the newest 100 versions pruned");
        pruned();
    }
}

fn load(curve: Curve, batch_size: usize) {
    let transactions = if batch_size == 1 { TRANSACTIONS / 4 } else { TRANSACTIONS };
    let batches: Vec<proto::Batch> =
        (0..transactions / batch_size).map(|batch| signed(curve, batch, batch_size)).collect();
    let home = Home::new();
    let node = home.start();
    let before = CpuTimes::of(node.pid());
    let start = Instant::now();
    let share = batches.len().div_ceil(POSTERS);
    std::thread::scope(|scope| {
        for batches in batches.chunks(share) {
            let client = node.client().clone();
            scope.spawn(move || batches.iter().for_each(|batch| post_until_taken(&client, batch)));
        }
    });
    for ids in batches.chunks(500) {
        let ids: Vec<String> = ids.iter().map(|batch| batch.header_signature.clone()).collect();
        let outcomes = node.client().try_outcomes(&ids, 60).unwrap();
        assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Committed), "{outcomes:?}");
    }
    let seconds = start.elapsed().as_secs_f64();
    let cpu = CpuTimes::of(node.pid()).since(&before);
    node.stop();
    let (blocks, committed) = count(&home.file("block-01.lmdb"));
    assert_eq!(committed as usize, transactions, "wrong number of transactions on the chain");
    let per = |value: f64| value / transactions as f64;
    println!(
        "  {curve:<9} batches of {batch_size:<3} {:>7.0} tx/s  {:>5.0} us CPU/tx  {:>5.0} blocks/s  {:>6.0} B on disk/tx",
        transactions as f64 / seconds,
        per(cpu.total() * 1e6),
        blocks as f64 / seconds,
        per(disk_bytes(&home) as f64),
    );
    println!("            CPU by thread, us/tx: {}", cpu.table(transactions as u64));
}

fn signed(curve: Curve, batch: usize, size: usize) -> proto::Batch {
    let transactions: Vec<_> = (0..size)
        .map(|index| set(&format!("{batch}-{index}"), 1).with_nonce(format!("{batch}-{index}")))
        .collect();
    sign_batch(&key(curve, "load"), &transactions)
}

fn post_until_taken(client: &tests::client::Client, batch: &proto::Batch) {
    loop {
        match client.try_submit(std::slice::from_ref(batch)).unwrap().status {
            202 => return,
            // The pool is full, so back off. This status request returns once the node has decided some batches, or
            // after a second.
            429 => _ = client.try_outcomes(&["0".repeat(128)], 1),
            status => panic!("status {status}"),
        }
    }
}

/// Measures one client that sends one batch at a time.
fn alone() {
    let home = Home::new();
    let node = home.start();
    let key = key(Curve::Ed25519, "alone");
    node.client().commit(&sign_batch(&key, &[set("alone", 1)]));
    let mut times: Vec<Duration> = (0..300)
        .map(|number| {
            let batch = sign_batch(&key, &[inc("alone", 1).with_nonce(number.to_string())]);
            let start = Instant::now();
            node.client().commit(&batch);
            start.elapsed()
        })
        .collect();
    times.sort();
    let at = |share: usize| times[times.len() * share / 100].as_secs_f64() * 1e3;
    println!("  one transaction at a time, POST to COMMITTED: p50 {:.1} ms, p99 {:.1} ms", at(50), at(99));
    node.stop();
}

/// Counts the blocks and transactions on the chain of a stopped node, excluding block 0.
fn count(block_file: &Path) -> (u64, u64) {
    let file = open(block_file, Durability::EveryCommit);
    let mut blocks = 0;
    let mut transactions = 0;
    file.read()
        .unwrap()
        .for_each(&[0x02], |_, record| {
            let body = Bytes::copy_from_slice(&record[64..]);
            let header = ledger_types::codec::Decoder::new(body).bytes("header").unwrap();
            let header = BlockHeader::decode(header).unwrap();
            if header.height > 0 {
                transactions += u64::from(header.receipt_count);
                blocks += 1;
            }
            Ok::<_, ledger::store::StoreError>(())
        })
        .unwrap();
    drop(file);
    (blocks, transactions)
}

fn disk_bytes(home: &Home) -> u64 {
    tests::lmdb::FILES.iter().map(|name| std::fs::metadata(home.file(name)).unwrap().len()).sum()
}

fn open(path: &Path, durability: Durability) -> File {
    File::open(path, FileOptions { durability, map_bytes: 16 << 30, must_exist: false }).unwrap()
}

/// Measures how long it takes to verify a file's pages and checksums.
fn check(path: &Path) {
    let start = Instant::now();
    let megabytes = std::fs::metadata(path).unwrap().len() as f64 / 1e6;
    let found = pages::check(path, &mut |_| {}).unwrap();
    let rate = megabytes / start.elapsed().as_secs_f64();
    println!("  {} records, {megabytes:.0} MB of pages checked at {rate:.0} MB/s", found.entries);
}

const BLOCK: usize = 1_000;
const MEASURED_BLOCKS: usize = 100;
/// The number of measurements per state size. The median is reported, because the speed of a virtual machine varies.
const SPANS: usize = 7;

/// A state store that the benchmark writes to in the same way as the ledger does.
struct StateFile {
    file: File,
    top: Top,
    /// The number of the next state version.
    version: u64,
    /// The number of versions to keep. `None` for all.
    keep: Option<NonZeroU64>,
}

impl StateFile {
    fn new(folder: &Path, keep: Option<NonZeroU64>) -> Self {
        let file = open(&folder.join("state.lmdb"), Durability::UntilSync);
        let mut writer = file.write().unwrap();
        // Write the state file's meta record. Without this record, checksums would not be verified.
        writer.put(&[0], b"dgt\0\x02\0\0\0\x02").unwrap();
        writer.commit().unwrap();
        Self { file, top: Top::default(), version: 0, keep }
    }

    fn address(number: usize) -> Address {
        let digest = sha256(&[&number.to_be_bytes()]);
        let mut bytes = [0x1c; 35];
        bytes[3..].copy_from_slice(&digest.0);
        Address(bytes)
    }

    fn put(&mut self, numbers: impl Iterator<Item = usize>, value: &[u8]) {
        let value = Bytes::copy_from_slice(value);
        let changes: BTreeMap<Address, Option<Bytes>> =
            numbers.map(|number| (Self::address(number), Some(value.clone()))).collect();
        let update = {
            let view = self.file.read().unwrap();
            tree::update(&StateView::with_top(&view, &self.top), self.version, &changes).unwrap()
        };
        let mut writer = self.file.write().unwrap();
        state_file::put(&mut writer, &changes, &update).unwrap();
        state_file::prune(&mut writer, self.version, self.keep).unwrap();
        writer.commit().unwrap();
        self.top.commit(&update);
        self.version += 1;
    }

    /// Updates random keys. Returns three figures, each per put: CPU time and wall time in microseconds, and file
    /// growth in bytes.
    fn measure(&mut self, blocks: usize, keys: usize) -> (f64, f64, f64) {
        let bytes = |file: &File| std::fs::metadata(file.path()).unwrap().len() as f64;
        let cpu = CpuTimes::of(std::process::id().cast_signed()).total();
        let size = bytes(&self.file);
        let start = Instant::now();
        let first = self.version as usize;
        for block in first..first + blocks {
            // The stride is coprime to the number of keys, so it visits every key, in scattered order.
            self.put((0..BLOCK).map(|index| (block * BLOCK + index) * 7_919 % keys), &[2; 100]);
        }
        let puts = (blocks * BLOCK) as f64;
        let wall = start.elapsed().as_secs_f64();
        let cpu = CpuTimes::of(std::process::id().cast_signed()).total() - cpu;
        (cpu * 1e6 / puts, wall * 1e6 / puts, (bytes(&self.file) - size) / puts)
    }

    /// Measures reads of single values. Each value is verified against the Merkle tree, just as it would be for a REST
    /// response.
    fn reads_per_second(&self, keys: usize) -> f64 {
        let mut number = 0;
        per_second(Duration::from_secs(2), || {
            number = (number + 7_919) % keys;
            let view = self.file.read().unwrap();
            let state = StateView::with_top(&view, &self.top);
            assert!(state.value(&Self::address(number), self.version - 1).unwrap().is_some());
        })
    }
}

/// Fills a state file, and runs the measurements each time the number of keys reaches one of `sizes`.
fn state(sizes: &[usize]) {
    let folder = tempfile::tempdir().unwrap();
    let mut state = StateFile::new(folder.path(), None);
    let mut filled = 0;
    for size in sizes {
        while filled < *size {
            state.put(filled..filled + 10 * BLOCK, &[1; 100]);
            filled += 10 * BLOCK;
        }
        let mut spans: Vec<_> = (0..SPANS).map(|_| state.measure(MEASURED_BLOCKS, *size)).collect();
        spans.sort_by(|a, b| a.0.total_cmp(&b.0));
        let (least, (cpu, wall, _), most) = (spans[0].0, spans[SPANS / 2], spans[SPANS - 1].0);
        let reads = state.reads_per_second(*size);
        println!(
            "  {size:>9} keys  {cpu:>5.1} us CPU/put ({least:.1} to {most:.1})  {wall:>5.1} us wall/put  {reads:>7.0} reads/s, one core"
        );
        check(state.file.path());
    }
}

/// Measures the steady state of a store that keeps only the newest 100 versions: 100,000 keys, each changed ten times.
fn pruned() {
    const KEYS: usize = 100_000;
    let folder = tempfile::tempdir().unwrap();
    let mut state = StateFile::new(folder.path(), NonZeroU64::new(100));
    state.put(0..KEYS, &[1; 100]);
    for blocks in [200, 400, 400] {
        let (cpu, wall, growth) = state.measure(blocks, KEYS);
        let megabytes = std::fs::metadata(state.file.path()).unwrap().len() as f64 / 1e6;
        println!(
            "  {:>9} blocks  {cpu:>5.1} us CPU/put  {wall:>5.1} us wall/put  {growth:>6.0} B growth/put  {megabytes:.0} MB",
            state.version
        );
    }
    check(state.file.path());
}
