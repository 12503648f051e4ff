//! Bounds the threads and the memory of requests, and keeps callers from starving each other.
//!
//! The client blocks, so each request in progress has a thread. Writes, reads and waits each have threads of their own,
//! which is the bulkhead pattern. One caller may use only a part of each kind, and is refused beyond that. If many callers
//! together use up a kind, they take turns. A slot stays taken until its thread is done, even if the caller has gone.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use api::gateway::{declared_length, read_reserved};
use api::{ApiLimits, Claimant, SafeName, Turn, Turns};
use axum::body::{Body, HttpBody as _};
use axum::http::HeaderMap;
use bytes::Bytes;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::error::GatewayError;

const MIB: usize = 1 << 20;
/// The size limit of a request's body.
pub(crate) const BODY_BYTES: usize = 4 * MIB;
/// Smaller bodies need no reservation, because the slots bound their total size.
const SMALL_BODY_BYTES: usize = 64 * 1024;
const BODIES: Limit = Limit { total: 64 * MIB, per_caller: 16 * MIB };
/// What one caller's stops may add to a full audit log: an eighth of the room that the log keeps for important lines.
const AUDIT_BYTES: usize = MIB / 8;
/// How long a request waits for its turn.
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

struct Limit {
    total: usize,
    per_caller: usize,
}

/// The kinds of requests that have threads of their own.
#[derive(Clone, Copy)]
pub(crate) enum Lane {
    Writes,
    /// Committed writes that wait for copies of their private values. Another member's node decides for how long.
    Copies,
    Reads,
    /// Long polls and streams.
    Waits,
    /// These need a core for as long as they last.
    Proofs,
}

impl Lane {
    const ALL: [Self; 5] = [Self::Writes, Self::Copies, Self::Reads, Self::Waits, Self::Proofs];

    /// The threads that all lanes together may need.
    pub(crate) fn threads() -> usize {
        Self::ALL.iter().map(|lane| lane.limit().total).sum()
    }

    fn limit(self) -> Limit {
        match self {
            Self::Writes | Self::Copies => Limit { total: 512, per_caller: 256 },
            Self::Reads => Limit { total: 256, per_caller: 128 },
            Self::Waits => Limit { total: 256, per_caller: 64 },
            Self::Proofs => Limit { total: 4, per_caller: 64 },
        }
    }

    fn noun(self) -> &'static str {
        match self {
            Self::Writes => "requests to /writes and /orders",
            Self::Copies => "waits for copies",
            Self::Reads => "reads",
            Self::Waits => "long polls and streams",
            Self::Proofs => "requests to /verify",
        }
    }
}

/// What is left of one caller's part.
pub(crate) struct Quota {
    slots: [Arc<Semaphore>; Lane::ALL.len()],
    body_bytes: Arc<Semaphore>,
    used_audit_bytes: AtomicUsize,
}

impl Quota {
    /// Counts a line for a full audit log. Returns whether the caller has room for it.
    pub(crate) fn take_audit_bytes(&self, bytes: usize) -> bool {
        self.used_audit_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes <= AUDIT_BYTES
    }

    /// Call this when the audit log has room again.
    pub(crate) fn renew_audit_bytes(&self) {
        self.used_audit_bytes.store(0, Ordering::Relaxed);
    }
}

impl Default for Quota {
    fn default() -> Self {
        Self {
            slots: Lane::ALL.map(|lane| Arc::new(Semaphore::new(lane.limit().per_caller))),
            body_bytes: Arc::new(Semaphore::new(BODIES.per_caller)),
            used_audit_bytes: AtomicUsize::new(0),
        }
    }
}

/// What all callers share.
pub(crate) struct Capacity {
    threads: [Turns; Lane::ALL.len()],
    body_bytes: Turns,
}

impl Default for Capacity {
    fn default() -> Self {
        Self {
            threads: Lane::ALL.map(|lane| Turns::new(lane.limit().total)),
            body_bytes: Turns::new(BODIES.total),
        }
    }
}

