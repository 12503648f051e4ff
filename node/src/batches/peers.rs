//! Receives batches from peers and queues them, within a per-peer quota, until a low-priority thread has
//! verified their signatures.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use bytes::Bytes;
use ledger::BatchSource;
use ledger::pool::{BulkSender, Stamp};
use ledger::store::StoreError;
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, BatchId, batch_list};
use tokio::task::spawn_blocking;

use super::admission::Admission;
use super::arriving::{Arrival, Begun, Delivery, VerifiedBatch};
use super::broadcast::Broadcast;
use super::hooks::EngineHooks;
use super::hop::{BulkNote, Hop, Parcel, Side};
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
    /// Bulk has quotas of its own, so that small batches do not wait for its verification.
    bulk_quotas: PeerQuotas,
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

/// A frame of batches, from either stream.
struct Incoming {
    from: NetKey,
    side: Option<Side>,
    hop: Option<Hop>,
    /// A parcel's first stamp, as the peer knows it.
    first: Option<Stamp>,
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
            let (admission, broadcast, engine) = (admission.clone(), broadcast.clone(), engine.clone());
            move || admit_all(&checked, &admission, &broadcast, &engine)
        };
        let thread = Joined::spawn("admit", move |reason| fail(reason), admit)?;
        let [quotas, bulk_quotas] = [(); 2].map(|()| PeerQuotas::new(ARRIVING_FRAMES, ARRIVING_BYTES));
        let batches = Queue::new(verifiers, PeerBatches { admission, broadcast, engine, verified });
        Ok(Self { quotas, bulk_quotas, batches, _admission: thread })
    }

    /// Accepts a frame of batches, which are verified later. If a signature turns out to be invalid, the sender's next
    /// frame is refused. `side` is `None` if the sender cannot be a carrier or ask for one.
    ///
    /// # Errors
    /// If the frame violates the protocol.
    pub(crate) async fn take(&self, from: NetKey, side: Option<Side>, frame: Bytes) -> Result<(), String> {
        if let Some(note) =
            BulkNote::decode(&frame).map_err(|error| format!("invalid note on bulk: {error}"))?
        {
            let PeerBatches { broadcast, engine, .. } = &self.batches.to;
            if broadcast.bulk.take(from, note) {
                (engine.pool_changed)();
            }
            return Ok(());
        }
        let (hop, list) = Hop::read(frame);
        self.receive(&self.quotas, Incoming { from, side, hop, first: None, list }).await
    }

    /// The same for a frame on the stream for bulk.
    pub(crate) async fn take_bulk(
        &self,
        from: NetKey,
        side: Option<Side>,
        frame: Bytes,
    ) -> Result<(), String> {
        let Parcel { hop, first, list } =
            Parcel::decode(&frame).map_err(|error| format!("invalid parcel: {error}"))?;
        self.receive(&self.bulk_quotas, Incoming { from, side, hop, first: Some(first), list }).await
    }

    async fn receive(&self, quotas: &PeerQuotas, frame: Incoming) -> Result<(), String> {
        let quota = quotas.of(frame.from);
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
        let PeerBatches { admission, broadcast, .. } = &self.to;
        let Incoming { from, side, hop, first, list } = frame;
        let is_carried = (hop, side) == (Some(Hop::FromCarrier), Some(Side::Near));
        let is_distrusted = is_carried && admission.arriving.distrusts(from);
        if is_distrusted && first.is_none() {
            return Ok(());
        }
        let mut batches = decode(list.clone())?;
        let count = batches.len();
        let acknowledgement =
            first.map(|first| broadcast.bulk.acknowledgement(from, first.after(count.saturating_sub(1))));
        let lack = || acknowledgement.iter().for_each(|it| it.lack());
        if is_distrusted {
            lack();
            return Ok(());
        }
        // Only a carrier may name another sender.
        let first =
            first.map(|it| if is_carried { it } else { Stamp { sender: BulkSender::Peer(from), ..it } });
        let stamps =
            batches.iter().zip(0..).filter_map(|(batch, index)| Some((batch.id, first?.after(index))));
        let stamps: HashMap<BatchId, Stamp> = stamps.collect();
        self.to.keep_unknown(&mut batches, &stamps);
        // Check for room before verifying signatures, so that a peer's batches cost almost nothing while the pool is
        // full.
        if admission.pool.is_crowded() {
            // If a proposal names a batch that is dropped here, it is fetched from the proposer.
            let foresee = |batch: &Batch| admission.foresee(std::slice::from_ref(batch), BatchSource::Peer);
            batches.retain(|batch| foresee(batch).inspect_err(|_| lack()).is_ok());
        }
        admission.signatures.follow_head().unwrap_or_else(|error| unreadable(&error));
        if (hop, side) == (Some(Hop::ToCarrier), Some(Side::Far)) {
            let new = admission.arriving.first_copies(&batches);
            match first.zip(acknowledgement.clone()) {
                None => broadcast.pass_on(new),
                Some(_) if new.is_empty() => {}
                Some((first, acknowledgement)) => {
                    broadcast.pass_on_bulk((first, count, &list), acknowledgement);
                }
            }
        }
        let carrier = is_carried.then(|| broadcast.name_of(from));
        let delivery = Delivery { _permit: permit, carrier, stamps, acknowledgement };
        self.put(admission.arriving.hold(from, batches, &Arc::new(delivery)));
        Ok(())
    }
}

impl PeerBatches {
    /// Keeps the batches that are neither in the pool nor already committed or rejected. Leaves out those that this node
    /// would refuse from a client for their signer. That is no offence: released nodes pass them on.
    fn keep_unknown(&self, batches: &mut Vec<Batch>, stamps: &HashMap<BatchId, Stamp>) {
        let Self { admission, broadcast, engine, .. } = self;
        let mut has_changed = false;
        batches.retain(|batch| {
            if admission.pool.contains(&batch.id) {
                has_changed |=
                    admission.pool.meet(&batch.id, stamps.get(&batch.id).copied(), broadcast.bulk.now_ms());
                return false;
            }
            let is_wanted =
                || Ok(!admission.is_decided(&batch.id)? && admission.governors.refusal(batch)?.is_none());
            is_wanted().inspect_err(unreadable).unwrap_or(false)
        });
        if has_changed {
            (engine.pool_changed)();
        }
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
fn admit_all(
    checked: &Receiver<Vec<VerifiedBatch>>,
    admission: &Admission,
    broadcast: &Broadcast,
    engine: &EngineHooks,
) {
    while let Ok(first) = checked.recv() {
        let group: Vec<Vec<VerifiedBatch>> = std::iter::once(first).chain(checked.try_iter()).collect();
        // A batch may have been rejected while it was queued. The pool itself skips those that were committed.
        let is_wanted = |it: &&VerifiedBatch| {
            !admission.is_just_rejected(&it.batch.id).inspect_err(unreadable).unwrap_or(true)
        };
        let wanted = group.iter().flatten().filter(is_wanted).map(|it| (it.batch.clone(), it.stamp()));
        let wanted = Vec::from_iter(wanted);
        // After an error, some of them may be in the pool.
        if admission.admit_fitting_stamped(&wanted).inspect_err(unreadable).unwrap_or(true) {
            (engine.pool_changed)();
        }
        for (id, acknowledgement) in
            group.iter().flatten().filter_map(|it| Some((it.batch.id, it.acknowledgement()?)))
        {
            if !admission.pool.contains(&id) {
                acknowledgement.lack();
            }
            broadcast.bulk.watch_holds();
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
