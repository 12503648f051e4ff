//! The id store of real ledgers. In these tests, a table is full at 64 keys.

use std::fs;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use ledger_types::block::RejectionReason;
use ledger_types::hash::sha256;
use ledger_types::{Batch, BlockHeader, Hash, Lineage, Rollback, Verified};
use tempfile::TempDir;

use super::{FOLDER, IdChunk, IdList};
use crate::backup::{
    Rollbacks, VerifyOptions, Votes, check_start, digest_from, digest_state, digest_store, verify,
};
use crate::reader::{IdPrefix, ItemId};
use crate::store::{File, FileKind, FileName, StoreError, schema};
use crate::testing::{
    NETWORK, address, batch, batch_with_nonce, batches_at, build, build_on, commit, options, protocol_3, put,
};
use crate::{Ledger, LedgerError, OpenOptions};

/// The last block before protocol 3.
const VOTE: u32 = 20;

fn open(folder: &Path) -> Ledger {
    // A file has a few pages before it has any block.
    let file_bytes = 6 * crate::testing::page_bytes() as u64 + (40 << 10);
    Ledger::open(&OpenOptions { file_bytes, ..options(folder) }).unwrap()
}

fn grow(ledger: &Ledger, to: u32) {
    for height in ledger.head().height as u32 + 1..=to {
        let vote = (height == VOTE).then(protocol_3);
        commit(ledger, &batches_at(height).into_iter().chain(vote).collect::<Vec<_>>());
    }
}

fn tend(ledger: &Ledger) {
    while ledger.tend_ids(&|| true).unwrap() {}
}

fn chain(height: u32) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let ledger = open(folder.path());
    grow(&ledger, height);
    tend(&ledger);
    folder
}

fn log_of(folder: &Path) -> PathBuf {
    folder.join(FileKind::Ids.file_name())
}

fn segment_files(folder: &Path, extension: &str) -> Vec<PathBuf> {
    let files = fs::read_dir(folder.join(FOLDER)).unwrap().map(|entry| entry.unwrap().path());
    files.filter(|path| path.extension().is_some_and(|it| it == extension)).collect()
}

fn check(folder: &Path) -> Result<Option<u64>, LedgerError> {
    let OpenOptions { directory, genesis, registry, .. } = options(folder);
    let is_first = !matches!(check_start(folder, &genesis.lineage), Err(LedgerError::RolledBack { .. }));
    let genesis = is_first.then_some(&genesis);
    let options = VerifyOptions { directory, genesis, certificates: None, registry: Some(registry) };
    verify(&options, &mut |_, _, _| {}).map(|summary| summary.base)
}

fn rejection_of(ledger: &Ledger, batch: Verified<Batch>) -> Option<RejectionReason> {
    build(ledger, &[batch]).block().rejections().next().map(|rejection| rejection.reason)
}

/// Checks that the ledger knows what the blocks up to `to` have committed, and nothing else.
fn assert_knows(ledger: &Ledger, to: u32) {
    let reader = ledger.reader();
    for height in (1..=to).filter(|height| height % 7 != 0) {
        let old = &batches_at(height)[0];
        assert_eq!(reader.batch_place(&old.id).unwrap().map(|it| it.height), Some(height.into()));
        let place = reader.transaction_place(&old.transactions[1].id).unwrap().unwrap();
        assert_eq!((place.batch.height, place.index), (height.into(), 1));
        let again = batch(&[(address(height), b"a", &[])]);
        assert_eq!(rejection_of(ledger, again), Some(RejectionReason::DuplicateTransaction), "{height}");
    }
    let depending = |on: &Batch| batch(&[(address(0), b"x", &[on.transactions[0].id.to_string()])]);
    assert_eq!(rejection_of(ledger, depending(&batches_at(1)[0])), None);
    let new = put(9_999, b"new");
    assert_eq!(rejection_of(ledger, depending(&new)), Some(RejectionReason::MissingDependency));
    assert_eq!(reader.batch_place(&new.id).unwrap(), None);
}

