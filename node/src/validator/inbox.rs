//! Dispatches peers' frames on the network threads: messages go to the engine, batches to the pool.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use consensus::message::MESSAGE_BYTES;
use consensus::{Frame, Message, Route, VerifiedMessage};
use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::history::HistoryServer;
use super::reports::Reports;
use super::term::{CurrentTerm, Term};
use crate::batches::PeerIntake;
use crate::home::names;
use crate::network::{Inbox, Links, StreamKind};
use crate::quota::PeerQuotas;
use crate::role::RoleContext;
use crate::runs::{FollowerFrame, LinkAnswer};

/// If a peer's first frame for the next epoch arrives before this node has entered that epoch, the frame is held for at
/// most this long.
const EARLY: Duration = Duration::from_millis(500);
/// A message up to this size is verified within a millisecond, and mostly in less time than waking a thread takes.
const CHEAP_BYTES: usize = 2 << 10;
/// Per-peer limits on the number and total size of messages queued for the driver.
pub(crate) const WAITING_MESSAGES: usize = 256;
pub(crate) const WAITING_BYTES: usize = 32 << 20;
// The largest message must fit, or its sender would wait forever.
const _: () = assert!(MESSAGE_BYTES <= WAITING_BYTES && WAITING_BYTES <= u32::MAX as usize);

pub(crate) struct PeerInbox {
    term: CurrentTerm,
    quotas: PeerQuotas,
    batches: PeerIntake,
    history: HistoryServer,
    links: Links,
    reports: Arc<Reports>,
    /// For each peer, the last epoch that this node waited for because a frame from that peer arrived early. This node
    /// waits for an epoch at most once per peer.
    awaited: Mutex<BTreeMap<NetKey, u64>>,
}

impl PeerInbox {
    pub(crate) fn new(
        term: CurrentTerm,
        batches: PeerIntake,
        role: RoleContext,
        links: Links,
        reports: Arc<Reports>,
    ) -> Self {
        let quotas = PeerQuotas::new(WAITING_MESSAGES, WAITING_BYTES);
        Self {
            term,
            quotas,
            batches,
            history: HistoryServer::new(role, links.clone()),
            links,
            reports,
            awaited: Mutex::default(),
        }
    }

    async fn take_follower_frame(&self, from: NetKey, frame: FollowerFrame) {
        match (frame, self.term.get().source()) {
            (FollowerFrame::Fetch { from_height }, _) => self.history.send_run(from, from_height).await,
            (FollowerFrame::NoRun { head_height }, Some(source)) => {
                source.deliver(from, LinkAnswer::NoRun { head_height });
            }
            (FollowerFrame::NoRun { .. }, None) | (FollowerFrame::PrunedBoundary(_), _) => {}
        }
    }

    async fn take_message(&self, from: NetKey, way: StreamKind, bytes: Bytes) -> Result<(), String> {
        let len = bytes.len();
        let frame = Frame::decode(bytes).map_err(|error| format!("invalid message: {error}"))?;
        if way != StreamKind::of(&frame.message) {
            return Err(format!("received a message on the wrong stream: {way:?}"));
        }
        let term = self.term_for(from, &frame).await;
        self.reports.note(&term, from, &frame.message);
        if let Some(source) = term.source()
            && let Message::Run(run) = frame.message
        {
            source.deliver(from, LinkAnswer::Run(run));
            return Ok(());
        }
        let validators = term.engine().zip(term.committee.topology().find_by_net_key(&from));
        match (frame.route(&term.committee, validators.is_some()), validators) {
            // Stale messages are dropped before their signatures are verified: a peer could replay them forever.
            (Route::Core, Some((engine, peer))) if !engine.status().has_passed(&frame.message) => {
                let Some(message) = Self::verify(term.clone(), frame.message, len).await? else {
                    return Ok(());
                };
                let Some(permit) = self.quotas.of(from).acquire(len).await else { return Ok(()) };
                engine.take(peer, message, permit);
            }
            (Route::SendRun { from_height }, _) => self.history.send_run(from, from_height).await,
            (Route::SendBoundary { epoch }, _) => self.history.send_boundary(from, epoch).await,
            (Route::Core | Route::Early | Route::Drop, _) => {}
        }
        Ok(())
    }

    /// Returns the term in which to handle a frame, waiting briefly if the frame belongs to the next epoch. Nodes cross
    /// a boundary a few milliseconds apart. Without waiting, the first messages of the faster nodes would be lost, and
    /// each boundary would cost a timeout.
    async fn term_for(&self, from: NetKey, frame: &Frame) -> Arc<Term> {
        let term = self.term.get();
        let next = term.committee.epoch() + 1;
        let is_early = frame.epoch == next && frame.route(&term.committee, true) == Route::Early;
        if !is_early || self.awaited.lock().insert(from, next) == Some(next) {
            return term;
        }
        let _ = timeout(EARLY, self.term.reached(next)).await;
        self.term.get()
    }

    /// Verifies a message of `len` bytes, on a blocking thread unless it has few signatures. Returns `None` if the node
    /// is shutting down.
    async fn verify(
        term: Arc<Term>,
        message: Message,
        len: usize,
    ) -> Result<Option<VerifiedMessage>, String> {
        let is_cheap = len <= CHEAP_BYTES || matches!(message, Message::Entries(_));
        let verify =
            move || message.verify(&term.committee, &term.verifier).map_err(|error| error.to_string());
        match is_cheap {
            true => verify().map(Some),
            false => spawn_blocking(verify).await.ok().transpose(),
        }
    }
}

impl Inbox for PeerInbox {
    async fn take(&self, from: NetKey, way: StreamKind, frame: Bytes) -> Result<(), String> {
        match (way, FollowerFrame::decode(&frame)) {
            (StreamKind::Batches, _) => {
                self.batches.take_acknowledgement(from, &frame);
                Ok(())
            }
            (StreamKind::Outbox, _) if self.links.ended_handover(&from).is_some() => {
                self.batches.discard(from, &frame);
                Ok(())
            }
            (StreamKind::Outbox, _) => self.batches.take_from_outbox(from, frame).await,
            (StreamKind::Consensus, Some(frame)) => {
                self.take_follower_frame(from, frame).await;
                Ok(())
            }
            (StreamKind::Consensus | StreamKind::Blocks, _) => self.take_message(from, way, frame).await,
        }
    }

    fn displaced(&self, by: &[ValidatorId]) {
        let by = names::list(self.term.get().committee.topology(), by.iter().copied());
        self.term.fail(format!(
            "another process uses this node's keys and is linked to {by}: stop one of the two processes"
        ));
    }
}
