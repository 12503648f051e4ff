//! Receives batches from peers and queues them, within a per-peer quota, until a low-priority thread has
//! verified their signatures.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use bytes::Bytes;
use ledger::BatchSource;
use ledger::outbox::{Acknowledgement, FrameHead};
use ledger::pool::KnownChain as _;
use ledger::store::StoreError;
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, batch_list};
use tokio::task::spawn_blocking;

use super::admission::Admission;
use super::arriving::{Arrival, Begun, Delivery, VerifiedBatch};
use super::broadcast::Broadcast;
use super::hooks::EngineHooks;
use super::queue::{Queue, Verify};
use super::verifiers::Verifiers;
use crate::quota::{PeerQuotas, Permit};
use crate::thread::Joined;

/// Per-peer limits on the number and total size of unverified frames.
pub(super) const ARRIVING_FRAMES: usize = 512;
const ARRIVING_BYTES: usize = 2 << 20;
/// Frames larger than this are decoded on a blocking thread.
pub(super) const SMALL_FRAME_BYTES: usize = 32 << 10;

pub(crate) struct PeerIntake {
    quotas: PeerQuotas,
    batches: Arc<Queue<PeerBatches>>,
    // This field must be declared after `batches`, so that `batches` is dropped first. Dropping this field joins the
    // admission thread, and that thread exits only once `batches` is gone.
    _admission: Joined,
}

struct PeerBatches {
    admission: Arc<Admission>,
    broadcast: Arc<Broadcast>,
    engine: EngineHooks,
    // Must be dropped last: dropping it ends the admission thread, after which shutdown closes the ledger's files.
    verified: Sender<Vec<VerifiedBatch>>,
}

/// A whole list of batches from a peer's outbox.
struct Incoming {
    from: NetKey,
    height: u64,
    list: Bytes,
}

impl PeerIntake {
    /// Starts the admission thread.
    pub(crate) fn start(
        verifiers: Arc<Verifiers>,
        admission: Arc<Admission>,
        broadcast: Arc<Broadcast>,
        engine: EngineHooks,
    ) -> std::io::Result<Self> {
        let (verified, checked) = channel();
        let fail = engine.fail.clone();
        let admit = {
            let (admission, engine) = (admission.clone(), engine.clone());
            move || admit_all(&checked, &admission, &engine)
        };
        let thread = Joined::spawn("admit", move |reason| fail(reason), admit)?;
        let quotas = PeerQuotas::new(ARRIVING_FRAMES, ARRIVING_BYTES);
        let batches = Queue::new(verifiers, PeerBatches { admission, broadcast, engine, verified });
        Ok(Self { quotas, batches, _admission: thread })
    }

    /// Takes a frame of the stream for acknowledgements. Any other frame is ignored, and is no offence: a peer that still
    /// links with an outdated node passes that node's batches on here.
    pub(crate) fn take_acknowledgement(&self, from: NetKey, frame: &Bytes) {
        let PeerBatches { broadcast, engine, .. } = &self.batches.to;
        if let Some(acknowledgement) = Acknowledgement::decode(frame) {
            broadcast.turn(engine, |outbox, now_ms| outbox.acknowledge(&from, acknowledgement, now_ms));
        }
    }

    /// Takes a frame of a peer's outbox, whose batches are verified later. If a signature turns out to be invalid, the
    /// sender's next frame is refused.
    ///
    /// # Errors
    /// If the frame violates the protocol.
    pub(crate) async fn take_from_outbox(&self, from: NetKey, frame: Bytes) -> Result<(), String> {
        let PeerBatches { broadcast, engine, .. } = &self.batches.to;
        let (head, body) =
            FrameHead::decode(&frame).map_err(|error| format!("invalid frame of batches: {error}"))?;
        let list = match broadcast
            .turn(engine, |outbox, now_ms| outbox.receive(from, head, body, now_ms))
            .as_deref()
        {
            None => return Ok(()),
            Some([whole]) => whole.clone(),
            Some(pieces) => pieces.concat().into(),
        };
        self.receive(Incoming { from, height: head.height, list }).await
    }

    /// Drops a frame's batches, but keeps the windows open: its sender may become a validator again on the same link.
    pub(crate) fn discard(&self, from: NetKey, frame: &Bytes) {
        let PeerBatches { broadcast, engine, .. } = &self.batches.to;
        if let Ok((head, body)) = FrameHead::decode(frame) {
            broadcast.turn(engine, |outbox, now_ms| outbox.receive(from, head, body, now_ms));
        }
    }

