//! Limited links. A link is up while both nodes run and no cut separates them, and its frames end with it.
//!
//! Behind the uplink, messages of consensus meet the network's faults as in any scenario. Batches and notes keep the
//! order of their stream: a loss delays them, or breaks the link.

use std::rc::Rc;

use bytes::Bytes;
use consensus::Message;
use ledger::pool::{BulkRelease, Stamp};

use super::common::Common;
use super::imports::ImportedBatch;
use super::limits::Limits;
use super::oracle::Debt;
use super::queue::Event;
use super::roster::has;
use super::uplink::{Lane, Uplink};
use super::{batches, execution, mixing};
use crate::random::Random;

/// What a frame takes beside its message or its batches.
const HEAD_BYTES: usize = 80;
/// How late a lost frame arrives, unless its link breaks.
const RETRANSMIT_MS: u64 = 200;
/// One of this many losses breaks the link, which is up again at once.
const LOSSES_PER_BREAK: u64 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hop {
    Direct,
    ToCarrier,
    FromCarrier,
}

/// A frame on the stream for batches or for bulk. Its stamps are as the node that writes it knows them, but that of an
/// acknowledgement as its receiver does.
#[derive(Clone, Debug)]
pub(super) enum Cargo {
    /// A parcel if it has a stamp.
    List {
        hop: Hop,
        first: Option<Stamp>,
        batches: Rc<[u64]>,
    },
    Acknowledgement {
        last: Stamp,
        has_all: bool,
    },
    Release(BulkRelease),
}

enum Frame {
    /// A bad arbitrator adds a delay.
    Message {
        bytes: Bytes,
        delay_ms: u64,
    },
    Cargo(Lane, Cargo),
}

#[derive(Clone, Copy, Default)]
struct Wire {
    up_ms: Option<u64>,
    /// Counts the times that the link went down.
    breaks: u64,
    /// When the last frame of each lane arrives.
    arrival_ms: [u64; Lane::COUNT],
}

pub(super) struct Wires {
    /// Each frame is queued with its size.
    uplinks: Vec<Uplink<(usize, Frame)>>,
    /// The time of each uplink's planned event.
    planned_ms: Vec<Option<u64>>,
    /// By sender and receiver.
    wires: Vec<Vec<Wire>>,
    /// The running nodes and the cuts, when the links were last looked at.
    seen: (u64, u64),
    random: Random,
}

impl Wires {
    /// Without limits there are no wires.
    pub(super) fn new(limits: Option<&Limits>, seed: u64) -> Self {
        let (nodes, room_kib) = limits.map_or((&[][..], 0), |limits| (&limits.nodes, limits.room_kib));
        Self {
            uplinks: nodes.iter().map(|node| Uplink::new(node.kbit, room_kib << 10, nodes.len())).collect(),
            planned_ms: vec![None; nodes.len()],
            wires: vec![vec![Wire::default(); nodes.len()]; nodes.len()],
            seen: (0, 0),
            random: Random::new(mixing::mix(seed, 0x7769_7265)),
        }
    }

    /// Since when a link has been up.
    pub(super) fn up_ms(&self, from: usize, to: usize) -> Option<u64> {
        self.wires[from][to].up_ms
    }

    pub(super) fn breaks(&self, from: usize, to: usize) -> u64 {
        self.wires[from][to].breaks
    }

    pub(super) fn is_sending(&self, from: usize, to: usize, lane: Lane) -> bool {
        self.uplinks[from].waiting(to, lane).next().is_some()
    }

    pub(super) fn is_idle(&self, node: usize) -> bool {
        self.uplinks[node].due_ms().is_none()
    }

    /// Whether this very answer still waits for the link.
    pub(super) fn is_answering(&self, from: usize, to: usize, answer: &Bytes) -> bool {
        let mut waiting = self.uplinks[from].waiting(to, Lane::Answers);
        waiting.any(|(_, frame)| matches!(frame, Frame::Message { bytes, .. } if bytes == answer))
    }
}

/// The lane of a message, and the size of the batches that it stands for.
pub(super) fn weigh(message: &Message) -> (Lane, usize) {
    let listed = |body: &Bytes| execution::batches(body).unwrap_or_default();
    match message {
        Message::Entries(it) => (Lane::Answers, listed(&it.entries).into_iter().map(batches::bytes).sum()),
        Message::Run(run) => {
            let kept = run.bodies.iter().flat_map(listed).filter(|batch| !batches::is_rejected(*batch));
            (Lane::Answers, kept.map(batches::bytes).sum())
        }
        _ => (Lane::Consensus, 0),
    }
}

impl Common {
    pub(super) fn is_limited(&self) -> bool {
        self.scenario.limits.is_some()
    }

