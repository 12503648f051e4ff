//! Connects a node's real [`Outbox`](ledger::outbox::Outbox) to its limited links.

use bytes::Bytes;
use ledger::outbox::{Acknowledgement, BACKLOG_MS, Frame, Link, Outgoing, Peer};
use ledger_types::Verified;
use ledger_types::topology::NetKey;

use super::batches;
use super::common::Common;
use super::limits::Manner;
use super::queue::Event;
use super::shell::Shell;

fn key_of(node: usize) -> NetKey {
    NetKey([node as u8; 32])
}

impl Shell {
    /// Takes a client's list. Returns whether it has a new batch, or `None` if it is refused.
    pub(super) fn post(&mut self, common: &mut Common, list: &[u64]) -> Option<bool> {
        let now_ms = common.clocks(self.node).monotonic_ms;
        let new =
            Vec::from_iter(list.iter().filter(|it| !self.pool.knows(**it)).map(|it| batches::real(*it)));
        let is_governance = list.iter().copied().all(batches::is_change);
        if !is_governance && self.outbox.wait_ms(&new, now_ms) > BACKLOG_MS {
            common.recorder.count("outbox: client refused");
            return None;
        }
        let is_new = !new.is_empty();
        let new = new.into_iter().map(Verified::of_final_block).collect();
        let Ok(unsent) = self.pool.pending.admit_unsent(new, &self.pool, now_ms) else {
            common.recorder.count("outbox: no room for a client's list");
            return None;
        };
        self.outbox.post(unsent, now_ms);
        self.poll_outbox(common);
        Some(is_new)
    }

    pub(super) fn on_cargo(&mut self, common: &mut Common, from: usize, cargo: Outgoing) {
        let now_ms = common.clocks(self.node).monotonic_ms;
        match cargo {
            Outgoing::Acknowledgement(it) => self.outbox.acknowledge(&key_of(from), it, now_ms),
            Outgoing::Frame(frame) => {
                let body: Bytes = batches::zeros(frame.bytes);
                if self.outbox.receive(key_of(from), frame.head, body, now_ms).is_some() {
                    self.take_copies(common, from, &frame);
                }
            }
        }
        self.poll_outbox(common);
    }

    /// Like a real node, it drops the batches of a peer that is no validator, but has acknowledged their frame.
    fn take_copies(&mut self, common: &mut Common, from: usize, frame: &Frame) {
        if !self.accepts(common, from) {
            return;
        }
        let now_ms = common.clocks(self.node).monotonic_ms;
        for batch in &frame.batches {
            let (number, copy) = (batches::number(&batch.id.0), Verified::of_final_block((**batch).clone()));
            if self.pool.pending.admit_copies(vec![(copy, frame.head.height)], &self.pool, now_ms).is_err() {
                common.recorder.count("outbox: no room for a peer's batch");
            }
            if self.pool.has_committed(number) {
                common.recorder.count("outbox: late copy");
                if self.pool.pending.contains(&batch.id) {
                    common.oracle.violate(format!("L6: {} revives a rejected batch", self.place));
                }
            }
        }
        self.tell_pending(common);
    }

    pub(super) fn on_poll(&mut self, common: &mut Common) {
        if self.poll_ms.take_if(|at_ms| *at_ms == common.now_ms).is_some() {
            self.poll_outbox(common);
        }
    }

    pub(super) fn poll_outbox(&mut self, common: &mut Common) {
        let roster = common.roster(self.epoch);
        let peer = |peer: usize| {
            let link = common.wires.breaks_if_up(self.node, peer).map_or(Link::Down, Link::Acknowledging);
            Peer { key: key_of(peer), place: roster.seat_of(peer).map(|_| common.places[peer]), link }
        };
        let peers = Vec::from_iter((0..common.places.len()).filter(|it| *it != self.node).map(peer));
        let (clock, mut sent) = (&common.scenario.clocks[self.node], Vec::new());
        let now_ms = clock.monotonic_ms(common.now_ms);
        let has_changed =
            self.outbox.poll(&self.pool.pending, &peers, now_ms, &mut |to, it| sent.push((to, it)));
        let at_ms = clock.true_ms(self.outbox.deadline_ms());
        if self.poll_ms.is_none_or(|planned_ms| at_ms < planned_ms || planned_ms < common.now_ms) {
            self.poll_ms = Some(at_ms);
            common.queue.plan(at_ms, Event::Outbox { node: self.node });
        }
        if peers.iter().any(|peer| self.outbox.is_left_out(&peer.key)) {
            common.recorder.count("outbox: peer left out");
        }
        sent.into_iter().for_each(|(to, cargo)| self.send_cargo(common, to.0[0].into(), cargo));
        if has_changed {
            self.tell_pending(common);
        }
    }

    /// What the outbox keeps for the peer for which it keeps most, in bytes.
    pub(super) fn outbox_bytes(&self) -> usize {
        self.outbox.largest_unsent_bytes()
    }

    fn send_cargo(&mut self, common: &mut Common, to: usize, cargo: Outgoing) {
        match (&cargo, common.scenario.manner(self.node), common.scenario.manner(to)) {
            (Outgoing::Acknowledgement(_), Manner::Withholds, _) => {
                return common.recorder.count("fault: acknowledgement withheld");
            }
            (Outgoing::Acknowledgement(_), Manner::Trickles { every_ms }, _) => {
                common.recorder.count("fault: acknowledgement delayed");
                let at_ms = self.trickled_ms.entry(to).or_default();
                *at_ms = common.now_ms.max(*at_ms + every_ms);
                let breaks = common.wires.breaks_if_up(self.node, to).unwrap_or(0);
                return common.queue.plan(*at_ms, Event::Cargo { from: self.node, to, breaks, cargo });
            }
            (Outgoing::Frame(frame), _, Manner::Invents) => {
                common.recorder.count("fault: acknowledgement made up");
                let number = frame.head.number + self.random.below(0..4) / 3;
                let made_up =
                    Acknowledgement { number, received_ms: self.random.draw() >> self.random.index(64) };
                common.put_cargo(to, self.node, Outgoing::Acknowledgement(made_up));
            }
            _ => {}
        }
        common.put_cargo(self.node, to, cargo);
    }
}