    async fn receive(&self, frame: Incoming) -> Result<(), String> {
        let quota = self.quotas.of(frame.from);
        if let Some(offence) = self.batches.to.admission.arriving.offence(frame.from) {
            return Err(offence);
        }
        let Some(permit) = quota.acquire(frame.list.len()).await else { return Ok(()) };
        let batches = self.batches.clone();
        let is_small = frame.list.len() <= SMALL_FRAME_BYTES;
        let hold = move || batches.hold(frame, permit);
        match is_small {
            true => hold(),
            // If the task is cancelled, the runtime is stopping, so the batches could not be verified anyway.
            false => spawn_blocking(hold).await.unwrap_or(Ok(())),
        }
    }
}

impl Queue<PeerBatches> {
    /// Queues a frame's new batches, if the pool has room, and schedules their verification. Both steps happen in one
    /// synchronous call. Otherwise the task could be cancelled between the two steps when the link closes, and the
    /// batches would stay queued forever.
    fn hold(self: &Arc<Self>, frame: Incoming, permit: Permit) -> Result<(), String> {
        let admission = &self.to.admission;
        let Incoming { from, height, list } = frame;
        let mut batches = decode(list)?;
        batches.retain(|batch| self.to.is_wanted(batch, height).inspect_err(unreadable).unwrap_or(false));
        // Check for room before verifying signatures, so that a peer's batches cost almost nothing while the pool is
        // full.
        if admission.pool.is_crowded() {
            // If a proposal names a batch that is dropped here, it is fetched from the proposer.
            let foresee = |batch: &Batch| admission.foresee(std::slice::from_ref(batch), BatchSource::Peer);
            batches.retain(|batch| foresee(batch).is_ok());
        }
        admission.signatures.follow_head().unwrap_or_else(|error| unreadable(&error));
        let delivery = Delivery { _permit: permit, height };
        self.put(admission.arriving.hold(from, batches, &Arc::new(delivery)));
        Ok(())
    }
}

impl PeerBatches {
    /// Whether a batch is neither in the pool nor decided, and this node would not refuse it from a client for its signer.
    /// That is no offence: the sender may be at another height.
    fn is_wanted(&self, batch: &Batch, height: u64) -> Result<bool, StoreError> {
        let admission = &self.admission;
        Ok(!admission.pool.contains(&batch.id)
            && !admission.is_late_copy(&batch.id, height)?
            && !admission.is_closed(batch)?
            && admission.governors.refusal(batch)?.is_none())
    }
}

impl Verify for PeerBatches {
    const SOURCE: BatchSource = BatchSource::Peer;
    type Item = Arrival;

    /// Verifies the batches that no other thread has claimed.
    fn verify(&self, piece: Vec<Arrival>) {
        let begun = piece.into_iter().filter_map(|arrival| self.admission.arriving.begin(arrival));
        let checked = Begun::verify(begun.collect(), &self.admission.signatures);
        if !checked.is_empty() {
            // The result can be ignored: the receiving thread runs until `self` is dropped.
            let _ = self.verified.send(checked);
        }
    }
}

/// Adds verified batches to the pool until the channel is closed.
fn admit_all(checked: &Receiver<Vec<VerifiedBatch>>, admission: &Admission, engine: &EngineHooks) {
    while let Ok(first) = checked.recv() {
        let group: Vec<Vec<VerifiedBatch>> = std::iter::once(first).chain(checked.try_iter()).collect();
        // After an error, some of them may be in the pool.
        if admission.admit_verified(group.iter().flatten()).inspect_err(unreadable).unwrap_or(true) {
            (engine.pool_changed)();
        }
    }
}

fn decode(list: Bytes) -> Result<Vec<Batch>, String> {
    let batches = batch_list::decode(list).map_err(|error| format!("invalid batch list: {error}"))?;
    if batches.len() > BATCHES_PER_LIST {
        return Err(format!("a frame has {} batches, which exceeds the limit", batches.len()));
    }
    Ok(batches)
}

fn unreadable(error: &StoreError) {
    tracing::error!(%error, "dropped a peer's batches: the ledger cannot be read");
}
