//! Admission to the pool. This is the only module that adds batches to the pool.

use std::collections::HashSet;
use std::sync::Arc;

use api::IntakeError;
use ledger::pool::{Billing, KnownChain, PeerCopy, PoolQueue, Unsent};
use ledger::store::StoreError;
use ledger::{AdmitError, BatchSource, Pool, Reader};
use ledger_types::{Batch, BatchId, PublicKey, TransactionId, Verified};
use parking_lot::Mutex;

use super::arriving::{Arriving, VerifiedBatch};
use super::governors::Governors;
use super::reserve::Reserve;
use super::signatures::Signatures;
use crate::budget::{Budgets, DiskShare, Permit};
use crate::clock::Clock;
use crate::usage::Accounts;

/// How long it is reported that a client got 429, in milliseconds.
const FULL_MS: u64 = 10_000;
/// How many of the peers' batches are admitted under one lock of the pool.
const LOCKED_BATCHES: usize = 16;

pub(crate) struct Admission {
    pub(super) pool: Arc<Pool>,
    /// Batches that have arrived from peers but have not been admitted yet.
    pub(super) arriving: Arc<Arriving>,
    pub(super) governors: Governors,
    pub(super) signatures: Signatures,
    /// They apply only to clients' batches. Without them, nothing is refused.
    budgets: Option<Arc<Budgets>>,
    pub(crate) reserve: Reserve,
    /// The reserve needs its total of committed cost. Without it, no reserve is kept.
    usage: Option<Arc<Accounts>>,
    /// When and why a client last got 429.
    full: Mutex<Option<(u64, String)>>,
    reader: Reader,
    clock: Clock,
}

impl KnownChain for Admission {
    fn height(&self) -> u64 {
        self.reader.height()
    }

    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        self.reader.has_batch(id)
    }

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        self.reader.has_transaction(id)
    }

    fn is_closed(&self, batch: &Batch) -> Result<bool, StoreError> {
        self.reader.is_closed(batch)
    }

    fn rejected_at(&self, id: &BatchId) -> Result<Option<u64>, StoreError> {
        // Up to its base, this node cannot know. A batch that is still pending comes again with a later height.
        Ok(self.reader.rejection_height(id)?.or(self.reader.base()))
    }

    fn governor(&self, batch: &Batch) -> Result<Option<PublicKey>, StoreError> {
        self.governors.of(batch)
    }

    fn billing(&self, batch: &Batch) -> Result<Option<Billing>, StoreError> {
        self.budgets.as_ref().map_or(Ok(None), |budgets| budgets.billing(batch))
    }
}

impl Admission {
    pub(crate) fn new(pool: Arc<Pool>, reader: Reader, clock: Clock) -> Self {
        let governors = Governors::new(reader.clone());
        let signatures = Signatures::new(reader.clone());
        Self {
            pool,
            arriving: Arc::default(),
            governors,
            signatures,
            budgets: None,
            reserve: Reserve::default(),
            usage: None,
            full: Mutex::default(),
            reader,
            clock,
        }
    }

    pub(crate) fn with_budgets(self, budgets: Arc<Budgets>) -> Self {
        Self { budgets: Some(budgets), ..self }
    }

    pub(crate) fn with_reserve(self, usage: Arc<Accounts>) -> Self {
        Self { usage: Some(usage), ..self }
    }

