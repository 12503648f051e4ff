//! Checks L1 to L4 and L7 of `ledger/src/outbox/mod.rs`, and the rate of L5, by what the clients of a situation have seen.

use std::collections::BTreeMap;
use std::ops::Range;

use ledger::outbox::BACKLOG_MS;

use crate::sim::batches;
use crate::sim::imports::{Import, ImportedBatch};
use crate::sim::limits::{Limits, Manner, RETURN_MS, Situation};
use crate::sim::scenario::Scenario;

/// How long after the faults end the rate is measured, and the backlog may still grow.
const SETTLING_MS: u64 = 3_000;
/// The longest time without a block, and the longest that a write may take beside an overload.
const STANDSTILL_MS: u64 = 5_000;

struct Posted {
    at_ms: u64,
    /// When the first node committed it.
    committed_ms: Option<u64>,
}

#[derive(Default)]
pub(in crate::sim) struct Gauge {
    accepted: BTreeMap<u64, Posted>,
    /// When lists were refused, and of which import.
    refused: Vec<(u64, usize)>,
    /// When the absent validator has sent a NOTARIZE.
    votes_ms: Vec<u64>,
}

/// A measurement, whether it holds, and the invariant that says so.
pub(in crate::sim) type Reading = (&'static str, u64, bool);

impl Gauge {
    pub(in crate::sim) fn on_post(&mut self, import: usize, list: &[u64], is_accepted: bool, at_ms: u64) {
        match is_accepted {
            true => {
                self.accepted.extend(list.iter().map(|batch| (*batch, Posted { at_ms, committed_ms: None })));
            }
            false => self.refused.push((at_ms, import)),
        }
    }

    pub(in crate::sim) fn on_commit(&mut self, batch: u64, now_ms: u64) {
        self.accepted.entry(batch).and_modify(|posted| _ = posted.committed_ms.get_or_insert(now_ms));
    }

    pub(in crate::sim) fn on_absentees_vote(&mut self, now_ms: u64) {
        self.votes_ms.push(now_ms);
    }

    /// The size of the accepted batches for which `counts` holds.
    pub(in crate::sim) fn bytes(&self, counts: impl Fn(u64) -> bool) -> u64 {
        self.accepted.keys().filter(|batch| counts(**batch)).map(|batch| batches::bytes(*batch) as u64).sum()
    }

    /// How long ago the first batch was committed that a node has yet to commit.
    pub(in crate::sim) fn lag_ms(&self, has: impl Fn(u64) -> bool, now_ms: u64) -> u64 {
        let lacking = self.accepted.iter().filter(|(batch, _)| !has(**batch));
        now_ms.saturating_sub(lacking.filter_map(|(_, it)| it.committed_ms).min().unwrap_or(now_ms))
    }

    /// The size of an import's batches, or of all, that were pending at a time.
    fn backlog(&self, import: Option<usize>, at_ms: u64) -> u64 {
        self.bytes(|batch| {
            let Posted { at_ms: posted_ms, committed_ms } = self.accepted[&batch];
            posted_ms < at_ms
                && committed_ms.is_none_or(|it| it > at_ms)
                && import.is_none_or(|it| it == import_of(batch))
        })
    }

    /// How long the probe's writes of a time took, shortest first. Those that are still pending count until the end.
    fn writes_ms(&self, posted: Range<u64>, end_ms: u64) -> Vec<u64> {
        let probes =
            self.accepted.iter().filter(|(batch, it)| import_of(**batch) == 0 && posted.contains(&it.at_ms));
        let mut times = Vec::from_iter(probes.map(|(_, it)| it.committed_ms.unwrap_or(end_ms) - it.at_ms));
        times.sort_unstable();
        times
    }

    pub(in crate::sim) fn read(
        &self,
        scenario: &Scenario,
        limits: &Limits,
        situation: Situation,
    ) -> Vec<Reading> {
        let Situation { capacity, end_ms, absent } = situation;
        let list_bytes = |it: &Import| it.post(0, 0).into_iter().map(batches::bytes).sum::<usize>() as u64;
        let load: u64 = limits.imports.iter().map(|it| list_bytes(it) * 1_000 / it.every_ms).sum();
        // Each client's list may be cut off at either end of a measurement.
        let slack: u64 = limits.imports.iter().map(list_bytes).sum();
        let begin_ms = scenario.heal_ms + SETTLING_MS;
        let is_honest = limits.nodes.iter().all(|node| node.manner == Manner::Honest);

        let is_measured = |batch| self.accepted[&batch].committed_ms.is_some_and(|at_ms| at_ms >= begin_ms);
        let rate = (self.bytes(is_measured) + slack) * 1_000 / (end_ms - begin_ms);
        let share = rate * 100 / load.min(capacity);
        let mut commits = Vec::from_iter(self.accepted.values().filter_map(|it| it.committed_ms));
        commits.retain(|at_ms| *at_ms > begin_ms);
        commits.extend([begin_ms, end_ms]);
        commits.sort_unstable();
        let pause_ms = commits.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0);
        let mut readings = vec![
            match is_honest {
                true => ("L1: committed, in % of the capacity or the lower load", share, share >= 70),
                false => ("L5: committed, in % of the capacity or the lower load", share, share >= 50),
            },
            ("L1: longest time without a block, in ms", pause_ms, pause_ms <= STANDSTILL_MS),
        ];

        if absent.is_some() {
            // A single vote is no return: the node is back after its last long silence.
            let later = self.votes_ms.iter().copied().filter(|at_ms| *at_ms > scenario.heal_ms);
            let times = Vec::from_iter([0].into_iter().chain(later).chain([end_ms]));
            let back_ms =
                times.windows(2).rfind(|pair| pair[1] - pair[0] > STANDSTILL_MS).map_or(0, |pair| pair[1]);
            let took_ms = back_ms.saturating_sub(scenario.heal_ms);
            readings.push((
                "L7: time until an absent validator votes again, in ms",
                took_ms,
                took_ms <= RETURN_MS,
            ));
        }
        if load * 100 <= capacity * 60 && is_honest {
            let later = (begin_ms..end_ms).step_by(1_000).map(|at_ms| self.backlog(None, at_ms));
            let peak = (0..=begin_ms).step_by(200).map(|at_ms| self.backlog(None, at_ms)).max().unwrap_or(0);
            let grown_ms = later.max().unwrap_or(0).saturating_sub(peak + slack) * 1_000 / load;
            readings.push(("L2: growth of the backlog, in ms of the load", grown_ms, grown_ms <= 1_000));
            let usual = |from_ms: u64| {
                let times = self.writes_ms(from_ms..from_ms + 3_000, end_ms);
                times.get(times.len() / 2).copied().unwrap_or(u64::MAX)
            };
            if let Some(from_ms) = scenario.network.begin_ms.checked_sub(4_000) {
                let (before_ms, after_ms) = (usual(from_ms), usual(end_ms - 5_000));
                let added_ms = after_ms.saturating_sub(before_ms);
                readings.push((
                    "L2: growth of a write's time, in ms",
                    added_ms,
                    added_ms <= before_ms.max(500),
                ));
            }
        }

        // No signer's batches leave faster than its uplink carries the copies for a quorum.
        let copies = (2 * limits.nodes.len() / 3) as u64;
        let unsent_ms = |(import, plan): (usize, &Import)| {
            let last_ms = self.accepted.range(plan.batches(import)).next_back().map_or(0, |(_, it)| it.at_ms);
            let unsent = self.backlog(Some(import), last_ms).saturating_sub(self.in_blocks(import, last_ms));
            unsent * copies * 8 / limits.nodes[plan.node].up_kbit
        };
        let work_ms = limits.imports.iter().enumerate().map(unsent_ms).max().unwrap_or(0);
        readings.push(("L4: most work ahead of an accepted list, in ms", work_ms, work_ms <= BACKLOG_MS));
        let is_wrong =
            |(at_ms, import): &&(u64, usize)| *at_ms >= begin_ms && (*import == 0 || load * 2 <= capacity);
        let refused = self.refused.iter().filter(is_wrong).count() as u64;
        readings.push(("L4: refusals without a backlog", refused, refused == 0));
        let write_ms = self.writes_ms(begin_ms..end_ms, end_ms).pop().unwrap_or(0);
        readings.push(("L4: slowest write of another signer, in ms", write_ms, write_ms <= STANDSTILL_MS));
        readings
    }

    /// What had left the outbox at a time, as far as a client can tell: it was committed within two seconds.
    fn in_blocks(&self, import: usize, at_ms: u64) -> u64 {
        let is_soon = |batch| {
            self.accepted[&batch].committed_ms.is_some_and(|it| (at_ms + 1..at_ms + 2_000).contains(&it))
        };
        self.bytes(|batch| import_of(batch) == import && is_soon(batch))
    }
}

fn import_of(batch: u64) -> usize {
    ImportedBatch::of(batch).map_or(usize::MAX, |it| it.import)
}
