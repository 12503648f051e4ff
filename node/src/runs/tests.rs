use std::path::Path;
use std::sync::Arc;

use anyhow::Result;
use genesis::Genesis;
use ledger::Ledger;
use ledger_types::Epoch;
use ledger_types::Rollback;
use tempfile::TempDir;

use super::folder::RunFolder;
use super::format::EncodedRun;
use super::{ChainSource, Cursor, RunVerifier, VerifiedRun, server};
use crate::reason::reason;
use crate::testing::{self, batch, rejected_batch};

/// A chain with a single validator. Every second block contains a rejected batch.
struct Chain {
    network: Genesis,
    ledger: Arc<Ledger>,
    _folder: TempDir,
}

impl Chain {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let network = testing::network(1);
        Self { ledger: testing::ledger(folder.path(), &network), network, _folder: folder }
    }

    /// Commits one block for each number, and returns a run that contains the new blocks.
    fn grow(&self, numbers: impl IntoIterator<Item = u32>) -> Vec<u8> {
        let first = self.ledger.head().height + 1;
        for number in numbers {
            let batch = if number % 2 == 0 { rejected_batch(number) } else { batch(number) };
            testing::commit(&self.ledger, &self.network, batch);
        }
        testing::finalize(
            &self.ledger,
            &testing::committee(&self.ledger, &self.network),
            &[self.ledger.head().height],
        );
        self.run_from(first)
    }

    fn run_from(&self, height: u64) -> Vec<u8> {
        server::prepare(&self.ledger, height).unwrap().unwrap().to_vec()
    }

    fn at(&self, height: u64) -> Cursor {
        Cursor { height, block: self.ledger.reader().block_id(height).unwrap().unwrap() }
    }

    fn verifier(&self) -> RunVerifier {
        RunVerifier::new(
            &self.network.lineage,
            &Epoch::first(self.network.topology.clone(), self.at(0).block),
        )
    }

    /// Records a rollback in the network file only.
    fn agree_on(&mut self, Cursor { height, block }: Cursor) {
        self.network.lineage = self.network.lineage.clone().then(Rollback { height, block });
    }

    /// Reads as many runs as possible from a folder. Returns the height reached and the error that ended the reading,
    /// if any.
    fn read(&self, path: &Path) -> (u64, Option<String>) {
        let mut folder = RunFolder::new(path.to_owned());
        let mut cursor = self.at(0);
        loop {
            match folder.next(&self.verifier(), cursor) {
                Ok(Some(run)) => cursor = run.end(),
                end => return (cursor.height, end.err().map(|error| reason(&error))),
            }
        }
    }
}

fn verify(chain: &Chain, mut bytes: &[u8], height: u64) -> Result<VerifiedRun> {
    chain.verifier().verify(EncodedRun::read(&mut bytes)?, chain.at(height))
}

fn heights(run: Result<VerifiedRun>) -> Vec<u64> {
    run.unwrap().blocks().iter().map(|block| block.header.height).collect()
}

fn refusal(run: Result<VerifiedRun>) -> String {
    reason(&run.err().expect("the run should be refused"))
}

#[test]
fn a_run_with_any_bit_flipped_or_any_end_cut_off_is_refused() {
    let chain = Chain::new();
    let run = chain.grow(1..=2);
    assert_eq!(heights(verify(&chain, &run, 0)), [1, 2]);
    for byte in 0..run.len() {
        assert!(verify(&chain, &run[..byte], 0).is_err(), "cut at {byte}");
        for bit in 0..8 {
            let mut flipped = run.clone();
            flipped[byte] ^= 1 << bit;
            assert!(verify(&chain, &flipped, 0).is_err(), "bit {bit} of byte {byte}");
        }
    }
}

