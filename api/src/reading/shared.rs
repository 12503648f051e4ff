//! The state that all handlers share: the node's interfaces, the limits, and the [`Turns`] that enforce them.
//! Each turn is charged to the [current](Claimant::current) client.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ledger::Reader;
use ledger::permissions::HeadPermissions;
use ledger::reader::Head;
use ledger_types::BlockId;
use ledger_types::family::FamilyRegistry;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::timeout;

use super::aliases::AliasFinder;
use super::committed::{StateAtHeight, ensure_header_kept};
use super::container_sizes::UsageIndex;
use super::deltas::{BlockDelta, Deltas};
use super::key_order::KeyOrder;
use super::low_priority::LowPriorityPool;
use super::members::NameCache;
use super::modules::Modules;
use super::preimages::Preimages;
use super::record_index::RecordIndex;
use crate::http::claimant::Claimant;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::limits::ApiLimits;
use crate::http::turns::{Turn, Turns};
use crate::metrics::Metrics;
use crate::node::fresh::FreshSource;
use crate::node::intake::BatchIntake;
use crate::node::private::PrivateStore;
use crate::node::readiness::Readiness;
use crate::node::rounds::Rounds;
use crate::node::runs::RunSource;
use crate::node::snapshots::SnapshotSource;
use crate::node::sql::SqlSource;
use crate::node::status::{FinalitySource, NodeDescription, StatusSource};
use crate::node::usage::UsageSource;

/// How long a simulation waits for the others.
const SIMULATION_WAIT: Duration = Duration::from_secs(10);
/// How long a request waits for the validators' clocks. A replica may have to try a second source.
const QUORUM_TIME_WAIT: Duration = Duration::from_secs(8);

/// Everything that the API needs from the node. Cheap to clone.
#[derive(Clone)]
pub struct ApiState {
    pub reader: Reader,
    /// The same as the ledger's, so that simulations and blocks share compiled modules.
    pub families: Arc<dyn FamilyRegistry>,
    pub intake: Arc<dyn BatchIntake>,
    /// The height of the newest readable block. It is updated after every commit, once `intake` has dropped the batches
    /// that the commit decided. Requests that wait for a batch status recheck the status only when this height changes.
    pub head: watch::Receiver<u64>,
    pub fresh: Arc<dyn FreshSource>,
    pub finality: Arc<dyn FinalitySource>,
    pub runs: Arc<dyn RunSource>,
    pub snapshots: Arc<dyn SnapshotSource>,
    pub status: Arc<dyn StatusSource>,
    pub usage: Arc<dyn UsageSource>,
    /// `None` if SQL is turned off.
    pub sql: Option<Arc<dyn SqlSource>>,
    /// `None` if the node has no private store.
    pub private: Option<Arc<dyn PrivateStore>>,
    /// The folder for temporary files.
    pub scratch: PathBuf,
    /// Shared by all routers of the node.
    pub metrics: Arc<Metrics>,
    pub description: Arc<NodeDescription>,
}

pub(crate) struct ApiContext {
    pub(crate) api: ApiState,
    pub(crate) limits: ApiLimits,
    pub(crate) readiness: Arc<Readiness>,
    pub(crate) permissions: HeadPermissions,
    pub(crate) members: NameCache,
    pub(crate) container_usage: Mutex<UsageIndex>,
    pub(crate) preimages: Preimages,
    pub(crate) aliases: AliasFinder,
    pub(crate) key_order: KeyOrder,
    pub(crate) record_index: Arc<RecordIndex>,
    pub(crate) modules: Mutex<Modules>,
    /// One slot, for the request that may lock `modules`.
    pub(crate) examining: Turns,
    /// The memory budget for request bodies, in bytes.
    bodies: Turns,
    /// The memory budget for responses that clients have not read yet, in bytes.
    answers: Turns,
    /// Slots for blocking, memory-intensive tasks.
    heavy: Turns,
    /// Simulations have slots of their own, because anybody can make each take a whole allowance of fuel.
    simulations: Turns,
    /// The threads that run the simulations.
    pub(crate) simulating: LowPriorityPool,
    /// Slots for subscribers.
    streams: Turns,
    /// The memory budget for messages to subscribers, in bytes.
    messages: Turns,
    /// Limits the messages for subscribers that are being built, and have no memory reserved yet.
    building: Turns,
    deltas: Deltas,
    quorum_times: Rounds,
}

