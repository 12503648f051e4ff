//! Draws callers that each wait for their own verdict.

use super::super::clients::{Callee, Client};
use super::super::mixing;
use super::super::scenario::Scenario;
use super::Family;
use crate::random::Random;

/// A node's default.
pub(super) const LINGER_MS: u64 = 200;

impl Scenario {
    pub(super) fn with_callers(mut self, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(self.seed, 0x6361_6c6c));
        if !family.callers.draw(random, 6) || !self.must_progress() {
            return self;
        }
        let callee = if random.once_in(2) { Callee::BuiltIn } else { Callee::ContractD };
        self.clients.push(Client {
            list: vec![callee; 6 + random.index(10)],
            cost_ms: 0,
            keys: 20,
            nodes: if random.once_in(2) { u64::MAX } else { 1 << random.index(self.size()) },
            begin_ms: random.below(0..self.heal_ms / 2 + 1),
            every_ms: random.below(1..30),
            rounds: Some(30),
            is_waiting: true,
        });
        self
    }
}
