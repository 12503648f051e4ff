//! Keeps each batch in the queue that fits its state, and moves it when that state changes.
//!
//! A batch that must move to a full side queue keeps its old room for a minute, and is then dropped. No batch stays in
//! a side queue for ever: after 20 minutes on this node it is dropped, or rejected if it waits for a dependency. The
//! pool remembers why it dropped the last 1,000.

mod recount;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::sync::Arc;

use ledger_types::{Batch, BatchId, PublicKey, TransactionId, Verified, limits};

use super::delay::{Delay, DelayCause};
use super::estimates::{Billing, Estimates};
use super::families::{Demand, Families};
use super::room::{BatchSource, PoolFull, PoolQueue, PoolSize, Room, RoomClaim, Ticket};

/// How long a batch waits after its first failure, in milliseconds. Each further failure quadruples it.
const RETRY_MS: u64 = 1_000;
/// For this many dropped batches, the pool remembers the cause.
const DROPPED: usize = 1_000;
/// The memory that a decoded input, output or dependency takes beyond its bytes.
const STRING_BYTES: usize = 32;
/// The memory that the pool needs to watch one dependency.
const WATCH_BYTES: usize = 256;

/// A batch counts as at most this large, so that a single one cannot close a queue.
const LARGEST_CLAIM_BYTES: usize = limits::BLOCK_BYTES / 2 * 3;
/// How long a batch keeps its old room if it has to move and its side queue is full, in milliseconds. A
/// client's pipeline may be longer than its share there, and all of it waits while its first batch is left behind.
const GRACE_MS: u64 = 60_000;

/// A transaction, and the circle of batches that may run right behind it. Only the order within a queue is certain, so
/// a dependency in another circle must be committed first.
type Provision = (Circle, TransactionId);
/// The queue of a batch that needs a processor or a contract, or `None` for the built-in ones.
type Circle = Option<PoolQueue>;

/// What the head says about a batch that is about to enter the pool.
pub(super) struct Needs {
    /// The batch's queue while it can run, unless it needs a processor or a contract.
    home: PoolQueue,
    /// Whose share of the room it takes.
    signer: PublicKey,
    billing: Option<Billing>,
    bytes: usize,
    /// The dependencies that are neither committed nor earlier in the batch.
    pub(super) open: BTreeSet<TransactionId>,
    /// Whether a dependency is no transaction id, so that it can never be committed.
    is_hopeless: bool,
}

impl Needs {
    pub(super) fn of<E>(
        batch: &Batch,
        governor: Option<PublicKey>,
        billing: Option<Billing>,
        is_committed: impl Fn(&TransactionId) -> Result<bool, E>,
    ) -> Result<Self, E> {
        let mut open = BTreeSet::new();
        let mut is_hopeless = false;
        let mut known = HashSet::new();
        let mut strings = 0;
        let has_any = batch.transactions.iter().any(|it| !it.header.dependencies.is_empty());
        for transaction in &batch.transactions {
            let header = &transaction.header;
            strings += header.inputs.len() + header.outputs.len() + header.dependencies.len();
            for dependency in &header.dependencies {
                match dependency.parse() {
                    Ok(id) if known.insert(id) && !is_committed(&id)? => _ = open.insert(id),
                    Ok(_) => {}
                    Err(_) => is_hopeless = true,
                }
            }
            known.extend(has_any.then_some(transaction.id));
        }
        if is_hopeless {
            open.clear();
        }
        Ok(Self {
            home: if governor.is_some() { PoolQueue::Governance } else { PoolQueue::Main },
            signer: governor.unwrap_or(batch.signer),
            billing,
            bytes: LARGEST_CLAIM_BYTES
                .min(batch.encoded_len() + strings * STRING_BYTES + open.len() * WATCH_BYTES),
            open,
            is_hopeless,
        })
    }
}

