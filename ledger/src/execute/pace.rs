//! The clock of an execution. The ledger has none of its own.

use ledger_types::BatchId;

/// Tells execution the time, and whether its result is still needed.
pub trait Pace: Sync {
    /// The milliseconds since the execution of the block began.
    fn elapsed_ms(&self) -> u64;

    /// Whether to stop before the next transaction, with [`StoreError::Abandoned`](crate::store::StoreError).
    fn is_abandoned(&self) -> bool;

    /// Reports how long a batch was executed, whatever came of it.
    fn executed(&self, batch: &BatchId, took_ms: u64);
}

/// The pace of an execution that takes as long as it needs.
pub struct Unhurried;

impl Pace for Unhurried {
    fn elapsed_ms(&self) -> u64 {
        0
    }

    fn is_abandoned(&self) -> bool {
        false
    }

    fn executed(&self, _: &BatchId, _: u64) {}
}
