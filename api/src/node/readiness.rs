//! Whether the node is ready, cheaply enough for every answer. The status takes locks that consensus needs, so all
//! requests share a recent sample of it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::Mutex;
use tokio::time::timeout;

use super::status::StatusSource;

/// However many requests arrive, the status is read only this often.
const MAX_AGE: Duration = Duration::from_millis(250);
/// How long an answer waits for a new sample. After that the last one must do, so a held lock stops no read.
const PATIENCE: Duration = Duration::from_millis(50);

pub(crate) struct Readiness {
    source: Arc<dyn StatusSource>,
    is_ready: AtomicBool,
    /// Locked while a sample is taken.
    sampled_at: Arc<Mutex<Option<Instant>>>,
}

impl Readiness {
    pub(crate) fn new(source: Arc<dyn StatusSource>) -> Arc<Self> {
        Arc::new(Self { source, is_ready: AtomicBool::new(true), sampled_at: Arc::default() })
    }

    /// Reads the status now, and returns why the node is not ready. Later answers agree with this one.
    pub(crate) fn judge(&self) -> Option<String> {
        let reason = self.source.status().not_ready().map(str::to_owned);
        self.is_ready.store(reason.is_none(), Ordering::Relaxed);
        reason
    }

    /// Whether the node was ready a moment ago.
    pub(crate) async fn is_ready(self: &Arc<Self>) -> bool {
        let _ = timeout(PATIENCE, Arc::clone(self).refresh()).await;
        self.is_ready.load(Ordering::Relaxed)
    }

    async fn refresh(self: Arc<Self>) {
        let mut sampled_at = Arc::clone(&self.sampled_at).lock_owned().await;
        if sampled_at.is_none_or(|at| at.elapsed() >= MAX_AGE) {
            let sample = move || {
                self.judge();
                *sampled_at = Some(Instant::now());
            };
            let _ = tokio::task::spawn_blocking(sample).await;
        }
    }
}
