//! The pool of batches that wait for a block. A batch stays in it until a committed block contains or rejects it, so
//! none is lost if a proposed block does not become final.
//!
//! Any key that may write can post batches that are large, slow or stuck. The pool must keep one client's batches from
//! holding up another's, both when it gives out room and when it chooses batches for a block that its node leads.
//!
//! Its rules are local to a node and change no outcome, so they protect networks on every protocol. They bind only
//! honest leaders. A restart forgets everything, and clients then post again.
//!
//! # Queues
//!
//! Batches that can be stuck for the same reason share a queue. A *budget* is room for 20,000 batches and 64 MiB.
//!
//! - The *main* queue has the built-in batches that can run, and a budget of its own.
//! - The queue of *governance* has a quarter of a budget. It is for batches that have only governance transactions, of
//!   keys that the head knows.
//! - A *call* is a batch that needs a contract. Each contract has a queue for its calls, and so have `sabre` and mixes
//!   of these. Together they have one budget.
//! - An *external* batch needs a processor. Each external family has a queue, and there is one for mixes of such a
//!   family with another family or a contract.
//! - Batches that wait for a dependency have a queue, and so have the built-in ones that *failed*, because they made
//!   this node late as leader. These two queues share one budget with the external ones.
//!
//! All queues but main and governance are *side queues*. What waits there neither takes the room of those two nor holds
//! up their blocks.
//!
//! A batch *can run* if each of its dependencies is committed, or is in a batch of the same queue that can run, is not
//! unsent and has not failed. For this, main and governance count as one queue. A client's batch is *unsent* until it
//! has left the [outbox](crate::outbox). A batch is a *candidate* for the next block if it can run, is not unsent, does
//! not wait after a failure, and has its processors on this node.
//!
//! `families` assigns batches to queues, `room` divides the room, and `order` orders a queue. `turns` chooses among the
//! queues. Each begins with its rules.
//!
//! # Resending
//!
//! A node whose pool is empty arms no timer, so it would never vote to replace an idle leader. A batch that too few
//! nodes have could then wait for ever. So while none of a pool's batches is decided, its node resends some of its
//! built-in batches and calls that can run and have not failed there. The outbox decides when.
//!
//! Failed and external batches may never be decided. Only the node whose client posted one resends it, or the nodes
//! would return each dropped copy to each other for ever.
//!
//! # Invariants
//!
//! - **Q1** While one key floods with batches that can be decided within a view, another key's batch, of any family, is
//!   decided within a few turns. But a batch that hangs a processor rests its whole family. And many keys starve the
//!   queue that they flood, even the main one; roles prevent that (docs/build/permissions.md).
//! - **Q2** In a network that stands still, every node resends its built-in batches and calls that can run and have not
//!   failed. But peers may be full.
//! - **Q3** However many keys call one contract or family, other queues keep their turns, and built-in batches their
//!   room.
//! - **Q4** A quiet pool executes a list in its order. But a batch that waits or is slow may be overtaken.
//! - **Q5** Every penalty ends with time, and a family's also with a change of its definition.
//! - **Q6** The node says truthfully why a batch waits there, and whose a backlog is. It does not know the other nodes'
//!   reasons.
//! - **Q7** Memory is bounded, and governance always has room.
//!
//! The simulator checks Q1, Q3 and Q7 in every seed with a flood. `tests/it/simulated/floods.rs` has a scenario for each rule,
//! and `.ci/test simulated::floods::a_flood --no-capture` prints how long another client waits beside each kind of flood.
//! `tests/it/faults/fairness` repeats the main scenarios on real nodes, and checks Q6.
//!
//! [`Pool::check_invariants`] checks the queues, counters and indexes on which these invariants depend. The simulator
//! calls it in every seed.

