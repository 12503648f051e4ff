//! The shared state of the link to one peer, with a `Track` for each kind of frame.

use std::time::{Duration, Instant};

use api::Vitals;
use bytes::Bytes;
use ledger::outbox::Link;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::claims::ProcessId;
use super::frames::LastPiece;
use super::lane::{Lane, Overflow, Unsent};
use super::questions::Questions;
use super::streams::StreamKind;
use super::traffic::{RateLimiter, Traffic};
use super::trouble::LinkProblem;
use super::vitals::{Space, VALID};
use crate::outdated::Outdated;

/// Limits on the bytes queued for one peer, by kind of frame.
const CONSENSUS_BYTES: usize = 16 << 20;
const BLOCKS_BYTES: usize = 32 << 20;
const BATCHES_BYTES: usize = 32 << 20;

#[derive(Debug)]
pub(super) struct Peer {
    is_up: watch::Sender<bool>,
    came_up_at: Mutex<Instant>,
    /// Why the link is down, if known. A wrong address is reported even while the link is up, because this
    /// node still cannot dial the peer.
    trouble: Mutex<Option<LinkProblem>>,
    /// The peer's last report, and when it arrived.
    vitals: Mutex<Option<(Vitals, Space, Instant)>>,
    /// The peer's process that is refused because of its version, until another one introduces itself.
    refused: watch::Sender<Option<(ProcessId, Outdated)>>,
    pub(super) questions: Questions,
    consensus: Track,
    blocks: Track,
    batches: Track,
    outbox: Track,
    /// The stream for the outbox on this link, and how many such streams there have been.
    outbox_link: Mutex<(Link, u64)>,
}

/// The send and receive state for one kind of frame.
#[derive(Debug)]
pub(super) struct Track {
    pub(super) lane: Lane,
    pub(super) sent: Traffic,
    pub(super) received: Traffic,
    pub(super) last_piece: LastPiece,
    /// Limits how fast the peer may send.
    pub(super) meter: RateLimiter,
}

impl Track {
    fn new(way: StreamKind) -> Self {
        let (limit_bytes, overflow) = match way {
            StreamKind::Consensus => (CONSENSUS_BYTES, Overflow::DropOldest),
            StreamKind::Blocks => (BLOCKS_BYTES, Overflow::Refuse),
            StreamKind::Batches | StreamKind::Outbox => (BATCHES_BYTES, Overflow::Refuse),
        };
        Self {
            lane: Lane::new(limit_bytes, overflow),
            sent: Traffic::default(),
            received: Traffic::default(),
            last_piece: LastPiece::default(),
            meter: RateLimiter::new(way),
        }
    }
}

impl Peer {
    /// Creates a peer whose link is down.
    pub(super) fn new() -> Self {
        Self {
            is_up: watch::Sender::new(false),
            came_up_at: Mutex::new(Instant::now()),
            trouble: Mutex::default(),
            vitals: Mutex::default(),
            refused: watch::Sender::new(None),
            questions: Questions::new(),
            consensus: Track::new(StreamKind::Consensus),
            blocks: Track::new(StreamKind::Blocks),
            batches: Track::new(StreamKind::Batches),
            outbox: Track::new(StreamKind::Outbox),
            outbox_link: Mutex::default(),
        }
    }

    pub(super) fn track(&self, way: StreamKind) -> &Track {
        match way {
            StreamKind::Consensus => &self.consensus,
            StreamKind::Blocks => &self.blocks,
            StreamKind::Batches => &self.batches,
            StreamKind::Outbox => &self.outbox,
        }
    }

    pub(super) fn tracks(&self) -> [&Track; 4] {
        [&self.consensus, &self.blocks, &self.batches, &self.outbox]
    }

    /// What waits in the lanes together. The outbox counts its own frames until they are acknowledged.
    pub(super) fn unsent(&self) -> Unsent {
        let add = |sum: Unsent, more: Unsent| Unsent {
            bytes: sum.bytes + more.bytes,
            waited: sum.waited.max(more.waited),
        };
        [&self.consensus, &self.blocks, &self.batches]
            .into_iter()
            .map(|track| track.lane.unsent())
            .fold(Unsent::default(), add)
    }

