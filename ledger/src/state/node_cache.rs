//! A compact cache of the newest branch at each position of the tree.
//!
//! The live nodes of an old store are scattered among the replaced ones, so the system's cache spends a whole page on
//! each. This cache keeps them as records, in about 100 bytes for each address that has a value. Unlike [`super::Top`],
//! it decodes and checks a record again at each use. A node that does not fit is read from the store.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::RwLock;

use super::branch::Branch;
use super::error::StateError;
use super::key::NodeKey;
use super::node::TreeNode;
use super::source::{LoadedBranch, NodeSource};
use super::top::{self, Top};
use super::tree_update::TreeUpdate;

/// Positions down to this depth can be numbered in 32 bits. Few nodes are deeper, up to a hundred million addresses.
const MOST_DEPTH: usize = 7;
/// The size of each slot is a multiple of this, so that a freed slot soon fits another record.
const UNIT_BYTES: usize = 16;
/// A slot begins with the version and the length of its record.
const HEADER_BYTES: usize = 8 + 2;
/// What an entry of the index takes, with the B-tree's free room.
const INDEX_ENTRY_BYTES: usize = 20;
/// The machine may have other work, however large it is.
const MOST_BYTES: u64 = 4 << 30;
/// What a replay needs beside the cache: its blocks, their results and the pages of a write.
const REPLAY_BYTES: u64 = 192 << 20;
/// Only the upper levels may fill the last of so many parts, because each of their nodes serves many more addresses.
const RESERVED_PARTS: usize = 8;

pub(crate) struct NodeCache {
    slab: RwLock<Slab>,
    /// 0 while the cache is off. It then takes no lock.
    most_bytes: AtomicUsize,
    /// Another cache has the levels above this one.
    least_depth: usize,
}

/// All slots are in one allocation. A million small ones would take more, and need not go back to the system.
#[derive(Default)]
struct Slab {
    bytes: Vec<u8>,
    /// For each position, where its slot begins, in units. A hash table would hold up commits whenever it grows.
    index: BTreeMap<u32, u32>,
    /// For each size in units, the free slots.
    free: HashMap<usize, Vec<u32>>,
}

impl NodeCache {
    /// A cache that grows up to half of the process's memory.
    pub(crate) fn within(memory_bytes: Option<u64>) -> Self {
        let most_bytes = MOST_BYTES.min(memory_bytes.unwrap_or(1 << 30) / 2) as usize;
        Self { slab: RwLock::default(), most_bytes: most_bytes.into(), least_depth: 0 }
    }

    /// A cache for the levels that `top` lacks. It is off until it is [reset](Self::reset).
    pub(crate) fn below(top: &Top) -> Self {
        Self { slab: RwLock::default(), most_bytes: 0.into(), least_depth: top.levels() }
    }

    /// Frees all nodes, and sets the size up to which the cache grows from now on.
    pub(crate) fn reset(&self, most_bytes: u64) {
        self.most_bytes.store(most_bytes.min(MOST_BYTES) as usize, Ordering::Relaxed);
        *self.slab.write() = Slab::default();
    }

    /// Like [`Self::reset`], for a process that has no pool and no clients yet.
    pub(crate) fn reset_for_replay(&self, memory_bytes: Option<u64>) {
        let memory_bytes = memory_bytes.unwrap_or(1 << 30);
        let spare_bytes = memory_bytes.saturating_sub(REPLAY_BYTES);
        self.reset((memory_bytes / 2).min(spare_bytes / 4 * 3));
    }

    fn most_bytes(&self) -> usize {
        self.most_bytes.load(Ordering::Relaxed)
    }

    /// Numbers the positions by level, then by path. `None` if this cache takes no such node.
    fn position(&self, key: &NodeKey) -> Option<u32> {
        let is_taken = self.most_bytes() > 0 && (self.least_depth..=MOST_DEPTH).contains(&key.depth());
        is_taken.then(|| key.nibbles().fold(0, |above, nibble| 16 * above + u32::from(nibble) + 1))
    }

