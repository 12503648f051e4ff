//! Limited links. A link is up while both nodes run and no cut separates them, and its frames end with it.
//!
//! Behind the uplink, messages of consensus meet the network's faults as in any scenario. Batches and acknowledgements
//! keep the order of their stream: a loss delays them, or breaks the link.

use bytes::Bytes;
use consensus::Message;
use ledger::outbox::Outgoing;

use super::common::Common;
use super::limits::{Limits, Outage};
use super::queue::Event;
use super::roster::has;
use super::uplink::{Lane, Line, Uplink};
use super::{batches, compact, execution, mixing};
use crate::random::Random;

/// What a frame takes beside its message or its batches.
const HEAD_BYTES: usize = 80;
/// How late a lost frame arrives, unless its link breaks.
const RETRANSMIT_MS: u64 = 200;
/// One of this many losses breaks the link, which is up again at once.
const LOSSES_PER_BREAK: u64 = 10;

enum Frame {
    /// A bad arbitrator adds a delay.
    Message {
        bytes: Bytes,
        delay_ms: u64,
    },
    Cargo(Outgoing),
}

/// A frame, its lane, and the size of the batches in it.
type Queued = (Frame, Lane, usize);

#[derive(Clone, Copy, Default)]
struct Wire {
    is_up: bool,
    /// Counts the times that the link went down.
    breaks: u64,
    /// When the last frame of each lane arrives.
    arrival_ms: [u64; Lane::COUNT],
}

pub(super) struct Wires {
    uplinks: Vec<Uplink<Queued>>,
    downlinks: Vec<Line>,
    /// The time of each uplink's planned event.
    planned_ms: Vec<Option<u64>>,
    /// By sender and receiver.
    wires: Vec<Vec<Wire>>,
    /// The bytes of batches that were sent to each node.
    pub(super) received: Vec<usize>,
    /// The running nodes and the cuts, when the links were last looked at.
    seen: (u64, u64),
    random: Random,
}

impl Wires {
    /// Without limits there are no wires.
    pub(super) fn new(limits: Option<&Limits>, seed: u64) -> Self {
        let nodes = limits.map_or(&[][..], |limits| &limits.nodes);
        Self {
            uplinks: nodes.iter().map(|node| Uplink::new(node.up_kbit, nodes.len())).collect(),
            downlinks: nodes.iter().map(|node| Line { kbit: node.down_kbit, free_us: 0 }).collect(),
            planned_ms: vec![None; nodes.len()],
            wires: vec![vec![Wire::default(); nodes.len()]; nodes.len()],
            received: vec![0; nodes.len()],
            seen: (0, 0),
            random: Random::new(mixing::mix(seed, 0x7769_7265)),
        }
    }

    pub(super) fn breaks_if_up(&self, from: usize, to: usize) -> Option<u64> {
        let Wire { is_up, breaks, .. } = self.wires[from][to];
        is_up.then_some(breaks)
    }

    pub(super) fn unsent(&self, from: usize, to: usize, lane: Lane) -> usize {
        self.uplinks[from].unsent(to, lane)
    }

    /// Whether this very answer still waits for the link.
    pub(super) fn is_answering(&self, from: usize, to: usize, answer: &Bytes) -> bool {
        let mut waiting = self.uplinks[from].waiting(to, Lane::Answers);
        waiting.any(|(frame, ..)| matches!(frame, Frame::Message { bytes, .. } if bytes == answer))
    }

    /// Whether any answer is on its way.
    pub(super) fn is_arriving(&self, from: usize, to: usize, now_ms: u64) -> bool {
        self.unsent(from, to, Lane::Answers) > 0
            || now_ms <= self.wires[from][to].arrival_ms[Lane::Answers as usize]
    }

    /// Lets nothing pass for a while, although the links stay up.
    pub(super) fn stall(&mut self, Outage { nodes, end_ms, .. }: Outage) {
        let lines = self.uplinks.iter_mut().map(|uplink| &mut uplink.line).zip(&mut self.downlinks);
        for (_, lines) in lines.enumerate().filter(|(node, _)| has(nodes, *node)) {
            <[&mut Line; 2]>::from(lines)
                .into_iter()
                .for_each(|line| line.free_us = line.free_us.max(end_ms * 1_000));
        }
    }
}

