//! The reasons to refuse a data folder. A start, `dgt verify` and `dgt doctor` all take these steps, so that they cannot
//! disagree: [`check_presence`], the pages, [`FoundStores::open`] and [`check_together`].

use std::path::Path;

use ledger_types::{Lineage, Rollback};

use super::LedgerError;
use super::base::PRUNING;
use crate::place::Head;
use crate::state_file;
use crate::store::{
    Base, ConsensusFile, File, FileKind, FileName, NumberedStore, StoreError, existing_files, lineage, pages,
    schema,
};

/// Opens a file that is not closed. A file without records counts as new, and gets its first ones. So whoever must not
/// write refuses such a file.
type OpenFile<'a> = &'a dyn Fn(&Path, FileKind) -> Result<File, StoreError>;

/// The required stores of a folder. Each is whole, and belongs to the network.
pub(crate) struct FoundStores {
    pub(crate) lineage: Lineage,
    pub(crate) block: NumberedStore,
    pub(crate) receipts: NumberedStore,
    pub(crate) merkle: File,
    pub(crate) consensus: ConsensusFile,
}

impl FoundStores {
    /// If `expected` is `None`, the block store determines the network.
    pub(crate) fn open(
        directory: &Path,
        expected: Option<&Lineage>,
        open: OpenFile<'_>,
    ) -> Result<Self, LedgerError> {
        let open_first = |kind| open(&FileName::first(kind).path_in(directory), kind);
        let (block, lineage) = open_blocks(directory, expected, open)?;
        let (consensus, _) = ConsensusFile::new(open_first(FileKind::Consensus)?, lineage.current())?;
        let receipts = NumberedStore::open_receipts(&block, &|path| open(path, FileKind::Receipts))?;
        let merkle = open_first(FileKind::Merkle)?;
        schema::check_meta(receipts.newest(), FileKind::Receipts, lineage.current())?;
        schema::check_meta(&merkle, FileKind::Merkle, lineage.current())?;
        Ok(Self { lineage, block, receipts, merkle, consensus })
    }
}

pub(super) fn open_blocks(
    directory: &Path,
    expected: Option<&Lineage>,
    open: OpenFile<'_>,
) -> Result<(NumberedStore, Lineage), LedgerError> {
    let blocks = NumberedStore::open_blocks(directory, &|path| open(path, FileKind::Block))?;
    let lineage = match (expected, lineage::read(blocks.newest())?) {
        (Some(expected), _) => expected.clone(),
        (None, Some(stored)) => stored,
        (None, None) => blocks.header(0)?.network_id.into(),
    };
    lineage::begin(blocks.newest(), &lineage)?;
    check_lineage(&blocks, &lineage)?;
    schema::check_meta(blocks.newest(), FileKind::Block, lineage.current())?;
    Ok((blocks, lineage))
}

