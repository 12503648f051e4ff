//! Sends and routes the frames of an honest node (SPEC 3.16 E6).

use bytes::Bytes;
use consensus::message::MESSAGE_BYTES;
use consensus::{Frame, Input, Message, Recipients, Route, RunRequest};
use ledger_types::ValidatorId;
use ledger_types::certificate::VoteKind;

use super::arbitrators::is_relayed;
use super::common::Common;
use super::membership::Moment;
use super::names;
use super::roster::has;
use super::shell::Shell;
use super::uplink::Lane;
use super::wires::weigh;

/// How long a node buffers a frame that arrives early for the next epoch.
const EARLY_MS: u64 = 500;

impl Shell {
    pub(super) fn send(&mut self, common: &mut Common, to: Recipients, message: &Message) {
        let bytes = self.frame(common, to, message);
        let peers = match to {
            Recipients::Others | Recipients::Cluster(_) => {
                common.roster(self.epoch).nodes() & !(1 << self.node)
            }
            Recipients::One(place) => self.peer_at(common, place).map_or(0, |peer| 1 << peer),
        };
        let is_relayed = is_relayed(self.place, message, matches!(to, Recipients::Cluster(_)));
        let neglect = common.scenario.neglect_of(self.node).filter(|_| is_relayed);
        neglect.inspect(|neglect| common.recorder.count(neglect.counter()));
        for peer in 0..common.places.len() {
            if has(peers, peer)
                && to.contains(common.places[peer])
                && let Some(delay_ms) = neglect.map_or(Some(0), |neglect| neglect.delay_ms(&mut self.random))
            {
                self.transmit(common, peer, (message, &bytes), delay_ms);
            }
        }
        if matches!(message, Message::Vote(vote) if vote.statement.kind() == VoteKind::Notarize)
            && common.scenario.situation().is_some_and(|it| it.absent == Some(self.node))
        {
            common.gauge.on_absentees_vote(common.now_ms);
        }
        if matches!(message, Message::Propose(propose) if propose.header.is_boundary()) {
            common.reach(self.epoch, Moment::Proposed);
        }
    }

    /// Sends a reply to a node, which need not be a validator of this epoch.
    pub(super) fn reply(&self, common: &mut Common, to: usize, message: &Message) {
        let bytes = self.frame(common, Recipients::One(common.places[to]), message);
        self.transmit(common, to, (message, &bytes), 0);
    }

    fn transmit(&self, common: &mut Common, to: usize, (message, bytes): (&Message, &Bytes), delay_ms: u64) {
        if !common.is_limited() {
            return common.transmit_after(delay_ms, self.node, to, bytes);
        }
        let (lane, batch_bytes) = weigh(message);
        if lane == Lane::Answers && common.wires.is_answering(self.node, to, bytes) {
            return common.recorder.count("link: answer not repeated");
        }
        common.put_message((self.node, to), (lane, batch_bytes), bytes, delay_ms);
    }

    pub(super) fn peer_at(&self, common: &mut Common, place: ValidatorId) -> Option<usize> {
        let peer =
            common.roster(self.epoch).at(place).map(|seat| seat.node).filter(|peer| *peer != self.node);
        if peer.is_none() {
            common.oracle.violate(format!("{} sends to itself or to an unknown validator", self.place));
        }
        peer
    }

    /// Encodes a message and passes it to the oracle for checking.
    fn frame(&self, common: &mut Common, to: Recipients, message: &Message) -> Bytes {
        let bytes = Bytes::from(message.encode_frame(self.epoch));
        if bytes.len() > MESSAGE_BYTES {
            common.oracle.violate(format!("{} sends a message of {} bytes", self.place, bytes.len()));
        }
        common.oracle.check(self.epoch, |tally| match self.is_watched {
            true => tally.on_send(self.node, &bytes, &self.disk),
            false => tally.on_lie(&bytes),
        });
        common.recorder.count(names::sent(message));
        names::tell_sent(&mut common.recorder, self.place, to, message);
        bytes
    }

    /// Whether this node accepts a link from `peer`. The peer must be a validator in this node's current, previous or
    /// next epoch.
    pub(super) fn accepts(&self, common: &Common, peer: usize) -> bool {
        let epochs = [self.epoch, self.epoch.saturating_sub(1), self.epoch + 1];
        let mut rosters = epochs.into_iter().filter_map(|epoch| common.rosters.get(epoch as usize));
        has(common.running, self.node) && rosters.any(|roster| has(roster.nodes(), peer))
    }

    pub(super) fn receive(&mut self, common: &mut Common, from: usize, bytes: &Bytes) {
        if !self.accepts(common, from) {
            return;
        }
        let Ok(frame) = Frame::decode(bytes.clone()) else {
            return self.refuse(common, from, "refused: unreadable", &"it is unreadable");
        };
        let validators = common.roster(self.epoch).nodes();
        let committee = &common.era(self.epoch).committee;
        match frame.route(committee, has(validators, self.node) && has(validators, from)) {
            Route::Core => match frame.message.verify(committee, &*common.verifier) {
                Ok(message) => self.handle(common, Input::Message { from: common.places[from], message }),
                Err(error) => self.refuse(common, from, "refused: unverified", &error),
            },
            Route::SendRun { from_height } => self.send_run(common, from, &RunRequest::whole(from_height)),
            Route::SendBoundary { epoch } => self.send_boundary(common, from, epoch),
            Route::Early if frame.epoch == self.epoch + 1 => {
                self.early.push((common.now_ms, from, bytes.clone()));
            }
            Route::Early | Route::Drop => {}
        }
    }

    /// Routes the buffered frames that arrived shortly before this epoch began.
    pub(super) fn receive_early(&mut self, common: &mut Common) {
        for (at_ms, from, bytes) in std::mem::take(&mut self.early) {
            if common.now_ms <= at_ms + EARLY_MS {
                common.recorder.count("rule: early frame held");
                self.receive(common, from, &bytes);
            }
        }
    }

    /// Drops an invalid frame. A real node would ban the sender. An invalid frame from an honest sender counts as a
    /// violation if the scenario is within the fault bounds.
    pub(super) fn refuse(
        &self,
        common: &mut Common,
        from: usize,
        counter: &'static str,
        cause: &dyn std::fmt::Display,
    ) {
        common.recorder.count(counter);
        common.recorder.tell(|| format!("{} drops a message from node {from}: {cause}", self.place));
        if !has(common.scenario.liars(), from) && common.scenario.is_safe() {
            common.oracle.violate(format!("{} bans the honest node {from}: {cause}", self.place));
        }
    }

    fn send_boundary(&mut self, common: &mut Common, to: usize, epoch: u64) {
        let is_due = |last_ms: &u64| last_ms + common.scenario.timing.delta_ms <= common.now_ms;
        if self.answered_ms.get(&to).is_none_or(is_due)
            && let Some(finalization) = self.disk.end_of(epoch)
        {
            self.answered_ms.insert(to, common.now_ms);
            common.recorder.count(if epoch + 1 < self.epoch {
                "rule: older boundary served"
            } else {
                "rule: boundary served"
            });
            self.reply(common, to, &Message::Certificate(finalization));
        }
    }
}