/// The lane of a message, and the size of the batches that it stands for.
pub(super) fn weigh(message: &Message) -> (Lane, usize) {
    let listed = |body: &Bytes| execution::batches(body).unwrap_or_default();
    match message {
        Message::Entries(it) => (Lane::Answers, listed(&it.entries).into_iter().map(batches::bytes).sum()),
        Message::Run(run) => {
            let sent = run.bodies.iter().flat_map(|body| compact::sent(body));
            (Lane::Answers, sent.filter(|batch| !batches::is_rejected(*batch)).map(batches::bytes).sum())
        }
        Message::Fetch(_) => (Lane::Answers, 0),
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
            if is_up != self.wires.wires[one][other].is_up {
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
            *wire = Wire { is_up, breaks: wire.breaks + 1, ..Wire::default() };
            self.wires.uplinks[from].clear(to);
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
            bytes.len(),
            (Frame::Message { bytes: bytes.clone(), delay_ms }, lane, batch_bytes),
        );
    }

    pub(super) fn put_cargo(&mut self, from: usize, to: usize, cargo: Outgoing) {
        let (lane, bytes) = match &cargo {
            Outgoing::Frame(frame) => (Lane::Outbox, frame.bytes),
            Outgoing::Acknowledgement(_) => (Lane::Batches, 0),
        };
        self.put(from, to, 0, (Frame::Cargo(cargo), lane, bytes));
    }

    fn put(&mut self, from: usize, to: usize, bytes: usize, queued: Queued) {
        let (_, lane, batch_bytes) = queued;
        if self.wires.wires[from][to].is_up {
            if !self.wires.uplinks[from].put(to, lane, HEAD_BYTES + bytes + batch_bytes, queued) {
                self.recorder.count("link: lane full");
            }
            self.pump(from);
        }
    }

    pub(super) fn on_uplink(&mut self, node: usize) {
        self.wires.planned_ms[node].take_if(|at_ms| *at_ms == self.now_ms);
        self.pump(node);
    }

    fn pump(&mut self, from: usize) {
        let Wires { uplinks, downlinks, .. } = &mut self.wires;
        for ((frame, lane, batch_bytes), to, done_ms) in uplinks[from].send(downlinks, self.now_ms) {
            self.wires.received[to] += batch_bytes;
            if batch_bytes > 0 {
                self.recorder.add("link: bytes of batches", batch_bytes as u64);
            }
            let wait_ms = done_ms.saturating_sub(self.now_ms) + self.scenario.delay_ms(from, to);
            match frame {
                Frame::Message { bytes, delay_ms } => {
                    self.wires.wires[from][to].arrival_ms[lane as usize] = self.now_ms + wait_ms;
                    self.transmit_after(wait_ms + delay_ms, from, to, &bytes);
                }
                Frame::Cargo(cargo) => self.carry(from, to, lane, cargo, wait_ms),
            }
        }
        let planned_ms = &mut self.wires.planned_ms[from];
        if let Some(at_ms) =
            self.wires.uplinks[from].due_ms().filter(|due| planned_ms.is_none_or(|it| *due < it))
        {
            *planned_ms = Some(at_ms);
            self.queue.plan(at_ms, Event::Uplink { node: from });
        }
    }

    fn carry(&mut self, from: usize, to: usize, lane: Lane, cargo: Outgoing, wait_ms: u64) {
        let Wire { breaks, arrival_ms, .. } = self.wires.wires[from][to];
        let at_ms = match self.arrivals(from, to)[0] {
            Some(at_ms) => at_ms,
            None if self.wires.random.once_in(LOSSES_PER_BREAK) => {
                self.recorder.count("fault: link broken");
                return self.renew(from, to, true);
            }
            None => self.now_ms + RETRANSMIT_MS,
        };
        let at_ms = (at_ms + wait_ms).max(arrival_ms[lane as usize]);
        self.wires.wires[from][to].arrival_ms[lane as usize] = at_ms;
        self.queue.plan(at_ms, Event::Cargo { from, to, breaks, cargo });
    }
}
