//! Arbitrators that do their duty badly, but otherwise follow the protocol. Nothing may depend on them, so any number of
//! nodes can be like that, for good.

use consensus::Message;
use ledger_types::ValidatorId;
use serde::{Deserialize, Serialize};

use super::family::Family;
use super::mixing;
use super::roster::has;
use super::scenario::Scenario;
use crate::random::Random;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Neglect {
    /// Relays nothing.
    Silent,
    /// Relays each message up to a second late.
    Slow,
    /// Relays each message to a random half of its recipients.
    Selective,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BadArbitrators {
    /// One bit per node.
    pub nodes: u64,
    pub neglect: Neglect,
}

impl Neglect {
    pub(super) fn counter(self) -> &'static str {
        match self {
            Self::Silent => "fault: silent arbitrator",
            Self::Slow => "fault: slow arbitrator",
            Self::Selective => "fault: selective arbitrator",
        }
    }

    /// How late a message leaves for one recipient. `None` if it never does.
    pub(super) fn delay_ms(self, random: &mut Random) -> Option<u64> {
        match self {
            Self::Silent => None,
            Self::Slow => Some(random.below(0..1_000)),
            Self::Selective => random.once_in(2).then_some(0),
        }
    }
}

/// Whether `sender` sends the message for others.
pub(super) fn is_relayed(sender: ValidatorId, message: &Message, is_to_cluster: bool) -> bool {
    match message {
        Message::Section(_) => true,
        Message::Propose(propose) => is_to_cluster && propose.header.proposer != sender,
        _ => false,
    }
}

impl Scenario {
    pub(super) fn with_relays(mut self, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(self.seed, 0x7265_6c61));
        self.timing.relays = family.relays.draw(random, 2) && self.shape.len() > 1;
        if self.timing.relays && random.once_in(2) {
            let all = u64::MAX >> (64 - self.size());
            let nodes = match random.below(0..4) {
                0 => 1 << random.index(self.size()),
                1 => (1 << self.shape[0]) - 1,
                2 => random.draw() & all,
                _ => all,
            };
            let neglect = [Neglect::Silent, Neglect::Slow, Neglect::Selective][random.index(3)];
            self.arbitrators = Some(BadArbitrators { nodes, neglect });
        }
        self
    }

    pub(super) fn neglect_of(&self, node: usize) -> Option<Neglect> {
        self.arbitrators.filter(|bad| has(bad.nodes, node)).map(|bad| bad.neglect)
    }
}
