//! Draws a client that floods a contract or an external family.

use super::super::clients::{Callee, Client};
use super::super::mixing;
use super::super::scenario::{Model, Scenario};
use super::Family;
use crate::random::Random;

/// What a call costs: nothing, a turn, more than the shortest timers allow, and more than the longest do.
const COSTS_MS: [u64; 6] = [0, 130, 130, 800, 1_700, 6_000];
const KEYS: [u64; 4] = [1, 1, 20, Client::MOST_KEYS];

impl Scenario {
    pub(super) fn with_contracts(mut self, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(self.seed, 0x636f_6e74));
        if !family.contracts.draw(random, 6) || self.model == Model::Beyond {
            return self;
        }
        // A network that may stall for good must commit some blocks first.
        let cost_ms = if self.must_progress() { COSTS_MS[random.index(COSTS_MS.len())] } else { 0 };
        let (callee, cost_ms) = match random.below(0..4) {
            0 if self.external.is_some() => (Callee::FamilyA, 0),
            1 => (Callee::BothContracts, cost_ms),
            _ => (Callee::ContractC, cost_ms),
        };
        self.clients.push(Client {
            list: vec![callee],
            cost_ms,
            keys: KEYS[random.index(KEYS.len())],
            nodes: if random.once_in(3) { u64::MAX } else { 1 << random.index(self.size()) },
            begin_ms: 20,
            every_ms: random.below(100..500),
            rounds: None,
            is_waiting: false,
        });
        self
    }
}
