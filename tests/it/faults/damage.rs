//! Damages the files of a stopped node. Unless the damage is in unused space, it must be reported with the file's name.
//! Damaged data must never be served.
//!
//! `DGT_FLIPS` sets the number of single-byte changes to try per file (default 40). `DGT_SEED` reproduces a run's
//! random choices.

use std::path::PathBuf;
use std::sync::Arc;

use genesis::NetworkFile;
use ledger::backup::{Summary, VerifyOptions, digest, verify};
use ledger::reader::StateQuery;
use ledger::store::{FileName, StoreError, pages};
use ledger::{GenesisBlock, Ledger, LedgerError, OpenOptions};
use ledger_types::Address;
use ledger_types::signature::Curve;
use serde_json::Value;
use tests::lmdb::{BLOCK, CONSENSUS, FILES, MERKLE, RECEIPTS};
use tests::load::{batch, dec, key, set, signed};
use tests::measure::number_from_env;
use tests::node::{Home, Start, copy_files};
use tests::pairs::{self, Layout};
use tests::random::Random;
use tests::user::assert_says_all;
use tests::wait::wait_for_file;
use txfamilies::sign_batch;

const PAGE: usize = 4_096;

fn flips() -> usize {
    number_from_env("DGT_FLIPS", 40)
}

/// A stopped node, and the copies of its files that the tests damage.
struct Sample {
    home: Home,
    genesis: GenesisBlock,
    /// The names of the node's store files. If the node has only one pair of block and receipts files, these are the
    /// names in [`FILES`].
    names: Vec<String>,
    /// The contents of the intact files, in the order of `names`.
    files: Vec<Vec<u8>>,
    digests: Vec<String>,
    truth: Vec<Vec<u8>>,
    directory: PathBuf,
}

impl Sample {
    fn new() -> Self {
        Self::with(Layout::OnePair)
    }

    fn with(layout: Layout) -> Self {
        let home = layout.new_home();
        let node = home.start();
        for number in 0..3 {
            let transactions: Vec<_> = (0..20).map(|index| set(&format!("{number}-{index}"), 1)).collect();
            node.client().commit(&sign_batch(&key(Curve::Secp256k1, "bob"), &transactions));
            node.client().decide(&signed(&[dec("never", number)]));
        }
        // Ids can take up to 63 further blocks to enter the index. Commit 64 more blocks, so that all ids committed
        // above are indexed.
        for number in 0..64 {
            if layout == Layout::PairPerMib && number == 32 {
                node.client().commit(&pairs::filling("full"));
            }
            node.client().commit(&batch(&format!("above-{number}")));
        }
        node.stop();
        let text = std::fs::read_to_string(home.path().join("etc/network.toml")).unwrap();
        let made = NetworkFile::parse(&text).unwrap().genesis().unwrap();
        let genesis = GenesisBlock {
            lineage: made.lineage,
            cfg_hash: made.cfg_hash,
            time_ms: made.time_ms,
            batches: made.batches,
        };
        let names: Vec<_> = FileName::all_in(&home.data()).unwrap().iter().map(FileName::to_string).collect();
        let files = names.iter().map(|name| std::fs::read(home.file(name)).unwrap()).collect();
        let digests = names.iter().map(|name| digest(&home.file(name)).unwrap().sha256.to_string()).collect();
        let directory = home.scratch("harmed");
        std::fs::create_dir(&directory).unwrap();
        let mut sample = Self { home, genesis, names, files, digests, truth: Vec::new(), directory };
        sample.restore();
        sample.truth = read_all(&sample.open().unwrap()).unwrap();
        sample
    }

    fn restore(&self) {
        for (name, bytes) in self.names.iter().zip(&self.files) {
            std::fs::write(self.directory.join(name), bytes).unwrap();
        }
    }

    fn verify(&self) -> Result<Summary, LedgerError> {
        let options = VerifyOptions {
            directory: self.directory.clone(),
            genesis: Some(&self.genesis),
            certificates: None,
            registry: None,
        };
        verify(&options, &mut |_, _, _| {})
    }

