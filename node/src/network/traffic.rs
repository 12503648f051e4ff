//! Counts the frames of a stream, and limits how fast a peer may send them.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use super::budget::Budget;
use super::streams::StreamKind;

/// How many seconds' worth of frames may arrive at once.
const BURST: f64 = 4.0;
/// How many bytes of a frame count as one unit of work. A unit is roughly the cost of verifying one signature, and each
/// signature in a certificate takes up at least this many bytes.
const UNIT_BYTES: usize = 72;
/// A frame is charged by its length, up to this many units of work. The only consensus frames that would exceed this
/// cap are proposals, which are long because of their batch ids, not their signatures.
const FRAME_UNITS: usize = 64;

/// Limits what a peer may send on one kind of stream. All of the peer's connections share the limit.
#[derive(Debug)]
pub(super) struct RateLimiter {
    units: Mutex<Budget>,
    bytes: Mutex<Budget>,
}

impl RateLimiter {
    /// The rate limits for the consensus stream ensure that a peer's invalid messages cost at most a fifth of a CPU
    /// core. Frames that carry blocks or batches are much larger, so on those streams the byte limit matters most.
    pub(super) fn new(way: StreamKind) -> Self {
        let (units, bytes) = match way {
            StreamKind::Consensus => (4_000.0, 16e6),
            StreamKind::Blocks => (4_000.0, 64e6),
            StreamKind::Batches | StreamKind::Outbox => (30_000.0, 32e6),
        };
        Self { units: Mutex::new(Budget::new(units, BURST)), bytes: Mutex::new(Budget::new(bytes, BURST)) }
    }

    /// Counts a frame, and waits if the peer has exceeded its rate limit.
    pub(super) async fn count(&self, length: usize) {
        let now = Instant::now();
        let units = 1 + (length / UNIT_BYTES).min(FRAME_UNITS);
        let for_units = self.units.lock().take(as_f64(units), now);
        let for_bytes = self.bytes.lock().take(as_f64(length), now);
        let wait = for_units.max(for_bytes);
        if !wait.is_zero() {
            sleep_until(now + wait).await;
        }
    }
}

/// Frame and byte counters.
#[derive(Debug, Default)]
pub(super) struct Traffic {
    frames: AtomicU64,
    bytes: AtomicU64,
}

impl Traffic {
    pub(super) fn add(&self, bytes: usize) {
        self.frames.fetch_add(1, Relaxed);
        self.bytes.fetch_add(bytes as u64, Relaxed);
    }

    /// Returns the number of frames and their total size in bytes.
    pub(super) fn read(&self) -> (u64, u64) {
        (self.frames.load(Relaxed), self.bytes.load(Relaxed))
    }
}

#[allow(clippy::cast_precision_loss, reason = "a frame's length is far below 2^52")]
fn as_f64(count: usize) -> f64 {
    count as f64
}