/// The right to a thread and to the memory of a body, until it is dropped.
pub(crate) struct Slot {
    _of_caller: OwnedSemaphorePermit,
    _thread: Turn,
    _memory: Option<(OwnedSemaphorePermit, Turn)>,
}

impl Capacity {
    /// Reads a request's body, and waits for a thread. A slow body holds no thread.
    pub(crate) async fn admit(
        &self,
        lane: Lane,
        (name, quota): (&SafeName, &Quota),
        headers: &HeaderMap,
        body: Body,
    ) -> Result<(Slot, Bytes), GatewayError> {
        let declared = declared_length(headers, BODY_BYTES)?;
        let of_caller = Arc::clone(&quota.slots[lane as usize]).try_acquire_owned().map_err(|_| {
            GatewayError::Busy(format!(
                "this caller already has {} {} in progress",
                lane.limit().per_caller,
                lane.noun()
            ))
        })?;
        let claimant = Claimant::named(name.as_str());
        let most_bytes = if body.is_end_stream() { 0 } else { declared.unwrap_or(BODY_BYTES) };
        let mut memory = None;
        if most_bytes > SMALL_BODY_BYTES {
            memory = Some(in_time("large request bodies", self.reserve(&claimant, quota, most_bytes)).await?);
        }
        let bytes = read_reserved(body, BODY_BYTES, ApiLimits::default().body_timeout).await?;
        // A body without a declared length is usually small.
        let memory = memory.filter(|_| bytes.len() > SMALL_BODY_BYTES);
        let thread = in_time(lane.noun(), self.threads[lane as usize].take(claimant)).await?;
        Ok((Slot { _of_caller: of_caller, _thread: thread, _memory: memory }, bytes))
    }

    /// Exchanges a slot for one of another lane, without memory for a body. Returns whether that lane had room.
    pub(crate) fn try_move(&self, slot: &mut Slot, lane: Lane, (name, quota): (&SafeName, &Quota)) -> bool {
        let Ok(of_caller) = Arc::clone(&quota.slots[lane as usize]).try_acquire_owned() else { return false };
        let Some(thread) = self.threads[lane as usize].try_claim(Claimant::named(name.as_str()), 1) else {
            return false;
        };
        *slot = Slot { _of_caller: of_caller, _thread: thread, _memory: None };
        true
    }

    async fn reserve(
        &self,
        claimant: &Claimant,
        quota: &Quota,
        bytes: usize,
    ) -> (OwnedSemaphorePermit, Turn) {
        let permits = u32::try_from(bytes).expect("invariant: a body is smaller than 4 GiB");
        let of_caller = Arc::clone(&quota.body_bytes).acquire_many_owned(permits).await;
        let of_caller = of_caller.expect("invariant: nothing closes the semaphore");
        (of_caller, self.body_bytes.claim(claimant.clone(), bytes).await)
    }
}

impl Slot {
    /// Does blocking work on this slot's thread. The slot is free before the result arrives.
    pub(crate) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, GatewayError> {
        self.run_with(|_slot| work()).await
    }

    /// Like [`Self::run`], for work after which the request needs its slot again.
    pub(crate) async fn run_and_keep<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<(Self, T), GatewayError> {
        let running = tokio::task::spawn_blocking(move || {
            let result = work();
            (self, result)
        });
        running.await.map_err(|_panic| GatewayError::Internal)
    }

    /// Like [`Self::run`], for work that [moves to another lane](Capacity::try_move).
    pub(crate) async fn run_with<T: Send + 'static>(
        self,
        work: impl FnOnce(&mut Self) -> T + Send + 'static,
    ) -> Result<T, GatewayError> {
        let running = tokio::task::spawn_blocking(move || {
            let mut slot = self;
            work(&mut slot)
        });
        running.await.map_err(|_panic| GatewayError::Internal)
    }
}

async fn in_time<T>(noun: &str, turn: impl Future<Output = T>) -> Result<T, GatewayError> {
    let busy = |_elapsed| GatewayError::Busy(format!("too many {noun} are in progress"));
    timeout(TURN_TIMEOUT, turn).await.map_err(busy)
}
