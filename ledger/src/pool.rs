//! The pool of batches that wait for a block. Both the number of batches and their total size are limited. A batch
//! stays in the pool until a committed block contains or rejects it, so no batch is lost if a proposed block does not
//! become final.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use ledger_types::{Batch, BatchId, Block, TransactionId, Verified, limits};
use parking_lot::Mutex;
use thiserror::Error;

use crate::execute::PendingBatch;
use crate::index::IdPrefix;
use crate::reader::Reader;
use crate::store::StoreError;

/// Why a list of batches was not admitted.
#[derive(Debug, Error)]
pub enum AdmitError {
    /// The pool is full, or too many batches are waiting for a dependency.
    #[error("the pool is full: {batches} batches, {bytes} bytes in total")]
    Full { batches: usize, bytes: usize },
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// How a batch reached this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BatchSource {
    /// A client of this node submitted it.
    Client,
    /// Another node sent it.
    Peer,
}

impl BatchSource {
    /// Batches from this source are admitted until the pool reaches this size, given as (batches, bytes). The last
    /// quarter of the pool is reserved for this node's clients, so that no peer can lock them out.
    pub fn limits(self) -> (usize, usize) {
        match self {
            Self::Client => (limits::POOL_BATCHES, limits::POOL_BYTES),
            Self::Peer => (limits::POOL_BATCHES / 4 * 3, limits::POOL_BYTES / 4 * 3),
        }
    }
}

/// Batches that are ready to go into a block, in order of arrival.
#[derive(Default)]
struct ReadyBatches {
    of_clients: BTreeMap<u64, BatchId>,
    of_peers: BTreeMap<u64, BatchId>,
}

impl ReadyBatches {
    fn insert(&mut self, source: BatchSource, arrival: u64, id: BatchId) {
        match source {
            BatchSource::Client => self.of_clients.insert(arrival, id),
            BatchSource::Peer => self.of_peers.insert(arrival, id),
        };
    }

    fn remove(&mut self, arrival: u64) {
        self.of_clients.remove(&arrival);
        self.of_peers.remove(&arrival);
    }

    /// The oldest batch from clients and the oldest batch from peers.
    fn first(&self) -> impl Iterator<Item = &BatchId> {
        self.of_clients.values().take(1).chain(self.of_peers.values().take(1))
    }

    /// Iterates over all ready batches, alternating between clients and peers. When one side runs out, the other side's
    /// remaining batches follow.
    fn in_turn(&self) -> impl Iterator<Item = &BatchId> {
        let mut clients = self.of_clients.values();
        let mut peers = self.of_peers.values();
        let mut is_clients_turn = false;
        std::iter::from_fn(move || {
            is_clients_turn = !is_clients_turn;
            match is_clients_turn {
                true => clients.next().or_else(|| peers.next()),
                false => peers.next().or_else(|| clients.next()),
            }
        })
    }
}

/// The batches that no committed block has included or rejected yet.
#[derive(Default)]
pub struct Pool {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    batches: HashMap<BatchId, Pooled>,
    ready: ReadyBatches,
    /// Batches that are waiting for a dependency, keyed by arrival order.
    waiting: BTreeMap<u64, BatchId>,
    /// The transactions of all batches in the pool.
    transactions: HashSet<TransactionId>,
    /// For each missing dependency, the arrival numbers of the batches that wait for it.
    waiting_for: HashMap<String, BTreeSet<u64>>,
    next_arrival: u64,
    bytes: usize,
}

/// When a batch arrived.
#[derive(Clone, Copy)]
struct Since {
    ms: u64,
    /// The height of the head when the batch arrived.
    height: u64,
}

struct Pooled {
    batch: Arc<Verified<Batch>>,
    arrival: u64,
    since: Since,
    bytes: usize,
    source: BatchSource,
    /// The dependency that the batch waits for, if any.
    missing: Option<String>,
    /// Whether the batch waited so long for a dependency that it must be rejected.
    waited_enough: bool,
}

impl Pool {
    pub fn new() -> Self {
        Self::default()
    }

