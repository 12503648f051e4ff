//! Dispatches peers' frames on the network threads: messages go to the engine, batches to the pool.

mod signatures;

use std::sync::Arc;

use bytes::Bytes;
use consensus::message::MESSAGE_BYTES;
use consensus::{Ed25519Verifier, Message, VerifiedMessage};
use ledger_types::ValidatorId;
use tokio::task::spawn_blocking;

use crate::batches::PeerIntake;
use crate::engine::EngineHandle;
use crate::network::{Inbox, StreamKind};
use crate::quota::PeerQuotas;
use signatures::Remembering;

/// Per-peer limits on the number and total size of messages queued for the driver.
pub(crate) const WAITING_MESSAGES: usize = 256;
pub(crate) const WAITING_BYTES: usize = 32 << 20;
// The largest message must fit, or its sender would wait forever.
const _: () = assert!(MESSAGE_BYTES <= WAITING_BYTES && WAITING_BYTES <= u32::MAX as usize);

pub(crate) struct PeerInbox {
    engine: EngineHandle,
    verifier: Arc<Remembering<Ed25519Verifier>>,
    quotas: PeerQuotas,
    batches: PeerIntake,
}

impl PeerInbox {
    pub(crate) fn new(engine: EngineHandle, batches: PeerIntake) -> Self {
        let committee = engine.committee();
        let verifier = Arc::new(Remembering::new(Ed25519Verifier, committee));
        let validators = committee.topology().validators().map(|(id, _)| id);
        let quotas = PeerQuotas::new(validators, WAITING_MESSAGES, WAITING_BYTES);
        Self { engine, verifier, quotas, batches }
    }

    async fn take_message(&self, from: ValidatorId, way: StreamKind, frame: Bytes) -> Result<(), String> {
        let quota = self.quotas.of(from)?;
        let len = frame.len();
        let message = Message::decode(frame).map_err(|error| format!("invalid message: {error}"))?;
        let is_large = matches!(message, Message::Entries(_) | Message::Run(_));
        if is_large != (way == StreamKind::Blocks) {
            return Err(format!("a message on the wrong stream: {way:?}"));
        }
        // Drop stale messages before verifying signatures: a peer could replay them forever.
        if self.engine.status().has_passed(&message) {
            return Ok(());
        }
        let Some(message) = self.verify(message).await? else { return Ok(()) };
        let Some(permit) = quota.acquire(len).await else { return Ok(()) };
        self.engine.take(from, message, permit);
        Ok(())
    }

    /// Verifies a message, on a blocking thread if it carries certificates. `None` when the node stops.
    async fn verify(&self, message: Message) -> Result<Option<VerifiedMessage>, String> {
        let is_cheap = match message {
            Message::Vote(_)
            | Message::Request(_)
            | Message::Heartbeat(_)
            | Message::GuardRequest(_)
            | Message::Entries(_) => true,
            Message::Propose(_) | Message::Certificate(_) | Message::Run(_) | Message::GuardAnswer(_) => {
                false
            }
        };
        let committee = self.engine.committee().clone();
        let verifier = self.verifier.clone();
        let verify = move || message.verify(&committee, &*verifier).map_err(|error| error.to_string());
        match is_cheap {
            true => verify().map(Some),
            false => spawn_blocking(verify).await.ok().transpose(),
        }
    }
}

impl Inbox for PeerInbox {
    async fn take(&self, from: ValidatorId, way: StreamKind, frame: Bytes) -> Result<(), String> {
        match way {
            StreamKind::Consensus | StreamKind::Blocks => self.take_message(from, way, frame).await,
            StreamKind::Batches => self.batches.take(from, frame).await,
        }
    }

    fn displaced(&self, by: &[ValidatorId]) {
        let peers: Vec<String> = by.iter().map(ValidatorId::to_string).collect();
        let by = peers.join(", ");
        self.engine.fail(format!(
            "another process uses this node's keys and is linked to {by}: stop one of the two"
        ));
    }
}