pub(super) struct Pooled {
    pub(super) batch: Arc<Verified<Batch>>,
    pub(super) source: BatchSource,
    pub(super) claim: RoomClaim,
    needs: Needs,
    /// `None` for a built-in batch.
    pub(super) demand: Option<Demand>,
    /// Whether the batch is in its home queue, is not unsent and has not failed. Then those of its circle that depend on it can run.
    is_provider: bool,
    /// Until when the batch may wait outside its side queue.
    grace_ms: Option<u64>,
    /// The open dependencies that no provider has.
    missing: BTreeSet<TransactionId>,
    /// Whether a leader found a dependency missing. From then on, only its commit counts.
    is_deferred: bool,
    /// Whether a missing dependency is a reason to reject the batch.
    pub(super) waited_enough: bool,
    pub(super) arrived_ms: u64,
    /// The height of the head when the batch arrived.
    pub(super) since_height: u64,
    /// A height at which its sender still had it pending. It is above `since_height` if this node lags.
    pub(super) pending_at: u64,
    pub(super) failures: u32,
    /// Why an external batch failed the last time.
    cause: Option<Arc<str>>,
    /// Until when a failed batch waits.
    retry_ms: Option<u64>,
    /// The batch's place in line while it is a candidate.
    place: Option<Ticket>,
}

impl Pooled {
    fn circle(&self) -> Circle {
        self.demand.as_ref().map(|demand| demand.queue)
    }

    pub(super) fn is_external(&self) -> bool {
        self.circle().is_some_and(PoolQueue::is_external)
    }

    pub(super) fn is_unsent(&self) -> bool {
        self.claim.is_unsent
    }

    fn can_run(&self) -> bool {
        self.failures == 0 && self.missing.is_empty()
    }

    /// The queue that fits the batch's state.
    fn proper_queue(&self) -> PoolQueue {
        match (self.failures, self.missing.is_empty()) {
            (0, true) => self.circle().unwrap_or(self.needs.home),
            (0, false) => PoolQueue::Dependencies,
            _ => self.circle().unwrap_or(PoolQueue::Failed),
        }
    }

    /// Whether the batch may go into a block. A missing dependency is rejected without a processor. Otherwise a batch
    /// that is not built in runs only in the turn of its own queue.
    fn is_candidate(&self) -> bool {
        let is_served = |demand: &Demand| demand.unserved.is_none() && demand.queue == self.claim.queue;
        self.retry_ms.is_none()
            && !self.is_unsent()
            && match self.missing.is_empty() {
                true => self.demand.as_ref().is_none_or(is_served),
                false => self.waited_enough,
            }
    }

    /// Whether this node resends the batch from a side queue. Any node can decide a call, so every holder sends it. A
    /// batch that may never be decided is left to its origin, or the nodes would return each dropped copy for ever.
    fn is_resent(&self) -> bool {
        match self.source {
            _ if self.is_unsent() => false,
            BatchSource::Client => self.missing.is_empty() || self.waited_enough,
            BatchSource::Peer => self.can_run() && !self.is_external(),
        }
    }

    /// Why the batch does not go into a block, if that is known.
    fn obstacle(&self) -> Option<Delay> {
        if self.is_unsent() {
            return Some(DelayCause::Unsent.because("The batch is still on its way to the other validators"));
        }
        if let Some(dependency) = self.missing.first().filter(|_| !self.waited_enough) {
            return Some(
                DelayCause::Dependency.because(format!("The dependency {dependency} is not committed yet")),
            );
        }
        if self.grace_ms.is_some() {
            return Some(DelayCause::QueueFull.because("The batch's queue in the pool is full"));
        }
        let unserved = self.demand.as_ref().and_then(|demand| self.batch.transactions.get(demand.unserved?));
        let absence = unserved.map(|transaction| {
            let (family, version) = (&transaction.header.family_name, &transaction.header.family_version);
            format!("This node has no processor for the family {family}, version {version}")
        });
        // A processor that has timed out counts as absent, so the failure may be the better explanation.
        let text = match (absence, &self.cause) {
            (Some(absence), Some(cause)) => Some(format!("{cause}. {absence}")),
            (absence, cause) => absence.or(cause.as_deref().map(str::to_owned)),
        };
        text.map(|text| DelayCause::Processor.because(text))
    }
}

/// A batch that may go into a block.
#[derive(Clone, Copy)]
pub(super) struct InLine {
    ticket: Ticket,
    /// Since when it may.
    since_ms: u64,
    /// The batch's encoded size.
    pub(super) bytes: usize,
}

