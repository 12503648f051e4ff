//! How much a leader puts into its block. These limits are the leader's choice, and no voter enforces them. They make
//! sure that the voters can fetch and execute the block in time.

use ledger_types::Batch;
use ledger_types::limits::BLOCK_BYTES;

use super::executor::PendingBatch;

/// How long a leader starts batches of a side queue, and external batches of any queue, in milliseconds.
pub(super) const SIDE_MS: u64 = 100;
/// How long it starts batches at all.
pub const BUILD_MS: u64 = 500;

/// The candidates for one block.
#[derive(Clone, Default)]
pub struct Selection {
    /// Those of one side queue. They come first, and get a part of the block.
    pub side: Vec<PendingBatch>,
    pub main: Vec<PendingBatch>,
}

impl Selection {
    /// The candidates in the order in which to try them.
    pub fn portions(&self) -> [(&[PendingBatch], Portion); 2] {
        [
            (&self.side, Portion { bytes: BLOCK_BYTES / 2, until_ms: SIDE_MS }),
            (&self.main, Portion { bytes: BLOCK_BYTES, until_ms: BUILD_MS }),
        ]
    }
}

/// How far one queue's candidates may fill the block.
#[derive(Clone, Copy, Debug)]
pub struct Portion {
    bytes: usize,
    pub(super) until_ms: u64,
}

/// The batches that a proposal names so far. Rejected ones count in full: the block stores only their rejections, but
/// every voter must fetch them.
#[derive(Debug, Default)]
pub struct Filling {
    has_begun: bool,
    bytes: usize,
}

impl Filling {
    /// Whether to try the next batch of a portion. The first batch of a block is always tried.
    pub fn takes(&mut self, batch: &Batch, portion: Portion, elapsed_ms: u64) -> bool {
        let is_in_time = self.is_in_time(portion.until_ms, elapsed_ms);
        self.has_begun = true;
        is_in_time && (self.bytes == 0 || self.bytes + batch.encoded_len() <= portion.bytes)
    }

    pub(super) fn is_in_time(&self, until_ms: u64, elapsed_ms: u64) -> bool {
        !self.has_begun || elapsed_ms < until_ms
    }

    /// Notes that the block names a batch that was tried.
    pub fn add(&mut self, batch: &Batch) {
        self.bytes += batch.encoded_len();
    }
}