impl ApiContext {
    pub(crate) fn new(api: ApiState, limits: ApiLimits) -> Self {
        let heavy = limits.concurrent_heavy.max(1);
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let fresh = Arc::clone(&api.fresh);
        Self {
            quorum_times: Rounds::new(move || fresh.quorum_time()),
            readiness: Readiness::new(Arc::clone(&api.status)),
            permissions: HeadPermissions::new(api.reader.clone()),
            members: NameCache::new(api.description.founders.clone()),
            container_usage: Mutex::default(),
            preimages: Preimages::default(),
            aliases: AliasFinder::default(),
            key_order: KeyOrder::new(api.scratch.clone()),
            record_index: RecordIndex::new(
                api.reader.clone(),
                api.scratch.clone(),
                api.metrics.lists.clone(),
            ),
            modules: Mutex::default(),
            examining: Turns::new(1),
            bodies: Turns::new(limits.bodies_bytes.max(limits.body_bytes).max(1)),
            answers: Turns::new(limits.answers_bytes.max(1)),
            heavy: Turns::new(heavy),
            // Each takes one of the state file's 100 readers, which blocks need, too.
            simulations: Turns::new(((heavy / 2).max(1) * (cores / 4).max(1)).min(32).max(heavy / 2)),
            simulating: LowPriorityPool::default(),
            streams: Turns::new(limits.streams),
            messages: Turns::new(limits.stream_bytes.max(1)),
            building: Turns::new(heavy),
            deltas: Deltas::default(),
            api,
            limits,
        }
    }

    /// See [`FreshSource::quorum_time`].
    pub(crate) async fn quorum_time_ms(&self) -> ApiResult<u64> {
        let confirmed = timeout(QUORUM_TIME_WAIT, self.quorum_times.confirm()).await;
        let late =
            |_elapsed| Err("timed out waiting for a quorum of validators to report their clocks".to_owned());
        confirmed
            .unwrap_or_else(late)
            .map_err(|reason| ApiError::with_reason(ErrorKind::FreshUnconfirmed, reason))
    }

    /// Waits until there is memory for a request body. The memory is reserved until the turn is dropped.
    pub(crate) async fn reserve_body(&self, bytes: usize) -> Turn {
        // A small body takes no more than its connection's buffers do. It does not wait, or a dozen clients that
        // announce large bodies could hold up all writes.
        let bytes = if bytes <= self.limits.bodies_bytes / 8192 { 0 } else { bytes };
        self.bodies.claim(Claimant::current(), bytes).await
    }

    /// Whether the budget for bodies is used up. A slow upload then gets no more time, since others wait for its memory.
    pub(crate) fn lacks_body_memory(&self) -> bool {
        self.bodies.is_used_up()
    }

    /// The same for messages to subscribers.
    pub(crate) fn lacks_message_memory(&self) -> bool {
        self.messages.is_used_up()
    }

    /// Reserves memory for a response, or returns `None` if the client has its share of a full budget. A response
    /// larger than the memory budget reserves the whole budget.
    pub(crate) fn reserve_answer(&self, bytes: usize) -> Option<Turn> {
        self.answers.try_claim(Claimant::current(), bytes)
    }

    /// Waits until there is memory for a message to a subscriber. A message larger than the memory budget reserves the
    /// whole budget.
    pub(crate) async fn reserve_message(&self, bytes: usize) -> Turn {
        self.messages.claim(Claimant::current(), bytes).await
    }

    /// Reserves a slot for a subscriber, or returns `TooManyStreams` if none is free and the client has its share.
    pub(crate) fn stream_slot(&self) -> ApiResult<Turn> {
        let slot = self.streams.try_claim(Claimant::current(), 1);
        slot.ok_or_else(|| ApiError::limit(ErrorKind::TooManyStreams, self.limits.streams))
    }

    /// Waits for a simulation's turn.
    pub(crate) async fn simulation_slot(&self, claimant: Claimant) -> ApiResult<Turn> {
        let patience = SIMULATION_WAIT.min(self.limits.wait_max);
        let slot = timeout(patience, self.simulations.take(claimant)).await;
        slot.map_err(|_elapsed| ErrorKind::SimulationsBusy.into())
    }

