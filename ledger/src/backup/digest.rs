//! The digest of a file's records. It equals the output of `mdb_dump -n FILE | sed '1,/HEADER=END/d' | sha256sum`. A
//! store has the same digest whether it is kept in one file or split across several.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use ledger_types::{AddressPrefix, Hash};
use sha2::{Digest as _, Sha256};

use super::dump::{DATA_END, push_hex_line};
use super::page_walk;
use super::progress::{Advance, OnAdvance};
use super::read_ahead::{ReadAhead, for_each_merged};
use super::state_record::StateRecord;
use crate::memory;
use crate::place::Head;
use crate::state::{NodeCache, StateQuery, Top, presence, tree};
use crate::state_file::StateView;
use crate::store::{Access, File, FileKind, FileName, KeyValue, NumberedStore, StoreError, schema, seal};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDigest {
    /// SHA-256 of the dump's text after its header.
    pub sha256: Hash,
    pub records: u64,
}

/// [`Digester::file`] without progress.
pub fn digest(path: &Path) -> Result<FileDigest, StoreError> {
    Digester::new(&mut |_| {}).file(path)
}

/// [`Digester::store`] without progress.
pub fn digest_store(directory: &Path, kind: FileKind) -> Result<FileDigest, StoreError> {
    Digester::new(&mut |_| {}).store(directory, kind)
}

/// [`Digester::store_from`] without progress.
pub fn digest_from(directory: &Path, kind: FileKind, from: u64) -> Result<FileDigest, StoreError> {
    Digester::new(&mut |_| {}).store_from(directory, kind, from)
}

/// [`Digester::state`] without progress.
pub fn digest_state(directory: &Path) -> Result<FileDigest, StoreError> {
    Digester::new(&mut |_| {}).state(directory)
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

/// Computes digests. Its user must hold the lock of each folder from the first digest to the last. The only files
/// written are LMDB's lock files, which are removed afterwards.
pub struct Digester<'a> {
    progress: &'a mut OnAdvance<'a>,
    /// The folders whose block stores have had their pages checked. The receipts cannot be opened without them.
    checked_blocks: BTreeSet<PathBuf>,
}

impl<'a> Digester<'a> {
    pub fn new(progress: &'a mut OnAdvance<'a>) -> Self {
        Self { progress, checked_blocks: BTreeSet::new() }
    }

    /// The digest of a file's records.
    pub fn file(&mut self, path: &Path) -> Result<FileDigest, StoreError> {
        let mut hasher = RecordHasher::default();
        page_walk::for_each_stored(path, "hashing", self.progress, |key, stored| {
            hasher.add((key, stored));
            Ok::<_, StoreError>(())
        })?;
        Ok(hasher.finish())
    }

