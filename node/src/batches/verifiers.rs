//! Low-priority threads that verify the signatures of batches. When there is more to verify than the machine can
//! handle, voting and block processing continue, and only new batches are delayed.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use ledger::BatchSource;
use parking_lot::{Condvar, Mutex};

use crate::thread;

/// The `nice` increment for the threads. On a busy core, they get about a tenth of the CPU time.
const NICENESS: i32 = 10;

/// A thread pool with one thread per core. Clients and peers get equal time while both have batches waiting, so that
/// neither side waits for the other's whole backlog.
pub(crate) struct Verifiers(Arc<SharedJobs>);

#[derive(Default)]
struct SharedJobs {
    queues: Mutex<Queues>,
    changed: Condvar,
}

/// Two FIFO job queues: one for clients and one for peers.
#[derive(Default)]
struct Queues {
    of_clients: VecDeque<Job>,
    of_peers: VecDeque<Job>,
    /// The time spent on client jobs minus the time spent on peer jobs, in nanoseconds. It is reset whenever either
    /// queue is empty.
    lead_of_clients: i64,
    is_stopped: bool,
}

type Job = Box<dyn FnOnce() + Send>;

impl Verifiers {
    /// Starts the threads. `on_panic` is called with the reason if one of them panics outside a job.
    pub(crate) fn start(on_panic: impl Fn(String) + Clone + Send + 'static) -> Result<Self> {
        let verifiers = Self(Arc::default());
        for number in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            let shared = verifiers.0.clone();
            thread::spawn(&format!("verify-{number}"), shared, |shared| shared.work(), on_panic.clone())
                .context("starting the threads that verify signatures")?;
        }
        Ok(verifiers)
    }

    /// Appends a job to its source's queue. A job should take only a few milliseconds, because it delays the jobs
    /// behind it.
    pub(crate) fn spawn(&self, source: BatchSource, work: impl FnOnce() + Send + 'static) {
        self.0.queues.lock().of(source).push_back(Box::new(work));
        self.0.changed.notify_one();
    }
}

impl Drop for Verifiers {
    /// Tells each thread to exit after its current job. The threads are not joined, because `drop` may run on one of
    /// them.
    fn drop(&mut self) {
        let mut queues = self.0.queues.lock();
        queues.is_stopped = true;
        let left = (std::mem::take(&mut queues.of_clients), std::mem::take(&mut queues.of_peers));
        drop(queues);
        self.0.changed.notify_all();
        // Drop the jobs after releasing the lock, because dropping a job runs the destructors of everything that it
        // captured.
        drop(left);
    }
}

impl SharedJobs {
    fn work(&self) {
        crate::thread::lower_priority(NICENESS);
        while let Some((source, job)) = self.next() {
            let begun = Instant::now();
            // The panic message has already been logged. Unwinding drops the job's captured values, which signals the
            // failure to any caller that is waiting for the job.
            if catch_unwind(AssertUnwindSafe(job)).is_err() {
                tracing::error!("a verification job panicked");
            }
            self.queues.lock().count(source, begun.elapsed());
        }
    }

    /// Waits for the next job. Returns `None` when the thread should exit.
    fn next(&self) -> Option<(BatchSource, Job)> {
        let mut queues = self.queues.lock();
        self.changed.wait_while(&mut queues, |it| {
            !it.is_stopped && it.of_clients.is_empty() && it.of_peers.is_empty()
        });
        queues.take()
    }
}

impl Queues {
    fn of(&mut self, source: BatchSource) -> &mut VecDeque<Job> {
        match source {
            BatchSource::Client => &mut self.of_clients,
            BatchSource::Peer => &mut self.of_peers,
        }
    }

    fn take(&mut self) -> Option<(BatchSource, Job)> {
        let source = match (self.of_clients.is_empty(), self.of_peers.is_empty()) {
            (false, false) if self.lead_of_clients <= 0 => BatchSource::Client,
            (false, false) => BatchSource::Peer,
            (is_empty, _) => {
                // While either queue is empty, neither clients nor peers accumulate credit.
                self.lead_of_clients = 0;
                if is_empty { BatchSource::Peer } else { BatchSource::Client }
            }
        };
        self.of(source).pop_front().map(|job| (source, job))
    }

    fn count(&mut self, source: BatchSource, took: Duration) {
        let nanoseconds = i64::try_from(took.as_nanos()).unwrap_or(i64::MAX);
        self.lead_of_clients = match source {
            BatchSource::Client => self.lead_of_clients.saturating_add(nanoseconds),
            BatchSource::Peer => self.lead_of_clients.saturating_sub(nanoseconds),
        };
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{BatchSource, Queues};

    #[test]
    fn clients_and_peers_get_equal_time_and_keep_their_order() {
        let mut queues = Queues::default();
        let (told, heard) = std::sync::mpsc::channel();
        let put = |queues: &mut Queues, source, name| {
            let told = told.clone();
            queues.of(source).push_back(Box::new(move || _ = told.send(name)));
        };
        ["p1", "p2", "p3", "p4"].into_iter().for_each(|name| put(&mut queues, BatchSource::Peer, name));
        ["c1", "c2"].into_iter().for_each(|name| put(&mut queues, BatchSource::Client, name));
        // A client's job takes twice as long as a peer's.
        while let Some((source, job)) = queues.take() {
            job();
            queues.count(source, Duration::from_millis(if source == BatchSource::Client { 2 } else { 1 }));
        }
        put(&mut queues, BatchSource::Peer, "p5");
        put(&mut queues, BatchSource::Client, "c3");
        (0..2).for_each(|_| _ = queues.take().map(|(_, job)| job()));
        let order: Vec<_> = heard.try_iter().collect();
        assert_eq!(order, ["c1", "p1", "p2", "c2", "p3", "p4", "c3", "p5"]);
        assert!(queues.take().is_none());
    }
}
