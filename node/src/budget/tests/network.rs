//! Four nodes with the product's meter and estimates, in virtual time. Batches are only sizes and costs.
//!
//! An admitted list reaches the other pools after [`Network::gossip_ms`]. Each step decides one block, in order of arrival.

use std::collections::VecDeque;

use consensus::Now;
use ledger::execute::BatchKind;
use ledger::pool::{Billing, Estimates, PayerId};
use ledger_types::limits::{BLOCK_BYTES, POOL_BATCHES, POOL_BYTES};

use super::super::allowance::Draw;
use super::super::meter::{Cost, Denial, Meter, Request};
use super::super::shares::DiskShare;
use super::super::table::BudgetTable;
use super::{EPOCH_MS, MB, SHARED};

pub(super) const NODES: usize = 4;
pub(super) const STEP_MS: u64 = 250;

/// A list of equal batches.
#[derive(Clone, Copy, Debug)]
pub(super) struct List {
    pub(super) payer: PayerId,
    pub(super) kind: BatchKind,
    pub(super) batches: usize,
    /// The size and the cost of each batch.
    pub(super) bytes: usize,
    pub(super) cost: u64,
    /// Whether a block has rejected the batches before, and the next one does so again.
    pub(super) is_repeat: bool,
}

impl List {
    pub(super) fn job(payer: PayerId, bytes: usize, cost: u64) -> Self {
        Self { payer, kind: BatchKind::Other, batches: 1, bytes, cost, is_repeat: false }
    }

    pub(super) fn payment(payer: PayerId) -> Self {
        Self { kind: BatchKind::Payment, ..Self::job(payer, 1_000, 9_000) }
    }

    /// A vote that rewrites large proposals.
    pub(super) fn vote(payer: PayerId) -> Self {
        Self { kind: BatchKind::Governance, ..Self::job(payer, 1_000, 414_000) }
    }

    pub(super) fn times(self, batches: usize) -> Self {
        Self { batches, ..self }
    }

    pub(super) fn repeated(self) -> Self {
        Self { is_repeat: true, ..self }
    }

    pub(super) fn billing(self) -> Billing {
        Billing { payer: self.payer, is_payment: self.kind == BatchKind::Payment, is_repeat: self.is_repeat }
    }

    pub(super) fn requests(self) -> Vec<Request> {
        let governor = self.payer.filter(|_| self.kind == BatchKind::Governance);
        let draw = governor.map(|key| Draw::of(key, self.bytes));
        vec![Request::Billed { billing: self.billing(), draw }; self.batches]
    }

    pub(super) fn total_cost(self) -> u64 {
        self.cost * self.batches as u64
    }
}

pub(super) struct Node {
    pub(super) meter: Meter,
    pending: Estimates,
    /// How far the wall clock is ahead.
    pub(super) skew_ms: i64,
    /// When the process started, which is where its monotonic clock begins.
    started_ms: u64,
    pub(super) checks: bool,
}

struct Pooled {
    batch: List,
    origin: usize,
    /// When the other nodes get it.
    shared_ms: u64,
}

/// A batch that a block has decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Decided {
    pub(super) time_ms: u64,
    pub(super) payer: PayerId,
    pub(super) kind: BatchKind,
    pub(super) cost: u64,
}

pub(super) struct Network {
    pub(super) nodes: Vec<Node>,
    pub(super) time_ms: u64,
    pub(super) gossip_ms: u64,
    /// A block is full once its batches have cost this much.
    pub(super) block_cost: u64,
    /// The free space beyond the reserve. Each cost is subtracted.
    pub(super) spare_bytes: u64,
    pub(super) decided: Vec<Decided>,
    table: BudgetTable,
    /// The batches that only their origin has, and those that all nodes have.
    unsent: VecDeque<Pooled>,
    pool: VecDeque<List>,
    pool_bytes: usize,
}

impl Network {
    pub(super) fn new(table: BudgetTable) -> Self {
        let node = |_| Node {
            meter: Meter::new(table.clone(), Now { monotonic_ms: 0, wall_ms: EPOCH_MS }),
            pending: Estimates::default(),
            skew_ms: 0,
            started_ms: 0,
            checks: true,
        };
        let (nodes, (decided, unsent, pool)) = ((0..NODES).map(node).collect(), Default::default());
        Self {
            nodes,
            time_ms: 0,
            gossip_ms: 0,
            block_cost: 48 * MB,
            spare_bytes: u64::MAX,
            decided,
            table,
            unsent,
            pool,
            pool_bytes: 0,
        }
    }

    pub(super) fn now(&self, node: usize) -> Now {
        let Node { skew_ms, started_ms, .. } = self.nodes[node];
        let wall_ms = (EPOCH_MS + self.time_ms).saturating_add_signed(skew_ms);
        Now { monotonic_ms: self.time_ms - started_ms, wall_ms }
    }

    pub(super) fn has_room(&self, list: List) -> bool {
        self.pool.len() + self.unsent.len() + list.batches <= POOL_BATCHES
            && self.pool_bytes + list.batches * list.bytes <= POOL_BYTES
    }

    pub(super) fn share_for(&self, list: List) -> DiskShare {
        DiskShare { spare_bytes: self.spare_bytes, list_estimate: 50 * (list.bytes * list.batches) as u64 }
    }

