//! Checks the rules for bulk, L1 to L4 of node/src/batches/bulk.rs.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use ledger::Pool;
use ledger::pool::{BulkSender, LONGEST_HOLD_MS, PARCELS_PER_SENDER, PoolQueue, PoolSize, Stamp};
use ledger_types::BlockId;

use super::Oracle;
use crate::sim::batches;
use crate::sim::imports::ImportedBatch;
use crate::sim::record::Recorder;
use crate::sim::roster::has;

/// How often a node looks for stale holds.
pub(in crate::sim) const LOOK_MS: u64 = 200;

/// What must leave a node, whatever its peers acknowledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::sim) enum Debt {
    /// The first transmission of an imported batch.
    Batch(u64),
    Answer(Bytes),
}

/// What may just have ended holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::sim) enum HoldEnd {
    Release,
    Stale,
    /// A held batch has come again another way.
    Copy,
}

/// What the oracle knows about the bulk in one process. Its times are by that node's clock.
#[derive(Default)]
pub(super) struct BulkOfNode {
    /// The held batches, and since when they are.
    held: BTreeMap<u64, (Stamp, u64)>,
    /// Each is due to any one of a set of peers.
    debts: Vec<(u64, Debt)>,
    /// When it sent its recent parcels.
    parcels_ms: VecDeque<u64>,
    /// The proposals that it has assembled from held batches.
    assembled: BTreeSet<BlockId>,
}

/// The batches that must keep their order: those of one signer from one sender. The last part is the place among them.
fn rank(batch: u64, stamp: Stamp) -> ((Option<usize>, BulkSender), u64) {
    ((ImportedBatch::of(batch).map(|it| it.import), stamp.sender), stamp.number)
}

impl Oracle {
    pub(in crate::sim) fn on_empty_pool(&mut self, node: usize) {
        self.bulk[node] = BulkOfNode::default();
    }

    /// L1: a node that has a batch does not ask for it, whether it is held or not.
    pub(in crate::sim) fn on_assembly(
        &mut self,
        node: usize,
        pool: &Pool,
        (block, listed): (BlockId, &[u64]),
        missing: &[u32],
    ) {
        let is_held = |batch: &u64| pool.hold_of(&batches::id(*batch)).is_some();
        if missing.iter().filter_map(|index| listed.get(*index as usize)).any(is_held) {
            self.violate(format!("L1: {} asks for a batch that it holds", self.name(node)));
        }
        if missing.is_empty() && listed.iter().any(is_held) {
            self.bulk[node].assembled.insert(block);
        }
    }

    pub(in crate::sim) fn on_notarize(&mut self, node: usize, block: &BlockId, recorder: &mut Recorder) {
        if self.bulk[node].assembled.remove(block) {
            recorder.count("bulk: voted for a held batch");
        }
    }

    pub(in crate::sim) fn owe(&mut self, node: usize, any_of: u64, debt: Debt) {
        self.bulk[node].debts.push((any_of, debt));
    }

    /// Notes that something has left a node's uplink.
    pub(in crate::sim) fn pay(&mut self, node: usize, to: usize, paid: impl Fn() -> Debt) {
        self.bulk[node].debts.retain(|(any_of, debt)| !has(*any_of, to) || *debt != paid());
    }

    /// Notes that a link has gone down, or that one of its lanes was full.
    pub(in crate::sim) fn forgive(&mut self, node: usize, to: usize) {
        self.bulk[node].debts.retain(|(any_of, _)| !has(*any_of, to));
    }

    /// L2: once a node's uplink is idle, all first transmissions and answers have left it.
    pub(in crate::sim) fn on_idle(&mut self, node: usize) {
        let what = match self.bulk[node].debts.first() {
            None => return,
            Some((_, Debt::Batch(_))) => "the first copy of a batch",
            Some((_, Debt::Answer(_))) => "an answer",
        };
        self.violate(format!("L2: {} never sent {what}", self.name(node)));
    }

