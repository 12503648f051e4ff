//! Receives batches from clients: verifies their signatures once, on all cores, adds them to the pool, and sends them
//! to the peers. Batches queued at the same stage are processed together, which amortizes the overhead for small
//! batches.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use api::{BatchIntake, IntakeError, Pipeline, Stage, Submission};
use ledger::pool::KnownChain as _;
use ledger::reader::IdPrefix;
use ledger::{AdmitError, BatchSource};
use ledger_types::{Batch, BatchError, BatchId, PublicKey, Verified};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

use super::admission::Admission;
use super::backpressure::{Backpressure, TakenRoom};
use super::broadcast::Broadcast;
use super::hooks::EngineHooks;
use super::verifiers::Verifiers;
use crate::thread::Joined;

/// The maximum total size of the batches in one verification job, unless a single batch is larger. A job takes a few
/// milliseconds.
const PIECE_BYTES: usize = 16 << 10;
/// Submissions are admitted in groups, and a group stops growing at this many bytes. The limit is low because a batch
/// should reach the peers soon after it enters the pool, and is broadcast only once its whole group has been admitted.
const GROUP_BYTES: usize = 64 << 10;
/// The memory that a batch takes beyond its encoded size.
const BATCH_BYTES: usize = 1 << 10;

/// Adds verified submissions to the pool, broadcasts them to the peers, and notifies the engine.
#[derive(Clone)]
pub(crate) struct ClientAdmission {
    pub(crate) admission: Arc<Admission>,
    pub(crate) engine: EngineHooks,
    pub(crate) broadcast: Arc<Broadcast>,
    pub(crate) pipeline: Arc<Pipeline>,
}

pub(crate) struct ClientIntake {
    admission: Arc<Admission>,
    room: Backpressure,
    batches: Arc<ClientBatches>,
    // Must be declared after `batches`, so that it is dropped later. Dropping this field joins the admission thread,
    // and that thread exits only once `batches` is gone.
    _thread: Joined,
}

/// Batches queued for verification.
struct ClientBatches {
    verifiers: Arc<Verifiers>,
    /// The maximum number of concurrent jobs: one per CPU core.
    most_jobs: usize,
    waiting: Mutex<Waiting>,
    // Must be dropped last: dropping it ends the admission thread, after which shutdown closes the ledger's files.
    verified: Sender<Vec<VerifiedSubmission>>,
}

#[derive(Default)]
struct Waiting {
    batches: VecDeque<Unverified>,
    /// The number of scheduled jobs. When a job finishes, it schedules a successor if this queue is not empty.
    jobs: usize,
}

/// A batch, its submission, and its index in that submission.
struct Unverified {
    batch: Batch,
    of: Arc<Submitted>,
    place: usize,
    bytes: usize,
}

/// Batches that a client submitted together: either all are admitted or none.
struct Submitted {
    progress: Mutex<SubmissionProgress>,
    since: Instant,
}

struct SubmissionProgress {
    /// The verified batches, by index.
    verified: Vec<Option<Verified<Batch>>>,
    /// The number of batches that are not verified yet.
    left: usize,
    /// The reply channel. `None` once the reply is sent.
    answer: Option<AdmissionReply>,
    /// The submission's room. It is released once the submission is admitted or, if the submission
    /// fails, once its last batch has left the queue.
    room: Option<TakenRoom>,
}

type AdmissionReply = oneshot::Sender<Result<(), IntakeError>>;

/// A submission whose signatures are all valid.
struct VerifiedSubmission {
    batches: Vec<Verified<Batch>>,
    answer: AdmissionReply,
    took: Duration,
    _room: Option<TakenRoom>,
}

impl ClientIntake {
    /// Starts the admission thread.
    pub(crate) fn start(verifiers: Arc<Verifiers>, to: ClientAdmission) -> Result<Self> {
        let (verified, checked) = channel();
        let admission = to.admission.clone();
        let fail = to.engine.fail.clone();
        let thread = Joined::spawn("admit", move |reason| fail(reason), move || to.run(&checked))
            .context("starting the admission thread")?;
        let most_jobs = std::thread::available_parallelism().map_or(1, usize::from);
        let batches = Arc::new(ClientBatches { verifiers, most_jobs, waiting: Mutex::default(), verified });
        let room = Backpressure::new();
        Ok(Self { admission, room, batches, _thread: thread })
    }