    /// Admits all batches or none. Skips batches that are already committed or in the pool, so that a batch sent twice
    /// is committed only once. A batch submitted by a client counts as a client batch, even if a peer sent it first.
    /// `now_ms` may come from any clock, as long as all calls use the same one.
    pub fn admit(
        &self,
        batches: Vec<Verified<Batch>>,
        source: BatchSource,
        reader: &Reader,
        now_ms: u64,
    ) -> Result<(), AdmitError> {
        // Look up the dependencies before locking the pool, since a batch may have many.
        let batches = batches.into_iter().map(|batch| {
            let missing = missing_dependency(&batch, reader)?;
            Ok((batch, missing))
        });
        let batches = batches.collect::<Result<Vec<_>, StoreError>>()?;
        let mut inner = self.inner.lock();
        let mut seen = BTreeSet::new();
        let mut new = Vec::new();
        for (batch, missing) in batches {
            let is_here = inner.batches.contains_key(&batch.id);
            if is_here && source == BatchSource::Client {
                inner.mark_as_from_client(&batch.id);
            }
            let known = is_here || reader.batch_place(&batch.id)?.is_some();
            if !known && seen.insert(batch.id) {
                new.push((batch, missing));
            }
        }
        let bytes: usize = new.iter().map(|(batch, _)| batch.encoded_len()).sum();
        let mut admitted = Vec::with_capacity(new.len());
        for (batch, missing) in new {
            let missing = match missing.as_deref().map(str::parse::<TransactionId>) {
                // The dependency is no longer missing if it was committed in the meantime. Nor is it missing if it is
                // in the pool, because the next block can then include it ahead of this batch.
                Some(Ok(id))
                    if inner.transactions.contains(&id) || reader.transaction_place(&id)?.is_some() =>
                {
                    None
                }
                _ => missing,
            };
            admitted.push((batch, missing));
        }
        let waiting = admitted.iter().filter(|(_, missing)| missing.is_some()).count();
        let (most, most_bytes) = source.limits();
        if inner.batches.len() + admitted.len() > most
            || inner.bytes + bytes > most_bytes
            || inner.waiting.len() + waiting > limits::POOL_WAITING_BATCHES
        {
            return Err(AdmitError::Full { batches: inner.batches.len(), bytes: inner.bytes });
        }
        let since = Since { ms: now_ms, height: reader.head().height };
        admitted.into_iter().for_each(|(batch, missing)| inner.insert(batch, source, missing, since));
        Ok(())
    }

    pub fn contains(&self, id: &BatchId) -> bool {
        self.inner.lock().batches.contains_key(id)
    }

    pub fn ids_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        self.inner.lock().batches.keys().filter(|id| prefix.matches(&id.0)).copied().collect()
    }

    /// The dependency that a batch in the pool waits for.
    pub fn missing_dependency(&self, id: &BatchId) -> Option<String> {
        self.inner.lock().batches.get(id)?.missing.clone()
    }

    pub fn get(&self, id: &BatchId) -> Option<Arc<Verified<Batch>>> {
        self.inner.lock().batches.get(id).map(|pooled| pooled.batch.clone())
    }

    /// Up to `limit` batches that may go into a block. Client batches and peer batches alternate, so that a peer cannot
    /// delay this node's clients by sending many batches. Each kind is in order of arrival.
    pub fn candidates(&self, limit: usize) -> Vec<PendingBatch> {
        let inner = self.inner.lock();
        let ready = inner.ready.in_turn().take(limit).map(|id| &inner.batches[id]);
        ready
            .map(|pooled| PendingBatch {
                batch: pooled.batch.clone(),
                waited_enough: pooled.waited_enough,
                since_height: pooled.since.height,
            })
            .collect()
    }

    /// The arrival time of the oldest batch that may go into a block.
    pub fn pending_since_ms(&self) -> Option<u64> {
        let inner = self.inner.lock();
        inner.ready.first().map(|id| inner.batches[id].since.ms).min()
    }

    /// The number of batches in the pool, and their total size in bytes.
    pub fn size(&self) -> (usize, usize) {
        let inner = self.inner.lock();
        (inner.batches.len(), inner.bytes)
    }

    /// Rechecks batches that were left out of a block because of a missing dependency. If the dependency is still
    /// missing, the batch goes back to waiting.
    pub fn defer(&self, ids: &[BatchId], reader: &Reader) -> Result<(), StoreError> {
        let mut inner = self.inner.lock();
        for id in ids {
            let Some(pooled) = inner.batches.get(id) else { continue };
            let missing = missing_dependency(&pooled.batch, reader)?;
            inner.set_missing(id, missing);
        }
        Ok(())
    }

    /// How long each of the block's batches has been in the pool as of `now_ms`. Skips batches that are not in the
    /// pool.
    pub fn waited_ms(&self, block: &Block, now_ms: u64) -> Vec<u64> {
        let inner = self.inner.lock();
        let here = block.entries.iter().filter_map(|entry| inner.batches.get(&entry.batch_id()));
        here.map(|pooled| now_ms.saturating_sub(pooled.since.ms)).collect()
    }

    /// Removes the batches that a committed block contains or rejects, and wakes the batches that were waiting for one
    /// of the block's transactions.
    pub fn remove_decided(&self, block: &Block) {
        let mut inner = self.inner.lock();
        block.entries.iter().for_each(|entry| inner.remove(&entry.batch_id()));
        block.batches().for_each(|batch| inner.wake(batch));
    }

    /// Removes batches that have already been committed.
    pub fn remove(&self, ids: &[BatchId]) {
        let mut inner = self.inner.lock();
        ids.iter().for_each(|id| inner.remove(id));
    }

    /// Requeues batches that have waited [`limits::DEPENDENCY_WAIT_MS`] for a dependency, so that the next
    /// block rejects them. Returns whether there were any.
    pub fn expire(&self, now_ms: u64) -> bool {
        let mut inner = self.inner.lock();
        let expired: Vec<BatchId> = inner
            .waiting
            .values()
            .take_while(|id| now_ms.saturating_sub(inner.batches[*id].since.ms) >= limits::DEPENDENCY_WAIT_MS)
            .copied()
            .collect();
        for id in &expired {
            inner.set_missing(id, None);
            if let Some(pooled) = inner.batches.get_mut(id) {
                pooled.waited_enough = true;
            }
        }
        !expired.is_empty()
    }
}

