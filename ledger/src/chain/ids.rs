//! The ledger's work on its id store, apart from commits.

use std::sync::atomic::Ordering;

use super::Ledger;
use crate::ids::{IdStore, SPARE_BYTES};
use crate::index::SLICES;
use crate::progress::ProgressLog;
use crate::store::StoreError;

impl Ledger {
    pub(crate) fn ids(&self) -> &IdStore {
        self.committed.ids.as_ref().expect("invariant: an open ledger has an id store")
    }

    /// Does one piece of the work that the id store needs: computes a part of the log from old blocks, or writes,
    /// merges or repairs a segment. Returns whether there was any. One thread should call it while the ledger is open.
    /// A long piece fails once `go_on` returns `false`.
    pub fn tend_ids(&self, go_on: &dyn Fn() -> bool) -> Result<bool, StoreError> {
        let was_complete = self.ids().is_complete();
        if !was_complete {
            self.ids().log().file().require_room(SPARE_BYTES)?;
            if self.ids().extend(&self.committed.block)? {
                tracing::info!(blocks = self.ids().len(), "the id log is complete");
            }
        }
        Ok(self.ids().tend(go_on)? || !was_complete)
    }

    /// Makes a block that waits for the id log fail with [`StoreError::Abandoned`], so that the node can stop.
    pub fn stop_waiting(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
    }

    /// Completes the log at a start, unless it lacks more than a crash can take and the chain can do without it.
    pub(super) fn start_ids(&self) -> Result<(), StoreError> {
        let blocks = &self.committed.block;
        if blocks.has_ids_hash()? || blocks.next_height()? <= self.ids().len() + SLICES {
            return self.complete_ids();
        }
        tracing::info!(from = self.ids().len(), "computing the id log from the blocks, in the background");
        Ok(())
    }

    pub(super) fn complete_ids(&self) -> Result<(), StoreError> {
        let blocks = &self.committed.block;
        if blocks.next_height()? > self.ids().len() + SLICES {
            tracing::warn!(from = self.ids().len(), "the next block must wait until the id log is computed");
        }
        let first = self.ids().len();
        let mut progress =
            ProgressLog::begin("computing the id log", blocks.next_height()?.saturating_sub(first));
        while !self.ids().extend(blocks)? {
            progress.reach(self.ids().len() - first);
            if self.is_stopping.load(Ordering::Relaxed) {
                return Err(StoreError::Abandoned);
            }
        }
        Ok(())
    }
}