#[test]
fn headers_of_protocol_3_have_the_hash_that_the_format_defines() {
    let folder = chain(VOTE + 3);
    let reader = open(folder.path()).reader();
    let key = |kind: u8, id: &[u8]| [&id[..4], &sha256(&[&[kind], id]).0[..20]].concat();
    let mut hash = Hash::ZERO;
    for height in 0..=reader.head().height {
        let block = reader.block(height).unwrap().unwrap();
        let mut list = key(0, &block.header.parent.0);
        for (entry, batch) in (0u32..).zip(&block.entries).filter_map(|(at, it)| Some((at, it.batch()?))) {
            list.extend([entry.to_be_bytes(), (batch.transactions.len() as u32).to_be_bytes()].concat());
            list.extend(key(1, &batch.id.0));
            list.extend(
                batch
                    .transactions
                    .iter()
                    .flat_map(|it| [key(2, &it.id.0), key(3, &it.content_hash().0)].concat()),
            );
        }
        hash = sha256(&[b"dgt-ids", &hash.0, &list]);
        assert_eq!(block.header.ids_hash, (height > VOTE.into()).then_some(hash), "{height}");
        assert_eq!(block.header.encode()[0], if height > VOTE.into() { 2 } else { 1 });
    }
}

#[test]
fn uncommitted_ancestors_give_the_same_hash_and_verdicts() {
    let expected = open(chain(VOTE + 1).path()).head().id;
    let folder = chain(VOTE - 1);
    let ledger = open(folder.path());
    let vote = build(&ledger, &[batches_at(VOTE), vec![protocol_3()]].concat());
    let pending = |batch| crate::execute::PendingBatch {
        batch: std::sync::Arc::new(batch),
        waited_enough: true,
        since_height: 0,
    };
    assert_eq!(build_on(&ledger, &vote, &[]).id(), expected);
    let again = build_on(&ledger, &vote, &[pending(batch(&[(address(VOTE), b"a", &[])]))]);
    assert_eq!(again.block().rejections().next().unwrap().reason, RejectionReason::DuplicateTransaction);
}

#[test]
fn a_block_with_another_ids_hash_is_refused() {
    let folder = chain(VOTE + 1);
    let ledger = open(folder.path());
    let mut block = build(&ledger, &[put(500, b"v")]).block().clone();
    for ids_hash in [None, Some(Hash([1; 32]))] {
        block.header = BlockHeader { ids_hash, ..block.header };
        assert!(ledger.replay(&block).err().unwrap().to_string().contains("the ids hash"));
    }
}

#[test]
fn a_list_is_divided_into_parts_that_decode_alone() {
    let folder = tempfile::tempdir().unwrap();
    let ledger = open(folder.path());
    let sized = |count: u32| {
        let puts: Vec<_> = (0..count).map(|number| (address(number), &b"v"[..], &[][..])).collect();
        batch_with_nonce(&puts, &count.to_string())
    };
    let executed = build(&ledger, &[37, 1, 2, 38, 39, 100, 3].map(sized));
    let (list, before) = (executed.ids(), Hash([5; 32]));
    let parts = list.parts(&before);
    assert!(parts.len() > 5 && parts.iter().all(|part| part.len() <= 1_900));
    let read = (0..).zip(&parts).flat_map(|(number, part)| IdList::keys_of_part(1, number, part).unwrap());
    assert!(read.skip(1).eq(list.keys(1)));
    assert_eq!(list.keys(1).count(), 7 + 2 * 220);
    assert_eq!(
        IdList::of_parts(&parts.iter().map(Vec::as_slice).collect::<Vec<_>>()),
        Some((before, list.clone()))
    );
}