mod assembly;
mod backlog;
mod compact;
mod delay;
mod estimates;
mod families;
mod invariants;
mod inventory;
mod order;
mod queues;
mod room;
#[cfg(test)]
mod tests;
mod turns;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use ledger_types::limits::BLOCK_BYTES;
use ledger_types::processor::Processors;
use ledger_types::{Batch, BatchId, Block, Entry, PublicKey, TransactionId, Verified};
use parking_lot::{Mutex, MutexGuard};
use thiserror::Error;

use crate::execute::Selection;
use crate::index::IdPrefix;
use crate::reader::Reader;
use crate::store::StoreError;
pub use assembly::{Assembler, FoundBatches, Gathered, NamedBatch};
pub use backlog::{Backlog, SignerShare};
use backlog::{Backlogs, Rejections};
pub use delay::{Delay, DelayCause};
pub use estimates::{Billing, Estimates, PayerId};
pub use families::{FailedBatch, FamilyFailure, FamilyFigures, QueuedFamilies};
pub use invariants::BrokenInvariant;
pub use inventory::Inventory;
use queues::{Needs, PoolQueues};
pub use room::{BatchSource, PoolFull, PoolQueue, PoolSize};
pub use turns::LeaderTurn;
use turns::Turns;

/// The batches of a client's list that were new to the pool, in order.
#[derive(Debug, Default)]
#[must_use = "no block takes these batches until they have left the outbox"]
pub struct Unsent {
    pub(crate) batches: Vec<Arc<Batch>>,
    pub(crate) is_governance: bool,
}

/// A batch from a peer, and a height at which it was still pending there.
pub type PeerCopy = (Verified<Batch>, u64);

/// Why a list of batches was not admitted.
#[derive(Debug, Error)]
pub enum AdmitError {
    #[error(transparent)]
    Full(#[from] PoolFull),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// What admission needs to know about the committed chain.
pub trait KnownChain {
    fn height(&self) -> u64;

    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError>;

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError>;

    /// Whether the batch is committed or finally rejected.
    fn is_closed(&self, batch: &Batch) -> Result<bool, StoreError> {
        self.has_batch(&batch.id)
    }

    /// The highest block that has rejected the batch, or may have.
    fn rejected_at(&self, _id: &BatchId) -> Result<Option<u64>, StoreError> {
        Ok(None)
    }

    /// If the batch consists of governance transactions that their signers may send: the first of these signers.
    fn governor(&self, _batch: &Batch) -> Result<Option<PublicKey>, StoreError> {
        Ok(None)
    }

    /// Against which [estimate](Pool::estimates) the batch counts. `None` if no budget needs one.
    fn billing(&self, _batch: &Batch) -> Result<Option<Billing>, StoreError> {
        Ok(None)
    }
}

impl KnownChain for Reader {
    fn height(&self) -> u64 {
        self.head().height
    }

    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        Ok(self.batch_place(id)?.is_some())
    }

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        Ok(self.transaction_place(id)?.is_some())
    }

    fn is_closed(&self, batch: &Batch) -> Result<bool, StoreError> {
        Ok(self.has_batch(&batch.id)?
            || batch.has_round() && self.final_rejection_height(&batch.id)?.is_some())
    }
}

/// The batches that no committed block has included or rejected yet. Times may come from any monotonic clock, as long
/// as all calls use the same one.
pub struct Pool {
    inner: Mutex<Inner>,
}

struct Inner {
    queues: PoolQueues,
    turns: Turns,
    backlogs: Backlogs,
    rejections: Rejections,
    /// The blocks up to this height have decided nothing that is still here.
    height: u64,
    /// When a block last decided one of the pool's batches.
    decided_ms: u64,
}

impl Default for Pool {
    fn default() -> Self {
        Self::with_budget(PoolSize::BUDGET)
    }
}

impl Pool {
    pub fn new() -> Self {
        Self::default()
    }

    pub fn with_budget(budget: PoolSize) -> Self {
        let (turns, backlogs, rejections, height, decided_ms) = Default::default();
        let queues = PoolQueues::new(budget);
        Self { inner: Mutex::new(Inner { queues, turns, backlogs, rejections, height, decided_ms }) }
    }

