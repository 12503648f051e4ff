//! The orders that this process has posted without learning their outcome.
//!
//! Such an order may wait at a node that is cut off, and pay after its repeat was rejected elsewhere. The list is shared
//! by all wallets, because many programs make a new one for each call.

use std::sync::{Mutex, MutexGuard, PoisonError};

use ledger_types::NetworkId;
use txfamilies::dec::{AccountId, Label};

/// How long an attempt is kept after it has expired by the signer's clock. The chain's time may be behind that, but no
/// order is accepted while it is more than 5 minutes behind.
const KEPT_MS: u64 = 3_600_000;

static OPEN: Mutex<Vec<Attempt>> = Mutex::new(Vec::new());

#[derive(Clone)]
pub(super) struct Attempt {
    pub(super) network: Option<NetworkId>,
    pub(super) account: AccountId,
    pub(super) tid: Label,
    pub(super) batch: String,
    pub(super) expires_ms: u64,
}

impl Attempt {
    /// Notes the attempt before it is posted, and returns the open ones with the same transfer id.
    pub(super) fn begin(&self, now_ms: u64) -> Vec<Self> {
        let mut open = lock();
        // Each network has its own time.
        open.retain(|other| {
            other.network != self.network || now_ms < other.expires_ms.saturating_add(KEPT_MS)
        });
        let is_same = |other: &&Self| {
            other.tid == self.tid && other.account == self.account && other.network == self.network
        };
        let earlier = open.iter().filter(is_same).cloned().collect();
        open.push(self.clone());
        earlier
    }

    /// The batch is decided, or has reached no node.
    pub(super) fn end(&self) {
        lock().retain(|other| other.batch != self.batch);
    }
}

fn lock() -> MutexGuard<'static, Vec<Attempt>> {
    OPEN.lock().unwrap_or_else(PoisonError::into_inner)
}