    /// Refuses a client's list that would use the reserve, unless all its new batches are governance.
    pub(super) fn check_reserve<'a>(
        &self,
        batches: impl Iterator<Item = &'a Batch> + Clone,
    ) -> Result<(), IntakeError> {
        let Some(usage) = &self.usage else { return Ok(()) };
        // The pool is read first: a batch is charged before it leaves, so none is overlooked.
        let list_bytes = batches.clone().map(Batch::encoded_len).sum::<usize>();
        let beside = |pool_bytes: usize| self.reserve.shortage(usage.stored_bytes(), pool_bytes + list_bytes);
        let shortage = beside(self.pool.size().1);
        let shortage = shortage.and_then(|_| beside(self.competing_bytes(batches.clone())));
        let Some(shortage) = shortage else { return Ok(()) };
        let unreadable = |error: StoreError| IntakeError::NotReady(error.to_string());
        for batch in batches.filter(|batch| !self.pool.contains(&batch.id)) {
            if !self.is_closed(batch).map_err(unreadable)?
                && self.governor(batch).map_err(unreadable)?.is_none()
            {
                return Err(self.reserve.refuse(shortage));
            }
        }
        Ok(())
    }

    /// The part of the pool that the reserve counts against a list. Anybody can park batches behind a dependency, a
    /// processor or a contract at no cost, so those count only against lists that may wait, too.
    fn competing_bytes<'a>(&self, mut batches: impl Iterator<Item = &'a Batch>) -> usize {
        let all_bytes = self.pool.size().1;
        let can_run_at_once = |batch: &Batch| {
            batch.transactions.iter().all(|transaction| transaction.header.dependencies.is_empty())
                && self.pool.is_built_in(batch)
        };
        if !batches.all(can_run_at_once) {
            return all_bytes;
        }
        let runnable = [PoolQueue::Main, PoolQueue::Governance, PoolQueue::Failed];
        all_bytes.min(runnable.into_iter().map(|queue| self.pool.held(queue).bytes).sum())
    }

    /// `None` while no payer has a limit.
    pub(super) fn budgets_in_force(&self) -> Result<Option<&Budgets>, StoreError> {
        let Some(budgets) = self.budgets.as_deref() else { return Ok(None) };
        Ok(budgets.is_in_force()?.then_some(budgets))
    }

    /// Refuses a client's list if one of its new batches is over budget, or beyond its payer's share of the disks. Uses
    /// nothing up.
    pub(super) fn check_budgets<'a>(
        &self,
        batches: impl Iterator<Item = &'a Batch>,
    ) -> Result<Option<Permit>, IntakeError> {
        let unreadable = |error: StoreError| IntakeError::NotReady(error.to_string());
        let Some(budgets) = self.budgets_in_force().map_err(unreadable)? else { return Ok(None) };
        let (mut seen, mut new) = (HashSet::new(), Vec::new());
        for batch in batches.filter(|batch| seen.insert(batch.id) && !self.pool.contains(&batch.id)) {
            if !self.is_closed(batch).map_err(unreadable)? {
                new.push((batch, self.governors.of(batch).map_err(unreadable)?));
            }
        }
        let batches = new.iter().map(|(batch, _)| *batch);
        let classified = budgets.classify(&new, self.pool.held(PoolQueue::Governance)).map_err(unreadable)?;
        let pending = self.pool.estimates();
        let share = match &self.usage {
            Some(usage) => {
                self.reserve.share(usage.stored_bytes(), batches.clone().map(Batch::encoded_len).sum())
            }
            None => DiskShare::UNLIMITED,
        };
        match budgets.check(classified, &pending, share) {
            Err(IntakeError::DiskReserve(reason)) => {
                // If the reserve refuses the list, too, its message names the validators that need space.
                self.check_reserve(batches)?;
                Err(self.reserve.refuse(reason))
            }
            checked => checked.map(Some),
        }
    }

    /// Notes that the verified list of this permit has entered the pool.
    pub(super) fn spend(&self, permit: Option<Permit>) {
        if let Some((budgets, permit)) = self.budgets.as_ref().zip(permit) {
            budgets.spend(permit);
        }
    }

    /// Adds a client's list to the pool atomically. Low-priority threads must not call this or the next, because holding
    /// the pool's lock there would cause priority inversion.
    #[allow(clippy::disallowed_methods, reason = "this is the pool's entry point for clients")]
    pub(super) fn admit(&self, batches: Vec<Verified<Batch>>) -> Result<Unsent, AdmitError> {
        let admitted = self.pool.admit_unsent(batches, self, self.clock.now().monotonic_ms);
        admitted.inspect_err(|error| self.note(error, BatchSource::Client))
    }

    /// Admits as many of the peers' batches as there is room for. Returns whether there was room for any.
    #[allow(clippy::disallowed_methods, reason = "this is the pool's entry point for peers")]
    pub(super) fn admit_fitting(&self, batches: &[PeerCopy]) -> Result<bool, StoreError> {
        let now_ms = self.clock.now().monotonic_ms;
        let fits = |batches: &[PeerCopy]| match self.pool.admit_copies(batches.to_vec(), self, now_ms) {
            Ok(()) => Ok(true),
            Err(AdmitError::Store(error)) => Err(error),
            Err(error @ AdmitError::Full(_)) => {
                tracing::debug!(%error, count = batches.len(), "no room for a peer's batches");
                Ok(false)
            }
        };
        let mut has_any = false;
        for group in batches.chunks(LOCKED_BATCHES) {
            if fits(group)? {
                has_any = true;
            } else if group.len() > 1 {
                for single in group.chunks(1) {
                    has_any |= fits(single)?;
                }
            }
        }
        Ok(has_any)
    }

    /// The same for batches that have been verified here, unless they were rejected meanwhile.
    pub(super) fn admit_verified<'a>(
        &self,
        batches: impl Iterator<Item = &'a VerifiedBatch>,
    ) -> Result<bool, StoreError> {
        let copies: Vec<PeerCopy> =
            batches.map(|verified| (verified.batch.clone(), verified.height())).collect();
        self.admit_fitting(&copies)
    }

    /// Fails if the pool has no room for these batches, whose signatures need not be verified yet.
    pub(super) fn foresee(&self, batches: &[Batch], source: BatchSource) -> Result<(), AdmitError> {
        self.pool.foresee(batches, source, self).inspect_err(|error| self.note(error, source))
    }

    /// Why a client has recently got 429, if one has.
    pub(crate) fn recent_refusal(&self) -> Option<String> {
        let (at_ms, cause) = self.full.lock().clone()?;
        (self.clock.now().monotonic_ms < at_ms + FULL_MS).then_some(cause)
    }

    pub(super) fn note_refusal(&self, cause: String) {
        *self.full.lock() = Some((self.clock.now().monotonic_ms, cause));
    }

    fn note(&self, error: &AdmitError, source: BatchSource) {
        if let (AdmitError::Full(full), BatchSource::Client) = (error, source) {
            self.note_refusal(format!(
                "the pool is full for some or all clients, so their batches are refused with \
                 HTTP 429: {full}"
            ));
        }
    }

    /// Whether the batch was rejected above `height`, at which it was pending at the peer that sends it.
    pub(super) fn is_late_copy(&self, id: &BatchId, height: u64) -> Result<bool, StoreError> {
        Ok(self.rejected_at(id)?.is_some_and(|rejected| rejected > height))
    }
}