    async fn admit(&self, batches: Vec<Batch>) -> Result<(), IntakeError> {
        let batches = self.screen(batches).await?;
        let sizes: Vec<usize> = batches.iter().map(Batch::encoded_len).collect();
        let bytes = sizes.iter().map(|bytes| bytes + BATCH_BYTES).sum();
        // If a client disconnects while waiting for room, its batches are simply dropped.
        let room = self.room.take(self.payer(&batches), bytes).await.ok_or_else(stops)?;
        let (answer, answered) = oneshot::channel();
        self.batches.put(batches, &sizes, answer, room);
        answered.await.unwrap_or_else(|_| Err(stops()))
    }

    /// The signer whose room a list takes until it is verified. Nobody can occupy another's room for long: a forged
    /// first batch ends the list at once, and anybody can copy only those batches that this node already knows.
    fn payer(&self, batches: &[Batch]) -> Option<PublicKey> {
        let first = batches.first()?;
        let is_own = batches.iter().all(|batch| batch.signer == first.signer)
            && !self.admission.pool.contains(&first.id)
            && self.admission.has_batch(&first.id).is_ok_and(|is_committed| !is_committed);
        is_own.then_some(first.signer)
    }

    /// Refuses what the pool would not take, before it costs verification or delays that of other batches.
    async fn screen(&self, batches: Vec<Batch>) -> Result<Vec<Batch>, IntakeError> {
        let unreadable = |error| refusal(AdmitError::Store(error));
        for batch in &batches {
            // A client that posts a committed batch again must not be told that it is invalid.
            if let Some(reason) = self.admission.governors.refusal(batch).map_err(unreadable)?
                && !self.admission.has_batch(&batch.id).map_err(unreadable)?
            {
                return Err(IntakeError::Invalid { batch: batch.id, reason });
            }
        }
        if !self.admission.pool.is_crowded() {
            return Ok(batches);
        }
        let admission = self.admission.clone();
        let foreseen =
            spawn_blocking(move || admission.foresee(&batches, BatchSource::Client).map(|()| batches));
        foreseen.await.map_err(|_| stops())?.map_err(refusal)
    }

    #[cfg(test)]
    pub(super) fn waiting_bytes(&self) -> usize {
        self.batches.waiting.lock().batches.iter().map(|waiting| waiting.bytes).sum()
    }
}

impl ClientBatches {
    /// Queues batches and schedules jobs to verify them.
    fn put(self: &Arc<Self>, batches: Vec<Batch>, sizes: &[usize], answer: AdmissionReply, room: TakenRoom) {
        let left = batches.len();
        let progress =
            SubmissionProgress { verified: vec![None; left], left, answer: Some(answer), room: Some(room) };
        let of = Arc::new(Submitted { progress: Mutex::new(progress), since: Instant::now() });
        let batches = batches.into_iter().zip(sizes).zip(0..);
        let batches: Vec<_> = batches
            .map(|((batch, bytes), place)| Unverified { batch, of: of.clone(), place, bytes: *bytes })
            .collect();
        let jobs = {
            let mut waiting = self.waiting.lock();
            waiting.batches.extend(batches);
            let jobs = left.min(self.most_jobs.saturating_sub(waiting.jobs));
            waiting.jobs += jobs;
            jobs
        };
        (0..jobs).for_each(|_| self.spawn());
    }

    fn spawn(self: &Arc<Self>) {
        // Use a weak reference, so that jobs still queued at shutdown do not keep the ledger's files open.
        let batches = Arc::downgrade(self);
        let work = move || batches.upgrade().map_or((), |batches| batches.work());
        self.verifiers.spawn(BatchSource::Client, work);
    }

    /// Verifies some batches, then schedules another job if the queue is not empty.
    fn work(self: &Arc<Self>) {
        let verified = catch_unwind(AssertUnwindSafe(|| self.verify()));
        let goes_on = {
            let mut waiting = self.waiting.lock();
            let goes_on = !waiting.batches.is_empty();
            waiting.jobs -= usize::from(!goes_on);
            goes_on
        };
        if goes_on {
            self.spawn();
        }
        // Rethrow a panic only after the job for the remaining batches is scheduled.
        verified.unwrap_or_else(|panic| resume_unwind(panic));
    }

    /// Verifies the batches that have waited longest.
    fn verify(&self) {
        let mut whole = Vec::new();
        for Unverified { batch, of, place, .. } in self.take() {
            whole.extend(of.verify(batch, place));
        }
        if !whole.is_empty() {
            // The result can be ignored: the receiving thread runs until `self` is dropped.
            let _ = self.verified.send(whole);
        }
    }

