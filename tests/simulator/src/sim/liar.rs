//! A faulty validator. It uses a node's key and connections to play a character (a kind of faulty behaviour) from
//! [`crate::byzantine`].

use std::collections::BTreeMap;

use bytes::Bytes;
use consensus::{Committee, Message, Signer};
use ledger_types::certificate::Statement;
use ledger_types::{BlockHeader, Signature, ValidatorId};

use super::common::Common;
use super::membership::Moment;
use super::mixing;
use super::oracle::open_frame;
use super::queue::Event;
use super::roster::has;
use super::scenario::Role;
use crate::byzantine::{Casting, Character, Stage, cast};
use crate::random::Random;

pub(super) struct Liar {
    node: usize,
    casting: Casting,
    /// The node's committed head when it became faulty. `None` after a rollback.
    head: Option<BlockHeader>,
    /// The faulty behaviour (a [`Character`]) for each epoch in which the node has a seat. The characters of earlier
    /// epochs keep responding to lagging nodes.
    characters: BTreeMap<u64, Box<dyn Character>>,
    random: Random,
}

impl Liar {
    /// Takes over a node whose newest committed block is `head`.
    pub(super) fn new(role: &Role, head: BlockHeader, common: &mut Common, random: Random) -> Self {
        common.plan_in(1, Event::LiarTick { node: role.node });
        Self { node: role.node, casting: role.casting, head: Some(head), characters: BTreeMap::new(), random }
    }

    pub(super) fn roll_back(&mut self) {
        self.head = None;
        self.characters.clear();
    }

    pub(super) fn on_message(&mut self, common: &mut Common, from: usize, bytes: &Bytes) {
        // A `Character` (a faulty behaviour) handles only one epoch, so the messages that it sends and receives carry
        // no epoch number.
        let (epoch, message) = match open_frame(bytes) {
            Some((epoch, rest)) => (epoch, [&[1], rest].concat().into()),
            None => (common.epoch(), bytes.clone()),
        };
        if epoch <= common.epoch() && has(common.roster(epoch).nodes(), from) {
            let from = common.places[from];
            if let Ok(Message::Ask { number }) = Message::decode(message.clone()) {
                return self.lie_to_reader(common, epoch, from, number);
            }
            self.play(common, epoch, |character, stage| character.on_message(stage, from, &message));
        }
    }

    /// A low view may make a read stale, and a high one or silence may stall it.
    fn lie_to_reader(&mut self, common: &mut Common, epoch: u64, to: ValidatorId, number: u64) {
        let views = [Some(0), Some(0), Some(common.oracle.entered() + 3), Some(u64::MAX), None];
        if let Some(view) = views[self.random.index(views.len())] {
            common.recorder.count("read: lied to");
            self.send(common, epoch, to, Message::Locked { number, view }.encode().into());
        }
    }

    pub(super) fn on_tick(&mut self, common: &mut Common) {
        let is_backward = common.epoch() > 0 && self.random.once_in(4);
        self.play(common, common.epoch() - u64::from(is_backward), |character, stage| {
            character.on_tick(stage);
        });
        let pause_ms = self.random.below(20..101);
        common.plan_in(pause_ms, Event::LiarTick { node: self.node });
    }

    fn play(
        &mut self,
        common: &mut Common,
        epoch: u64,
        turn: impl FnOnce(&mut dyn Character, &mut Stage<'_>),
    ) {
        let era = common.era(epoch);
        let roster = common.roster(epoch);
        let Some(own) = roster.seat_of(self.node) else { return };
        // All faulty validators in a simulation use the same random seed here, so they follow the same plan.
        let plot = Random::new(mixing::mix(common.scenario.seed, 0x706c_6f74));
        let character = self.characters.entry(epoch).or_insert_with(|| cast(self.casting, &plot));
        let signatures = common.scenario.signatures;
        let lying = common.lying;
        let mut outbox = Vec::new();
        let mut acts = Vec::new();
        let liars = roster.places_of(lying);
        let signer = |place: ValidatorId| -> Option<Box<dyn Signer>> {
            roster.at(place).filter(|seat| has(lying, seat.node)).map(|seat| signatures.signer(seat.key()))
        };
        let elsewhere = |place: ValidatorId, committee: &Committee, statement: &Statement| -> Signature {
            signatures
                .signer(roster.at(place).unwrap_or(own).key())
                .sign(&committee.statement_bytes(statement))
        };
        let mut stage = Stage {
            committee: &era.committee,
            genesis: self.head.as_ref().filter(|head| head.next_epoch() == epoch).unwrap_or(&era.base),
            handover: era.handover.filter(|_| era.is_ending),
            timing: common.scenario.timing,
            own: common.places[self.node],
            liars: &liars,
            now_ms: common.now_ms,
            random: &mut self.random,
            signer: &signer,
            elsewhere: &elsewhere,
            outbox: &mut outbox,
            acts: &mut acts,
        };
        turn(&mut **character, &mut stage);
        let name = character.name();
        for act in acts {
            common.recorder.act(name, act);
            common.recorder.tell(|| format!("{} ({name}): {act}", common.places[self.node]));
        }
        for (to, message) in outbox {
            self.send(common, epoch, to, message);
        }
    }

    fn send(&self, common: &mut Common, epoch: u64, to: ValidatorId, message: Bytes) {
        let is_boundary = |message| matches!(message, Message::Propose(it) if it.header.is_boundary());
        if epoch == common.epoch()
            && common.era(epoch).is_ending
            && Message::decode(message.clone()).is_ok_and(is_boundary)
        {
            common.reach(epoch, Moment::Proposed);
        }
        let bytes = match message.split_first() {
            Some((1, rest)) if epoch > 0 => [&[2], &epoch.to_be_bytes()[..], rest].concat().into(),
            _ => message,
        };
        let oldest_ms = common.oldest_block_ms();
        common.oracle.check(epoch, |tally| {
            if oldest_ms.is_some_and(|oldest_ms| tally.note_backdated(&bytes, oldest_ms)) {
                common.recorder.count("fault: block backdated");
            }
            tally.on_lie(&bytes);
        });
        if let Some(seat) = common.roster(epoch).at(to).filter(|seat| seat.node != self.node) {
            common.transmit(self.node, seat.node, &bytes);
        }
    }
}