    /// Admits all batches or none. Skips batches that are already committed or in the pool, so that a batch sent twice
    /// is committed only once. A batch submitted by a client counts as a client batch, even if a peer sent it first.
    pub fn admit(
        &self,
        batches: Vec<Verified<Batch>>,
        source: BatchSource,
        chain: &dyn KnownChain,
        now_ms: u64,
    ) -> Result<(), AdmitError> {
        self.add(batches.into_iter().map(|batch| (batch, u64::MAX)).collect(), (source, false), chain, now_ms)
            .map(drop)
    }

    /// Like [`Self::admit`] for a client's list, whose new batches are then unsent until the outbox has sent them.
    pub fn admit_unsent(
        &self,
        batches: Vec<Verified<Batch>>,
        chain: &dyn KnownChain,
        now_ms: u64,
    ) -> Result<Unsent, AdmitError> {
        self.add(
            batches.into_iter().map(|batch| (batch, u64::MAX)).collect(),
            (BatchSource::Client, true),
            chain,
            now_ms,
        )
    }

    /// Like [`Self::admit`] for a peer's batches. It also skips those that were rejected above the height of their copy:
    /// such a copy is late, and no retry by the client (L6).
    pub fn admit_copies(
        &self,
        copies: Vec<PeerCopy>,
        chain: &dyn KnownChain,
        now_ms: u64,
    ) -> Result<(), AdmitError> {
        self.add(copies, (BatchSource::Peer, false), chain, now_ms).map(drop)
    }

    fn add(
        &self,
        batches: Vec<PeerCopy>,
        (source, is_unsent): (BatchSource, bool),
        chain: &dyn KnownChain,
        now_ms: u64,
    ) -> Result<Unsent, AdmitError> {
        // Look up the dependencies before locking the pool, since a batch may have many.
        let looked_at = chain.height();
        let needs = batches.iter().map(|(batch, _)| needs_of(batch, chain)).collect::<Result<Vec<_>, _>>()?;
        let open: Vec<TransactionId> = needs.iter().flat_map(|needs| &needs.open).copied().collect();
        let unsent = self.change(now_ms, |Inner { queues, height, .. }| {
            let head = chain.height();
            if queues.batches.is_empty() {
                *height = head;
            }
            // Under the lock, a commit either shows here or has yet to remove its batches.
            let is_decided = |batch: &Batch, pending_at: u64| {
                let is_late =
                    pending_at < u64::MAX && chain.rejected_at(&batch.id)?.is_some_and(|at| at > pending_at);
                Ok::<_, StoreError>(is_late || chain.is_closed(batch)?)
            };
            let (mut seen, mut new) = (HashSet::new(), Vec::new());
            for ((batch, pending_at), needs) in batches.into_iter().zip(needs) {
                match queues.tickets.get(&batch.id).copied() {
                    Some(ticket) if source == BatchSource::Client => queues.adopt(ticket),
                    None if seen.insert(batch.id) && !is_decided(&batch, pending_at)? => {
                        new.push((batch, needs, pending_at));
                    }
                    _ => {}
                }
            }
            let claims =
                queues.reserve(new.iter().map(|(batch, needs, _)| (&**batch, needs)), (source, is_unsent))?;
            let unsent = Unsent {
                batches: new.iter().filter(|_| is_unsent).map(|(batch, ..)| batch.share()).collect(),
                is_governance: claims.iter().all(|claim| claim.queue == PoolQueue::Governance),
            };
            for ((batch, needs, pending_at), claim) in new.into_iter().zip(claims) {
                let pending_at = if pending_at == u64::MAX { head } else { pending_at };
                queues.insert(batch, (needs, claim), source, head, pending_at);
            }
            Ok::<_, AdmitError>(unsent)
        })?;
        // The pool has missed the dependencies that were committed between the look-up and the insertion.
        if chain.height() > looked_at {
            for dependency in &open {
                if chain.has_transaction(dependency)? {
                    self.change(now_ms, |inner| inner.queues.satisfy(dependency));
                }
            }
        }
        Ok(unsent)
    }

