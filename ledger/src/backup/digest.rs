//! The digest of a file's records. It equals the output of `mdb_dump -n FILE | sed '1,/HEADER=END/d' | sha256sum`. A
//! store has the same digest whether it is kept in one file or split across several.

use std::path::Path;

use ledger_types::{AddressPrefix, Hash};
use sha2::{Digest as _, Sha256};

use super::dump::{DATA_END, push_hex_line};
use crate::place::Head;
use crate::state::{StateQuery, presence};
use crate::state_file::StateView;
use crate::store::{File, FileKind, FileName, KeyValue, NumberedStore, StoreError, pages, schema};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDigest {
    /// SHA-256 of the dump's text after its header.
    pub sha256: Hash,
    pub records: u64,
}

/// Computes the digest of a file's records. The only file written is LMDB's lock file, which is removed afterwards.
pub fn digest(path: &Path) -> Result<FileDigest, StoreError> {
    // Check the pages first, because reading a damaged one could crash LMDB.
    pages::check_structure(path)?;
    let mut hasher = RecordHasher::default();
    File::open_existing(path)?.read()?.for_each_stored(&[], |key, stored| {
        hasher.add((key, stored));
        Ok::<_, StoreError>(())
    })?;
    Ok(hasher.finish())
}

/// Computes the digest of a store, across all its files. The caller must hold the directory's lock.
pub fn digest_store(directory: &Path, kind: FileKind) -> Result<FileDigest, StoreError> {
    if !(kind.is_numbered() && FileName::has_later_pairs(directory)) {
        return digest(&FileName::first(kind).path_in(directory));
    }
    let mut hasher = RecordHasher::default();
    open_numbered(directory, kind)?.for_each_merged(&[], |record| hasher.add(record), |_, _| Ok(()))?;
    Ok(hasher.finish())
}

/// Whether the folder has an id store that is equal on all nodes. Before protocol 3, a node may still be computing it.
/// The caller must hold the directory's lock, and have checked the block store's pages.
pub fn has_settled_ids(directory: &Path) -> Result<bool, StoreError> {
    let [blocks, ids] =
        [FileKind::Block, FileKind::Ids].map(|kind| FileName::newest_in(directory, kind).path_in(directory));
    Ok(blocks.exists()
        && ids.exists()
        && schema::format_of(&File::open_existing(&blocks)?.read()?)? >= schema::IDS_FORMAT_VERSION)
}

/// The digest of the blocks, or of their receipts, from a height on. It is equal on all nodes that have these blocks,
/// whatever their bases. The caller must hold the directory's lock.
pub fn digest_from(directory: &Path, kind: FileKind, from: u64) -> Result<FileDigest, StoreError> {
    let store = open_numbered(directory, kind)?;
    if let Some(base) = store.base_over(from) {
        return Err(base.pruned(from));
    }
    let mut hasher = RecordHasher::default();
    for height in from..store.next_height()? {
        let prefix = if kind == FileKind::Block {
            schema::block_by_height(height)
        } else {
            schema::receipts_of(height)
        };
        store.at(height).read()?.for_each_stored(&prefix, |key, stored| {
            hasher.add((key, stored));
            Ok::<_, StoreError>(())
        })?;
    }
    Ok(hasher.finish())
}

/// The digest of the newest state's addresses and values. It is equal on all nodes at that height, even if their state
/// stores differ. The caller must hold the directory's lock.
pub fn digest_state(directory: &Path) -> Result<FileDigest, StoreError> {
    const PAGE: usize = 1_000;
    let path = FileName::first(FileKind::Merkle).path_in(directory);
    pages::check_structure(&path)?;
    let file = File::open_existing(&path)?;
    let head = Head::of(&file)?.ok_or_else(|| StoreError::damaged(file.name(), "head", "missing"))?;
    let view = file.read()?;
    let state = StateView::new(&view);
    let mut hasher = RecordHasher::default();
    let mut query = StateQuery {
        prefix: AddressPrefix::ALL,
        height: head.height,
        start: None,
        reverse: false,
        limit: PAGE + 1,
    };
    loop {
        let addresses = presence::range(&state, &query).map_err(|error| state.fault(error))?;
        for address in addresses.iter().take(PAGE) {
            let value = state.value(address, head.height).map_err(|error| state.fault(error))?;
            let missing = || StoreError::damaged(file.name(), format!("value at {address}"), "missing");
            hasher.add((&address.0, &value.ok_or_else(missing)?));
        }
        query.start = addresses.get(PAGE).copied();
        if query.start.is_none() {
            return Ok(hasher.finish());
        }
    }
}

fn open_numbered(directory: &Path, kind: FileKind) -> Result<NumberedStore, StoreError> {
    pages::check_stores(directory, &[FileKind::Block])?;
    let mut store = NumberedStore::open_blocks(directory, &File::open_existing)?;
    if kind == FileKind::Receipts {
        pages::check_stores(directory, &[kind])?;
        store = NumberedStore::open_receipts(&store, &File::open_existing)?;
    }
    Ok(store)
}

#[derive(Default)]
struct RecordHasher {
    sha256: Sha256,
    records: u64,
    lines: Vec<u8>,
}

impl RecordHasher {
    fn add(&mut self, (key, stored): KeyValue<'_>) {
        self.lines.clear();
        push_hex_line(&mut self.lines, key);
        push_hex_line(&mut self.lines, stored);
        self.sha256.update(&self.lines);
        self.records += 1;
    }

    fn finish(self) -> FileDigest {
        let sha256 = self.sha256.chain_update(DATA_END).chain_update(b"\n").finalize();
        FileDigest { sha256: Hash(sha256.into()), records: self.records }
    }
}