pub(super) struct PoolQueues {
    /// The latest time that the pool was told.
    pub(super) now_ms: u64,
    pub(super) room: Room,
    pub(super) families: Families,
    pub(super) batches: BTreeMap<Ticket, Pooled>,
    pub(super) tickets: HashMap<BatchId, Ticket>,
    /// The candidates of each queue that has any, by their place in line.
    pub(super) lines: BTreeMap<PoolQueue, BTreeMap<Ticket, InLine>>,
    pub(super) next_ticket: Ticket,
    /// The encoded size of all batches.
    pub(super) bytes: usize,
    pub(super) estimates: Estimates,
    /// How many batches there were when a peer's batch last found no room, until half of them are gone.
    pub(super) overflowed_at: Option<usize>,
    /// How many providers contain each transaction.
    provided: HashMap<Provision, usize>,
    /// The batches that have each open dependency.
    dependents: HashMap<TransactionId, BTreeSet<Ticket>>,
    /// The batches of side queues whose time is not up yet.
    aside: BTreeSet<Ticket>,
    /// The batches of side queues that this node resends.
    pub(super) resent: BTreeSet<Ticket>,
    retries: BTreeSet<(u64, Ticket)>,
    graces: BTreeSet<(u64, Ticket)>,
    /// The batches whose state has changed, and which [`Self::settle`] has yet to look at.
    unsettled: VecDeque<Ticket>,
    dropped: VecDeque<(BatchId, String)>,
    /// The transactions of unsent batches that could run.
    pub(super) unsent: HashSet<TransactionId>,
}

impl PoolQueues {
    pub(super) fn new(budget: PoolSize) -> Self {
        Self {
            now_ms: 0,
            room: Room::new(budget),
            families: Families::default(),
            batches: BTreeMap::new(),
            tickets: HashMap::new(),
            lines: BTreeMap::new(),
            next_ticket: 0,
            bytes: 0,
            estimates: Estimates::default(),
            overflowed_at: None,
            provided: HashMap::new(),
            dependents: HashMap::new(),
            aside: BTreeSet::new(),
            resent: BTreeSet::new(),
            retries: BTreeSet::new(),
            graces: BTreeSet::new(),
            unsettled: VecDeque::new(),
            dropped: VecDeque::new(),
            unsent: HashSet::new(),
        }
    }

    pub(super) fn get(&self, id: &BatchId) -> Option<&Pooled> {
        self.batches.get(self.tickets.get(id)?)
    }

    /// A queue's candidates in order, with their places.
    pub(super) fn line(&self, queue: PoolQueue) -> impl Iterator<Item = (Ticket, &Pooled)> {
        let line = self.lines.get(&queue).into_iter().flatten();
        line.filter_map(|(place, candidate)| Some((*place, self.batches.get(&candidate.ticket)?)))
    }

    /// Since when the first in a queue's line has been a candidate.
    pub(super) fn since_ms(&self, queue: PoolQueue) -> Option<u64> {
        self.lines.get(&queue)?.values().next().map(|first| first.since_ms)
    }

