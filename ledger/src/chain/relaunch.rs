//! Computes and appends the block of a relaunch on a stopped node (SPEC 3.21).
//!
//! The operator's command drafts the block, adds a record that names it to the network file, appends it, and then
//! completes that record like any rollback. So the block is committed only by a replay under a lineage that names it,
//! and a node cannot start in between.

use std::sync::Arc;

use ledger_types::{Batch, Block, Lineage, NetworkId, Rollback, ValidatorId};

use super::{Ledger, LedgerError, OpenOptions};
use crate::execute::ParentView;

impl Ledger {
    /// Like [`Self::open`], for stores that have completed the lineage in `options` only up to the record `pending`.
    /// They may contain the block that this record names, which a recovery must then replay.
    pub fn open_before(mut options: OpenOptions, pending: &Rollback) -> Result<Self, LedgerError> {
        options.genesis.lineage = options.genesis.lineage.before(pending);
        Self::open_under(&options, &options.genesis.lineage.clone().then(*pending))
    }

    /// Computes the relaunch's block on the committed block at height `parent`. Neither writes nor keeps it.
    pub fn draft_relaunch(
        &self,
        parent: u64,
        network_id: NetworkId,
        proposer: ValidatorId,
        batch: Batch,
    ) -> Result<Block, LedgerError> {
        self.complete_ids()?;
        let view = ParentView::new(self.reader(), Some(parent), Vec::new());
        Ok(self.executor.relaunch(&view, network_id, proposer, &Arc::new(batch))?.block().clone())
    }

    /// Commits the relaunch's block unless it is the head already, syncs the stores and closes them. `told` is the
    /// lineage in the network file, which must name the block.
    pub fn append_relaunch(mut self, block: &Block, told: &Lineage) -> Result<(), LedgerError> {
        let record = Rollback { height: block.header.height, block: block.id() };
        self.lineage = self.lineage.before(&record).then(record);
        if !(self.lineage.is_begin_of(told) && self.lineage.names_relaunch(&block.header)) {
            let message = "the network file does not name the block of this relaunch";
            return Err(LedgerError::Rollback(message.to_owned()));
        }
        if self.head().id != block.id() {
            self.append(std::slice::from_ref(block), |_| {})?;
        }
        self.sync()?;
        Ok(())
    }
}
