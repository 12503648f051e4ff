//! Times the execution of a block, and ends it once its view has failed.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use ledger::execute::Pace;
use ledger_types::BatchId;
use parking_lot::Mutex;

/// The newest view that has failed. The driver sets it while the execution thread works.
#[derive(Default)]
pub(super) struct FailedView(AtomicU64);

impl FailedView {
    pub(super) fn set(&self, view: u64) {
        self.0.store(view, Ordering::Relaxed);
    }
}

pub(super) struct ViewPace<'a> {
    view: u64,
    failed: &'a FailedView,
    begun: Instant,
    took_ms: Mutex<Vec<(BatchId, u64)>>,
}

impl<'a> ViewPace<'a> {
    pub(super) fn begin(view: u64, failed: &'a FailedView) -> Self {
        Self { view, failed, begun: Instant::now(), took_ms: Mutex::default() }
    }

    /// How long the batches took. Those that took no measurable time are left out.
    pub(super) fn into_times(self) -> Vec<(BatchId, u64)> {
        self.took_ms.into_inner()
    }
}

impl Pace for ViewPace<'_> {
    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn is_abandoned(&self) -> bool {
        self.failed.0.load(Ordering::Relaxed) >= self.view
    }

    fn executed(&self, batch: &BatchId, took_ms: u64) {
        if took_ms > 0 {
            self.took_ms.lock().push((*batch, took_ms));
        }
    }
}