impl Inner {
    fn insert(&mut self, batch: Verified<Batch>, source: BatchSource, missing: Option<String>, since: Since) {
        let id = batch.id;
        let bytes = batch.encoded_len();
        let arrival = self.next_arrival;
        self.next_arrival += 1;
        self.bytes += bytes;
        self.ready.insert(source, arrival, id);
        self.transactions.extend(batch.transactions.iter().map(|transaction| transaction.id));
        self.wake(&batch);
        let batch = Arc::new(batch);
        let pooled = Pooled { batch, arrival, since, bytes, source, missing: None, waited_enough: false };
        self.batches.insert(id, pooled);
        self.set_missing(&id, missing);
    }

    /// Reclassifies a batch as a client batch. Used when a client submits a batch that is already in the pool.
    fn mark_as_from_client(&mut self, id: &BatchId) {
        let Some(pooled) = self.batches.get_mut(id) else { return };
        pooled.source = BatchSource::Client;
        if pooled.missing.is_none() {
            let arrival = pooled.arrival;
            self.ready.remove(arrival);
            self.ready.insert(BatchSource::Client, arrival, *id);
        }
    }

    /// Sets or clears a batch's missing dependency, and moves the batch between `ready` and `waiting` accordingly.
    fn set_missing(&mut self, id: &BatchId, missing: Option<String>) {
        let Some(pooled) = self.batches.get_mut(id) else { return };
        let arrival = pooled.arrival;
        let source = pooled.source;
        if let Some(before) = std::mem::replace(&mut pooled.missing, missing.clone())
            && let Some(arrivals) = self.waiting_for.get_mut(&before)
        {
            arrivals.remove(&arrival);
            if arrivals.is_empty() {
                self.waiting_for.remove(&before);
            }
        }
        match missing {
            Some(dependency) => {
                self.ready.remove(arrival);
                self.waiting.insert(arrival, *id);
                self.waiting_for.entry(dependency).or_default().insert(arrival);
            }
            None => {
                self.waiting.remove(&arrival);
                self.ready.insert(source, arrival, *id);
            }
        }
    }

    fn remove(&mut self, id: &BatchId) {
        self.set_missing(id, None);
        let Some(pooled) = self.batches.remove(id) else { return };
        self.ready.remove(pooled.arrival);
        self.bytes -= pooled.bytes;
        for transaction in &pooled.batch.transactions {
            self.transactions.remove(&transaction.id);
        }
    }