#[test]
fn the_index_ends_at_protocol_3() {
    let folder = chain(VOTE + 70);
    assert_eq!(check(folder.path()).unwrap(), None);
    let ledger = open(folder.path());
    let new = &batches_at(VOTE + 2)[0];
    assert!(ledger.reader().committed().block.find(&schema::batch_place(&new.id)).unwrap().is_none());
    let prefix = |id: String| IdPrefix::parse(&id[..9]).unwrap();
    let found = ledger.reader().search(&prefix(new.id.to_string()), 5).unwrap();
    assert_eq!(found, [(ItemId::Batch(new.id), u64::from(VOTE) + 2)]);
    let old = batches_at(1)[0].transactions[1].id;
    assert_eq!(ledger.reader().search(&prefix(old.to_string()), 5).unwrap(), [(ItemId::Transaction(old), 1)]);
}

#[test]
fn segments_are_merged_and_survive_a_restart() {
    let folder = chain(150);
    let segments = segment_files(folder.path(), "segment");
    // Twelve tables have filled up.
    assert!((2..8).contains(&segments.len()), "{segments:?}");
    assert_knows(&open(folder.path()), 150);
    assert_eq!(segment_files(folder.path(), "segment"), segments);
}

#[test]
fn deleting_or_damaging_a_segment_changes_no_verdict() {
    let folder = chain(120);
    type Harm = fn(&mut Vec<u8>);
    let harms: [Harm; 5] = [
        |bytes| bytes[70] ^= 1,
        |bytes| *bytes.last_mut().unwrap() ^= 1,
        |bytes| bytes.fill(0),
        |bytes| bytes.truncate(4000),
        Vec::clear,
    ];
    for extension in ["segment", "filter"] {
        for harm in harms {
            for file in segment_files(folder.path(), extension) {
                let mut bytes = fs::read(&file).unwrap();
                harm(&mut bytes);
                fs::write(file, bytes).unwrap();
            }
            let ledger = open(folder.path());
            assert_knows(&ledger, 120);
            tend(&ledger);
            assert_eq!(ledger.reader().committed().ids.as_ref().unwrap().tend(&|| true).ok(), Some(false));
        }
        segment_files(folder.path(), extension)
            .iter()
            .step_by(2)
            .for_each(|file| fs::remove_file(file).unwrap());
        assert_eq!(check(folder.path()).unwrap(), None);
        assert_knows(&open(folder.path()), 120);
    }
}

#[test]
fn segments_are_built_again_if_their_salt_is_lost() {
    let folder = chain(120);
    fs::write(folder.path().join(FOLDER).join("salt"), [0; 16]).unwrap();
    assert_knows(&open(folder.path()), 120);
}

#[test]
fn segments_of_another_chain_are_not_used() {
    let [own, other] = [chain(VOTE), chain(VOTE)];
    grow(&open(own.path()), 80);
    let ledger = open(other.path());
    (0..60).for_each(|number| {
        drop(commit(&ledger, &[put(1_000 + number, b"other"), put(2_000 + number, b"more")]));
    });
    tend(&ledger);
    fs::remove_dir_all(own.path().join(FOLDER)).unwrap();
    fs::rename(other.path().join(FOLDER), own.path().join(FOLDER)).unwrap();
    assert_knows(&open(own.path()), 80);
}

#[test]
fn nodes_that_are_upgraded_at_different_heights_get_equal_logs() {
    let expected = digest_store(chain(100).path(), FileKind::Ids).unwrap();
    for upgraded_at in [3, VOTE, 100] {
        let folder = chain(upgraded_at);
        fs::remove_file(log_of(folder.path())).unwrap();
        assert_eq!(check(folder.path()).unwrap(), None);
        assert!(!log_of(folder.path()).exists());
        let ledger = open(folder.path());
        grow(&ledger, 100);
        assert_knows(&ledger, 100);
        drop(ledger);
        assert_eq!(digest_store(folder.path(), FileKind::Ids).unwrap(), expected);
    }
}

