//! A cache of the top levels of the newest committed tree. Nearly every update changes most nodes in these levels. A
//! cached node does not need to be checked again, because this process either wrote it or checked it when reading it.
//!
//! Five levels stay in memory. They take 100 to 150 MB from a million addresses on, and at most some 220 MB, whatever
//! addresses clients choose. With less than 1.5 GiB for the process, four levels stay, which take some 8 MB. A commit
//! copies over the old nodes, because freeing and allocating memory all over the heap costs more.

use std::sync::Arc;

use parking_lot::RwLock;

use super::branch::Branch;
use super::key::NodeKey;
use super::source::LoadedBranch;
use super::tree_update::TreeUpdate;

/// The number of levels that are cached, starting at the root. These levels have at most 69,905 nodes, no matter which
/// addresses clients choose.
const LEVELS: usize = 5;
/// `NODES` is the number of nodes in all cached levels. `FEW_NODES` is the number without the deepest level, which has
/// about fifteen times as many nodes as the other levels combined.
const NODES: usize = (16usize.pow(LEVELS as u32) - 1) / 15;
const FEW_NODES: usize = NODES / 16;
/// The deepest level is cached only if the process may use at least this much memory.
const MEMORY_FOR_ALL_BYTES: u64 = 3 << 29;

/// Whether a node is near enough to the root to be cached.
pub(super) fn holds(key: &NodeKey) -> bool {
    key.depth() < LEVELS
}

/// The cached tree nodes. The function `place` computes each node's index in the vector.
pub struct Top(RwLock<Vec<VersionedBranch>>);

/// A cached branch and the version that wrote it; `None` if no branch is cached at this position.
type VersionedBranch = Option<(u64, Arc<Branch>)>;

impl Default for Top {
    fn default() -> Self {
        Self(RwLock::new(vec![None; NODES]))
    }
}

impl Top {
    /// An empty cache. The number of levels depends on the memory available to the process.
    pub(crate) fn within(memory_bytes: Option<u64>) -> Self {
        let is_scarce = memory_bytes.is_some_and(|bytes| bytes < MEMORY_FOR_ALL_BYTES);
        Self(RwLock::new(vec![None; if is_scarce { FEW_NODES } else { NODES }]))
    }

    /// How many levels this cache has.
    pub(super) fn levels(&self) -> usize {
        if self.0.read().len() == NODES { LEVELS } else { LEVELS - 1 }
    }

    /// The cached node with this key, if any. Only the newest committed node at each position is cached.
    pub(crate) fn get(&self, key: &NodeKey) -> Option<Arc<Branch>> {
        let place = place(key)?;
        let nodes = self.0.read();
        let (version, branch) = nodes.get(place)?.as_ref()?;
        (*version == key.version()).then(|| branch.clone())
    }

    /// Caches a branch of the committed state tree, unless a newer tree node is already cached at its position.
    pub(crate) fn put(&self, key: &NodeKey, branch: &Arc<Branch>) {
        put(&mut self.0.write(), key, LoadedBranch::Shared(branch.clone()));
    }

    /// Caches the nodes that a committed update wrote.
    pub fn commit(&self, update: &TreeUpdate) {
        let mut nodes = self.0.write();
        // Evict the previous root first. If the new root is empty or a leaf, it is not cached, and the previous root
        // would otherwise be mistaken for the newest one.
        nodes[0] = None;
        update.top().for_each(|(key, branch)| put(&mut nodes, key, LoadedBranch::Pending(branch)));
    }
}

fn put(nodes: &mut [VersionedBranch], key: &NodeKey, branch: LoadedBranch<'_>) {
    let Some(place) = place(key).and_then(|place| nodes.get_mut(place)) else { return };
    match place {
        Some((version, _)) if *version >= key.version() => {}
        Some((version, kept)) => {
            *version = key.version();
            match Arc::get_mut(kept) {
                // Reuse the old node's allocation. Copying is cheaper than freeing and allocating many scattered heap
                // blocks.
                Some(kept) => kept.clone_from(&branch),
                None => *kept = branch.share(),
            }
        }
        empty => *empty = Some((key.version(), branch.share())),
    }
}

/// A tree node's index in the cache. Tree nodes are ordered by level, then by path.
fn place(key: &NodeKey) -> Option<usize> {
    holds(key).then(|| key.nibbles().fold(0, |above, nibble| 16 * above + usize::from(nibble) + 1))
}
