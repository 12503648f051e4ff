//! The clients that make fresh reads.

use super::{Actor, PATIENCE_MS, World};
use crate::sim::queue::Event;

/// In an idle network that has recovered, no read waits for longer than this.
const IDLE_MS: u64 = 5_000;

impl World {
    pub(super) fn plan_read(&mut self) {
        if let Some(every_ms) = self.common.scenario.reads_ms {
            self.common.plan_in(self.random.below(0..every_ms.max(1)) + 1, Event::FreshRead);
        }
    }

    pub(super) fn read_fresh(&mut self) {
        let node = self.random.index(self.actors.len());
        if let Actor::Honest(shell) = &mut self.actors[node] {
            shell.begin_read(&mut self.common);
        }
        if self.must_progress()
            && self.common.progress.is_some_and(|it| it.at_ms + PATIENCE_MS < self.common.now_ms)
            && !self.are_reads_served()
        {
            self.common
                .oracle
                .violate("C4: a node confirms no read, although the network commits".to_owned());
        }
        self.plan_read();
    }

    /// Whether each live validator has served a read that began after the faults.
    pub(super) fn are_reads_served(&self) -> bool {
        let scenario = &self.common.scenario;
        scenario.reads_ms.is_none() || self.live().all(|shell| shell.served_ms >= scenario.heal_ms)
    }

    /// A read must not need a block that no client asks for.
    pub(super) fn check_idle_reads(&mut self) {
        let is_stuck = |begun_ms: u64| begun_ms + IDLE_MS < self.common.now_ms;
        let stuck =
            self.live().find(|shell| shell.read.is_some_and(|it| is_stuck(it.begun_ms))).map(|it| it.place);
        if let Some(place) = stuck {
            self.common.oracle.violate(format!("C4: {place} confirms no read in an idle network"));
        }
    }
}