#[test]
fn the_log_is_computed_in_the_background_and_the_switch_waits_for_it() {
    let folder = crate::testing::chain_of(100, 0);
    fs::remove_file(log_of(folder.path())).unwrap();
    let ledger = open(folder.path());
    assert_eq!(ledger.reader().ids_height(), None);
    assert_knows(&ledger, 100);
    assert!(ledger.tend_ids(&|| true).unwrap());
    commit(&ledger, &[protocol_3()]);
    assert_eq!(ledger.reader().ids_height(), Some(7));
    assert!(commit(&ledger, &[put(500, b"v")]).header().ids_hash.is_some());
    assert_eq!(ledger.reader().ids_height(), Some(102));
    drop(ledger);
    assert_eq!(check(folder.path()).unwrap(), None);
}

#[test]
fn a_log_that_is_longer_or_of_another_fork_is_cut_back() {
    let longer = chain(60);
    for fork in [false, true] {
        let folder = chain(10);
        let ledger = open(folder.path());
        let own = put(700, b"own");
        if fork {
            commit(&ledger, std::slice::from_ref(&own));
        }
        drop(ledger);
        let expected = digest_store(folder.path(), FileKind::Ids).unwrap();
        fs::copy(log_of(longer.path()), log_of(folder.path())).unwrap();
        let ledger = open(folder.path());
        assert_eq!(ledger.reader().batch_place(&own.id).unwrap().is_some(), fork);
        assert_eq!(rejection_of(&ledger, batches_at(11).remove(0)), None);
        drop(ledger);
        assert_eq!(digest_store(folder.path(), FileKind::Ids).unwrap(), expected);
    }
}

#[test]
fn a_lost_list_is_an_error_and_never_absent() {
    let folder = chain(60);
    File::open_existing(&log_of(folder.path()))
        .unwrap()
        .change(|writer| writer.delete(&schema::id_part(3, 0)).map(drop))
        .unwrap();
    assert!(check(folder.path()).unwrap_err().to_string().contains("ids of block 3"));
    let found = open(folder.path()).reader().batch_place(&batches_at(3)[0].id);
    assert!(matches!(found, Err(StoreError::Damaged { .. })), "{found:?}");
    fs::remove_dir_all(folder.path().join(FOLDER)).unwrap();
    assert!(Ledger::open(&options(folder.path())).err().unwrap().to_string().contains("ids of block 3"));
    assert_knows(&Ledger::open(&OpenOptions { rebuild: true, ..options(folder.path()) }).unwrap(), 60);
}

#[test]
fn every_change_to_a_chunk_changes_its_hash_or_its_heights() {
    let folder = chain(VOTE + 2);
    let reader = open(folder.path()).reader();
    let head = reader.header(reader.head().height).unwrap().unwrap();
    assert_eq!(reader.id_chunk(head.height + 1).unwrap(), None);
    let bytes = reader.id_chunk(head.height).unwrap().unwrap();
    let chunk = IdChunk::decode(bytes.clone()).unwrap();
    assert_eq!((chunk.heights(), chunk.hash_before()), (0..=head.height, Hash::ZERO));
    assert_eq!(chunk.hash_at(head.height), head.ids_hash);
    assert_eq!(
        [head.parent, head.id()].map(|id| chunk.has_block(head.height - 1, &id)),
        [Some(true), Some(false)]
    );
    for at in 0..bytes.len() {
        let mut changed = bytes.to_vec();
        changed[at] ^= 1;
        for other in [changed.into(), bytes.slice(..at)] {
            assert!(!IdChunk::decode(other).is_ok_and(|it| it.hash_at(head.height) == head.ids_hash), "{at}");
        }
    }
}

struct NoVotes;

impl Votes for NoVotes {
    fn outlives(&self, _: &[u8], _: Bytes, _: &BlockHeader) -> bool {
        false
    }

    fn fresh(&self, _: &BlockHeader) -> Vec<(Vec<u8>, Vec<u8>)> {
        Vec::new()
    }
}

/// Rolls back, and opens the ledger under its new id.
fn roll_back(folder: &Path, to: &BlockHeader) -> Result<Ledger, LedgerError> {
    let rollback = Rollback { height: to.height, block: to.id() };
    let mut options = options(folder);
    options.genesis.lineage = Lineage::from(NETWORK).then(rollback);
    Rollbacks::open(folder, 1 << 26, &options.genesis.lineage)?.run(&rollback, &NoVotes)?;
    check(folder)?;
    Ledger::open(&options)
}