/// Checks that the block store and the network file list the same rollbacks.
fn check_lineage(store: &NumberedStore, expected: &Lineage) -> Result<(), LedgerError> {
    let blocks = store.newest();
    let stored = match lineage::read(blocks)? {
        Some(stored) => stored,
        // A new block store takes its network ids from the network file.
        None if blocks.read()?.is_empty()? => return Ok(()),
        None => expected.first().into(),
    };
    let next_of = |longer: &Lineage, shorter: &Lineage| longer.rollbacks()[shorter.rollbacks().len()];
    match (stored.is_begin_of(expected), expected.is_begin_of(&stored)) {
        (true, true) => Ok(()),
        (true, false) => Err(unfinished(store, &stored, next_of(expected, &stored).0)?),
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

/// The refusal of stores that have the lineage `stored`, and have not completed the record `next`.
fn unfinished(blocks: &NumberedStore, stored: &Lineage, next: Rollback) -> Result<LedgerError, StoreError> {
    let head = blocks.last().head()?;
    let is_relaunch = match stored.origin() {
        Some(origin) if origin.block == head.id => origin.height.checked_add(1) == Some(next.height),
        Some(_) if next.block == head.id && head.height >= blocks.first_height() => {
            let block = blocks.read_block(head.height)?;
            block.relaunch_transaction().is_some() && stored.agreed(head.height).is_none()
        }
        _ => false,
    };
    let rollback = Box::new(next);
    Ok(if is_relaunch {
        LedgerError::NotRelaunched { rollback }
    } else {
        LedgerError::NotRolledBack { rollback }
    })
}

/// Checks that the four stores exist that every ledger has.
pub(crate) fn check_presence(directory: &Path) -> Result<(), LedgerError> {
    check_presence_except(directory, &[])
}

pub(super) fn check_presence_except(directory: &Path, rebuilt: &[FileKind]) -> Result<(), LedgerError> {
    let missing = FileName::missing_stores(directory).into_iter().find(|kind| !rebuilt.contains(kind));
    let Some(missing) = missing else { return Ok(()) };
    if FileName::all_in(directory).unwrap_or_default().iter().all(|name| name.kind == FileKind::Ids) {
        return Err(LedgerError::NoLedger(directory.to_owned()));
    }
    let advice = match missing {
        FileKind::Block | FileKind::Ids => "restore it from a backup",
        FileKind::Consensus => "without it this node cannot know how it voted; restore it from a backup",
        FileKind::Merkle | FileKind::Receipts if let Some(base) = base_in(directory)? => {
            let cause = format!("{} is missing", missing.file_name());
            return Err(LedgerError::BelowBase { cause, base: base.height() });
        }
        FileKind::Merkle | FileKind::Receipts => "`dgt start --rebuild` rebuilds it from the blocks",
    };
    let present =
        FileName::any_in(directory).map_or("a broken symbolic link".to_owned(), |name| name.to_string());
    Err(LedgerError::Missing { missing: missing.file_name(), present, advice })
}

/// Checks that a folder has every store that its node needs, but not that they fit. The caller must hold its lock.
pub fn check_complete(directory: &Path) -> Result<(), LedgerError> {
    check_presence(directory)?;
    if existing_files(directory, FileKind::Ids)?.is_empty() {
        require_id_log(directory, base_in(directory)?.as_ref())?;
    }
    Ok(())
}

/// Like [`Base::find`], for a folder whose pages have not been checked. Reading a damaged one could crash LMDB.
fn base_in(directory: &Path) -> Result<Option<Base>, StoreError> {
    if let Some(newest) = existing_files(directory, FileKind::Block)?.pop() {
        pages::check_structure(&newest.path_in(directory))?;
    }
    Base::find(directory)
}

/// Whether the folder has an id store. It must have one if the blocks have a base.
pub(super) fn require_id_log(directory: &Path, base: Option<&Base>) -> Result<bool, StoreError> {
    match (!existing_files(directory, FileKind::Ids)?.is_empty(), base) {
        (false, Some(base)) => Err(StoreError::NoIds { base: base.height() }),
        (exists, _) => Ok(exists),
    }
}

/// Checks that the stores are of one moment, apart from what a start can complete after a crash.
pub(crate) fn check_together(
    blocks: &NumberedStore,
    receipts: &NumberedStore,
    merkle: &File,
) -> Result<(), LedgerError> {
    check_heads(blocks, [receipts.newest(), merkle])?;
    first_to_replay(blocks, receipts.newest(), merkle)?;
    require_id_log(blocks.directory(), blocks.base())?;
    let was_pruning = blocks.directory().join(PRUNING).exists();
    Ok([blocks, receipts].into_iter().try_for_each(|store| store.check_pruned(was_pruning))?)
}

/// Checks that the other stores end between the base and the head of the block store.
pub(crate) fn check_heads(blocks: &NumberedStore, others: [&File; 2]) -> Result<(), LedgerError> {
    let Some(head) = Head::of(blocks.newest())? else { return Ok(()) };
    for file in others {
        let (name, height) = (file.name(), Head::of(file)?.map(|head| head.height));
        if let Some(height) = height.filter(|height| *height > head.height) {
            let ahead = LedgerError::Ahead { file: name.to_owned(), height, blocks: head.height };
            return Err(unless_based(blocks, ahead, format!("{name} is ahead of the block file")));
        }
        if let Some(base) = blocks.base().map(Base::height).filter(|base| height < Some(*base)) {
            return Err(LedgerError::BelowBase { cause: format!("{name} is too old"), base });
        }
    }
    Ok(())
}

/// The first height that receipts or state lack. Fails unless executing the blocks from there on can supply them.
pub(super) fn first_to_replay(
    blocks: &NumberedStore,
    receipts: &File,
    merkle: &File,
) -> Result<u64, LedgerError> {
    let end = blocks.next_height()?;
    if end == 0 {
        return Ok(0);
    }
    let mut first = end;
    for file in [receipts, merkle] {
        match Head::of(file)? {
            Some(head) if head != Head::of_header(&blocks.header(head.height)?) => {
                let reason = "does not match the block at that height in the block file";
                return Err(StoreError::damaged(file.name(), "head", reason).into());
            }
            Some(head) => first = first.min(head.height + 1),
            None => first = 0,
        }
    }
    let oldest = state_file::oldest(&merkle.read()?)?;
    if first < end && oldest > 0 && first <= oldest {
        let behind = LedgerError::TooFarBehind { file: receipts.name().to_owned(), height: first, oldest };
        return Err(unless_based(blocks, behind, format!("{} is too old", receipts.name())));
    }
    Ok(first)
}

/// `error` advises a rebuild, which a ledger with a base would refuse.
fn unless_based(blocks: &NumberedStore, error: LedgerError, cause: String) -> LedgerError {
    blocks.base().map_or(error, |base| LedgerError::BelowBase { cause, base: base.height() })
}