    /// Replaces the nodes that a committed update has made unreachable with those that it wrote.
    pub(crate) fn commit(&self, update: &TreeUpdate) {
        update.stale.iter().for_each(|key| self.forget(key));
        update.nodes().for_each(|(key, record)| self.put(key, record));
    }

    /// A source that asks this cache before it reads a record, and adds each branch that was read.
    pub(crate) fn over<'a>(&'a self, store: &'a dyn NodeSource) -> impl NodeSource + 'a {
        Cached { cache: self, store }
    }

    /// Caches a stored record, unless a newer node is cached at its position.
    pub(crate) fn put(&self, key: &NodeKey, record: &[u8]) {
        let Some(position) = self.position(key) else { return };
        let most_bytes = self.most_bytes();
        let reserved_bytes = if top::holds(key) { 0 } else { most_bytes / RESERVED_PARTS };
        let mut slab = self.slab.write();
        if slab.get(position).is_none_or(|(version, _)| version < key.version()) {
            slab.remove(position);
            slab.insert(position, key.version(), record, most_bytes - reserved_bytes);
        }
    }

    /// Frees the memory of a node that no later version refers to.
    pub(crate) fn forget(&self, key: &NodeKey) {
        let Some(position) = self.position(key) else { return };
        let mut slab = self.slab.write();
        if slab.get(position).is_some_and(|(version, _)| version == key.version()) {
            slab.remove(position);
        }
    }

    fn branch(&self, key: &NodeKey) -> Option<Arc<Branch>> {
        let position = self.position(key)?;
        let is_meant = |(version, _): &(u64, &[u8])| *version == key.version();
        // Decoding computes hashes, for which no commit should wait.
        let record = self.slab.read().get(position).filter(is_meant)?.1.to_vec();
        // The caller reads anything else from the store, and finds there what is wrong with it.
        match TreeNode::decode(key, &record) {
            Ok(TreeNode::Branch(branch)) => Some(branch),
            _ => None,
        }
    }
}

impl Slab {
    /// The version and the record at a position.
    fn get(&self, position: u32) -> Option<(u64, &[u8])> {
        let slot = self.bytes.get(*self.index.get(&position)? as usize * UNIT_BYTES..)?;
        let (version, rest) = slot.split_first_chunk()?;
        let (len, rest) = rest.split_first_chunk()?;
        Some((u64::from_be_bytes(*version), rest.get(..usize::from(u16::from_be_bytes(*len)))?))
    }

    /// The position must be empty. Does nothing if there is no room.
    fn insert(&mut self, position: u32, version: u64, record: &[u8], most_bytes: usize) {
        let Ok(len) = u16::try_from(record.len()) else { return };
        let Some(start) = self.allocate(units_for(record), most_bytes) else { return };
        let slot = &mut self.bytes[start as usize * UNIT_BYTES..];
        slot[..8].copy_from_slice(&version.to_be_bytes());
        slot[8..HEADER_BYTES].copy_from_slice(&len.to_be_bytes());
        slot[HEADER_BYTES..][..record.len()].copy_from_slice(record);
        self.index.insert(position, start);
    }

    fn allocate(&mut self, units: usize, most_bytes: usize) -> Option<u32> {
        if let Some(start) = self.free.get_mut(&units).and_then(Vec::pop) {
            return Some(start);
        }
        let start = u32::try_from(self.bytes.len() / UNIT_BYTES).ok()?;
        let end = self.bytes.len() + units * UNIT_BYTES;
        if end + self.index.len() * INDEX_ENTRY_BYTES > most_bytes {
            return None;
        }
        self.bytes.try_reserve(units * UNIT_BYTES).ok()?;
        self.bytes.resize(end, 0);
        Some(start)
    }

    fn remove(&mut self, position: u32) {
        let units = self.get(position).map(|(_, record)| units_for(record));
        if let Some((units, start)) = units.zip(self.index.remove(&position)) {
            self.free.entry(units).or_default().push(start);
        }
    }
}