#[test]
fn a_rollback_forgets_the_ids_above_it_on_either_side_of_the_switch() {
    for to in [VOTE - 2, VOTE + 30] {
        let folder = chain(100);
        let header = open(folder.path()).reader().header(to.into()).unwrap().unwrap();
        let ledger = roll_back(folder.path(), &header).unwrap();
        assert_knows(&ledger, to);
        assert_eq!(rejection_of(&ledger, batches_at(to + 1).remove(0)), None);
    }
}

/// Prunes, and returns the base.
fn prune(folder: &Path, before: u64) -> BlockHeader {
    let ledger = open(folder);
    let plan = ledger.plan_pruning(before).unwrap().unwrap();
    ledger.prune(&plan).unwrap();
    plan.base
}

#[test]
#[ignore = "slow"]
fn a_pruned_ledger_knows_all_ids_and_goes_on() {
    let [folder, whole] = [chain(180), chain(180)];
    let first = open(folder.path()).reader().block_id(5).unwrap().unwrap();
    let mut last_base = 0;
    for before in [70, u64::MAX] {
        let base = prune(folder.path(), before).height;
        assert!((last_base + 1..before.min(180 - 63)).contains(&base), "{base}");
        last_base = base;
        assert!(!folder.path().join("block-01.lmdb").exists());
        assert_eq!(check(folder.path()).unwrap(), Some(base));
        let ledger = open(folder.path());
        assert_knows(&ledger, 180);
        let reader = ledger.reader();
        assert_eq!((reader.base(), reader.height_of(&first).unwrap()), (Some(base), Some(5)));
        assert!(matches!(reader.block(base), Err(StoreError::Pruned { .. })));
        assert!(matches!(reader.batch(&batches_at(1)[0].id), Err(StoreError::Pruned { height: 1, .. })));
        assert!([0, base, base + 1].iter().all(|height| reader.header(*height).unwrap().is_some()));
    }
    for folder in [&folder, &whole] {
        grow(&open(folder.path()), 230);
    }
    let digests = |folder: &Path| {
        let above = [FileKind::Block, FileKind::Receipts]
            .map(|kind| digest_from(folder, kind, last_base + 1).unwrap());
        (above, digest_state(folder).unwrap(), digest_store(folder, FileKind::Ids).unwrap())
    };
    assert_eq!(digests(folder.path()), digests(whole.path()));
    assert_eq!(check(folder.path()).unwrap(), Some(last_base));
}

#[test]
fn pruning_needs_protocol_3_and_leaves_64_blocks() {
    let refusal = |folder: TempDir| open(folder.path()).plan_pruning(u64::MAX).unwrap_err().to_string();
    assert!(refusal(crate::testing::chain_of(150, 1 << 16)).contains("older than protocol 3"));
    assert!(refusal(chain(60)).contains("the newest 64 blocks must stay"));
    assert_eq!(open(chain(60).path()).plan_pruning(1).unwrap(), None);
}

#[test]
fn a_start_finishes_an_interrupted_pruning_but_deletes_no_pair_that_was_copied_back() {
    let [folder, whole] = [chain(150), chain(150)];
    let base = prune(folder.path(), u64::MAX).height;
    let left = FileName::all_in(folder.path()).unwrap();
    for name in
        FileName::all_in(whole.path()).unwrap().into_iter().filter(|name| !left.contains(name)).step_by(2)
    {
        fs::copy(name.path_in(whole.path()), name.path_in(folder.path())).unwrap();
    }
    let copied = FileName::all_in(folder.path()).unwrap();
    let refusal = Ledger::open(&options(folder.path())).err().unwrap().to_string();
    assert!(refusal.contains("Move the pair out of the folder"), "{refusal}");
    assert_eq!(check(folder.path()).unwrap_err().to_string(), refusal);
    assert_eq!(FileName::all_in(folder.path()).unwrap(), copied);

    let marker = folder.path().join("pruning");
    fs::write(&marker, "").unwrap();
    assert_eq!(check(folder.path()).unwrap(), Some(base));
    assert_eq!(open(folder.path()).reader().base(), Some(base));
    assert_eq!(FileName::all_in(folder.path()).unwrap(), left);
    assert!(!marker.exists());
}

