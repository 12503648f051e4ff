//! Opens the stores of a data directory for a running node.

use std::path::Path;

use bytes::Bytes;
use ledger_types::{Protocol, setting};

use super::base::{PRUNING, end_pruning};
use super::checks::{FoundStores, check_together, open_blocks, require_id_log};
use super::{LedgerError, MergedLoad, OpenOptions, pages};
use crate::ids::{IdLog, IdStore};
use crate::memory;
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::state::{NodeCache, Top};
use crate::state_file::StateView;
use crate::store::{
    Access, Base, ConsensusFile, Durability, File, FileKind, FileLock, FileName, NumberedStore, StoreError,
    existing_files, schema,
};

/// Opens the stores and checks that they belong to the network. A rebuild needs the block store, so the old state
/// and receipts are removed only after the block store is known to be complete.
pub(super) fn open_stores(
    directory: &Path,
    lock: FileLock,
    options: &OpenOptions,
) -> Result<(CommittedStores, ConsensusFile), LedgerError> {
    let expected = Some(&options.genesis.lineage);
    let check = |kind| pages::check_before_opening(directory, kind, options.check_bytes);
    let open = |path: &Path, kind| open_file(path, kind, options.map_bytes);
    let open_first = |kind| open(&FileName::first(kind).path_in(directory), kind);
    check(FileKind::Block)?;
    refuse_empty_blocks(directory)?;
    if options.rebuild {
        let (blocks, _) = open_blocks(directory, expected, &open)?;
        refuse_merged(blocks.newest(), FileKind::Block)?;
        if let Some(base) = blocks.base().map(Base::height) {
            return Err(LedgerError::BelowBase {
                cause: "--rebuild would delete the state".to_owned(),
                base,
            });
        }
        refuse_unknown_protocol(directory, blocks.newest())?;
        remove_derived(directory)
            .map_err(|source| LedgerError::Directory { path: directory.to_owned(), source })?;
        open_first(FileKind::Receipts)?;
    }
    [FileKind::Merkle, FileKind::Receipts].into_iter().try_for_each(check)?;
    let broken_seals = pages::check_vote_store(directory)?;
    check(FileKind::Ids)?;
    let FoundStores { lineage, mut block, mut receipts, merkle, consensus } =
        FoundStores::open(directory, expected, &open)?;
    refuse_merged(block.newest(), FileKind::Block)?;
    refuse_merged(&merkle, FileKind::Merkle)?;
    refuse_merged(receipts.newest(), FileKind::Receipts)?;
    // Everything from here on can delete something, so it must be known that the files belong together.
    check_together(&block, &receipts, &merkle)?;
    let log = IdLog::new(open_first(FileKind::Ids)?);
    let ids = Some(IdStore::open(log, directory, &block, lineage.current())?);
    block.recover()?;
    receipts.recover()?;
    if directory.join(PRUNING).exists() {
        end_pruning(directory)?;
    }
    let (head, epoch, recent, gaps) = Default::default();
    let top = Top::within(memory::limit_bytes());
    let nodes = NodeCache::below(&top);
    let committed =
        CommittedStores { block, receipts, merkle, ids, head, epoch, recent, top, nodes, gaps, _lock: lock };
    Ok((committed, consensus.with_broken_seals(broken_seals)?))
}

/// A rebuild would fail at the first block of a newer protocol, with the state already deleted. An unreadable state is no
/// obstacle: it is the usual reason for a rebuild.
fn refuse_unknown_protocol(directory: &Path, blocks: &File) -> Result<(), StoreError> {
    if let Ok(stored) = stored_protocol(&FileName::first(FileKind::Merkle).path_in(directory), blocks) {
        Protocol::read(stored.as_deref())?;
    }
    Ok(())
}

