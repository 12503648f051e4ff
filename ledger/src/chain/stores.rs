//! Opens the stores of a data directory for a running node.

use std::path::Path;

use ledger_types::Lineage;

use super::base::{PRUNING, end_pruning};
use super::{LedgerError, OpenOptions, pages};
use crate::ids::{IdLog, IdStore};
use crate::memory;
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::state::Top;
use crate::store::{
    Base, ConsensusFile, Durability, File, FileKind, FileLock, FileName, NumberedStore, StoreError,
    existing_files, lineage, schema,
};

/// Opens the stores and checks that they belong to the network. A rebuild needs the block store, so the old state
/// and receipts are removed only after the block store is known to be complete.
pub(super) fn open_stores(
    directory: &Path,
    lock: FileLock,
    options: &OpenOptions,
) -> Result<(CommittedStores, ConsensusFile), LedgerError> {
    let network_id = options.genesis.lineage.current();
    let check = |kind| pages::check_before_opening(directory, kind, options.check_bytes);
    let opener = |kind| move |path: &Path| open_file(path, kind, options.map_bytes);
    let open_first = |kind| opener(kind)(&FileName::first(kind).path_in(directory));
    check(FileKind::Block)?;
    let mut block = NumberedStore::open_blocks(directory, &opener(FileKind::Block))?;
    lineage::begin(block.newest(), &options.genesis.lineage)?;
    check_lineage(block.newest(), &options.genesis.lineage)?;
    if options.rebuild {
        if let Some(base) = block.base().map(Base::height) {
            return Err(LedgerError::BelowBase {
                cause: "--rebuild would delete the state".to_owned(),
                base,
            });
        }
        schema::check_meta(block.newest(), FileKind::Block, network_id)?;
        remove_derived(directory)
            .map_err(|source| LedgerError::Directory { path: directory.to_owned(), source })?;
        open_first(FileKind::Receipts)?;
    }
    [FileKind::Merkle, FileKind::Receipts, FileKind::Consensus, FileKind::Ids]
        .into_iter()
        .try_for_each(check)?;
    let (consensus, _) = ConsensusFile::new(open_first(FileKind::Consensus)?, network_id)?;
    let mut receipts = NumberedStore::open_receipts(&block, &opener(FileKind::Receipts))?;
    let merkle = open_first(FileKind::Merkle)?;
    schema::check_meta(block.newest(), FileKind::Block, network_id)?;
    schema::check_meta(receipts.newest(), FileKind::Receipts, network_id)?;
    schema::check_meta(&merkle, FileKind::Merkle, network_id)?;
    // Everything from here on can delete something, so it must be known that the files belong together.
    check_heads(&block, [receipts.newest(), &merkle])?;
    require_id_log(directory, &block)?;
    let ids = Some(IdStore::open(IdLog::new(open_first(FileKind::Ids)?), directory, &block, network_id)?);
    let was_pruning = directory.join(PRUNING).exists();
    block.recover(was_pruning)?;
    receipts.recover(was_pruning)?;
    if was_pruning {
        end_pruning(directory)?;
    }
    let (head, epoch, recent) = Default::default();
    let top = Top::within(memory::limit_bytes());
    Ok((CommittedStores { block, receipts, merkle, ids, head, epoch, recent, top, _lock: lock }, consensus))
}

/// Checks that the other stores end between the base and the head of the block store.
pub(crate) fn check_heads(blocks: &NumberedStore, others: [&File; 2]) -> Result<(), LedgerError> {
    let Some(head) = Head::of(blocks.newest())? else { return Ok(()) };
    for file in others {
        let height = Head::of(file)?.map(|head| head.height);
        if let Some(height) = height.filter(|height| *height > head.height) {
            return Err(LedgerError::Ahead { file: file.name().to_owned(), height, blocks: head.height });
        }
        if let Some(base) = blocks.base().map(Base::height).filter(|base| height < Some(*base)) {
            return Err(LedgerError::BelowBase { cause: format!("{} is too old", file.name()), base });
        }
    }
    Ok(())
}

