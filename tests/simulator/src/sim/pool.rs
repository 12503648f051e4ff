//! A node's batches and executed blocks. The batches are in the real [`ledger::Pool`], and the real rules choose them
//! for a proposal, gather them for a check and serve them to peers.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use ledger::BatchSource;
use ledger::execute::Filling;
use ledger::pool::{Assembler, FoundBatches, Gathered, KnownChain, LeaderTurn, NamedBatch, PoolSize};
use ledger::store::StoreError;
use ledger_types::{Batch, BatchId, BlockHeader, BlockId, PublicKey, TransactionId, Verified};

use super::batches;
use super::common::Era;
use super::disk::Committed;
use super::execution::{self, BLOCK_BATCHES, Order};
use super::imports::ImportedBatch;
use super::scenario::Scenario;

/// Few batches, so that a flood fills the pool within seconds.
const BUDGET: PoolSize = PoolSize { batches: 256, ..PoolSize::BUDGET };

/// As few for a block, so that a few batches are a backlog.
const FEW_BATCHES: usize = 4;

pub(super) enum Assembled {
    /// The complete body.
    Whole(Bytes),
    /// The indices of the missing entries. Empty if the entry references are malformed or do not match the header.
    Missing(Vec<u32>),
    /// The proposal names more batches than a block can hold.
    TooLarge,
}

/// What a node keeps in memory outside its core.
pub(super) struct Pool {
    pub(super) pending: ledger::Pool,
    pub(super) budget: PoolSize,
    block_batches: usize,
    assembler: Assembler,
    /// The batches that committed blocks contain or reject, each with its height.
    committed: BTreeMap<u64, u64>,
    height: u64,
    /// The committed head and the blocks executed on top of it.
    executed: BTreeMap<BlockId, Arc<Committed>>,
}

impl KnownChain for Pool {
    fn height(&self) -> u64 {
        self.height
    }

    /// Only the copies of imported batches travel with a height. Other rejected batches count as committed.
    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        Ok(self.has_committed(batches::number(&id.0)) && self.rejected_at(id)?.is_none())
    }

    fn rejected_at(&self, id: &BatchId) -> Result<Option<u64>, StoreError> {
        let batch =
            Some(batches::number(&id.0)).filter(|it| ImportedBatch::of(*it).is_some_and(|it| it.is_rejected));
        Ok(batch.and_then(|batch| self.committed.get(&batch)).copied())
    }

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        let batch = batches::number(&id.0);
        Ok(self.committed.contains_key(&batch) && !batches::is_rejected(batch))
    }

    fn governor(&self, batch: &Batch) -> Result<Option<PublicKey>, StoreError> {
        Ok(batches::is_change(batches::number(&batch.id.0)).then_some(PublicKey::Ed25519([0xff; 32])))
    }
}

impl Pool {
    /// Restores the pool from the block store, as a restart does.
    pub(super) fn new(chain: &[Arc<Committed>], scenario: &Scenario) -> Self {
        let bytes = scenario.limits.as_ref().map_or(BUDGET.bytes, |limits| limits.room_kib << 10);
        // A block has room for all waiting callers, also in the half that calls may take.
        let callers: usize = scenario.clients.iter().filter(|it| it.is_waiting).map(|it| it.list.len()).sum();
        let (budget, block_batches) = match scenario.situation() {
            Some(_) => (PoolSize { bytes, ..PoolSize::BUDGET }, BLOCK_BATCHES),
            None => (PoolSize { bytes, ..BUDGET }, FEW_BATCHES + 2 * callers),
        };
        let head = chain.last().expect("the chain should contain at least block 0");
        Self {
            pending: ledger::Pool::with_budget(budget),
            budget,
            assembler: Assembler::default(),
            block_batches,
            committed: chain.iter().flat_map(|block| decided(block)).collect(),
            height: head.header.height,
            executed: BTreeMap::from([(head.id, Arc::clone(head))]),
        }
    }