/// The value of `dgt.protocol` at the newest height that both the state and the blocks have.
fn stored_protocol(state_path: &Path, blocks: &File) -> Result<Option<Bytes>, StoreError> {
    // LMDB blindly follows the pointers in a damaged page.
    crate::store::pages::check_structure(state_path)?;
    let file = File::open_existing(state_path)?;
    let (Some(of_state), Some(of_blocks)) = (Head::of(&file)?, Head::of(blocks)?) else { return Ok(None) };
    let snapshot = file.read()?;
    let state = StateView::new(&snapshot);
    let value = state.value(&setting::address(setting::PROTOCOL), of_state.height.min(of_blocks.height));
    value.map_err(|error| state.fault(error))
}

/// An empty block file would get a new block 0, and then pass for a sound ledger. A new ledger has no block file yet.
fn refuse_empty_blocks(directory: &Path) -> Result<(), LedgerError> {
    if let Some(first) = existing_files(directory, FileKind::Block)?.first()
        && crate::store::pages::is_empty(&first.path_in(directory))?
    {
        return Err(LedgerError::NoBlocks(first.to_string()));
    }
    Ok(())
}

/// The node would return to the newer state, and erase the evidence on its way.
fn refuse_merged(file: &File, kind: FileKind) -> Result<(), LedgerError> {
    match MergedLoad::in_file(file, kind)? {
        Some(merged) => Err(LedgerError::MergedLoad(merged.to_string())),
        None => Ok(()),
    }
}

/// Opens the id log of a stopped node, if it has one. The caller must have checked its pages.
pub(crate) fn open_id_log(directory: &Path, blocks: &NumberedStore) -> Result<Option<IdLog>, StoreError> {
    if !require_id_log(directory, blocks.base())? {
        return Ok(None);
    }
    let log = IdLog::new(File::open_existing(&FileName::first(FileKind::Ids).path_in(directory))?);
    if blocks.base().is_some() {
        log.common_end(blocks)?;
    }
    if log.file().read()?.is_empty()? {
        // A first start after an upgrade was interrupted.
        return Ok(None);
    }
    schema::network_of(log.file(), FileKind::Ids).map(|_| Some(log))
}

fn open_file(path: &Path, kind: FileKind, map_bytes: usize) -> Result<File, StoreError> {
    let durability = match kind {
        // Like the vote store, the block store is synced on every commit; otherwise a power loss could leave receipts
        // or state ahead of the blocks.
        FileKind::Consensus | FileKind::Block => Durability::EveryCommit,
        FileKind::Merkle | FileKind::Receipts | FileKind::Ids => Durability::UntilSync,
    };
    // A key's hash decides its way through the state's tree, so the neighbours of a page are of no use.
    let access = if kind == FileKind::Merkle { Access::Random } else { Access::Sequential };
    File::open_growing_for(path, durability, map_bytes, access)
}

/// Removes the files that can be rebuilt from the blocks. The state store is removed first: if the node crashes midway,
/// the next start finds that store missing and tells the operator to run the rebuild again.
fn remove_derived(directory: &Path) -> std::io::Result<()> {
    FileName::first(FileKind::Merkle).remove_from(directory)?;
    FileName::first(FileKind::Ids).remove_from(directory)?;
    let mut receipts =
        FileName::all_in(directory)?.into_iter().filter(|name| name.kind == FileKind::Receipts);
    receipts.try_for_each(|name| name.remove_from(directory))
}

#[cfg(test)]
mod tests {
    use ledger_types::Protocol;

    use crate::durable::file_id;
    use crate::store::{FileKind, FileName};
    use crate::testing::{commit, options, protocol};
    use crate::{Ledger, OpenOptions};

    #[test]
    fn a_rebuild_keeps_the_state_of_an_unknown_protocol() {
        let folder = tempfile::tempdir().unwrap();
        let ledger = Ledger::open(&options(folder.path())).unwrap();
        commit(&ledger, &[protocol(Protocol::NEWEST.number() + 1)]);
        ledger.sync().unwrap();
        drop(ledger);
        let state = FileName::first(FileKind::Merkle).path_in(folder.path());
        let before = file_id(&state).unwrap();

        let rebuilt = Ledger::open(&OpenOptions { rebuild: true, ..options(folder.path()) });
        assert!(rebuilt.err().unwrap().is_unknown_protocol());
        assert_eq!(file_id(&state).unwrap(), before);
    }
}