#[test]
fn a_refused_start_deletes_nothing() {
    let [folder, old] = [chain(150), crate::testing::chain_of(5, 0)];
    prune(folder.path(), u64::MAX);
    let restore =
        |kind: FileKind| fs::copy(old.path().join(kind.file_name()), folder.path().join(kind.file_name()));
    for (kind, cause) in [(FileKind::Block, "restored beside newer files"), (FileKind::Merkle, "is too old")]
    {
        restore(kind).unwrap();
        let refusal = Ledger::open(&options(folder.path())).err().unwrap().to_string();
        assert!(refusal.contains(cause), "{refusal}");
        assert!(folder.path().join("block-01.lmdb").exists());
    }

    let folder = chain(10);
    let ids = digest_store(folder.path(), FileKind::Ids).unwrap();
    fs::copy(old.path().join("block-01.lmdb"), folder.path().join("block-01.lmdb")).unwrap();
    assert!(Ledger::open(&options(folder.path())).is_err());
    assert_eq!(digest_store(folder.path(), FileKind::Ids).unwrap(), ids);
}

#[test]
fn a_pruned_ledger_refuses_what_needs_the_old_blocks() {
    let folder = chain(150);
    let base = prune(folder.path(), u64::MAX);
    let files = FileName::all_in(folder.path()).unwrap();
    let rebuilt = Ledger::open(&OpenOptions { rebuild: true, ..options(folder.path()) });
    let hidden = folder.path().join("hidden");
    fs::rename(log_of(folder.path()), &hidden).unwrap();
    let without_log = Ledger::open(&options(folder.path()));
    fs::rename(hidden, log_of(folder.path())).unwrap();
    let below = BlockHeader { height: base.height - 1, ..base.clone() };
    for refused in [rebuilt, without_log, roll_back(folder.path(), &below)] {
        let refusal = refused.err().unwrap().to_string();
        assert!(refusal.contains("`dgt snapshot install") && refusal.contains("--replace`"), "{refusal}");
    }
    assert_eq!(FileName::all_in(folder.path()).unwrap(), files);

    // This reopens a file that was closed before the pruning.
    let above = open(folder.path()).reader().header(base.height + 1).unwrap().unwrap();
    let ledger = roll_back(folder.path(), &above).unwrap();
    assert_eq!(ledger.reader().base(), Some(base.height));
    assert_knows(&ledger, above.height as u32);
}

#[test]
fn a_pruned_ledger_opens_after_a_rollback_has_removed_only_some_files() {
    let folder = chain(150);
    let base = prune(folder.path(), 70);
    let rollback = Rollback { height: base.height, block: base.id() };
    let mut options = options(folder.path());
    options.genesis.lineage = Lineage::from(NETWORK).then(rollback);
    let files = Rollbacks::open(folder.path(), 1 << 26, &options.genesis.lineage).unwrap();
    // A folder in the place of its filter stops the removal at a file that was closed before the pruning.
    let newest = FileName::newest_in(folder.path(), FileKind::Block);
    let stuck = FileName { number: newest.number - 1, ..newest };
    let obstacle = stuck.filter_in(folder.path());
    fs::create_dir_all(&obstacle).unwrap();
    let failure = files.run(&rollback, &NoVotes).unwrap_err().to_string();
    assert!(failure.contains(&stuck.to_string()), "{failure}");
    fs::remove_dir(obstacle).unwrap();

    let ledger = Ledger::open(&options).unwrap();
    assert_eq!(ledger.head().id, base.id());
    assert!(!stuck.path_in(folder.path()).exists());
}
