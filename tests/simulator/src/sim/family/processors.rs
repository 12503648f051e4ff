//! Draws external families, and the faults of their processors.

use super::super::mixing;
use super::super::processors::{Defect, External, FAMILIES, ProcessorFault};
use super::super::scenario::{Model, Scenario};
use super::Family;
use crate::byzantine::Casting;
use crate::random::Random;

impl Scenario {
    pub(super) fn with_processors(mut self, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(self.seed, 0x7072_6f63));
        if !family.processors.draw(random, 4) || self.model == Model::Beyond {
            return self;
        }
        self.timing.processor_ms = 500;
        let all = u64::MAX >> (64 - self.size());
        let mut faults = Vec::new();
        for _ in 0..random.below(1..4) {
            let nodes = match random.below(0..4) {
                0 | 1 => 1 << random.index(self.size()),
                2 => random.draw() & all,
                _ => all,
            };
            let begin_ms = if random.once_in(2) { 0 } else { random.below(0..self.heal_ms) };
            let end_ms = random.once_in(2).then(|| begin_ms + random.below(200..10_000));
            let defect = Defect::ALL[random.index(Defect::ALL.len())];
            faults.push(ProcessorFault {
                nodes,
                family: random.index(FAMILIES.len()),
                defect,
                begin_ms,
                end_ms,
            });
        }
        self.external = Some(External { every_ms: random.below(200..1_200), faults });
        if family.castings.is_none() && random.once_in(3) {
            self.cast.iter_mut().for_each(|role| role.casting = Casting::RecordForger);
        }
        self
    }
}
