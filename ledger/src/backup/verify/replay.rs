//! Replays every block. Each block starts from its parent's stored state, so blocks can be replayed in parallel.
//!
//! The results must match the header, and the resulting records must equal the stored ones. The preceding verification
//! step has already shown that the stores contain no extra records.
//!
//! No second ledger has to be built for this. In return, blocks below the oldest state that is kept are checked, but
//! not executed.

use std::sync::Arc;

use ledger_types::Lineage;
use ledger_types::family::FamilyRegistry;
use rayon::prelude::*;

use super::files::Files;
use crate::backup::read_ahead::ReadAhead;
use crate::chain::for_each_receipt_record;
use crate::execute::{CheckError, Executed, Executor, ParentView};
use crate::memory;
use crate::place::Head;
use crate::reader::{CommittedStores, Reader};
use crate::state_file;
use crate::store::{File, Snapshot, StoreError, schema};

/// The number of blocks between two calls of `progress`.
const BLOCKS_AT_ONCE: u64 = 256;
/// Blocks above the state store's head are replayed as a stack of in-memory layers. This is the maximum number of
/// layers. After a crash, the state store lags by at most a few dozen blocks.
const MOST_LAYERS: usize = 1_000;

/// Replays the blocks and returns the height reached. That height is the head's, unless the state store lags too far
/// behind. Skips blocks whose parent state has been pruned. Calls `progress` with the number of blocks replayed and the
/// total.
pub(super) fn check(
    files: &Files,
    registry: Arc<dyn FamilyRegistry>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Option<u64>, StoreError> {
    files.committed.recent.load(&files.committed.block)?;
    files.committed.nodes.reset_for_replay(memory::limit_bytes());
    let replay = Replay {
        committed: &files.committed,
        lineage: &files.lineage,
        executor: Executor::on_one_thread(registry),
    };
    let heights = Head::of(files.committed.block.newest())?.map_or(0, |head| head.height.saturating_add(1));
    let state_head = Head::of(&files.committed.merkle)?;
    let stored = state_head.map_or(0, |head| head.height.saturating_add(1));
    let oldest = state_file::oldest(&files.committed.merkle.read()?)?;
    let first = if oldest > 0 { oldest.saturating_add(1) } else { 0 };
    let mut next = first.max(files.committed.block.first_height());
    let mut ahead = ReadAhead::of(&files.committed.merkle);
    // Blocks up to the state store's head are replayed in parallel. Later blocks are replayed one by one, each on top
    // of the previous result in memory.
    while next < heights.min(stored) {
        let end = heights.min(stored).min(next + BLOCKS_AT_ONCE);
        // The threads take the heights in order, so that they share the read-ahead and the newest tree's cache.
        let in_order = (next..end).inspect(|height| {
            ahead.cover(&*schema::state_version(*height)..&*schema::state_version(height + 1));
        });
        let errors =
            in_order.par_bridge().filter_map(|height| Some((height, replay.on_parent(height).err()?)));
        if let Some((_, error)) = errors.min_by_key(|(height, _)| *height) {
            return Err(error);
        }
        next = end;
        progress(next, heights);
    }
    let mut layers: Vec<Arc<Executed>> = Vec::new();
    while next < heights && layers.len() < MOST_LAYERS {
        let base = state_head.map(|head| head.height);
        layers.insert(0, Arc::new(replay.block(next, base, layers.clone())?));
        next += 1;
        progress(next, heights);
    }
    Ok(next.checked_sub(1))
}

struct Replay<'a> {
    committed: &'a Arc<CommittedStores>,
    lineage: &'a Lineage,
    executor: Executor,
}

impl Replay<'_> {
    fn on_parent(&self, height: u64) -> Result<(), StoreError> {
        let executed = self.block(height, height.checked_sub(1), Vec::new())?;
        // Its nodes have just proved equal to the stored ones, so later blocks need not read them.
        self.committed.top.commit(executed.tree());
        self.committed.nodes.commit(executed.tree());
        Ok(())
    }

    /// Executes a block and compares the results with the stored records.
    fn block(
        &self,
        height: u64,
        base: Option<u64>,
        layers: Vec<Arc<Executed>>,
    ) -> Result<Executed, StoreError> {
        let block = self.committed.block.read_block(height)?;
        let parent = ParentView::new(Reader(self.committed.clone()), base, layers);
        let executed = self.executor.replay(&parent, &block, self.lineage).map_err(|error| match error {
            CheckError::Store(error) => error,
            differs => self.damaged(height, format!("re-execution failed: {differs}")),
        })?;
        let CommittedStores { receipts, merkle, .. } = &**self.committed;
        if let Some(view) = reaching(receipts.at(height), height)? {
            let blocks = std::slice::from_ref(&executed);
            for_each_receipt_record(blocks, |key, value| match view.get(key)? {
                // A later block rejected the batch again.
                Some(found) if key[0] == schema::REJECTION && found.get(..8) > value.get(..8) => Ok(()),
                _ => compare(&view, key, value),
            })?;
        }
        if let Some(view) = reaching(merkle, height)? {
            let changes = executed.changes();
            let tree = executed.tree();
            state_file::for_each_record(changes, tree, |key, value| match key[0] {
                // These would cost a random read each. The preceding step has shown that they follow from the nodes.
                schema::STATE_PRESENCE => Ok(()),
                _ => compare(&view, key, value),
            })?;
        }
        Ok(executed)
    }

    fn damaged(&self, height: u64, reason: impl std::fmt::Display) -> StoreError {
        StoreError::damaged(self.committed.block.at(height).name(), format!("block {height}"), reason)
    }
}

/// A snapshot of a store, or `None` if the store's head is below `height`.
fn reaching(file: &File, height: u64) -> Result<Option<Snapshot<'_>>, StoreError> {
    match Head::of(file)? {
        Some(head) if head.height >= height => file.read().map(Some),
        _ => Ok(None),
    }
}

/// Checks that the stored record equals `expected`, the value obtained by replaying a block.
fn compare(view: &Snapshot<'_>, key: &[u8], expected: &[u8]) -> Result<(), StoreError> {
    let file = view.file_name();
    let damaged = |reason| StoreError::damaged(file, data_encoding::HEXLOWER.encode(key), reason);
    match view.get(key)? {
        Some(found) if found == expected => Ok(()),
        Some(_) => Err(damaged("differs from the result of execution")),
        None => Err(damaged("missing, although execution produces it")),
    }
}