    /// Takes links up and down, if nodes or cuts have come or gone.
    pub(super) fn relink(&mut self) {
        if !self.is_limited() {
            return;
        }
        let (alive, now_ms) = (self.running | self.lying, self.now_ms);
        let seen = (alive, self.network.cuts_at(now_ms));
        if std::mem::replace(&mut self.wires.seen, seen) == seen {
            return;
        }
        for (one, other) in (0..self.places.len()).flat_map(|one| (0..one).map(move |other| (one, other))) {
            let is_cut = self.network.parts(now_ms, one, other);
            let is_up = has(alive, one) && has(alive, other) && !is_cut;
            if is_up != self.wires.up_ms(one, other).is_some() {
                self.renew(one, other, is_up);
            }
            if is_cut {
                self.recorder.count("fault: cut off");
            }
        }
    }

    fn renew(&mut self, one: usize, other: usize, is_up: bool) {
        for (from, to) in [(one, other), (other, one)] {
            let wire = &mut self.wires.wires[from][to];
            *wire = Wire { up_ms: is_up.then_some(self.now_ms), breaks: wire.breaks + 1, ..Wire::default() };
            self.wires.uplinks[from].clear(to);
            self.oracle.forgive(from, to);
        }
    }

    pub(super) fn put_message(
        &mut self,
        (from, to): (usize, usize),
        (lane, batch_bytes): (Lane, usize),
        bytes: &Bytes,
        delay_ms: u64,
    ) {
        self.put(
            from,
            to,
            lane,
            bytes.len() + batch_bytes,
            Frame::Message { bytes: bytes.clone(), delay_ms },
        );
    }

    pub(super) fn put_cargo(&mut self, from: usize, to: usize, cargo: Cargo) {
        let (lane, bytes) = match &cargo {
            Cargo::List { first, batches, .. } => (
                if first.is_some() { Lane::Bulk } else { Lane::Batches },
                batches.iter().copied().map(batches::bytes).sum(),
            ),
            Cargo::Acknowledgement { .. } | Cargo::Release(_) => (Lane::Batches, 0),
        };
        self.put(from, to, lane, bytes, Frame::Cargo(lane, cargo));
    }

    fn put(&mut self, from: usize, to: usize, lane: Lane, bytes: usize, frame: Frame) {
        if self.wires.up_ms(from, to).is_none() {
            return;
        }
        let bytes = HEAD_BYTES + bytes;
        if !self.wires.uplinks[from].put(to, lane, bytes, (bytes, frame)) {
            self.recorder.count("link: lane full");
            self.oracle.forgive(from, to);
        }
        self.pump(from);
    }

    pub(super) fn on_uplink(&mut self, node: usize) {
        self.wires.planned_ms[node] = None;
        self.pump(node);
    }

    fn pump(&mut self, from: usize) {
        while let Some(((bytes, frame), to, left_ms)) = self.wires.uplinks[from].next(self.now_ms) {
            self.recorder.add("link: bytes sent", bytes as u64);
            if self.places[from].cluster != self.places[to].cluster {
                self.recorder.add("link: bytes between clusters", bytes as u64);
            }
            let wait_ms = left_ms.saturating_sub(self.now_ms);
            match frame {
                Frame::Message { bytes, delay_ms } => {
                    self.oracle.pay(from, to, || Debt::Answer(bytes.clone()));
                    self.transmit_after(wait_ms + delay_ms, from, to, &bytes);
                }
                Frame::Cargo(lane, cargo) => self.carry(from, to, lane, cargo, wait_ms),
            }
        }
        let due_ms = self.wires.uplinks[from].due_ms();
        if let (Some(at_ms), None) = (due_ms, self.wires.planned_ms[from]) {
            self.wires.planned_ms[from] = due_ms;
            self.queue.plan(at_ms, Event::Uplink { node: from });
        }
    }

    fn carry(&mut self, from: usize, to: usize, lane: Lane, cargo: Cargo, wait_ms: u64) {
        if let Cargo::List { batches, .. } = &cargo {
            for batch in batches.iter().filter(|batch| ImportedBatch::of(**batch).is_some()) {
                self.oracle.pay(from, to, || Debt::Batch(*batch));
            }
        }
        let at_ms = match self.arrivals(from, to)[0] {
            Some(at_ms) => at_ms,
            None if self.wires.random.once_in(LOSSES_PER_BREAK) => {
                self.recorder.count("fault: link broken");
                return self.renew(from, to, true);
            }
            None => self.now_ms + RETRANSMIT_MS,
        };
        let Wire { breaks, arrival_ms, .. } = &mut self.wires.wires[from][to];
        let arrival_ms = &mut arrival_ms[lane as usize];
        *arrival_ms = (at_ms + wait_ms).max(*arrival_ms);
        self.queue.plan(*arrival_ms, Event::Cargo { from, to, breaks: *breaks, cargo });
    }
}
