//! Tests for rollbacks whose target block is in a closed file.

use std::fs;

use ledger_types::{Lineage, Rollback};

use super::{check_clean, genesis, roll_back, start, stopped, stopped_with};
use crate::store::{FileKind, FileName};
use crate::testing::{NETWORK, chain_of, digests, options, page_bytes};
use crate::{Ledger, LedgerError, OpenOptions, Reader};

#[test]
fn rollbacks_across_pairs_give_the_records_of_a_single_file() {
    // Larger pages take more blocks to fill as many files.
    let head = 100 * page_bytes() as u64 / 4096;
    let folders = [0, 24 * page_bytes() as u64].map(|file_bytes| chain_of(head as u32, file_bytes));
    let [single, numbered] = folders.each_ref().map(tempfile::TempDir::path);
    let reader = Reader::of_stopped(numbered, NETWORK).unwrap();
    let first_of = |index| reader.committed().block.get(index).first_height;
    // Roll back five times: to a block in the newest file; to the first block, the last block and a middle block of a
    // closed file; and finally to block 0.
    let heights = [head - 1, first_of(3), first_of(2) - 1, first_of(1) + 7, 0];
    let rollbacks =
        heights.map(|height| Rollback { height, block: reader.block_id(height).unwrap().unwrap() });
    drop(reader);
    let mut lineage = Lineage::from(NETWORK);
    for to in rollbacks {
        lineage = lineage.then(to);
        for folder in [single, numbered] {
            roll_back(folder, &lineage, &to).unwrap();
        }
        check_clean(numbered, &lineage, to.height);
        assert_eq!(digests(numbered), digests(single), "back to {}", to.height);
        assert_eq!(start(numbered, &lineage).unwrap().id, to.block);
    }
    let files = fs::read_dir(numbered).unwrap().filter(|entry| entry.as_ref().unwrap().path().is_file());
    assert_eq!(files.count(), 5, "later files and filters should be gone");
}

/// Combines files from before and after the rollback to simulate each state that a crash can leave.
#[test]
fn a_rollback_across_pairs_can_be_interrupted_after_every_step() {
    let ((done, ids), (single, _)) = (stopped_with(5, 1), stopped(5));
    let to = Rollback { height: 2, block: ids[2] };
    let after = Lineage::from(NETWORK).then(to);
    for folder in [&done, &single] {
        roll_back(folder.path(), &after, &to).unwrap();
    }
    let mut steps = [FileKind::Consensus, FileKind::Merkle].map(FileName::first).to_vec();
    for kind in [FileKind::Receipts, FileKind::Block] {
        steps.extend([3, 4, 5, 6].map(|number| FileName { kind, number }));
    }
    for count in 1..=steps.len() {
        let (crashed, _) = stopped_with(5, 1);
        let folder = crashed.path();
        for name in &steps[..count] {
            match name.number {
                ..=3 => drop(fs::copy(name.path_in(done.path()), name.path_in(folder)).unwrap()),
                _ => name.remove_from(folder).unwrap(),
            }
        }
        if steps[count - 1].kind != FileKind::Block {
            assert!(matches!(start(folder, &after), Err(LedgerError::NotRolledBack { .. })), "step {count}");
            roll_back(folder, &after, &to).unwrap();
        }
        check_clean(folder, &after, 2);
        assert_eq!(digests(folder), digests(single.path()), "step {count}");
        assert_eq!(start(folder, &after).unwrap().id, ids[2]);
        assert_eq!(FileName::all_in(folder).unwrap(), FileName::all_in(done.path()).unwrap());
    }
}

#[test]
fn a_file_that_is_closed_again_has_a_new_identity() {
    let (folder, ids) = stopped_with(5, 1);
    let identities = |lineage: &Lineage| -> Vec<_> {
        let genesis = genesis(folder.path(), lineage);
        let ledger = Ledger::open(&OpenOptions { genesis, file_bytes: 1, ..options(folder.path()) }).unwrap();
        crate::testing::commit(&ledger, &[]);
        ledger.hold().unwrap().files.iter().take(3).map(|file| file.closed.unwrap()).collect()
    };
    let before = identities(&NETWORK.into());
    let to = Rollback { height: 2, block: ids[2] };
    roll_back(folder.path(), &NETWORK.into(), &to).unwrap();
    let after = identities(&Lineage::from(NETWORK).then(to));
    assert_eq!(before[..2], after[..2]);
    assert_ne!(before[2], after[2]);
}

#[test]
fn a_rollback_does_not_write_to_an_archived_file() {
    let ((folder, ids), archive) = (stopped_with(5, 1), tempfile::tempdir().unwrap());
    let [link, target] = [&folder, &archive].map(|place| place.path().join("block-03.lmdb"));
    fs::rename(&link, &target).unwrap();
    std::os::unix::fs::symlink(&target, &link).unwrap();
    let before = fs::read(&target).unwrap();
    let roll = |height: usize| {
        roll_back(folder.path(), &NETWORK.into(), &Rollback { height: height as u64, block: ids[height] })
    };
    assert!(roll(2).unwrap_err().to_string().contains("symbolic link"));
    check_clean(folder.path(), &NETWORK.into(), 5);
    roll(1).unwrap();
    assert!(!link.is_symlink() && fs::read(&target).unwrap() == before);
}
