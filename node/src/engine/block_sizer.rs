//! Adapts the size of this node's proposals to the time that blocks take to execute.
//!
//! A leader stops starting batches when its time is up, but the state tree and the voters need time for each of them,
//! too. So it tries only as many as it can expect to finish.
//!
//! A proposal is full at 2,000 transactions, or after 0.5 s. After a block that took this node longer to build or
//! check, the limit is what would have fitted into that time. Faster blocks raise it again.

use std::time::Duration;

use ledger::execute::BUILD_MS;
use ledger_types::{Block, Entry};

const MAX_TRANSACTIONS: usize = 2_000;

pub(super) struct BlockSizer {
    budget: Duration,
    transactions: usize,
}

impl BlockSizer {
    /// The execution time that a block should not exceed. It fits into a view even with the shortest default timeouts.
    pub(super) const BUDGET: Duration = Duration::from_millis(BUILD_MS);

    pub(super) fn new(budget: Duration) -> Self {
        Self { budget, transactions: MAX_TRANSACTIONS }
    }

    /// The transaction count at which the next proposal is considered full. It is at least 1, so the first batch always
    /// fits.
    pub(super) fn transactions(&self) -> usize {
        self.transactions
    }

    /// Records how long this node took to build or check a block.
    pub(super) fn record(&mut self, block: &Block, took: Duration) {
        let size = |entry: &Entry| entry.batch().map_or(1, |batch| batch.transactions.len());
        self.adapt(block.entries.iter().map(size).sum(), took);
    }

    fn adapt(&mut self, executed: usize, took: Duration) {
        let affordable = (executed as f64 * self.budget.div_duration_f64(took)) as usize;
        let affordable = affordable.clamp(1, MAX_TRANSACTIONS);
        // Fixed costs inflate the time per transaction of a small block, so never lower the limit after a block that
        // stayed within the budget.
        self.transactions = if took > self.budget { affordable } else { affordable.max(self.transactions) };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_falls_after_a_slow_block_and_rises_after_a_fast_one() {
        let mut sizer = BlockSizer::new(Duration::from_millis(500));
        for (executed, took_ms, limit) in [
            (1, 400, 2_000),
            (0, 0, 2_000),
            (2_000, 8_000, 125),
            (200, 250, 400),
            (1, 5, 400),
            (1, 60_000, 1),
            (100, 0, 2_000),
        ] {
            sizer.adapt(executed, Duration::from_millis(took_ms));
            assert_eq!(sizer.transactions(), limit, "after {executed} transactions in {took_ms} ms");
        }
    }
}