    /// The link as the outbox sees it. It is down until the peer has accepted that stream.
    pub(super) fn link(&self) -> Link {
        if self.is_up() { self.outbox_link.lock().0 } else { Link::Down }
    }

    pub(super) fn set_outbox_open(&self) {
        let (link, count) = &mut *self.outbox_link.lock();
        *count += 1;
        *link = Link::Acknowledging(*count);
    }

    pub(super) fn is_up(&self) -> bool {
        *self.is_up.borrow()
    }

    /// How long the link has been up. `None` while it is down.
    pub(super) fn up_for(&self) -> Option<Duration> {
        self.is_up().then(|| self.came_up_at.lock().elapsed())
    }

    /// Marks the link as up: the peer accepts this node's messages.
    pub(super) fn set_up(&self) {
        self.trouble.lock().take_if(|trouble| !trouble.is_wrong_address());
        *self.came_up_at.lock() = Instant::now();
        self.is_up.send_replace(true);
    }

    /// Records that the expected peer answered at its configured address.
    pub(super) fn set_reached(&self) {
        self.trouble.lock().take_if(|trouble| trouble.is_wrong_address());
    }

    /// Marks the link as down and drops its queued frames.
    pub(super) fn set_down(&self) {
        self.is_up.send_replace(false);
        self.outbox_link.lock().0 = Link::Down;
        self.vitals.lock().take();
        self.tracks().into_iter().for_each(|track| track.lane.clear());
    }

    pub(super) fn vitals(&self) -> Option<Vitals> {
        let (vitals, _, arrived) = self.vitals.lock().clone()?;
        (self.is_up() && arrived.elapsed() < VALID).then_some(vitals)
    }

    pub(super) fn space(&self) -> Option<(Space, Instant)> {
        self.vitals.lock().as_ref().map(|(_, space, arrived)| (*space, *arrived))
    }

    pub(super) fn set_vitals(&self, vitals: Vitals, space: Space) {
        *self.vitals.lock() = Some((vitals, space, Instant::now()));
    }

    pub(super) fn refuse(&self, process: ProcessId, outdated: Outdated) {
        self.refused.send_replace(Some((process, outdated)));
    }

    /// Why a process that introduces itself is refused. Any other process ends the refusal, since it may be the upgrade.
    pub(super) fn introduce(&self, process: ProcessId) -> Option<Outdated> {
        let (refused, outdated) = self.refused.borrow().clone()?;
        if refused == process {
            return Some(outdated);
        }
        self.refused.send_replace(None);
        self.trouble.lock().take_if(|trouble| matches!(trouble, LinkProblem::Outdated(_)));
        None
    }

    pub(super) async fn until_not_refused(&self) {
        let _ = self.refused.subscribe().wait_for(Option::is_none).await;
    }

    pub(super) fn trouble(&self) -> Option<LinkProblem> {
        self.trouble.lock().clone()
    }

    /// Records what is wrong with the link. Returns whether the recorded problem changed.
    pub(super) fn set_trouble(&self, trouble: LinkProblem) -> bool {
        let mut held = self.trouble.lock();
        // An outdated peer keeps dialling. If this node's own failed dials replaced the cause, both would fill the log.
        let is_failed_dial =
            matches!(trouble, LinkProblem::NoName(_) | LinkProblem::NotReached(_) | LinkProblem::HangsUp);
        if is_failed_dial && matches!(*held, Some(LinkProblem::Outdated(_))) {
            return false;
        }
        // Do not overwrite `Foreign` with the less specific `HangsUp`.
        let is_less = trouble == LinkProblem::HangsUp && *held == Some(LinkProblem::Foreign);
        (trouble.is_wrong_address() || !self.is_up())
            && !is_less
            && held.replace(trouble.clone()) != Some(trouble)
    }

    /// Queues a frame. If the link is down, the frame is dropped; the protocol resends anything that is still needed.
    pub(super) fn push(&self, way: StreamKind, frame: &Bytes) {
        if self.is_up() {
            self.track(way).lane.push(frame.clone());
        }
    }

    #[cfg(test)]
    pub(super) fn watch(&self) -> watch::Receiver<bool> {
        self.is_up.subscribe()
    }
}