    /// Notes the holds of batches that have entered a pool. L3: one that this node will send as its own does not
    /// overtake its signer's bulk.
    pub(in crate::sim) fn on_admitted(
        &mut self,
        node: usize,
        pool: &Pool,
        new: &[u64],
        is_own: bool,
        now_ms: u64,
    ) {
        for &batch in new {
            let held = &mut self.bulk[node].held;
            let line = (ImportedBatch::of(batch).map(|it| it.import), BulkSender::Own);
            let is_before = |(other, (stamp, _)): (&u64, &(Stamp, u64))| {
                rank(*other, *stamp).0 == line && pool.contains(&batches::id(*other))
            };
            match pool.hold_of(&batches::id(batch)) {
                Some(stamp) => _ = held.insert(batch, (stamp, now_ms)),
                None if is_own && held.iter().any(is_before) => {
                    self.violate(format!(
                        "L3: a client's batch overtakes its signer's bulk at {}",
                        self.name(node)
                    ));
                }
                None => _ = held.remove(&batch),
            }
        }
    }

    /// L3: holds end in their sender's order, and the batches line up in it.
    pub(in crate::sim) fn on_holds(
        &mut self,
        node: usize,
        pool: &Pool,
        (end, now_ms): (HoldEnd, u64),
        recorder: &mut Recorder,
    ) {
        let held = &mut self.bulk[node].held;
        let ended = held.extract_if(.., |batch, _| pool.hold_of(&batches::id(*batch)).is_none());
        let ended = BTreeMap::from_iter(ended.filter(|(batch, _)| pool.contains(&batches::id(*batch))));
        if ended.is_empty() {
            return;
        }
        let mut last = BTreeMap::new();
        for (batch, (stamp, since_ms)) in &ended {
            recorder.count(match end {
                HoldEnd::Release => "hold: released",
                HoldEnd::Stale if since_ms + LONGEST_HOLD_MS <= now_ms => "hold: lasted the longest time",
                HoldEnd::Stale => "hold: stale",
                HoldEnd::Copy => "hold: ended by a copy",
            });
            let (line, place) = rank(*batch, *stamp);
            last.insert(line, last.get(&line).map_or(place, |last| place.max(*last)));
        }
        let mut ranks = held.iter().map(|(batch, (stamp, _))| rank(*batch, *stamp));
        let has_overtaken = ranks.any(|(line, place)| last.get(&line).is_some_and(|last| place < *last));
        // A batch with a dependency lines up when that can run, and cannot overtake it.
        let lined = pool.to_resend(usize::MAX).into_iter().map(|batch| batches::number(&batch.id.0));
        let free = lined.filter(|batch| batches::dependency(*batch).is_none());
        let mut ranks = free.filter_map(|batch| Some(rank(batch, ended.get(&batch)?.0)));
        last.clear();
        if has_overtaken
            || ranks.any(|(line, place)| last.insert(line, place).is_some_and(|last| place < last))
        {
            self.violate(format!("L3: {} ends holds out of their signer's order", self.name(node)));
        }
    }

    pub(in crate::sim) fn on_parcel(&mut self, node: usize, now_ms: u64) {
        self.bulk[node].parcels_ms.push_back(now_ms);
    }

    /// L3: every hold ends. L4: held batches take room, and a node waits only for parcels that it has sent lately.
    pub(in crate::sim) fn check_bulk(
        &mut self,
        node: usize,
        (pool, budget): (&Pool, PoolSize),
        parcels: usize,
        now_ms: u64,
    ) {
        let BulkOfNode { held, parcels_ms, .. } = &mut self.bulk[node];
        held.retain(|batch, _| pool.contains(&batches::id(*batch)));
        let is_over = |since_ms: u64| since_ms + LONGEST_HOLD_MS + LOOK_MS < now_ms;
        parcels_ms.retain(|sent_ms| !is_over(*sent_ms));
        let [main, aside] = [PoolQueue::Main, PoolQueue::Dependencies].map(|queue| pool.held(queue));
        let bytes: usize = held.keys().copied().map(batches::bytes).sum();
        let fault = if held.values().any(|(_, since_ms)| is_over(*since_ms)) {
            "L3: a hold outlasts the longest time"
        } else if held.len() > main.batches + aside.batches || bytes > main.bytes + aside.bytes {
            "L4: held batches take no room"
        } else if [main, aside].iter().any(|it| it.batches > budget.batches || it.bytes > budget.bytes) {
            "L4: the pool exceeds its budget"
        } else if parcels > parcels_ms.len().min(PARCELS_PER_SENDER * self.places.len()) {
            "L4: too many parcels are open"
        } else {
            return;
        };
        self.violate(format!("{fault} at {}", self.name(node)));
    }
}
