//! The core's signer, and the rules for a vote key that is in an agent (docs/operate/hsm.md).
//!
//! A key file gives a `SigningKey`: a secret, or the socket of an agent. An agent can fail. Commands, the feed and
//! declarations sign through the trait `BatchSigner`, which returns that failure. The core's `Signer` cannot, so the
//! node turns the failure into what the core and its peers already tolerate: a crash.
//!
//! - **K1** If the agent fails or is silent for 1 s, this signer records that, and gives zeros from then on. The driver
//!   checks after every call into the core, and then stores and sends nothing more.
//! - **K2** The supervisor stops the engine, tries the agent every second, and starts a new engine as after a crash.
//!   Reads continue. If the node has `vote.next`, a follower copies blocks meanwhile, because one of them may put that
//!   key in force. A node also starts without its agent; `--restored` and `--trust-vote-store` then apply to the first
//!   engine that can sign.
//! - **K3** Every signature of an agent is verified before use. Each connection first signs a test message twice, and
//!   is refused if the results differ.
//! - **K4** The agent of a vote key offers no other key. The supervisor checks that every second.
//!
//! The names of the tests in `tests/it/operate/hsm` begin with these labels.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use api::Pipeline;
use consensus::Signer;
use ledger_types::Signature;
use parking_lot::Mutex;
use txfamilies::BatchSigner as _;

use crate::home::signing_key::SigningKey;
use dgt_client::AgentError;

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