    fn take(&self) -> Vec<Unverified> {
        let mut waiting = self.waiting.lock();
        let mut piece = Vec::new();
        let mut bytes = 0;
        while let Some(next) =
            waiting.batches.pop_front_if(|next| piece.is_empty() || bytes + next.bytes <= PIECE_BYTES)
        {
            bytes += next.bytes;
            piece.push(next);
        }
        piece
    }
}

impl Submitted {
    /// Verifies the batch at index `place`, unless the reply has already been sent or the client has disconnected.
    /// Returns the whole submission once its last batch is verified.
    fn verify(&self, batch: Batch, place: usize) -> Option<VerifiedSubmission> {
        let is_over =
            |progress: &SubmissionProgress| progress.answer.as_ref().is_none_or(oneshot::Sender::is_closed);
        if is_over(&self.progress.lock()) {
            return None;
        }
        let id = batch.id;
        let verified = batch.verify();
        let mut progress = self.progress.lock();
        match verified {
            Ok(verified) => progress.verified[place] = Some(verified),
            Err(error) => {
                if let Some(answer) = progress.answer.take() {
                    let _ = answer.send(Err(invalid(id, &error)));
                }
                return None;
            }
        }
        progress.left -= 1;
        if progress.left > 0 {
            return None;
        }
        let batches = std::mem::take(&mut progress.verified).into_iter().flatten().collect();
        let answer = progress.answer.take()?;
        let took = self.since.elapsed();
        Some(VerifiedSubmission { batches, answer, took, _room: progress.room.take() })
    }
}

impl ClientAdmission {
    /// Admits a batch that this node signed itself.
    pub(crate) fn admit_own(&self, batch: Verified<Batch>) -> Result<(), AdmitError> {
        self.admission.admit(vec![batch.clone()], BatchSource::Client)?;
        self.announce(&[batch]);
        Ok(())
    }

    fn announce(&self, admitted: &[Verified<Batch>]) {
        // Broadcast first, so that peers have the batches before this node proposes them.
        self.broadcast.send(admitted);
        (self.engine.pool_changed)();
    }

    /// Admits verified submissions until the channel is closed.
    fn run(&self, checked: &Receiver<Vec<VerifiedSubmission>>) {
        while let Ok(mut group) = checked.recv() {
            let bytes = |of: &[VerifiedSubmission]| {
                of.iter().flat_map(|it| &it.batches).map(|batch| batch.encoded_len()).sum::<usize>()
            };
            let mut size = bytes(&group);
            while size < GROUP_BYTES
                && let Ok(more) = checked.try_recv()
            {
                size += bytes(&more);
                group.extend(more);
            }
            self.admit(group);
        }
    }

    /// Admits a group of submissions, even if a client has disconnected. Every batch that enters the pool must also
    /// reach the peers and be included in a block.
    fn admit(&self, group: Vec<VerifiedSubmission>) {
        let mut admitted = Vec::new();
        let mut answers = Vec::new();
        for VerifiedSubmission { batches, answer, took, _room } in group {
            self.pipeline.stage(Stage::Verify, took);
            match self.admission.admit(batches.clone(), BatchSource::Client) {
                Ok(()) => {
                    admitted.extend(batches);
                    answers.push(answer);
                }
                // Send errors are ignored, here and below: a client that has disconnected needs no reply.
                Err(error) => _ = answer.send(Err(refusal(error))),
            }
        }
        if !admitted.is_empty() {
            self.announce(&admitted);
        }
        answers.into_iter().for_each(|answer| _ = answer.send(Ok(())));
    }
}

impl BatchIntake for ClientIntake {
    fn submit(&self, batches: Vec<Batch>) -> Submission<'_> {
        Box::pin(self.admit(batches))
    }

    fn is_pending(&self, id: &BatchId) -> bool {
        self.admission.pool.contains(id)
    }

    fn pending_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        self.admission.pool.ids_with(prefix)
    }

    fn reason(&self, id: &BatchId) -> Option<String> {
        self.admission.pool.reason(id)
    }
}

fn stops() -> IntakeError {
    IntakeError::NotReady("the node is stopping".to_owned())
}

fn invalid(batch: BatchId, error: &BatchError) -> IntakeError {
    IntakeError::Invalid { batch, reason: error.to_string() }
}

fn refusal(error: AdmitError) -> IntakeError {
    match error {
        AdmitError::Full(_) => IntakeError::QueueFull,
        AdmitError::Store(error) => IntakeError::NotReady(error.to_string()),
    }
}
