//! Verification of intact ledgers, including ledgers in which some stores lag behind after a crash.

use ledger_types::BlockId;

use super::sample::{Sample, finalization};
use crate::backup::verify::{VerifyOptions, VerifyStep, verify};
use crate::chain::LedgerError;
use crate::store::{ConsensusFile, FileKind, FileLock};
use crate::testing::{NETWORK, options};

#[test]
fn an_intact_ledger_is_summarized_and_not_changed() {
    let sample = Sample::new();
    let bytes = |kind| std::fs::read(sample.path(kind)).unwrap();
    let before = FileKind::ALL.map(bytes);
    for registry in [None, Some(options(&sample.directory()).registry)] {
        let executed_height = registry.is_some().then_some(5);
        let summary = sample.verify_with(registry).unwrap();
        assert_eq!(summary.head.height, 5);
        assert_eq!((summary.batches, summary.transactions, summary.rejections), (6, 9, 4));
        assert_eq!(summary.state_values, 5, "addresses 0, 1, 2, 3 and 17");
        assert_eq!((summary.finalizations, summary.finalized_ahead), (Some(5), 0));
        assert_eq!((summary.receipts_height, summary.state_height), (Some(5), Some(5)));
        assert_eq!(summary.executed_height, executed_height);
    }
    assert_eq!(FileKind::ALL.map(bytes), before, "verification should not modify the files");
    assert_eq!(std::fs::read_dir(sample.directory()).unwrap().count(), 5, "no lock files should remain");
}

#[test]
fn without_a_genesis_the_first_block_determines_the_network() {
    let sample = Sample::new();
    let mut calls = Vec::new();
    let summary = verify(&sample.options(), &mut |step, done, all| calls.push((step, done, all))).unwrap();
    assert_eq!(summary.finalizations, None);
    let (pages, records): (Vec<_>, Vec<_>) =
        calls.into_iter().partition(|(step, ..)| *step == VerifyStep::Pages);
    let bytes: u64 =
        FileKind::ALL.map(|kind| std::fs::metadata(sample.path(kind)).unwrap().len()).into_iter().sum();
    assert_eq!(pages.last(), Some(&(VerifyStep::Pages, bytes, bytes)));
    assert!(pages.is_sorted_by_key(|(_, done, _)| *done));
    let of = |step, all| (1..=all).map(move |done| (step, done, all));
    let steps =
        [(VerifyStep::Records, 6), (VerifyStep::Index, 6), (VerifyStep::Presence, 7), (VerifyStep::Votes, 7)];
    for (step, all) in steps {
        let reported = Vec::from_iter(records.iter().copied().filter(|(reported, ..)| *reported == step));
        // How many ids are in the index by now depends on the ids.
        let all = if step == VerifyStep::Index { all.max(reported.len() as u64) } else { all };
        assert_eq!(reported, Vec::from_iter(of(step, all)));
    }
}

#[test]
fn the_genesis_of_another_network_is_refused() {
    let sample = Sample::new();
    let mut other = options(&sample.directory()).genesis;
    other.time_ms += 1;
    let options = VerifyOptions { genesis: Some(&other), ..sample.options() };
    let message = verify(&options, &mut |_, _, _| {}).unwrap_err().to_string();
    assert!(message.contains("block-01.lmdb: record block 0"), "{message}");
}

#[test]
fn the_files_of_a_running_node_are_refused() {
    let sample = Sample::new();
    let _lock = FileLock::take(&sample.directory().join("node.lock")).unwrap();
    let error = sample.verify().unwrap_err();
    assert!(matches!(error, LedgerError::Lock(_)), "{error}");
    assert!(error.to_string().contains(&std::process::id().to_string()), "{error}");
}

#[test]
fn stores_that_lag_after_a_crash_are_valid() {
    let whole = Sample::new();
    let short = Sample::of_heights(3);
    for kinds in [&[FileKind::Merkle][..], &[FileKind::Merkle, FileKind::Receipts]] {
        for kind in kinds {
            std::fs::copy(short.path(*kind), whole.path(*kind)).unwrap();
        }
        let summary = whole.verify_with(Some(options(&whole.directory()).registry)).unwrap();
        assert_eq!((summary.state_height, summary.executed_height), (Some(2), Some(5)));
        assert_eq!(summary.receipts_height, Some(if kinds.len() == 2 { 2 } else { 5 }));
    }
}

#[test]
fn without_receipts_the_values_are_checked_against_the_tree() {
    let whole = Sample::new();
    let short = Sample::of_heights(3);
    std::fs::copy(short.path(FileKind::Receipts), whole.path(FileKind::Receipts)).unwrap();
    let summary = whole.verify().unwrap();
    assert_eq!((summary.receipts_height, summary.state_height), (Some(2), Some(5)));
}

#[test]
fn an_older_block_store_is_refused() {
    let whole = Sample::new();
    let short = Sample::of_heights(3);
    std::fs::copy(short.path(FileKind::Block), whole.path(FileKind::Block)).unwrap();
    assert!(matches!(whole.verify().unwrap_err(), LedgerError::Ahead { height: 5, blocks: 2, .. }));
}

#[test]
fn finalizations_may_be_missing_ahead_or_for_a_descendant() {
    let sample = Sample::new();
    let head = sample.verify().unwrap().head;
    let file = sample.open(FileKind::Consensus);
    let (consensus, _) = ConsensusFile::new(file, NETWORK).unwrap();
    let lost = (finalization(3, 3, BlockId::ZERO).0, None);
    let changes = [lost, finalization(4, 5, head.id), finalization(6, 7, BlockId([1; 64]))];
    consensus.write(&changes).unwrap();
    drop(consensus);
    let summary = sample.verify().unwrap();
    assert_eq!((summary.finalizations, summary.finalized_ahead), (Some(4), 1));
}