    /// The check before the signatures are verified, which is as far as a forged list gets.
    pub(super) fn screen(&self, node: usize, list: List) -> Result<(), Denial> {
        let Node { meter, pending, .. } = &self.nodes[node];
        meter.check(&list.requests(), pending, self.share_for(list), self.now(node)).map(drop)
    }

    pub(super) fn post(&mut self, origin: usize, list: List) -> Result<(), Denial> {
        let (share, now) = (self.share_for(list), self.now(origin));
        let Node { meter, pending, checks, .. } = &mut self.nodes[origin];
        if *checks {
            let permit = meter.check(&list.requests(), pending, share, now)?;
            meter.spend(permit, now);
        }
        for _ in 0..list.batches {
            pending.add(list.billing(), list.bytes);
            self.unsent.push_back(Pooled { batch: list, origin, shared_ms: self.time_ms + self.gossip_ms });
            self.pool_bytes += list.bytes;
        }
        self.gossip();
        Ok(())
    }

    /// Posts to the first node that takes the list.
    pub(super) fn post_anywhere(&mut self, list: List) -> bool {
        self.has_room(list) && (0..NODES).any(|node| self.post(node, list).is_ok())
    }

    fn gossip(&mut self) {
        while let Some(Pooled { batch, origin, .. }) =
            self.unsent.pop_front_if(|first| first.shared_ms <= self.time_ms)
        {
            for (_, peer) in self.nodes.iter_mut().enumerate().filter(|(node, _)| *node != origin) {
                peer.pending.add(batch.billing(), batch.bytes);
            }
            self.pool.push_back(batch);
        }
    }

    pub(super) fn step(&mut self) {
        self.time_ms += STEP_MS;
        self.gossip();
        let (mut block, mut bytes, mut cost) = (Vec::new(), 0, 0);
        while let Some(batch) =
            self.pool.pop_front_if(|next| bytes + next.bytes <= BLOCK_BYTES && cost < self.block_cost)
        {
            (bytes, cost) = (bytes + batch.bytes, cost + batch.cost);
            block.push(batch);
        }
        self.pool_bytes -= bytes;
        self.spare_bytes = self.spare_bytes.saturating_sub(cost);
        let payer_of = |batch: &List| if batch.is_repeat { SHARED } else { batch.payer };
        let costs = block.iter().map(|batch| Cost {
            payer: payer_of(batch),
            kind: batch.kind,
            is_stop: false,
            bytes: batch.cost,
            stored_bytes: batch.cost,
        });
        for node in (0..NODES).filter(|_| !block.is_empty()) {
            let now = self.now(node);
            let Node { meter, pending, .. } = &mut self.nodes[node];
            meter.charge(EPOCH_MS + self.time_ms, costs.clone(), now);
            block.iter().for_each(|batch| pending.remove(batch.billing(), batch.bytes));
            assert_eq!(meter.check_invariants(now), Ok(()));
        }
        let time_ms = self.time_ms;
        self.decided.extend(costs.map(|Cost { payer, kind, bytes, .. }| Decided {
            time_ms,
            payer,
            kind,
            cost: bytes,
        }));
    }

    pub(super) fn drain(&mut self) {
        while !self.pool.is_empty() || !self.unsent.is_empty() {
            self.step();
        }
    }

    pub(super) fn vote(&mut self, table: BudgetTable) {
        self.nodes.iter_mut().for_each(|node| node.meter.set_table(table.clone()));
        self.table = table;
    }

    /// The node gets its pool back from its peers, and its levels from its file unless that is lost.
    pub(super) fn restart(&mut self, node: usize, keeps_levels: bool) {
        let file = self.nodes[node].meter.save().map(|saved| serde_json::to_vec(&saved).unwrap());
        self.nodes[node].started_ms = self.time_ms;
        let now = self.now(node);
        let mut meter = Meter::new(self.table.clone(), now);
        if let Some(file) = file.filter(|_| keeps_levels) {
            meter.restore(serde_json::from_slice(&file).unwrap(), now);
        }
        assert_eq!(meter.check_invariants(now), Ok(()));
        self.nodes[node].meter = meter;
    }

    pub(super) fn level(&self, node: usize, payer: PayerId) -> i64 {
        self.nodes[node].meter.status(payer, self.now(node)).unwrap().level
    }

    pub(super) fn overdraft(&self, node: usize, payer: PayerId) -> u64 {
        self.nodes[node].meter.status(payer, self.now(node)).unwrap().overdraft
    }

    pub(super) fn cost_of(&self, payer: PayerId) -> u64 {
        self.decided.iter().filter(|batch| batch.payer == payer).map(|batch| batch.cost).sum()
    }

    /// The most by which a payer's cost without governance has exceeded this rate, over all periods.
    pub(super) fn largest_excess(&self, payer: PayerId, per_day: u64) -> u64 {
        let refill =
            |time_ms: u64| u64::try_from(u128::from(time_ms) * u128::from(per_day) / 86_400_000).unwrap();
        let (mut excess, mut largest, mut last_ms) = (0_u64, 0, 0);
        for batch in
            self.decided.iter().filter(|batch| batch.payer == payer && batch.kind != BatchKind::Governance)
        {
            excess = excess.saturating_sub(refill(batch.time_ms) - refill(last_ms)) + batch.cost;
            (largest, last_ms) = (largest.max(excess), batch.time_ms);
        }
        largest
    }
}