    pub(super) fn has_committed(&self, batch: u64) -> bool {
        self.committed.contains_key(&batch)
    }

    pub(super) fn knows(&self, batch: u64) -> bool {
        self.has_committed(batch) || self.pending.contains(&batches::id(batch))
    }

    /// Offers a batch. Returns whether it is new, or `None` if the pool has no room for it.
    pub(super) fn add(&self, batch: u64, source: BatchSource, monotonic_ms: u64) -> Option<bool> {
        let is_new = !self.knows(batch);
        if is_new {
            let batch = Verified::of_final_block(batches::real(batch));
            self.pending.admit(vec![batch], source, self, monotonic_ms).ok()?;
        }
        Some(is_new)
    }

    /// Whether the pool holds more than the budgets of the main queue, contracts, other side queues and governance.
    pub(super) fn is_overfull(&self) -> bool {
        self.pending.size().0 > 3 * self.budget.batches + self.budget.batches / 4
    }

    /// The lowest batch number below `end` that this node has not committed.
    pub(super) fn first_missing(&self, end: u64) -> Option<u64> {
        (1..end).find(|batch| !self.committed.contains_key(batch))
    }

    /// Looks up a block by id. Finds only executed blocks and the committed head.
    pub(super) fn executed(&self, id: &BlockId) -> Option<&Arc<Committed>> {
        self.executed.get(id)
    }

    /// The batches in a block and in its ancestors, back to the committed head.
    fn taken(&self, mut id: BlockId) -> BTreeSet<u64> {
        let mut taken = BTreeSet::new();
        while let Some(block) = self.executed.get(&id) {
            taken.extend(execution::batches(&block.body).unwrap_or_default());
            id = block.header.parent;
        }
        taken
    }

    /// Builds a block. Returns `None` if the parent is unknown, or if no batch is available and an empty block is not
    /// allowed. `process` gives the time that an external batch takes, and its entry unless a processor fails.
    pub(super) fn build(
        &mut self,
        era: &Era,
        order: Order,
        (turn, allow_empty): (LeaderTurn, bool),
        monotonic_ms: u64,
        mut process: impl FnMut(u64) -> (u64, Option<u64>),
    ) -> Option<Arc<Committed>> {
        let taken = self.taken(order.parent);
        let mut filling = Filling::default();
        let mut batches = Vec::new();
        let mut elapsed_ms = 0;
        for (candidates, portion) in self.pending.draw(turn, monotonic_ms).portions() {
            for candidate in candidates {
                let batch = batches::number(&candidate.batch.id.0);
                if taken.contains(&batch) {
                    continue;
                }
                let most = self.block_batches / if batches::is_built_in(batch) { 1 } else { 2 };
                if batches.len() >= most || !filling.takes(&candidate.batch, portion, elapsed_ms) {
                    break;
                }
                let is_missing =
                    |it| !(self.has_committed(it) || taken.contains(&it) || batches.contains(&it));
                if batches::is_waiting(batch) && !candidate.waited_enough
                    || batches::dependency(batch).is_some_and(is_missing)
                {
                    self.pending.defer(&[candidate.batch.id]);
                    continue;
                }
                let (took_ms, entry) =
                    if execution::is_external(batch) { process(batch) } else { (0, Some(batch)) };
                elapsed_ms += took_ms + batches::execution_ms(batch);
                if let Some(entry) = entry {
                    filling.add(&candidate.batch);
                    batches.push(entry);
                }
            }
        }
        if batches.is_empty() && !allow_empty {
            return None;
        }
        let parent = self.executed.get(&order.parent)?;
        let (header, body) = execution::build(&era.committee, era.handover, order, &parent.header, &batches);
        let block = Arc::new(Committed { id: header.id(), header, body });
        self.executed.insert(block.id, Arc::clone(&block));
        Some(block)
    }