/// Opens the id log of a stopped node, if it has one. The caller must have checked its pages.
pub(crate) fn open_id_log(directory: &Path, blocks: &NumberedStore) -> Result<Option<IdLog>, StoreError> {
    if !require_id_log(directory, blocks)? {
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

/// Whether the folder has an id store. It must have one if the blocks have a base.
fn require_id_log(directory: &Path, blocks: &NumberedStore) -> Result<bool, StoreError> {
    match (!existing_files(directory, FileKind::Ids)?.is_empty(), blocks.base()) {
        (false, Some(base)) => Err(StoreError::NoIds { base: base.height() }),
        (exists, _) => Ok(exists),
    }
}

fn open_file(path: &Path, kind: FileKind, map_bytes: usize) -> Result<File, StoreError> {
    let durability = match kind {
        // Like the vote store, the block store is synced on every commit; otherwise a power loss could leave receipts
        // or state ahead of the blocks.
        FileKind::Consensus | FileKind::Block => Durability::EveryCommit,
        FileKind::Merkle | FileKind::Receipts | FileKind::Ids => Durability::UntilSync,
    };
    File::open_growing(path, durability, map_bytes)
}

/// Checks that the block store and the network file list the same rollbacks.
pub(crate) fn check_lineage(blocks: &File, expected: &Lineage) -> Result<(), LedgerError> {
    let stored = match lineage::read(blocks)? {
        Some(stored) => stored,
        // A new block store takes its network ids from the network file.
        None if blocks.read()?.is_empty()? => return Ok(()),
        None => expected.first().into(),
    };
    let next_of = |longer: &Lineage, shorter: &Lineage| longer.rollbacks()[shorter.rollbacks().len()];
    match (stored.is_begin_of(expected), expected.is_begin_of(&stored)) {
        (true, true) => Ok(()),
        (true, false) => Err(LedgerError::NotRolledBack { rollback: Box::new(next_of(expected, &stored).0) }),
        (false, true) => {
            let (rollback, network_id) = next_of(&stored, expected);
            Err(LedgerError::RolledBack { rollback: Box::new(rollback), network_id })
        }
        (false, false) => {
            let found = stored.current();
            let expected = expected.current();
            Err(StoreError::OtherNetwork { file: blocks.name().to_owned(), found, expected }.into())
        }
    }
}

/// Removes the files that can be rebuilt from the blocks. They may be damaged, so they are not even opened. The state
/// store is removed first: if the node crashes midway, the next start finds that store missing and tells the operator
/// to run the rebuild again.
fn remove_derived(directory: &Path) -> std::io::Result<()> {
    FileName::first(FileKind::Merkle).remove_from(directory)?;
    FileName::first(FileKind::Ids).remove_from(directory)?;
    let mut receipts =
        FileName::all_in(directory)?.into_iter().filter(|name| name.kind == FileKind::Receipts);
    receipts.try_for_each(|name| name.remove_from(directory))
}

/// Checks that all four stores exist. With `rebuild`, the state store and the receipt store may be missing.
pub(super) fn check_presence(directory: &Path, options: &OpenOptions) -> Result<(), LedgerError> {
    let refuse = |missing: FileKind, advice| {
        let present =
            FileName::any_in(directory).map_or("a broken symbolic link".to_owned(), |name| name.to_string());
        Err(LedgerError::Missing { missing: missing.file_name(), present, advice })
    };
    for kind in FileName::missing_stores(directory) {
        match kind {
            FileKind::Ids => {}
            FileKind::Merkle | FileKind::Receipts if options.rebuild => {}
            FileKind::Merkle | FileKind::Receipts if let Some(base) = Base::find(directory)? => {
                let cause = format!("{} is missing", kind.file_name());
                return Err(LedgerError::BelowBase { cause, base: base.height() });
            }
            FileKind::Merkle | FileKind::Receipts => {
                return refuse(kind, "`dgt start --rebuild` rebuilds it from the blocks");
            }
            FileKind::Block => return refuse(kind, "restore it from a backup"),
            FileKind::Consensus => {
                let advice = "without it this node cannot know how it voted; restore it from a backup";
                return refuse(kind, advice);
            }
        }
    }
    Ok(())
}