    fn open(&self) -> Result<Ledger, LedgerError> {
        Ledger::open(&OpenOptions {
            directory: self.directory.clone(),
            map_bytes: 64 << 20,
            rebuild: false,
            file_bytes: 0,
            check_bytes: u64::MAX,
            genesis: self.genesis.clone(),
            registry: Arc::new(txfamilies::registry()),
        })
    }

    /// Overwrites a file with `bytes`. Checks that either the damage is reported with the file's name, or the file's
    /// records are unchanged. Also checks that all data that can still be read is intact. Returns whether the damage
    /// was reported.
    fn check(&self, file: usize, bytes: &[u8], what: &str) -> bool {
        let name = &self.names[file];
        std::fs::write(self.directory.join(name), bytes).unwrap();
        let verified = self.verify();
        match &verified {
            Err(error) => assert!(error.to_string().contains(name), "{what}: {error}"),
            Ok(_) => {
                let found = digest(&self.directory.join(name)).unwrap().sha256.to_string();
                assert_eq!(found, self.digests[file], "{what}: verification missed changed records");
            }
        }
        match self.open().map(|ledger| read_all(&ledger)) {
            Err(error) => {
                assert!(verified.is_err(), "{what}: verification passed, but opening failed: {error}");
                assert!(error.to_string().contains(name), "{what}: {error}");
            }
            Ok(Err(Unread::Votes)) => {
                assert_eq!(name, CONSENSUS, "{what}");
                assert!(verified.is_err(), "{what}: verification missed the damaged votes");
            }
            Ok(Err(Unread::Store(error))) => panic!("{what}: the ledger opened, but a read failed: {error}"),
            Ok(Ok(found)) => assert!(found == self.truth, "{what}: wrong data was served"),
        }
        self.restore();
        verified.is_err()
    }
}

#[derive(Debug)]
enum Unread {
    Store(StoreError),
    /// Damage to the vote store was detected, so the node signs nothing.
    Votes,
}