    /// Lets batches that have left the outbox line up, in this order. Returns whether any was unsent.
    pub(crate) fn mark_sent(&self, ids: &[BatchId], now_ms: u64) -> bool {
        self.change(now_ms, |inner| {
            ids.iter().fold(false, |has_any, id| inner.queues.mark_sent(id) | has_any)
        })
    }

    /// A height up to which no block has decided a batch that is in the pool after this call.
    pub(crate) fn height(&self) -> u64 {
        self.inner.lock().height
    }

    /// The batches of this node's clients that are not unsent, in their order of arrival.
    pub(crate) fn sent_from_here(&self) -> Vec<Arc<Batch>> {
        let queues = &self.inner.lock().queues;
        let own = queues.batches.values().filter(|it| it.source == BatchSource::Client && !it.is_unsent());
        own.map(|pooled| pooled.batch.share()).collect()
    }

    /// The unsent batches, in their order of arrival.
    pub(crate) fn unsent_ids(&self) -> Vec<BatchId> {
        let queues = &self.inner.lock().queues;
        queues.batches.values().filter(|pooled| pooled.is_unsent()).map(|pooled| pooled.batch.id).collect()
    }

    /// A part of `whole`: all of it if the main queue is a quarter full without its unsent batches, and nothing if it is
    /// half full. `None` below that quarter.
    pub(crate) fn headroom(&self, whole: usize) -> Option<usize> {
        self.inner.lock().queues.room.headroom(whole)
    }

    /// Whether a peer's batch has found no room, and the pool has not shrunk to half since.
    pub(crate) fn has_overflowed(&self) -> bool {
        self.inner.lock().queues.overflowed_at.is_some()
    }

    pub fn has_unsent(&self) -> bool {
        !self.inner.lock().queues.unsent.is_empty()
    }

    /// Whether the pool may be too full for a list, so that [`Self::foresee`] is worth its cost.
    pub fn is_crowded(&self) -> bool {
        self.inner.lock().queues.room.is_crowded()
    }

    /// Fails as [`Self::admit`] would now. This spares verifying the signatures of batches for which there is no room.
    pub fn foresee(
        &self,
        batches: &[Batch],
        source: BatchSource,
        chain: &dyn KnownChain,
    ) -> Result<(), AdmitError> {
        let mut new = Vec::new();
        for batch in batches {
            if !self.contains(&batch.id) && !chain.is_closed(batch)? {
                new.push((batch, needs_of(batch, chain)?));
            }
        }
        let queues = &mut self.inner.lock().queues;
        let claims = queues.reserve(
            new.iter().map(|(batch, needs)| (*batch, needs)),
            (source, source == BatchSource::Client),
        )?;
        claims.into_iter().for_each(|claim| queues.room.give_back(claim));
        Ok(())
    }

    pub fn contains(&self, id: &BatchId) -> bool {
        self.inner.lock().queues.tickets.contains_key(id)
    }