fn units_for(record: &[u8]) -> usize {
    (HEADER_BYTES + record.len()).div_ceil(UNIT_BYTES)
}

struct Cached<'a> {
    cache: &'a NodeCache,
    store: &'a dyn NodeSource,
}

impl NodeSource for Cached<'_> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        self.store.record(key)
    }

    fn known(&self, key: &NodeKey) -> Option<LoadedBranch<'_>> {
        self.store.known(key).or_else(|| {
            let branch = self.cache.branch(key)?;
            self.store.learn(key, &branch);
            Some(LoadedBranch::Shared(branch))
        })
    }

    fn learn(&self, key: &NodeKey, branch: &Arc<Branch>) {
        self.store.learn(key, branch);
        if self.cache.position(key).is_some() {
            self.cache.put(key, &branch.record(key));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::BTreeMap;

    use bytes::Bytes;

    use super::NodeCache;
    use crate::state::{NodeKey, NodeSource, StateError, Top, compare_with_previous, tree};
    use crate::testing::address;

    const VERSIONS: u32 = 200;

    /// Counts the reads of nodes that are older than `version`.
    struct Counting<'a> {
        store: &'a BTreeMap<Vec<u8>, Bytes>,
        version: u64,
        old_reads: &'a Cell<u64>,
    }

    impl NodeSource for Counting<'_> {
        fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
            self.old_reads.set(self.old_reads.get() + u64::from(key.version() < self.version));
            self.store.record(key)
        }
    }

    #[test]
    fn updates_are_the_same_with_any_cache_and_read_less_with_a_larger_one() {
        let run = |cache_bytes: u64| {
            let cache = NodeCache::below(&Top::within(Some(0)));
            cache.reset(cache_bytes);
            let (mut store, old_reads) = (BTreeMap::new(), Cell::new(0));
            for version in 0..12u32 {
                let value = |step: u32| (step >= 100).then(|| Bytes::from(version.to_be_bytes().to_vec()));
                let changes =
                    (0..2_000).map(|step| (address((version * 997 + step * 53) % 8_000), value(step)));
                let counting = Counting { store: &store, version: version.into(), old_reads: &old_reads };
                let update =
                    tree::update(&cache.over(&counting), version.into(), &changes.collect()).unwrap();
                cache.commit(&update);
                store.extend(update.records());
            }
            (store, old_reads.get())
        };
        let [(without, most_reads), (with_small, reads), (with_large, least_reads)] =
            [0, 16 << 10, 1 << 20].map(run);
        assert!(without == with_small && without == with_large);
        assert!(least_reads < reads && reads < most_reads, "{least_reads}, {reads} and {most_reads} reads");
    }

    #[test]
    fn old_nodes_are_read_only_if_the_cache_had_no_room() {
        let mut store = BTreeMap::new();
        for version in 0..VERSIONS {
            let value = |step: u32| (step != 0).then(|| Bytes::from(version.to_be_bytes().to_vec()));
            let changes = (0..10).map(|step| (address((version * 7 + step * 53) % 500), value(step)));
            let update = tree::update(&store, version.into(), &changes.collect()).unwrap();
            store.extend(update.records());
        }
        let old_reads_within = |cache_bytes: u64| {
            let (cache, old_reads) = (NodeCache::within(Some(2 * cache_bytes)), Cell::new(0));
            for version in 0..u64::from(VERSIONS) {
                let counting = Counting { store: &store, version, old_reads: &old_reads };
                let change = compare_with_previous(&cache.over(&counting), version).unwrap();
                assert_eq!(change, compare_with_previous(&store, version).unwrap());
                change.stale.iter().for_each(|key| cache.forget(key));
            }
            assert!(cache.slab.read().bytes.len() as u64 <= cache_bytes);
            old_reads.get()
        };
        let stored_bytes: u64 = store.values().map(|record| record.len() as u64).sum();
        assert_eq!(old_reads_within(stored_bytes / 10), 0);
        assert!((1..old_reads_within(0)).contains(&old_reads_within(16 << 10)));
    }
}