impl From<StoreError> for Unread {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

/// Reads all data that a node serves, plus the records in its vote store.
fn read_all(ledger: &Ledger) -> Result<Vec<Vec<u8>>, Unread> {
    let reader = ledger.reader();
    let mut found = Vec::new();
    let head = reader.head();
    found.push(format!("{head:?}").into_bytes());
    for height in 0..=head.height {
        let (id, body) = reader.block_record(height)?.expect("every block up to the head should exist");
        assert_eq!(reader.height_of(&id)?, Some(height));
        found.push(body.to_vec());
        let block = reader.block(height)?.expect("every block up to the head should exist");
        for batch in block.batches() {
            let stored = reader.batch(&batch.id)?;
            found.push(format!("{:?}", stored.map(|batch| batch.id)).into_bytes());
            for transaction in &batch.transactions {
                let receipt = reader.receipt(&transaction.id)?.map(|receipt| receipt.encode());
                found.push(receipt.unwrap_or_default());
                found.push(format!("{:?}", reader.transaction_place(&transaction.id)?).into_bytes());
            }
        }
        for rejection in block.rejections() {
            found.push(format!("{:?}", reader.rejection(&rejection.batch)?).into_bytes());
        }
        let query = StateQuery {
            prefix: "".parse().unwrap(),
            height,
            start: None,
            reverse: false,
            limit: usize::MAX,
        };
        for (address, value) in reader.state_range(&query)? {
            if height == head.height {
                assert_eq!(reader.proven_state(&address, height)?.as_ref(), Some(&value));
            }
            found.push([&address.0[..], &value].concat());
        }
        assert_eq!(reader.proven_state(&Address::ZERO, height)?, None);
    }
    let votes = ledger.consensus().records_below(0xff)?;
    if !votes.damaged.is_empty() {
        return Err(Unread::Votes);
    }
    found.extend(votes.sound.into_iter().flat_map(|(key, value)| [key, value.to_vec()]));
    Ok(found)
}

fn check_changed_bytes(sample: &Sample, flips: usize) {
    let mut random = Random::from_env();
    let mut all_named = 0;
    for (file, bytes) in sample.files.iter().enumerate() {
        let mut named = 0;
        for _ in 0..flips {
            let at = random.index(bytes.len());
            let change = random.below(1..256) as u8;
            let mut changed = bytes.clone();
            changed[at] ^= change;
            named += usize::from(sample.check(
                file,
                &changed,
                &format!("{} byte {at} ^ {change}", sample.names[file]),
            ));
        }
        let dead = flips - named;
        eprintln!(
            "{}: {} bytes; {named} changed bytes detected, {dead} in unused space",
            sample.names[file],
            bytes.len()
        );
        all_named += named;
    }
    // Not every corruption is reported, because a small file consists mostly of free pages and unused space.
    assert!(all_named > 0);
}

#[test]
fn older_state_and_receipt_stores_are_accepted_and_catch_up() {
    let sample = Sample::new();
    let older = sample.home.scratch("older");
    copy_files(&sample.home.data(), &older);
    let node = sample.home.start();
    node.client().commit(&batch("later"));
    let head = node.client().head();
    node.stop();
    for name in [MERKLE, RECEIPTS] {
        copy_files(&sample.home.data(), &sample.directory);
        std::fs::copy(older.join(name), sample.directory.join(name)).unwrap();
        let summary = sample.verify().unwrap();
        let reached = if name == MERKLE { summary.state_height } else { summary.receipts_height };
        assert_eq!((summary.head.height, reached), (head.height, Some(head.height - 1)), "{name}");
        let ledger = sample.open().unwrap();
        assert_eq!(ledger.head().id.to_string(), head.id);
    }
    copy_files(&sample.home.data(), &sample.directory);
    std::fs::copy(older.join(BLOCK), sample.directory.join(BLOCK)).unwrap();
    assert!(matches!(sample.verify(), Err(LedgerError::Ahead { .. })));
    assert!(matches!(sample.open(), Err(LedgerError::Ahead { .. })));
}

/// Returns the file's contents with one byte changed. Tries random changes until `pages::check` reports an error that
/// contains `words`. If `words` is `None`, tries until the change is in unused space.
fn find(sample: &Sample, file: usize, random: &mut Random, words: Option<&str>) -> Vec<u8> {
    loop {
        let mut changed = sample.files[file].clone();
        let at = random.index(changed.len());
        changed[at] ^= random.below(1..256) as u8;
        let path = sample.directory.join(&sample.names[file]);
        std::fs::write(&path, &changed).unwrap();
        let found = pages::check(&path, &mut |_| {}).map_err(|error| error.to_string());
        // The check of pages knows nothing of records without a checksum, such as the network's id.
        let is_unused = digest(&path).is_ok_and(|it| it.sha256.to_string() == sample.digests[file]);
        sample.restore();
        match (found, words) {
            (Ok(_), None) if is_unused => return changed,
            (Err(error), Some(words)) if error.contains(words) => return changed,
            _ => {}
        }
    }
}

/// Starts the node and collects its REST responses.
fn answers(home: &Home) -> Vec<Value> {
    let node = home.start();
    let paths = ["/blocks?limit=100", "/batches?limit=100", "/transactions?limit=300", "/state?limit=300"];
    let mut answers: Vec<Value> = paths.iter().map(|path| node.client().get(path)["data"].clone()).collect();
    for address in answers[3].as_array().unwrap().clone() {
        let path = format!("/state/{}", address["address"].as_str().unwrap());
        answers.push(node.client().get(&path)["data"].clone());
    }
    node.stop();
    answers
}

#[test]
#[ignore = "slow"]
fn the_binary_refuses_damaged_files_and_ignores_damage_in_unused_space() {
    let sample = Sample::new();
    let mut random = Random::from_env();
    let home = &sample.home;
    let before = answers(home);
    assert!(before.len() > 60, "{}", before.len());
    for (file, name) in FILES.iter().enumerate() {
        std::fs::write(home.file(name), find(&sample, file, &mut random, Some(": page "))).unwrap();
        let words = [name, ": page ", " is damaged: "];
        assert_says_all(&home.on_folder("verify").failed(1), &words);
        assert_says_all(&home.refusal(), &words);
        std::fs::write(home.file(name), &sample.files[file]).unwrap();
    }
    for (file, name) in FILES.iter().enumerate() {
        std::fs::write(home.file(name), find(&sample, file, &mut random, None)).unwrap();
    }
    assert!(answers(home) == before, "damage in unused space changed the REST responses");
}

#[test]
fn damage_found_in_the_background_stops_the_node_with_the_files_name() {
    let sample = Sample::new();
    let mut random = Random::from_env();
    let home = &sample.home;
    std::fs::write(home.path().join("etc/dgt.toml"), "store.check_mib = 0\n").unwrap();
    home.start().stop();
    for (file, name) in FILES.iter().enumerate().filter(|(_, name)| [&MERKLE, &RECEIPTS].contains(name)) {
        std::fs::write(home.file(name), find(&sample, file, &mut random, Some("checksum mismatch"))).unwrap();
        // The node may stop before or after it starts to serve, but must report the damage.
        Start::new(home).spawn().await_warning(&format!("{name}: record "));
        std::fs::write(home.file(name), &sample.files[file]).unwrap();
    }
    home.start().stop();
}

#[test]
fn damage_in_a_closed_file_is_found_in_the_background() {
    let home = Layout::PairPerMib.new_home();
    let node = home.start();
    ["closed", "open"].into_iter().for_each(|name| node.client().commit(&pairs::filling(name)));
    wait_for_file(&home.file("txn-receipts-01.filter"));
    node.stop();
    let mut bytes = std::fs::read(home.file(RECEIPTS)).unwrap();
    while let Some(at) = bytes.windows(8).position(|name| name == b"closed-7") {
        bytes[at] ^= 1;
    }
    std::fs::write(home.file(RECEIPTS), bytes).unwrap();
    std::fs::write(home.path().join("etc/dgt.toml"), "store.check_mib = 0\n").unwrap();
    Start::new(&home).spawn().await_warning(&format!("{RECEIPTS}: record "));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_changed_byte_is_reported_or_unused() {
        check_changed_bytes(&Sample::new(), flips());
    }

    #[test]
    #[ignore = "slow"]
    fn a_changed_byte_in_several_pairs_is_reported_or_unused() {
        let sample = Sample::with(Layout::PairPerMib);
        assert_eq!(pairs::count(&sample.home), 2);
        check_changed_bytes(&sample, flips().div_ceil(5));
    }

    #[test]
    #[ignore = "slow"]
    fn zeroed_missing_and_swapped_pages_are_reported() {
        let sample = Sample::new();
        let mut random = Random::from_env();
        for (file, bytes) in sample.files.iter().enumerate() {
            let pages = bytes.len() / PAGE;
            let mut zeroed = 0;
            let mut swapped = 0;
            for _ in 0..flips().div_ceil(8) {
                let place = |page: usize| page * PAGE..(page + 1) * PAGE;
                let one = random.index(pages);
                let other = random.index(pages);
                let mut changed = bytes.clone();
                changed[place(one)].fill(0);
                zeroed += usize::from(sample.check(
                    file,
                    &changed,
                    &format!("{} page {one} zeroed", sample.names[file]),
                ));
                changed.copy_from_slice(bytes);
                changed[place(one)].copy_from_slice(&bytes[place(other)]);
                changed[place(other)].copy_from_slice(&bytes[place(one)]);
                let what = format!("{} pages {one} and {other} swapped", sample.names[file]);
                swapped += usize::from(sample.check(file, &changed, &what));
            }
            eprintln!(
                "{}: {pages} pages; detected {zeroed} zeroed pages and {swapped} swaps",
                sample.names[file]
            );
            for len in [bytes.len() / 2, 2 * PAGE + 100, PAGE, 100] {
                assert!(
                    sample.check(file, &bytes[..len], &format!("{} truncated to {len}", sample.names[file])),
                    "{len}"
                );
            }
        }
    }
}