    pub fn ids_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        self.inner.lock().queues.tickets.keys().filter(|id| prefix.matches(&id.0)).copied().collect()
    }

    /// Why a batch waits, or why it was dropped recently.
    pub fn delay(&self, id: &BatchId) -> Option<Delay> {
        let Inner { queues, turns, .. } = &*self.inner.lock();
        queues.delay(id).or_else(|| Some(DelayCause::Turn.because(turns.reason(queues, queues.get(id)?)?)))
    }

    #[cfg(test)]
    fn reason(&self, id: &BatchId) -> Option<String> {
        self.delay(id).map(|delay| delay.text)
    }

    pub fn get(&self, id: &BatchId) -> Option<Arc<Verified<Batch>>> {
        self.inner.lock().queues.get(id).map(|pooled| pooled.batch.clone())
    }

    /// Sets the external families and contracts, and moves the batches that are then in the wrong queue. Call it with
    /// the settings of each new head. Returns whether anything has changed; if not, it costs little.
    pub fn set_families(&self, families: &QueuedFamilies, processors: &dyn Processors, now_ms: u64) -> bool {
        let has_changed = self.change(now_ms, |Inner { queues, turns, .. }| {
            let Some(changed) = queues.families.set(families) else { return false };
            turns.forgive(queues, &changed);
            queues.retry(&changed);
            queues.reassign(false);
            true
        });
        self.set_served(processors, now_ms) | has_changed
    }

    /// Asks which of the external families have a processor now. Only their batches are candidates. Returns whether
    /// anything has changed; if not, it costs little.
    pub fn set_served(&self, processors: &dyn Processors, now_ms: u64) -> bool {
        // The port takes batches in, so it must not be asked while the pool is locked.
        let families = self.inner.lock().queues.families.settings.versions.clone();
        let all = families.iter().flat_map(|(name, versions)| versions.iter().map(move |it| (name, it)));
        let answers: Vec<_> =
            all.map(|(name, version)| (name, version, processors.serves(name, version))).collect();
        self.change(now_ms, |Inner { queues, .. }| {
            let mut has_changed = false;
            for (name, version, is_served) in answers {
                has_changed |= queues.families.set_served(name, version, is_served);
            }
            if has_changed {
                queues.reassign(true);
            }
            has_changed
        })
    }

    /// Whether a batch needs neither a processor nor a contract. No other may be admitted because another node's
    /// proposal names it.
    pub fn is_built_in(&self, batch: &Batch) -> bool {
        self.inner.lock().queues.families.demand(batch).is_none()
    }

    /// The figures of all external families, by name.
    pub fn families(&self) -> Vec<FamilyFigures> {
        self.figures(PoolQueue::is_external)
    }

    /// The same for all contracts, and for `sabre` if it reaches any.
    pub fn contracts(&self) -> Vec<FamilyFigures> {
        self.figures(|queue| !queue.is_external())
    }

    fn figures(&self, counts: fn(PoolQueue) -> bool) -> Vec<FamilyFigures> {
        let Inner { queues, turns, .. } = &*self.inner.lock();
        let complete = |(queue, figures): (PoolQueue, &FamilyFigures)| FamilyFigures {
            resting_until_ms: turns.rests.get(&queue).copied(),
            ..figures.clone()
        };
        queues.families.figures().filter(|(queue, _)| counts(*queue)).map(complete).collect()
    }

    /// The candidates for a block that this node builds.
    pub fn draw(&self, turn: LeaderTurn, now_ms: u64) -> Selection {
        self.change(now_ms, |Inner { queues, turns, .. }| turns.draw(queues, turn))
    }

    /// Up to `limit` batches that the peers should have, too: built-in ones and calls that can run, and the others if a
    /// client posted them here.
    pub fn to_resend(&self, limit: usize) -> Vec<Arc<Verified<Batch>>> {
        let Inner { queues, turns, .. } = &mut *self.inner.lock();
        turns.resend(queues, limit).into_iter().map(|pooled| pooled.batch.clone()).collect()
    }

    /// When a block last decided one of the pool's batches.
    pub(crate) fn decided_ms(&self) -> u64 {
        self.inner.lock().decided_ms
    }

    /// Since when there has been a batch for [`Self::to_resend`].
    pub fn resend_since_ms(&self) -> Option<u64> {
        let main_ms = self.since_ms(|queue| !queue.is_side());
        let queues = &self.inner.lock().queues;
        let oldest = queues.resent.first().and_then(|ticket| queues.batches.get(ticket));
        oldest.map(|pooled| pooled.arrived_ms).into_iter().chain(main_ms).min()
    }

    /// Since when there has been a batch that may go into a block. This arms the timers of consensus.
    pub fn pending_since_ms(&self) -> Option<u64> {
        self.since_ms(|_| true)
    }

    /// Like [`Self::pending_since_ms`], without the batches that need the processors of other nodes, too. If these
    /// wait, nothing need be wrong with the network.
    pub fn built_in_since_ms(&self) -> Option<u64> {
        self.since_ms(|queue| !queue.is_external())
    }

    fn since_ms(&self, counts: fn(PoolQueue) -> bool) -> Option<u64> {
        let Inner { queues, turns, .. } = &*self.inner.lock();
        turns.awake(queues).filter(|queue| counts(*queue)).filter_map(|queue| queues.since_ms(queue)).min()
    }

    /// The number of batches in the pool, and their total size in bytes.
    pub fn size(&self) -> (usize, usize) {
        let queues = &self.inner.lock().queues;
        (queues.batches.len(), queues.bytes)
    }

    /// The number of candidates in queues that do not rest, their size in bytes, and a height up to which no block has
    /// decided any of them, all as of one moment. The size covers at most 1,000 candidates, to keep this call cheap.
    pub fn load(&self) -> (usize, usize, u64) {
        let Inner { queues, turns, height, .. } = &*self.inner.lock();
        let lines = || turns.awake(queues).filter_map(|queue| queues.lines.get(&queue));
        let bytes = lines().flat_map(BTreeMap::values).take(1_000).map(|candidate| candidate.bytes).sum();
        (lines().map(BTreeMap::len).sum(), bytes, *height)
    }

    /// What the batches will probably cost their payers, including the batches from peers.
    pub fn estimates(&self) -> Estimates {
        self.inner.lock().queues.estimates.clone()
    }

    /// The room that a queue takes.
    pub fn held(&self, queue: PoolQueue) -> PoolSize {
        self.inner.lock().queues.room.held(queue)
    }

    /// The queues that hold batches, the one with the oldest first.
    pub fn backlogs(&self) -> Vec<Backlog> {
        let Inner { queues, backlogs, .. } = &mut *self.inner.lock();
        backlogs.of(queues)
    }

    /// The signers with the most batches among the last 1,000 that were rejected in the last ten minutes.
    pub fn rejected_signers(&self, now_ms: u64) -> Vec<SignerShare> {
        self.inner.lock().rejections.signers(now_ms)
    }

    /// Makes batches wait that were left out of a block because of a missing dependency.
    pub fn defer(&self, ids: &[BatchId]) {
        self.change(0, |inner| ids.iter().for_each(|id| inner.queues.defer(id)));
    }

    /// Notes that a view which this node led ended without a notarization. `took_ms` has the execution time of its
    /// batches. The slow ones that need no processor are left behind, so that the next blocks do not fail like it.
    pub fn blame(&self, took_ms: &[(BatchId, u64)], validators: usize, now_ms: u64) {
        self.change(now_ms, |Inner { queues, turns, .. }| turns.blame(queues, took_ms, validators));
    }

    /// Call it with [`Self::blame`] if this node proposed a block in that view. The external ones among its batches
    /// fail, however fast they were. `lost_ms` is the time since the build began.
    pub fn blame_external(&self, proposed: &[BatchId], lost_ms: u64, validators: usize, now_ms: u64) {
        self.change(now_ms, |Inner { queues, turns, .. }| {
            turns.blame_external(queues, proposed, lost_ms, validators);
        });
    }

    /// Notes that a processor failed on a batch while this node built a block. A failure during a check does not count,
    /// or a faulty leader could stop a family.
    pub fn fail(&self, failed: FailedBatch<'_>, validators: usize, now_ms: u64) {
        self.change(now_ms, |Inner { queues, turns, .. }| turns.fail(queues, failed, validators));
    }

    /// Notes how long the batches of a block took to build or check. If one took very long, the batches of
    /// other signers need not share their blocks with the next ones like it.
    pub fn note_times(&self, took_ms: &[(BatchId, u64)], now_ms: u64) {
        self.change(now_ms, |Inner { queues, turns, .. }| turns.suspect(queues, took_ms));
    }

    /// Notes that a block was built or executed, so that other signers have the next turn.
    pub fn serve(&self, block: &Block, now_ms: u64) {
        self.change(now_ms, |Inner { queues, turns, .. }| {
            let here = block.entries.iter().filter_map(|entry| queues.get(&entry.batch_id()));
            here.for_each(|pooled| turns.order.serve(queues, pooled));
        });
    }

    /// How long each of the block's batches has been in the pool as of `now_ms`. Skips batches that are not in the
    /// pool.
    pub fn waited_ms(&self, block: &Block, now_ms: u64) -> Vec<u64> {
        let queues = &self.inner.lock().queues;
        let here = block.entries.iter().filter_map(|entry| queues.get(&entry.batch_id()));
        here.map(|pooled| now_ms.saturating_sub(pooled.arrived_ms)).collect()
    }

    /// The batches of a block's entries at `indices`, as many as fit into one message. A block has only the rejection
    /// of a rejected batch, so that batch is left out unless it is in the pool.
    pub fn batches_at(&self, block: &Block, indices: &[u32]) -> Vec<Arc<Batch>> {
        let entries = indices.iter().filter_map(|index| block.entries.get(usize::try_from(*index).ok()?));
        let found = entries.filter_map(|entry| match entry {
            Entry::Batch(batch) | Entry::External(batch, _) => Some(batch.clone()),
            Entry::Rejection(rejection) => self.get(&rejection.batch).map(|batch| batch.share()),
        });
        let fitting = found.scan(0, |bytes, batch| {
            *bytes += batch.encoded_len();
            (*bytes <= BLOCK_BYTES).then_some(batch)
        });
        fitting.collect()
    }

    /// Removes the batches that a committed block contains or rejects, and wakes the batches that were waiting for one
    /// of the block's transactions.
    pub fn remove_decided(&self, block: &Block) {
        self.change(0, |Inner { queues, turns, rejections, height, decided_ms, .. }| {
            turns.has_advanced = true;
            *height = block.header.height.max(*height);
            let before = queues.batches.len();
            let rejected = block.rejections().filter_map(|rejection| queues.get(&rejection.batch));
            rejected.for_each(|pooled| rejections.note(pooled, queues.now_ms));
            block.batches().flat_map(|batch| &batch.transactions).for_each(|it| queues.satisfy(&it.id));
            block.entries.iter().for_each(|entry| queues.remove(&entry.batch_id()));
            if queues.batches.len() < before {
                *decided_ms = queues.now_ms;
            }
        });
    }

    /// Removes batches that have already been committed.
    pub fn remove(&self, ids: &[BatchId]) {
        self.change(0, |inner| ids.iter().for_each(|id| inner.queues.remove(id)));
    }

    /// Ends the waits and rests that are over, and returns whether there were any. Call it several times a second.
    pub fn expire(&self, now_ms: u64) -> bool {
        self.change(now_ms, |Inner { queues, turns, .. }| queues.expire() | turns.expire(queues))
    }

    fn change<T>(&self, now_ms: u64, change: impl FnOnce(&mut Inner) -> T) -> T {
        let mut inner = self.inner.lock();
        inner.queues.now_ms = inner.queues.now_ms.max(now_ms);
        let result = change(&mut inner);
        inner.queues.settle();
        // Admission locks again at once, and must not keep consensus and commits waiting during a flood.
        MutexGuard::unlock_fair(inner);
        result
    }
}

fn needs_of(batch: &Batch, chain: &dyn KnownChain) -> Result<Needs, StoreError> {
    Needs::of(batch, chain.governor(batch)?, chain.billing(batch)?, |id| chain.has_transaction(id))
}