    /// Runs `work` on a blocking thread, so that it does not stall the async runtime. The work keeps its `heavy`
    /// slot until it finishes, even if the client disconnects first.
    pub(crate) async fn heavy<T: Send + 'static>(
        self: Arc<Self>,
        work: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        let turn = self.heavy.take(Claimant::current()).await;
        self.blocking(turn, work).await
    }

    /// Like [`Self::heavy`], for work that has a slot already.
    pub(crate) async fn blocking<T: Send + 'static>(
        self: Arc<Self>,
        slot: impl Send + 'static,
        work: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        let task = tokio::task::spawn_blocking(move || {
            let _slot = slot;
            work(&self)
        });
        task.await.unwrap_or_else(|error| {
            crate::rationed!(error, %error, "a request's blocking task panicked or was cancelled");
            Err(ErrorKind::UnknownValidatorError.into())
        })
    }

    /// The state changes of a committed block.
    pub(crate) async fn delta(self: &Arc<Self>, height: u64) -> ApiResult<Arc<BlockDelta>> {
        let read = move |shared: &Self| Ok(BlockDelta::read(&shared.api.reader, height)?);
        self.deltas.at(height, Arc::clone(self).heavy(read)).await
    }

    /// Runs `prepare`, which returns the parts of a subscriber's message and its size, and then waits until there is
    /// memory for the message. Only a few subscribers at a time hold parts without memory. One that is displaced while
    /// it waits drops its parts, and prepares them again.
    pub(crate) async fn prepare_message<T, F: Future<Output = ApiResult<(T, usize)>>>(
        &self,
        prepare: impl Fn() -> F,
    ) -> ApiResult<PreparedMessage<T>> {
        loop {
            let turn = self.building.claim(Claimant::current(), 1).await;
            // Other clients wait for this turn.
            let (parts, bytes) = Claimant::NODE.serve(prepare()).await?;
            let memory = tokio::select! {
                biased;
                memory = self.reserve_message(bytes) => memory,
                () = turn.displaced() => continue,
            };
            return Ok(PreparedMessage { parts, memory, building: turn });
        }
    }

    /// Builds a subscriber's message about a committed block, and waits until there is memory to keep it.
    pub(crate) async fn block_message<M: AsRef<[u8]> + Send + 'static>(
        self: &Arc<Self>,
        height: u64,
        encode: impl Fn(&BlockDelta) -> M + Clone + Send + Sync + 'static,
    ) -> ApiResult<(M, Turn)> {
        let prepare = || async {
            let (delta, encode) = (self.delta(height).await?, encode.clone());
            let message = Arc::clone(self).heavy(move |_| Ok(encode(&delta))).await?;
            let bytes = message.as_ref().len();
            Ok((message, bytes))
        };
        let prepared = self.prepare_message(prepare).await?;
        Ok((prepared.parts, prepared.memory))
    }

    /// Pins a response to the block with the requested id, or by default to the newest block.
    ///
    /// # Errors
    /// Returns the `missing` error if no committed block has the requested id, and `HistoryNotKept` if the block is
    /// below the base.
    pub(crate) fn pin(&self, wanted: Option<BlockId>, missing: ErrorKind) -> ApiResult<Pin> {
        let Some(id) = wanted else {
            let Head { height, id, .. } = self.api.reader.head();
            return Ok(Pin { height, id });
        };
        let height = self.api.reader.height_of(&id)?.ok_or(missing)?;
        ensure_header_kept(&self.api.reader, height)?;
        Ok(Pin { height, id })
    }

    /// Like [`Self::pin`], but also returns the state as of the pinned block.
    pub(crate) fn state_at(&self, wanted: Option<BlockId>) -> ApiResult<(Pin, StateAtHeight<'_>)> {
        let pin = self.pin(wanted, ErrorKind::HeadNotFound)?;
        Ok((pin, StateAtHeight { reader: &self.api.reader, height: pin.height }))
    }
}

/// The parts of a subscriber's message, and the memory for the message.
pub(crate) struct PreparedMessage<T> {
    pub(crate) parts: T,
    pub(crate) memory: Turn,
    /// Covers the parts until the message is built from them.
    pub(crate) building: Turn,
}

/// The block that a response is pinned to. The response ignores all later blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pin {
    pub(crate) height: u64,
    pub(crate) id: BlockId,
}
