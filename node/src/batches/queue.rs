//! Batches that wait for verification. A job takes whatever has gathered, so the signatures of small batches share a
//! sum under load, and nothing waits for one to fill.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use ledger::BatchSource;
use parking_lot::Mutex;

use super::verifiers::Verifiers;

/// The maximum total size of the batches in one job, unless a single batch is larger. A job takes a few milliseconds.
const PIECE_BYTES: usize = 16 << 10;

/// What is done with the batches of one source.
pub(super) trait Verify: Send + Sync + 'static {
    const SOURCE: BatchSource;
    /// Stands for one batch.
    type Item: Send;

    /// Runs on a low-priority thread.
    fn verify(&self, piece: Vec<Self::Item>);
}

pub(super) struct Queue<V: Verify> {
    verifiers: Arc<Verifiers>,
    /// The maximum number of concurrent jobs: one per CPU core.
    most_jobs: usize,
    waiting: Mutex<Waiting<V::Item>>,
    // Must be dropped last: dropping it ends the admission thread, after which shutdown closes the ledger's files.
    pub(super) to: V,
}

struct Waiting<T> {
    /// Each with its size in bytes.
    batches: VecDeque<(T, usize)>,
    /// The number of scheduled jobs. When a job finishes, it schedules a successor if this queue is not empty.
    jobs: usize,
}

impl<V: Verify> Queue<V> {
    pub(super) fn new(verifiers: Arc<Verifiers>, to: V) -> Arc<Self> {
        let most_jobs = std::thread::available_parallelism().map_or(1, usize::from);
        let waiting = Mutex::new(Waiting { batches: VecDeque::new(), jobs: 0 });
        Arc::new(Self { verifiers, most_jobs, waiting, to })
    }

    /// Queues batches with their sizes, and wakes only as many threads as they keep busy.
    pub(super) fn put(self: &Arc<Self>, batches: Vec<(V::Item, usize)>) {
        let bytes: usize = batches.iter().map(|(_, bytes)| bytes).sum();
        let pieces = batches.len().min(bytes.div_ceil(PIECE_BYTES));
        let jobs = {
            let mut waiting = self.waiting.lock();
            waiting.batches.extend(batches);
            let jobs = pieces.min(self.most_jobs.saturating_sub(waiting.jobs));
            waiting.jobs += jobs;
            jobs
        };
        (0..jobs).for_each(|_| self.spawn());
    }

    fn spawn(self: &Arc<Self>) {
        // Use a weak reference, so that jobs still queued at shutdown do not keep the ledger's files open.
        let queue = Arc::downgrade(self);
        self.verifiers.spawn(V::SOURCE, move || queue.upgrade().map_or((), |queue| queue.work()));
    }

    /// Verifies the batches that have waited longest, then schedules another job if the queue is not empty.
    fn work(self: &Arc<Self>) {
        let piece = take_piece(&mut self.waiting.lock().batches);
        let verified = catch_unwind(AssertUnwindSafe(|| self.to.verify(piece)));
        let goes_on = {
            let mut waiting = self.waiting.lock();
            let goes_on = !waiting.batches.is_empty();
            waiting.jobs -= usize::from(!goes_on);
            goes_on
        };
        if goes_on {
            self.spawn();
        }
        // Rethrow a panic only after the job for the remaining batches is scheduled.
        verified.unwrap_or_else(|panic| resume_unwind(panic));
    }

    #[cfg(test)]
    pub(super) fn waiting_bytes(&self) -> usize {
        self.waiting.lock().batches.iter().map(|(_, bytes)| bytes).sum()
    }
}

/// Splits batches into the pieces that jobs would take.
pub(super) fn pieces<T>(batches: Vec<T>, bytes: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let sized = |batch: T| {
        let bytes = bytes(&batch);
        (batch, bytes)
    };
    let mut batches = batches.into_iter().map(sized).collect();
    std::iter::from_fn(|| Some(take_piece(&mut batches)).filter(|piece| !piece.is_empty())).collect()
}

fn take_piece<T>(batches: &mut VecDeque<(T, usize)>) -> Vec<T> {
    let mut piece = Vec::new();
    let mut taken = 0;
    while let Some((batch, bytes)) =
        batches.pop_front_if(|(_, bytes)| piece.is_empty() || taken + *bytes <= PIECE_BYTES)
    {
        taken += bytes;
        piece.push(batch);
    }
    piece
}