    /// Assembles the block that `refs` describes, taking its batches from the pool and from the entries that a peer
    /// sent.
    pub(super) fn assemble(
        &mut self,
        header: &BlockHeader,
        refs: &[u8],
        (entries, is_certified): (&[u8], bool),
        monotonic_ms: u64,
    ) -> Assembled {
        // Malformed entries are ignored.
        let sent = execution::batches(entries).unwrap_or_default();
        let Some(listed) = execution::read_refs(refs) else { return Assembled::Missing(Vec::new()) };
        let name = |batch| NamedBatch { id: batches::id(batch), is_rejected: batches::is_rejected(batch) };
        let named: Vec<NamedBatch> = listed.iter().copied().map(execution::batch_of).map(name).collect();
        let mut received = Vec::new();
        let find = |wanted: Vec<BatchId>| {
            let found = wanted.into_iter().filter_map(|id| {
                let batch = batches::number(&id.0);
                let found = self.pending.get(&id).or_else(|| {
                    received.push(*sent.iter().find(|it| **it == batch)?);
                    Some(Arc::new(Verified::of_final_block(batches::real(batch))))
                });
                Some((id, found?))
            });
            Ok::<FoundBatches, Infallible>(found.collect())
        };
        let Ok(gathered) = self.assembler.gather(header, &named, is_certified, find);
        // Another node's proposal adds nothing to the side queues.
        let is_for_main = |batch: &u64| !batches::is_waiting(*batch) && batches::is_built_in(*batch);
        for batch in received.into_iter().filter(is_for_main) {
            self.add(batch, BatchSource::Peer, monotonic_ms);
        }
        let body = execution::body(&listed);
        match gathered {
            Gathered::Whole(_) if execution::is_body_of(header, &body) => Assembled::Whole(body),
            Gathered::Missing(missing) => Assembled::Missing(missing),
            Gathered::TooLarge if !is_certified => Assembled::TooLarge,
            Gathered::Whole(_) | Gathered::TooLarge => Assembled::Missing(Vec::new()),
        }
    }

    /// Executes a block and returns whether the results match its header. Returns `None` if its parent is unknown.
    pub(super) fn execute(
        &mut self,
        era: &Era,
        id: BlockId,
        header: &BlockHeader,
        body: &Bytes,
    ) -> Option<bool> {
        let parent = self.executed.get(&header.parent)?;
        let taken = self.taken(header.parent);
        let batches = execution::batches(body).unwrap_or_default();
        let distinct: BTreeSet<u64> = batches.iter().copied().collect();
        let is_valid = execution::is_executed_right(header, &parent.header, body)
            && header.next_cfg_hash == execution::next_cfg_hash(era.handover, &batches)
            && distinct.len() == batches.len()
            && batches.iter().all(|batch| !taken.contains(batch) && !self.committed.contains_key(batch));
        if is_valid {
            let block = Committed { id, header: header.clone(), body: body.clone() };
            self.executed.insert(id, Arc::new(block));
        }
        Some(is_valid)
    }

    pub(super) fn commit(&mut self, id: &BlockId) -> Option<Arc<Committed>> {
        let block = self.executed.get(id).cloned()?;
        self.committed.extend(decided(&block));
        self.height = block.header.height;
        self.pending.remove_decided(&batches::block(&block.header, &block.body));
        let height = block.header.height;
        self.executed.retain(|other, it| other == id || it.header.height > height);
        Some(block)
    }

    pub(super) fn abandon(&mut self, id: &BlockId) {
        self.executed.remove(id);
    }

    /// Returns the block's entries at the given indices, as far as this node has them and a message holds them.
    pub(super) fn entries(&self, block: &Committed, indices: &[u32]) -> Bytes {
        let served = self.pending.batches_at(&batches::block(&block.header, &block.body), indices);
        execution::body(&served.iter().map(|batch| batches::number(&batch.id.0)).collect::<Vec<_>>())
    }
}

fn decided(block: &Committed) -> impl Iterator<Item = (u64, u64)> {
    execution::batches(&block.body).unwrap_or_default().into_iter().map(|batch| (batch, block.header.height))
}
