//! Shows the progress of a run on one line of the terminal.

use std::io::IsTerminal as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::JoinHandle;
use tokio::time::{Instant, interval};

/// How often the progress line is updated.
const EVERY: Duration = Duration::from_millis(250);

/// The progress of a load test, counted in transactions.
#[derive(Debug)]
pub(super) struct Counters {
    posted: AtomicU64,
    decided: AtomicU64,
    phase: Mutex<&'static str>,
}

impl Counters {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self { posted: AtomicU64::new(0), decided: AtomicU64::new(0), phase: Mutex::new("") })
    }

    pub(super) fn count_posted(&self, transactions: usize) {
        self.posted.fetch_add(transactions as u64, Ordering::Relaxed);
    }

    pub(super) fn count_decided(&self, transactions: usize) {
        self.decided.fetch_add(transactions as u64, Ordering::Relaxed);
    }

    pub(super) fn enter(&self, phase: &'static str) {
        *self.phase.lock() = phase;
    }
}

/// Shows the progress line until this value is dropped. Does nothing if standard error is not a terminal.
pub(super) struct Progress(Option<JoinHandle<()>>);

impl Progress {
    pub(super) fn start(counters: Arc<Counters>) -> Self {
        Self(std::io::stderr().is_terminal().then(|| tokio::spawn(show(counters))))
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if let Some(line) = &self.0 {
            line.abort();
            eprint!("\r\x1b[2K");
        }
    }
}

async fn show(counters: Arc<Counters>) {
    let mut ticks = interval(EVERY);
    let start = Instant::now();
    let mut last = 0;
    let mut last_at = start;
    loop {
        let now = ticks.tick().await;
        let posted = counters.posted.load(Ordering::Relaxed);
        let decided = counters.decided.load(Ordering::Relaxed);
        let rate = (decided - last) as f64 / (now - last_at).as_secs_f64().max(1e-3);
        let (phase, in_flight) = (*counters.phase.lock(), posted.saturating_sub(decided));
        let seconds = (now - start).as_secs();
        eprint!(
            "\r\x1b[2K{seconds:>4} s  {phase:<12} {rate:>7.0} tx/s  {decided} decided, {in_flight} in flight"
        );
        (last, last_at) = (decided, now);
    }
}
