//! A node's batches and executed blocks, which it uses to build, assemble and serve proposals.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::{BlockHeader, BlockId};

use super::common::Era;
use super::disk::Committed;
use super::execution::{self, BLOCK_BATCHES, ENTRY_BYTES, Order};

const LONG_BACKLOG: usize = 8 * BLOCK_BATCHES;

pub(super) enum Assembled {
    /// The complete body.
    Whole(Bytes),
    /// The indices of the missing entries. Empty if the entry references are malformed or do not match the header.
    Missing(Vec<u32>),
}

/// What a node keeps in memory outside its core.
#[derive(Default)]
pub(super) struct Pool {
    /// Pending batches, with the monotonic time of their arrival.
    pending: BTreeMap<u64, u64>,
    /// The batches whose content this node has, so that it can use them to assemble blocks.
    known: BTreeSet<u64>,
    committed: BTreeSet<u64>,
    /// The committed head and the blocks executed on top of it.
    executed: BTreeMap<BlockId, Arc<Committed>>,
}

impl Pool {
    /// Restores the pool from the block store, as a restart does.
    pub(super) fn new(chain: &[Arc<Committed>]) -> Self {
        let batches = chain.iter().flat_map(|block| execution::batches(&block.body).unwrap_or_default());
        let committed: BTreeSet<u64> = batches.collect();
        let head = chain.last().expect("the chain should contain at least block 0");
        let executed = BTreeMap::from([(head.id, Arc::clone(head))]);
        Self { pending: BTreeMap::new(), known: committed.clone(), committed, executed }
    }

    /// Adds a batch and returns whether it is new and pending.
    pub(super) fn add(&mut self, batch: u64, monotonic_ms: u64) -> bool {
        self.known.insert(batch);
        let is_new = !self.committed.contains(&batch) && !self.pending.contains_key(&batch);
        if is_new {
            self.pending.insert(batch, monotonic_ms);
        }
        is_new
    }

    /// The arrival time of the oldest pending batch.
    pub(super) fn since_ms(&self) -> Option<u64> {
        self.pending.values().min().copied()
    }

    /// The lowest batch number below `end` that this node has not committed.
    pub(super) fn first_missing(&self, end: u64) -> Option<u64> {
        (1..end).find(|batch| !self.committed.contains(batch))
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
    /// allowed.
    pub(super) fn build(&mut self, era: &Era, order: Order, allow_empty: bool) -> Option<Arc<Committed>> {
        let taken = self.taken(order.parent);
        let free = self.pending.keys().filter(|batch| !taken.contains(batch));
        let mut batches: Vec<u64> = free.copied().collect();
        // Batches are proposed in numeric order, and a committee change has the highest number. If the backlog is long,
        // move the change to the front. Otherwise new batches would keep overtaking it.
        if batches.len() > LONG_BACKLOG {
            batches.sort_by_key(|batch| *batch < execution::FIRST_CHANGE);
        }
        batches.truncate(BLOCK_BATCHES);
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
    pub(super) fn assemble(&mut self, header: &BlockHeader, refs: &[u8], entries: &[u8]) -> Assembled {
        // Malformed entries are ignored.
        let sent = execution::batches(entries).unwrap_or_default();
        let Some(batches) = execution::read_refs(refs) else { return Assembled::Missing(Vec::new()) };
        let missing: Vec<u32> = (0u32..)
            .zip(&batches)
            .filter(|(_, batch)| !self.known.contains(batch) && !sent.contains(batch))
            .map(|(index, _)| index)
            .collect();
        if !missing.is_empty() {
            return Assembled::Missing(missing);
        }
        let body = execution::body(&batches);
        if !execution::is_body_of(header, &body) {
            return Assembled::Missing(Vec::new());
        }
        self.known.extend(batches);
        Assembled::Whole(body)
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
            && batches.iter().all(|batch| !taken.contains(batch) && !self.committed.contains(batch));
        if is_valid {
            let block = Committed { id, header: header.clone(), body: body.clone() };
            self.executed.insert(id, Arc::new(block));
        }
        Some(is_valid)
    }

    pub(super) fn commit(&mut self, id: &BlockId) -> Option<Arc<Committed>> {
        let block = self.executed.get(id).cloned()?;
        for batch in execution::batches(&block.body).unwrap_or_default() {
            self.pending.remove(&batch);
            self.committed.insert(batch);
            self.known.insert(batch);
        }
        let height = block.header.height;
        self.executed.retain(|other, it| other == id || it.header.height > height);
        Some(block)
    }

    pub(super) fn abandon(&mut self, id: &BlockId) {
        self.executed.remove(id);
    }

    /// Returns the entries of `body` at the given indices.
    pub(super) fn entries(body: &Bytes, indices: &[u32]) -> Bytes {
        let place = |index: &u32| {
            let begin = usize::try_from(*index).ok()?.checked_mul(ENTRY_BYTES)?;
            body.get(begin..begin.checked_add(ENTRY_BYTES)?)
        };
        indices.iter().filter_map(place).flatten().copied().collect::<Vec<u8>>().into()
    }
}
