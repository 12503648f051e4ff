//! The core's signer. The core cannot handle a failure, so a vote key that fails gives zeros from then on, and the
//! driver stops before any of them is stored or sent. To the core and its peers, that is a crash.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use api::Pipeline;
use consensus::Signer;
use ledger_types::Signature;
use parking_lot::Mutex;
use txfamilies::BatchSigner as _;

use crate::home::agent_key::AgentError;
use crate::home::signing_key::SigningKey;

pub(super) struct VoteSigner {
    key: SigningKey,
    health: Arc<SignerHealth>,
    pipeline: Arc<Pipeline>,
}

/// What other threads know about an engine's signer.
#[cfg_attr(test, derive(Default))]
pub(crate) struct SignerHealth {
    has_connected: bool,
    /// Never cleared: only a new engine signs again.
    failure: Mutex<Option<String>>,
    /// How long the last signature took.
    micros: AtomicU64,
}

impl VoteSigner {
    /// If the key's agent cannot be used, the signer has failed from the start.
    pub(super) fn connect(key: SigningKey, pipeline: Arc<Pipeline>) -> Self {
        let failure = key.agent().and_then(|key| key.connect().err()).map(|error| error.to_string());
        let health =
            SignerHealth { has_connected: failure.is_none(), failure: failure.into(), micros: 0.into() };
        Self { key, health: Arc::new(health), pipeline }
    }

    pub(super) fn health(&self) -> Arc<SignerHealth> {
        self.health.clone()
    }
}

impl Signer for VoteSigner {
    fn sign(&self, message: &[u8]) -> Signature {
        if self.health.has_failed() {
            return Signature::ZERO;
        }
        let began = Instant::now();
        let signed = self.key.try_sign(message);
        let took = began.elapsed();
        self.pipeline.vote_signing(took);
        self.health.micros.store(u64::try_from(took.as_micros()).unwrap_or(u64::MAX), Ordering::Relaxed);
        signed.inspect_err(|error| self.health.fail(error)).unwrap_or(Signature::ZERO)
    }
}

impl SignerHealth {
    pub(crate) fn fail(&self, error: &AgentError) {
        let before = self.failure.lock().replace(error.to_string());
        if before.is_none() {
            tracing::error!(%error, "this node stops voting until its vote key works again");
        }
    }

    /// Whether the key worked when the engine started. If not, the engine has done nothing.
    pub(crate) fn has_connected(&self) -> bool {
        self.has_connected
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.failure.lock().is_some()
    }

    /// The newest reason why the key cannot be used.
    pub(crate) fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }

    pub(super) fn signing_time(&self) -> Duration {
        Duration::from_micros(self.micros.load(Ordering::Relaxed))
    }
}
