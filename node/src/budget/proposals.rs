//! Estimates the size of the open proposals. They are one state value, which each proposal and each vote rewrites.

use ledger::Reader;
use ledger::pool::PoolSize;
use ledger::reader::ReadError;
use ledger_types::{Batch, Transaction, setting};

/// Ordinary votes and proposals are below these sizes. They add little, and most are closed again soon.
const SMALL_PAYLOAD_BYTES: usize = 512;
const SMALL_BATCH_BYTES: usize = 2048;

/// The size that the value may have when a new batch is executed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ProposalsSize {
    stored_bytes: usize,
    /// What the batches ahead may add. Without this, a burst of votes could follow large proposals at the old price.
    pending_bytes: usize,
}

impl ProposalsSize {
    /// `governance` is the pool's queue of that name. Read it before this call, so that a block in between hides nothing.
    pub(super) fn read(reader: &Reader, governance: PoolSize) -> Result<Self, ReadError> {
        let pending_bytes = governance.bytes.saturating_sub(governance.batches * SMALL_BATCH_BYTES);
        loop {
            let height = reader.head().height;
            match reader.state(&setting::address(setting::PROPOSALS), height) {
                // Concurrent commits have pruned the state at that height.
                Err(ReadError::NoState { .. }) if reader.head().height > height => {}
                value => return Ok(Self { stored_bytes: value?.unwrap_or_default().len(), pending_bytes }),
            }
        }
    }

    pub(super) fn add(&mut self, batch: &Batch) {
        for ballot in ballots(batch) {
            self.pending_bytes += ballot.payload.len().saturating_sub(SMALL_PAYLOAD_BYTES);
        }
    }

    /// Proposals are stored in base64.
    pub(super) fn bytes(self) -> usize {
        self.stored_bytes + self.pending_bytes * 4 / 3
    }
}

/// The batch's proposals and votes.
pub(super) fn ballots(batch: &Batch) -> impl Iterator<Item = &Transaction> {
    batch.transactions.iter().filter(|transaction| {
        matches!(transaction.header.family_name.as_str(), "sawtooth_settings" | "dgt_settings")
    })
}
