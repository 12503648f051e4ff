//! How much a leader puts into its block. These limits are the leader's choice, and no voter enforces them. They make
//! sure that the voters can fetch and execute the block in time.

use ledger_types::Batch;
use ledger_types::limits::BLOCK_BYTES;

use super::executor::PendingBatch;

/// How long a leader starts batches of a side queue, and external batches of any queue, in milliseconds.
pub(super) const SIDE_MS: u64 = 100;
/// How long it starts batches at all.
pub const BUILD_MS: u64 = 500;
/// It starts no batch of a side queue once the block has this many transactions.
const SIDE_TRANSACTIONS: u64 = 2_000;
/// A window of a side queue is at most this many times as large as all earlier ones together.
const GROWTH: u64 = 4;

/// The candidates for one block.
#[derive(Clone, Default)]
pub struct Selection {
    /// Those of one side queue. They come first, and get half of the block.
    pub side: Vec<PendingBatch>,
    pub main: Vec<PendingBatch>,
    /// Whether `main` has the candidates of all queues, in their order of arrival.
    pub is_mixed: bool,
}

impl Selection {
    /// The candidates in the order in which to try them.
    pub fn portions(&self) -> [(&[PendingBatch], Portion); 2] {
        [
            (&self.side, Portion { bytes: BLOCK_BYTES / 2, until_ms: SIDE_MS, is_side: true }),
            (&self.main, Portion { bytes: BLOCK_BYTES, until_ms: BUILD_MS, is_side: false }),
        ]
    }
}

/// How far one queue's candidates may fill the block.
#[derive(Clone, Copy, Debug)]
pub struct Portion {
    bytes: usize,
    pub(super) until_ms: u64,
    pub(super) is_side: bool,
}

/// How many more transactions of a side queue to try at once, after `done` of them have used some thousandths of its
/// work. A window should fit into what is left, or its last guesses are lost. Only this block's earlier windows can
/// tell: a contract's calls may cost anything.
pub(super) fn side_window(done: usize, work_thousandths: u64, elapsed_ms: u64) -> usize {
    let done = done as u64;
    let used = work_thousandths.max(elapsed_ms.saturating_mul(1_000) / SIDE_MS).clamp(1, 1_000);
    let fitting = done * (1_000 - used) / used;
    fitting.min(GROWTH * done).max(1).min(SIDE_TRANSACTIONS.saturating_sub(done)) as usize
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

#[cfg(test)]
mod tests {
    use super::side_window;

    #[test]
    fn a_window_grows_until_it_fits_what_is_left() {
        for (done, work_thousandths, elapsed_ms, window) in [
            (0, 0, 0, 1),
            (100, 100, 8, 400),
            (500, 500, 24, 500),
            (500, 100, 80, 125),
            (3, 0, 900, 1),
            (1_900, 0, 0, 100),
            (2_050, 0, 0, 0),
        ] {
            assert_eq!(side_window(done, work_thousandths, elapsed_ms), window, "{done} in {elapsed_ms} ms");
        }
    }
}