    /// The digest of a store, across all its files.
    pub fn store(&mut self, directory: &Path, kind: FileKind) -> Result<FileDigest, StoreError> {
        if !(kind.is_numbered() && FileName::has_later_pairs(directory)) {
            return self.file(&FileName::first(kind).path_in(directory));
        }
        let store = self.open_numbered(directory, kind)?;
        let total = store.iter().map(|it| it.file.read()?.len()).sum::<Result<u64, StoreError>>()?;
        let task = hashing(kind);
        let mut hasher = RecordHasher::default();
        let add = |record: KeyValue<'_>| {
            hasher.add(record);
            (self.progress)(Advance { task, unit: "records", done: hasher.records, total });
        };
        for_each_merged(&store, &[], add, |_, _| Ok(()))?;
        Ok(hasher.finish())
    }

    /// The digest of the blocks, or of their receipts, from a height on. It is equal on all nodes that have these
    /// blocks, whatever their bases.
    pub fn store_from(
        &mut self,
        directory: &Path,
        kind: FileKind,
        from: u64,
    ) -> Result<FileDigest, StoreError> {
        let store = self.open_numbered(directory, kind)?;
        if let Some(base) = store.base_over(from) {
            return Err(base.pruned(from));
        }
        let mut hasher = RecordHasher::default();
        let (task, end) = (hashing(kind), store.next_height()?);
        for height in from..end {
            let prefix = if kind == FileKind::Block {
                schema::block_by_height(height)
            } else {
                schema::receipts_of(height)
            };
            store.at(height).read()?.for_each_stored(&prefix, |key, stored| {
                hasher.add((key, stored));
                Ok::<_, StoreError>(())
            })?;
            (self.progress)(Advance { task, unit: "blocks", done: height + 1 - from, total: end - from });
        }
        Ok(hasher.finish())
    }

    /// The digest of the newest state's addresses and values. It is equal on all nodes at that height, even if their
    /// state stores differ.
    pub fn state(&mut self, directory: &Path) -> Result<FileDigest, StoreError> {
        const PAGE: usize = 1_000;
        let path = FileName::first(FileKind::Merkle).path_in(directory);
        let nodes = NodeCache::within(memory::limit_bytes());
        let total = self.check_state(&path, &nodes)?;
        let file = File::open_existing_for(&path, Access::Random)?;
        let head = Head::of(&file)?.ok_or_else(|| StoreError::damaged(file.name(), "head", "missing"))?;
        let view = file.read()?;
        // The fewest levels, because the memory is of more use to `nodes`.
        let top = Top::within(Some(0));
        let state = StateView::with_top(&view, &top);
        let source = nodes.over(&state);
        let mut ahead = ReadAhead::of(&file);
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
                ahead.reach(&schema::state_presence(&presence::key(address, 0)));
                let leaf = tree::leaf(&source, head.height, address).map_err(|error| state.fault(error))?;
                let missing = || StoreError::damaged(file.name(), format!("value at {address}"), "missing");
                let value = state.value_of(address, &leaf.ok_or_else(missing)?);
                hasher.add((&address.0, &value.map_err(|error| state.fault(error))?));
            }
            (self.progress)(Advance {
                task: "hashing the state",
                unit: "values",
                done: hasher.records,
                total,
            });
            query.start = addresses.get(PAGE).copied();
            if query.start.is_none() {
                return Ok(hasher.finish());
            }
        }
    }

    /// Checks the pages of the state store. The same pass brings the newest tree into `nodes`, and counts the addresses
    /// that have a value.
    fn check_state(&mut self, path: &Path, nodes: &NodeCache) -> Result<u64, StoreError> {
        let (mut gained, mut lost) = (0u64, 0u64);
        page_walk::for_each_stored(path, "checking", self.progress, |key, stored| {
            if key.starts_with(&[schema::STATE_PRESENCE]) {
                gained += u64::from(stored.starts_with(&presence::encode(true)));
                lost += u64::from(stored.starts_with(&presence::encode(false)));
            } else if let Some(StateRecord::Node(node)) = StateRecord::of(key)
                && let Some(record) = seal::open(key, stored)
            {
                nodes.put(&node, record);
            }
            Ok::<_, StoreError>(())
        })?;
        Ok(gained.saturating_sub(lost))
    }

    fn open_numbered(&mut self, directory: &Path, kind: FileKind) -> Result<NumberedStore, StoreError> {
        if !self.checked_blocks.contains(directory) {
            page_walk::check_store(directory, FileKind::Block, self.progress)?;
            self.checked_blocks.insert(directory.to_owned());
        }
        let mut store = NumberedStore::open_blocks(directory, &File::open_existing)?;
        if kind == FileKind::Receipts {
            page_walk::check_store(directory, kind, self.progress)?;
            store = NumberedStore::open_receipts(&store, &File::open_existing)?;
        }
        Ok(store)
    }
}

fn hashing(kind: FileKind) -> &'static str {
    if kind == FileKind::Block { "hashing the blocks" } else { "hashing the receipts" }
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