    /// Takes room for all of these batches, or for none. Only unsent ones count on other unsent ones for their room.
    pub(super) fn reserve<'a>(
        &mut self,
        batches: impl Iterator<Item = (&'a Batch, &'a Needs)> + Clone,
        (source, is_unsent): (BatchSource, bool),
    ) -> Result<Vec<RoomClaim>, PoolFull> {
        let has_open = batches.clone().any(|(_, needs)| !needs.open.is_empty());
        let mut earlier = HashSet::new();
        let mut claims = Vec::new();
        for (batch, needs) in batches {
            let circle = self.families.demand(batch).map(|demand| demand.queue);
            let mut wanted = needs.open.iter().map(|id| (circle, *id));
            let can_run = wanted.all(|it| {
                self.provided.contains_key(&it)
                    || earlier.contains(&it)
                    || is_unsent && self.unsent.contains(&it.1)
            });
            if can_run && has_open {
                earlier.extend(batch.transactions.iter().map(|transaction| (circle, transaction.id)));
            }
            let queue = if can_run { circle.unwrap_or(needs.home) } else { PoolQueue::Dependencies };
            let claim = RoomClaim { queue, signer: needs.signer, bytes: needs.bytes, is_unsent };
            if let Err(full) = self.room.take(claim, source) {
                claims.into_iter().for_each(|claim| self.room.give_back(claim));
                if source == BatchSource::Peer {
                    self.overflowed_at = Some(self.batches.len());
                }
                return Err(full);
            }
            claims.push(claim);
        }
        Ok(claims)
    }

    /// Adds a batch for which [`Self::reserve`] has taken room.
    pub(super) fn insert(
        &mut self,
        batch: Verified<Batch>,
        (needs, claim): (Needs, RoomClaim),
        source: BatchSource,
        since_height: u64,
        pending_at: u64,
    ) {
        let ticket = self.ticket();
        self.bytes += batch.encoded_len();
        if let Some(billing) = needs.billing {
            self.estimates.add(billing, batch.encoded_len());
        }
        self.tickets.insert(batch.id, ticket);
        needs.open.iter().for_each(|id| _ = self.dependents.entry(*id).or_default().insert(ticket));
        let demand = self.families.demand(&batch);
        self.families.count(demand.as_ref(), |figures| figures.waiting += 1);
        if claim.is_unsent && claim.queue != PoolQueue::Dependencies {
            self.unsent.extend(batch.transactions.iter().map(|transaction| transaction.id));
        }
        let pooled = Pooled {
            batch: Arc::new(batch),
            source,
            claim,
            missing: unprovided(&self.provided, demand.as_ref().map(|demand| demand.queue), &needs),
            demand,
            is_provider: false,
            grace_ms: None,
            is_deferred: false,
            waited_enough: needs.is_hopeless,
            needs,
            arrived_ms: self.now_ms,
            since_height,
            pending_at,
            failures: 0,
            cause: None,
            retry_ms: None,
            place: None,
        };
        self.batches.insert(ticket, pooled);
        self.enter(ticket);
    }

    pub(super) fn remove(&mut self, id: &BatchId) {
        let Some(ticket) = self.tickets.remove(id) else { return };
        self.leave(ticket);
        let Some(pooled) = self.batches.remove(&ticket) else { return };
        self.bytes -= pooled.batch.encoded_len();
        if let Some(billing) = pooled.needs.billing {
            self.estimates.remove(billing, pooled.batch.encoded_len());
        }
        if pooled.is_unsent() {
            self.forget_unsent(&pooled.batch);
        }
        self.families.count(pooled.demand.as_ref(), |figures| figures.waiting -= 1);
        self.retries.remove(&(pooled.retry_ms.unwrap_or_default(), ticket));
        self.graces.remove(&(pooled.grace_ms.unwrap_or_default(), ticket));
        for dependency in &pooled.needs.open {
            let Some(tickets) = self.dependents.get_mut(dependency) else { continue };
            tickets.remove(&ticket);
            if tickets.is_empty() {
                self.dependents.remove(dependency);
            }
        }
    }

    /// Notes that a client has posted a batch that a peer sent first.
    pub(super) fn adopt(&mut self, ticket: Ticket) {
        self.batches.entry(ticket).and_modify(|pooled| pooled.source = BatchSource::Client);
        self.line_up(ticket);
    }

    /// Returns whether the batch was unsent.
    pub(super) fn mark_sent(&mut self, id: &BatchId) -> bool {
        let Some(&ticket) = self.tickets.get(id) else { return false };
        let Some(pooled) = self.batches.get_mut(&ticket).filter(|it| it.is_unsent()) else { return false };
        self.room.mark_sent(&mut pooled.claim);
        let batch = pooled.batch.clone();
        self.unsettled.push_back(ticket);
        // The next one may depend on it.
        self.settle();
        self.forget_unsent(&batch);
        true
    }

    fn forget_unsent(&mut self, batch: &Batch) {
        for transaction in batch.transactions.iter().filter(|it| self.unsent.remove(&it.id)) {
            let waiting = self.dependents.get(&transaction.id).into_iter().flatten();
            self.unsettled.extend(waiting.filter(|it| self.batches.get(it).is_some_and(|it| !it.can_run())));
        }
    }

    /// Assigns the batches anew after the families or their processors have changed. A processor cannot make a batch
    /// external, so `only_external` spares looking at the others.
    pub(super) fn reassign(&mut self, only_external: bool) {
        let concerned = self.batches.iter().filter(|(_, pooled)| !only_external || pooled.is_external());
        let changed = concerned.filter_map(|(ticket, pooled)| {
            let demand = self.families.demand(&pooled.batch);
            (demand != pooled.demand).then_some((*ticket, demand))
        });
        for (ticket, demand) in changed.collect::<Vec<_>>() {
            let circle = demand.as_ref().map(|demand| demand.queue);
            let has_moved = self.batches.get(&ticket).is_some_and(|pooled| pooled.circle() != circle);
            if has_moved {
                self.provide(ticket, false);
            }
            let Some(pooled) = self.batches.get_mut(&ticket) else { continue };
            self.families.count(pooled.demand.as_ref(), |figures| figures.waiting -= 1);
            self.families.count(demand.as_ref(), |figures| figures.waiting += 1);
            pooled.demand = demand;
            if has_moved {
                // It runs under other rules now, so its failures say nothing any more.
                self.retries.remove(&(pooled.retry_ms.take().unwrap_or_default(), ticket));
                (pooled.failures, pooled.cause, pooled.is_deferred) = (0, None, false);
                pooled.missing = unprovided(&self.provided, circle, &pooled.needs);
            }
            self.unsettled.push_back(ticket);
        }
    }

    /// Ends the waits of the failed batches that need one of these families.
    pub(super) fn retry(&mut self, families: &BTreeSet<String>) {
        for (ticket, pooled) in &mut self.batches {
            let mut needed = pooled.demand.iter().flat_map(|demand| &demand.families);
            if needed.any(|name| families.contains(name))
                && let Some(retry_ms) = pooled.retry_ms.take()
            {
                self.retries.remove(&(retry_ms, *ticket));
                self.unsettled.push_back(*ticket);
            }
        }
    }

    /// Notes that a transaction is committed.
    pub(super) fn satisfy(&mut self, dependency: &TransactionId) {
        for ticket in self.dependents.remove(dependency).unwrap_or_default() {
            let Some(pooled) = self.batches.get_mut(&ticket) else { continue };
            pooled.needs.open.remove(dependency);
            pooled.missing.remove(dependency);
            self.unsettled.push_back(ticket);
        }
    }

    /// Makes a batch wait until its dependencies are committed. That they are in the pool was not enough: they may come
    /// later in line, or depend on this batch in turn.
    pub(super) fn defer(&mut self, id: &BatchId) {
        let Some((ticket, pooled)) = self.find(id) else { return };
        pooled.is_deferred = true;
        pooled.missing.clone_from(&pooled.needs.open);
        self.unsettled.push_back(ticket);
    }

    /// Makes a batch wait before its next try. A built-in one does so in the queue of failed batches.
    pub(super) fn fail(&mut self, id: &BatchId, cause: Option<Arc<str>>) {
        let now_ms = self.now_ms;
        let Some((ticket, pooled)) = self.find(id) else { return };
        let retry_ms = now_ms.saturating_add(RETRY_MS.saturating_mul(4u64.saturating_pow(pooled.failures)));
        pooled.failures += 1;
        pooled.cause = cause;
        let before = pooled.retry_ms.replace(retry_ms);
        self.retries.remove(&(before.unwrap_or_default(), ticket));
        self.retries.insert((retry_ms, ticket));
        self.unsettled.push_back(ticket);
    }

    /// Ends the waits that are over. Returns whether there were any.
    pub(super) fn expire(&mut self) -> bool {
        let mut has_changed = false;
        while let Some(&(_, ticket)) = self.retries.first().filter(|(due_ms, _)| *due_ms <= self.now_ms) {
            self.retries.pop_first();
            self.batches.entry(ticket).and_modify(|pooled| pooled.retry_ms = None);
            self.unsettled.push_back(ticket);
            has_changed = true;
        }
        while let Some(&(_, ticket)) = self.graces.first().filter(|(due_ms, _)| *due_ms <= self.now_ms) {
            self.graces.pop_first();
            self.unsettled.push_back(ticket);
        }
        while let Some(&ticket) = self.aside.first()
            && let Some(pooled) = self.batches.get_mut(&ticket)
            && pooled.arrived_ms.saturating_add(limits::DEPENDENCY_WAIT_MS) <= self.now_ms
        {
            self.aside.pop_first();
            has_changed = true;
            if pooled.claim.queue == PoolQueue::Dependencies {
                pooled.waited_enough = true;
                self.unsettled.push_back(ticket);
                continue;
            }
            let id = pooled.batch.id;
            let cause = match pooled.obstacle() {
                _ if (pooled.claim.queue == PoolQueue::Failed || pooled.failures > 0)
                    && pooled.cause.is_none() =>
                {
                    "it takes too long to execute. Split the batch, or raise dgt.consensus.delta_max_ms"
                        .to_owned()
                }
                Some(obstacle) => format!("no block included it in time. {}", obstacle.text),
                None => "no block included it in time".to_owned(),
            };
            self.discard(id, &cause);
        }
        has_changed
    }

    /// Moves each batch whose state has changed into its queue. That may change the state of its dependents.
    pub(super) fn settle(&mut self) {
        self.overflowed_at.take_if(|count| self.batches.len() <= *count / 2);
        // First all batches that stop running, then all that start. Neither makes a batch do the opposite, so this
        // ends. In any other order, batches that depend on each other in a ring could wake each other for ever.
        let mut rising = VecDeque::new();
        while let Some(ticket) = self.unsettled.pop_front() {
            match self.batches.get(&ticket).is_some_and(Pooled::can_run) {
                true => rising.push_back(ticket),
                false => self.transfer(ticket),
            }
        }
        self.unsettled = rising;
        while let Some(ticket) = self.unsettled.pop_front() {
            self.transfer(ticket);
        }
    }

    fn transfer(&mut self, ticket: Ticket) {
        let now_ms = self.now_ms;
        let Some(pooled) = self.batches.get_mut(&ticket) else { return };
        let claim = RoomClaim { queue: pooled.proper_queue(), ..pooled.claim };
        // An unsent chain keeps its room while it waits for its own beginning.
        let awaits_sending = claim.queue == PoolQueue::Dependencies
            && pooled.is_unsent()
            && pooled.missing.iter().all(|id| self.unsent.contains(id));
        if claim.queue == pooled.claim.queue || awaits_sending {
            return self.enter(ticket);
        }
        match self.room.take(claim, pooled.source) {
            Ok(()) => {
                self.leave(ticket);
                self.batches.entry(ticket).and_modify(|pooled| {
                    pooled.claim = claim;
                    pooled.waited_enough = pooled.needs.is_hopeless;
                });
                self.enter(ticket);
            }
            // The batch can run. It does so from its side queue.
            Err(_) if !claim.queue.is_side() => self.line_up(ticket),
            Err(full) => {
                let grace_ms = *pooled.grace_ms.get_or_insert(now_ms.saturating_add(GRACE_MS));
                if grace_ms <= now_ms {
                    let id = pooled.batch.id;
                    return self.discard(id, &full.to_string());
                }
                self.graces.insert((grace_ms, ticket));
                self.provide(ticket, false);
                self.line_up(ticket);
            }
        }
    }

    /// Why a batch cannot go into a block, or why it was dropped.
    pub(super) fn delay(&self, id: &BatchId) -> Option<Delay> {
        let Some(pooled) = self.get(id) else {
            let dropped = self.dropped.iter().rfind(|(dropped, _)| dropped == id);
            return dropped.map(|(_, cause)| DelayCause::Dropped.because(cause));
        };
        let was_slow = || {
            DelayCause::Slow
                .because("The batch took too long to execute. It will be retried after other batches")
        };
        pooled.obstacle().or_else(|| (pooled.failures > 0).then(was_slow))
    }

    fn find(&mut self, id: &BatchId) -> Option<(Ticket, &mut Pooled)> {
        let ticket = *self.tickets.get(id)?;
        Some((ticket, self.batches.get_mut(&ticket)?))
    }

    fn ticket(&mut self) -> Ticket {
        self.next_ticket += 1;
        self.next_ticket - 1
    }

    fn discard(&mut self, id: BatchId, cause: &str) {
        let demand = self.get(&id).and_then(|pooled| pooled.demand.clone());
        self.families.count(demand.as_ref(), |figures| figures.dropped += 1);
        self.remove(&id);
        if self.dropped.len() == DROPPED {
            self.dropped.pop_front();
        }
        self.dropped.push_back((id, format!("This node dropped the batch: {cause}")));
    }

    /// Enters a batch into the queue of its claim, unless it is there already.
    fn enter(&mut self, ticket: Ticket) {
        self.line_up(ticket);
        let Some(pooled) = self.batches.get_mut(&ticket) else { return };
        if let Some(grace_ms) = pooled.grace_ms.take() {
            self.graces.remove(&(grace_ms, ticket));
        }
        let queue = pooled.claim.queue;
        if queue.is_side() && (!pooled.waited_enough || queue != PoolQueue::Dependencies) {
            self.aside.insert(ticket);
        }
        let is_provider = pooled.can_run() && !pooled.is_unsent();
        self.provide(ticket, is_provider);
    }

    /// Takes a batch out of its queue, and frees its room there.
    fn leave(&mut self, ticket: Ticket) {
        let Some(pooled) = self.batches.get_mut(&ticket) else { return };
        self.room.give_back(pooled.claim);
        if let Some(place) = pooled.place.take() {
            step_out(&mut self.lines, pooled.claim.queue, place);
        }
        self.aside.remove(&ticket);
        self.resent.remove(&ticket);
        self.provide(ticket, false);
    }

    /// Sets whether a batch is a provider, and tells the batches that depend on it.
    fn provide(&mut self, ticket: Ticket, is_provider: bool) {
        let Some(pooled) = self.batches.get_mut(&ticket).filter(|it| it.is_provider != is_provider) else {
            return;
        };
        pooled.is_provider = is_provider;
        let circle = pooled.circle();
        for id in pooled.batch.share().transactions.iter().map(|transaction| transaction.id) {
            let provision = (circle, id);
            let before = self.provided.remove(&provision).unwrap_or(0);
            let after = if is_provider { before + 1 } else { before.saturating_sub(1) };
            if after > 0 {
                self.provided.insert(provision, after);
            }
            match (before, after) {
                (0, _) => self.tell_dependents(&provision, |missing| missing.remove(&id)),
                (_, 0) => self.tell_dependents(&provision, |missing| missing.insert(id)),
                _ => {}
            }
        }
    }

    fn tell_dependents(
        &mut self,
        (circle, of): &Provision,
        change: impl Fn(&mut BTreeSet<TransactionId>) -> bool,
    ) {
        for ticket in self.dependents.get(of).into_iter().flatten() {
            if let Some(pooled) = self.batches.get_mut(ticket).filter(|pooled| !pooled.is_deferred)
                && pooled.circle() == *circle
                && change(&mut pooled.missing)
            {
                self.unsettled.push_back(*ticket);
            }
        }
    }

    /// Puts a batch at the end of its queue's line if it has become a candidate, which is behind the batches that
    /// provide its dependencies. Takes it out if it is no longer one.
    fn line_up(&mut self, ticket: Ticket) {
        let next = self.ticket();
        let Some(pooled) = self.batches.get_mut(&ticket) else { return };
        let queue = pooled.claim.queue;
        match queue.is_side() && pooled.is_resent() {
            true => self.resent.insert(ticket),
            false => self.resent.remove(&ticket),
        };
        let is_candidate = pooled.is_candidate();
        match pooled.place {
            None if is_candidate => {
                let candidate = InLine { ticket, since_ms: self.now_ms, bytes: pooled.batch.encoded_len() };
                self.lines.entry(queue).or_default().insert(next, candidate);
                pooled.place = Some(next);
            }
            Some(place) if !is_candidate => {
                step_out(&mut self.lines, queue, place);
                pooled.place = None;
            }
            _ => {}
        }
    }
}

fn step_out(lines: &mut BTreeMap<PoolQueue, BTreeMap<Ticket, InLine>>, queue: PoolQueue, place: Ticket) {
    let Some(line) = lines.get_mut(&queue) else { return };
    line.remove(&place);
    if line.is_empty() {
        lines.remove(&queue);
    }
}

/// The open dependencies of a batch that no provider of its circle has.
fn unprovided(
    provided: &HashMap<Provision, usize>,
    circle: Circle,
    needs: &Needs,
) -> BTreeSet<TransactionId> {
    needs.open.iter().filter(|id| !provided.contains_key(&(circle, **id))).copied().collect()
}