#[test]
fn a_file_with_any_byte_damaged_is_named() {
    let chain = Chain::new();
    let run = chain.grow(1..=2);
    let folder = tempfile::tempdir().unwrap();
    for byte in 0..run.len() {
        let mut damaged = run.clone();
        damaged[byte] ^= 0xff;
        for contents in [&damaged, &run[..byte]] {
            std::fs::write(folder.path().join("000000000001.run"), contents).unwrap();
            let (height, problem) = chain.read(folder.path());
            assert!(height == 0 && problem.unwrap().starts_with("000000000001.run: "), "byte {byte}");
        }
    }
}

#[test]
fn a_run_must_continue_the_cursor() {
    let chain = Chain::new();
    let run = chain.grow(1..=3);
    assert_eq!(heights(verify(&chain, &run, 1)), [2, 3]);
    assert_eq!(refusal(verify(&chain, &run, 3)), "the run does not contain block 4");
    assert_eq!(refusal(verify(&chain, &chain.run_from(3), 1)), "the run does not contain block 2");
    let fork = Chain::new().grow(11..=14);
    assert!(refusal(verify(&chain, &fork, 3)).starts_with("another history: block 3 is "));
}

#[test]
fn of_an_old_run_only_the_blocks_that_rollbacks_kept_are_taken() {
    let mut chain = Chain::new();
    let run = chain.grow(1..=5);
    chain.agree_on(chain.at(4));
    assert_eq!(heights(verify(&chain, &run, 0)), [1, 2, 3, 4]);
    chain.agree_on(chain.at(2));
    chain.agree_on(Cursor { height: 9, block: ledger_types::BlockId([9; 64]) });
    assert_eq!(heights(verify(&chain, &run, 0)), [1, 2]);
    assert!(refusal(verify(&chain, &chain.run_from(3), 2)).starts_with("another history: block 3 belongs"));
    let fork = Chain::new().grow(11..=15);
    assert!(
        refusal(verify(&chain, &fork, 0)).starts_with("another history: the network file names block"),
        "a fork that does not contain the rollback target should be refused"
    );
}

#[test]
fn an_overlapping_file_bridges_gaps_and_damage() {
    let chain = Chain::new();
    let runs = [1..=2, 3..=4, 5..=6, 7..=8].map(|numbers| chain.grow(numbers));
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, bytes: &[u8]| std::fs::write(folder.path().join(name), bytes).unwrap();
    write("000000000001.RUN", &runs[0]);
    write("000000000003.run.tmp", &runs[1]);
    write("000000000005.run", &runs[2][..runs[2].len() - 1]);
    write("000000000007.run", &runs[3]);
    let problems =
        "000000000003.run is missing (blocks 3 to 4); 000000000005.run: truncated in the middle of a run";
    assert_eq!(chain.read(folder.path()), (2, Some(problems.to_owned())));
    write("000000000001.run", &runs[..3].concat());
    assert_eq!(chain.read(folder.path()), (8, None));
}

#[test]
fn sources_are_urls_or_folders_and_hide_passwords() {
    let parse = |text: &str| text.parse::<ChainSource>();
    assert_eq!(parse(" node:8108/"), Ok(ChainSource::Node("http://node:8108".into())));
    assert_eq!(parse("./at:1"), Ok(ChainSource::Folder("./at:1".into())));
    assert_eq!(parse("./a:b@c"), Ok(ChainSource::Folder("./a:b@c".into())));
    assert!(parse("ann:secret@node").is_err(), "should be refused, or the password would be logged");
    assert_eq!(parse("https://ann:secret@node/dgt/").unwrap().to_string(), "https://node/dgt");
    for half in ["http://ann:sec", "ret@node", "ret@node:8108", "http://ann:12/secret@node"] {
        assert!(parse(half).is_err(), "{half}");
    }
    for invalid in
        ["", "tcp://node:8101", "http://", "http:/ann:secret@node:1", "http://a b", "http://node?x"]
    {
        assert!(parse(invalid).is_err(), "{invalid}");
    }
}
