//! The orders that this process has posted without learning their outcome.
//!
//! Such an order may wait at a node that is cut off, and pay after its repeat was rejected elsewhere. The list is shared
//! by all wallets, because many programs make a new one for each call.
//!
//! An order is listed before it is signed, because a key service may take longer than the caller's timeout and retry.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use ledger_types::NetworkId;
use txfamilies::dec::{Label, Payer};

/// How long an attempt is kept after it has expired by the signer's clock. The chain's time may be behind that, but no
/// order is accepted while it is more than 5 minutes behind.
const KEPT_MS: u64 = 3_600_000;

static OPEN: Mutex<Vec<Arc<Attempt>>> = Mutex::new(Vec::new());

/// A transfer id, with the network and the payer that it belongs to.
#[derive(PartialEq, Eq)]
pub(super) struct QualifiedId {
    pub(super) network: Option<NetworkId>,
    pub(super) payer: Payer,
    pub(super) tid: Label,
}

/// A posted order whose outcome is not known.
#[derive(Clone, Debug)]
pub struct OpenAttempt {
    /// Empty while the order is being signed.
    pub batch: String,
    pub expires_ms: u64,
}

/// An order of this process, from before its first signature until its outcome is known.
pub(super) struct Attempt {
    id: QualifiedId,
    expires_ms: u64,
    /// Set once the signing is over: to the batch's id, or to `None` if the key has failed.
    batch: OnceLock<Option<String>>,
}

impl Attempt {
    pub(super) fn begin(id: QualifiedId, expires_ms: u64, now_ms: u64) -> Arc<Self> {
        let mut open = lock();
        // Each network has its own time.
        open.retain(|other| {
            other.id.network != id.network || now_ms < other.expires_ms.saturating_add(KEPT_MS)
        });
        let attempt = Arc::new(Self { id, expires_ms, batch: OnceLock::new() });
        open.push(Arc::clone(&attempt));
        attempt
    }

    /// Notes the batch before it is posted, and returns the open attempts with the same transfer id that began earlier or
    /// were signed earlier.
    pub(super) fn signed(&self, batch: &str) -> Vec<Arc<Self>> {
        let open = lock();
        let own = open.iter().position(|other| std::ptr::eq(&**other, self)).unwrap_or(open.len());
        let earlier = open
            .iter()
            .enumerate()
            .filter(|(at, other)| other.id == self.id && (*at < own || other.batch.get().is_some()));
        let earlier = earlier.map(|(_, other)| Arc::clone(other)).collect();
        self.batch.get_or_init(|| Some(batch.to_owned()));
        earlier
    }

    /// The batch is decided, has reached no node, or could not be signed.
    pub(super) fn end(&self) {
        self.batch.get_or_init(|| None);
        lock().retain(|other| !std::ptr::eq(&**other, self));
    }

    /// `None` if the key has failed, so that there is no batch.
    pub(super) fn as_open(&self) -> Option<OpenAttempt> {
        let batch = self.batch.get().map_or_else(|| Some(String::new()), Clone::clone)?;
        Some(OpenAttempt { batch, expires_ms: self.expires_ms })
    }
}

fn lock() -> MutexGuard<'static, Vec<Arc<Attempt>>> {
    OPEN.lock().unwrap_or_else(PoisonError::into_inner)
}