    /// Requeues the batches that are waiting for any transaction of the batch `dependency`. Their other dependencies
    /// are checked when the next block is built.
    fn wake(&mut self, dependency: &Batch) {
        for transaction in &dependency.transactions {
            let Some(arrivals) = self.waiting_for.get(&transaction.id.to_string()) else { continue };
            let woken: Vec<BatchId> =
                arrivals.iter().filter_map(|arrival| self.waiting.get(arrival).copied()).collect();
            woken.iter().for_each(|id| self.set_missing(id, None));
        }
    }
}

/// The first dependency that is neither committed nor earlier in the batch.
fn missing_dependency(batch: &Batch, reader: &Reader) -> Result<Option<String>, StoreError> {
    for (index, transaction) in batch.transactions.iter().enumerate() {
        for dependency in &transaction.header.dependencies {
            let here = match dependency.parse::<TransactionId>() {
                Err(_) => false,
                Ok(id) => {
                    batch.transactions[..index].iter().any(|earlier| earlier.id == id)
                        || reader.transaction_place(&id)?.is_some()
                }
            };
            if !here {
                return Ok(Some(dependency.clone()));
            }
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use ledger_types::{Batch, Verified, limits};

    use super::{AdmitError, BatchSource, Pool};
    use crate::Ledger;
    use crate::testing::{address, batch, build_of, build_on, commit, options, put};

    fn ledger() -> (tempfile::TempDir, Ledger) {
        let directory = tempfile::tempdir().unwrap();
        let ledger = Ledger::open(&options(directory.path())).unwrap();
        (directory, ledger)
    }

    fn candidate_ids(pool: &Pool) -> Vec<String> {
        pool.candidates(usize::MAX).iter().map(|candidate| candidate.batch.id.to_string()).collect()
    }

    fn ids(batches: &[&Verified<Batch>]) -> Vec<String> {
        batches.iter().map(|batch| batch.id.to_string()).collect()
    }

    #[test]
    fn a_peer_that_sends_many_batches_does_not_delay_clients() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let [a, b, c, d, e] = [1, 2, 3, 4, 5].map(|number| put(number, b"x"));
        let of_peers = vec![a.clone(), b.clone(), c.clone()];
        pool.admit(of_peers, BatchSource::Peer, &ledger.reader(), 1).unwrap();
        pool.admit(vec![d.clone(), e.clone()], BatchSource::Client, &ledger.reader(), 2).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[&d, &a, &e, &b, &c]));
        assert_eq!(pool.pending_since_ms(), Some(1));
        // A client submits a batch that this node has already received from a peer.
        pool.admit(vec![c.clone()], BatchSource::Client, &ledger.reader(), 3).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[&c, &a, &d, &b, &e]));
        pool.remove(&[c.id, a.id]);
        assert_eq!(candidate_ids(&pool), ids(&[&d, &b, &e]));
    }

    #[test]
    fn candidates_are_unique_and_in_order_of_arrival() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let a = put(1, b"a");
        let b = put(2, b"b");
        pool.admit(vec![b.clone(), a.clone(), b.clone()], BatchSource::Client, &ledger.reader(), 5).unwrap();
        pool.admit(vec![a.clone()], BatchSource::Client, &ledger.reader(), 9).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[&b, &a]));
        assert_eq!(pool.pending_since_ms(), Some(5));
        assert_eq!(pool.size(), (2, a.encoded_len() + b.encoded_len()));
    }

    #[test]
    fn committed_batches_are_not_admitted_again_but_rejected_ones_are() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let good = put(1, b"a");
        let bad = put(2, b"refuse");
        pool.admit(vec![good.clone(), bad.clone()], BatchSource::Client, &ledger.reader(), 0).unwrap();
        let executed = commit(&ledger, &[good.clone(), bad.clone()]);
        assert_eq!(pool.waited_ms(executed.block(), 70), [70, 70]);
        pool.remove_decided(executed.block());
        assert!(pool.waited_ms(executed.block(), 70).is_empty(), "decided batches must leave the pool");
        assert_eq!((pool.size(), pool.pending_since_ms()), ((0, 0), None));
        pool.admit(vec![good, bad.clone()], BatchSource::Client, &ledger.reader(), 0).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[&bad]));
    }

    #[test]
    fn a_batch_waits_for_its_dependency_and_wakes_with_it() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let first = put(1, b"a");
        let needed = [first.transactions[0].id.to_string()];
        let second = batch(&[(address(2), b"b", &needed)]);
        pool.admit(vec![second.clone()], BatchSource::Client, &ledger.reader(), 0).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[]));
        assert_eq!(pool.missing_dependency(&second.id).as_ref(), needed.first());
        pool.admit(vec![first.clone()], BatchSource::Client, &ledger.reader(), 1).unwrap();
        assert_eq!(
            candidate_ids(&pool),
            ids(&[&second, &first]),
            "candidates should be in arrival order; the builder detects the wrong dependency order"
        );
        assert_eq!(pool.missing_dependency(&second.id), None);
        pool.defer(&[second.id], &ledger.reader()).unwrap();
        assert_eq!(candidate_ids(&pool), ids(&[&first]));
        let executed = commit(&ledger, &[first]);
        pool.remove_decided(executed.block());
        assert_eq!(candidate_ids(&pool), ids(&[&second]));
    }

    #[test]
    fn a_batch_is_rejected_after_waiting_too_long_for_a_dependency() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let orphan = batch(&[(address(2), b"b", &["abc".to_owned()])]);
        pool.admit(vec![orphan.clone()], BatchSource::Client, &ledger.reader(), 100).unwrap();
        assert!(!pool.expire(100 + limits::DEPENDENCY_WAIT_MS - 1));
        assert!(pool.expire(100 + limits::DEPENDENCY_WAIT_MS));
        let candidates = pool.candidates(10);
        assert_eq!(candidates.len(), 1);
        assert!(candidates[0].waited_enough);
        let executed = commit(&ledger, std::slice::from_ref(&orphan));
        let rejection = executed.block().rejections().next().unwrap();
        assert_eq!(rejection.message, "The dependency abc is not committed");
    }

    #[test]
    fn a_full_pool_admits_a_list_completely_or_not_at_all() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let large = |number: u32| put(number, &vec![b'x'; limits::PAYLOAD_BYTES - 100]);
        let fits = u32::try_from(limits::POOL_BYTES / limits::PAYLOAD_BYTES).unwrap() - 1;
        pool.admit((0..fits).map(large).collect(), BatchSource::Client, &ledger.reader(), 0).unwrap();
        let before = pool.size();
        let refused = pool.admit(
            vec![put(1, b"small"), large(1_000), large(1_001)],
            BatchSource::Client,
            &ledger.reader(),
            0,
        );
        assert!(matches!(refused, Err(AdmitError::Full { .. })));
        assert_eq!(pool.size(), before);
        pool.admit(vec![put(1, b"small")], BatchSource::Client, &ledger.reader(), 0).unwrap();
    }

    #[test]
    fn the_last_quarter_of_the_pool_is_reserved_for_clients() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let large = |number: u32| put(number, &vec![b'x'; limits::PAYLOAD_BYTES - 100]);
        let give = |number: u32, source| pool.admit(vec![large(number)], source, &ledger.reader(), 0);
        let of_peers = (0..).take_while(|number| give(*number, BatchSource::Peer).is_ok()).count();
        let (_, bytes) = pool.size();
        let (_, most) = BatchSource::Peer.limits();
        assert!(
            bytes <= most && bytes + limits::PAYLOAD_BYTES > most,
            "{of_peers} from peers, {bytes} bytes"
        );
        let before = u32::try_from(of_peers).unwrap();
        let of_clients = (before..).take_while(|number| give(*number, BatchSource::Client).is_ok()).count();
        assert!(
            of_clients >= of_peers / 4 && of_clients > 0,
            "{of_clients} from clients, {of_peers} from peers"
        );
    }

    #[test]
    fn a_rejected_batch_is_decided_again_only_if_it_is_submitted_again() {
        let (_directory, ledger) = ledger();
        let pool = Pool::new();
        let bad = put(2, b"refuse");
        pool.admit(vec![bad.clone()], BatchSource::Client, &ledger.reader(), 0).unwrap();
        let stale = pool.candidates(10);
        let first = build_of(&ledger, &stale);
        assert_eq!(first.block().rejections().count(), 1);
        // A child block must not reject the same submission again, whether or not `first` is committed.
        assert_eq!(build_on(&ledger, &first, &stale).block().entries.len(), 0);
        ledger.commit(std::slice::from_ref(&first)).unwrap();
        assert_eq!(build_of(&ledger, &stale).block().entries.len(), 0);
        pool.remove_decided(first.block());
        pool.admit(vec![bad], BatchSource::Client, &ledger.reader(), 0).unwrap();
        assert_eq!(build_of(&ledger, &pool.candidates(10)).block().rejections().count(), 1);
    }
}
