//! Sends batches from this node's clients to all peers, directly or through carriers, and resends batches that stay
//! pending.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use consensus::{BatchRoute, Recipients};
use ledger::Pool;
use ledger::pool::Stamp;
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, ValidatorId, Verified, batch_list};
use parking_lot::{Mutex, RwLock};

use super::bulk::{Acknowledgement, Bulk};
use super::hop::Hop;
use crate::clock::Clock;
use crate::network::{LinkedValidator, Links, StreamKind};

/// The maximum total size of the batches in one frame, in bytes. A larger batch gets a frame of its own.
const FRAME_BYTES: usize = 1 << 20;

/// How long a batch must be pending before it is resent, in milliseconds. Also the interval between resends.
const REPEAT_MS: u64 = 2_000;
/// Maximum number of batches per resend. A single batch is enough to tell a peer that a new block is needed.
const REPEATED: usize = 100;
/// The size of a resend, unless one batch is larger. Every holder sends it to every peer, ahead of new small batches.
const REPEATED_BYTES: usize = 128 << 10;

pub(crate) struct Broadcast {
    links: Links,
    pool: Arc<Pool>,
    /// When pending batches were last resent.
    repeated_ms: Mutex<u64>,
    /// `None` unless the network relays.
    route: RwLock<Option<BatchRoute>>,
    pub(crate) bulk: Bulk,
}

impl Broadcast {
    pub(crate) fn new(links: Links, pool: Arc<Pool>, clock: Clock) -> Self {
        let bulk = Bulk::new(links.clone(), pool.clone(), clock);
        Self { links, pool, repeated_ms: Mutex::default(), route: RwLock::default(), bulk }
    }

    pub(super) fn has_peers(&self) -> bool {
        self.links.has_peers()
    }

    pub(super) fn name_of(&self, peer: NetKey) -> String {
        self.links.name(&peer)
    }

    pub(crate) fn set_route(&self, route: Option<BatchRoute>) {
        *self.route.write() = route;
    }

    /// Sends admitted batches to all connected peers. A peer that is disconnected catches up later: it requests the
    /// batches when a block refers to them, or receives them through [`Self::repeat`].
    pub(crate) fn send(&self, batches: &[Verified<Batch>]) {
        if !self.links.has_peers() {
            return;
        }
        let ways = self.ways();
        for frame in frames(batches.iter().map(|batch| &**batch)) {
            let mut marked = None;
            for (to, hop) in &ways {
                let frame = hop.map_or(&frame, |hop| marked.get_or_insert_with(|| hop.mark(&frame)));
                self.links.put(*to, StreamKind::Batches, frame);
            }
        }
    }

    /// Sends bulk that was admitted with this node's next stamps.
    pub(super) fn send_bulk(&self, batches: &[Verified<Batch>]) {
        let ways = LazyCell::new(|| self.ways());
        for list in lists(batches.iter().map(|batch| &**batch), FRAME_BYTES) {
            let count = list.len();
            self.bulk.send((self.bulk.take_stamps(count), count, &batch_list::encode(list)), &ways, None);
        }
    }

    /// Who gets the batches of this node's clients.
    fn ways(&self) -> Vec<(Recipients, Option<Hop>)> {
        let Some(BatchRoute { cluster, carriers }) = self.route.read().clone() else {
            return vec![(Recipients::Others, None)];
        };
        let through = |carrier: ValidatorId| match self.links.reaches(carrier) {
            true => (Recipients::One(carrier), Some(Hop::ToCarrier)),
            false => (Recipients::Cluster(carrier.cluster), None),
        };
        std::iter::once((Recipients::Cluster(cluster), None))
            .chain(carriers.into_iter().map(through))
            .collect()
    }

    /// Like [`Self::pass_on`] for a whole parcel: its first stamp, its number of batches and its list.
    pub(super) fn pass_on_bulk(&self, parcel: (Stamp, usize, &Bytes), acknowledgement: Arc<Acknowledgement>) {
        let Some(cluster) = self.route.read().as_ref().map(|route| route.cluster) else { return };
        self.bulk.send(
            parcel,
            &[(Recipients::Cluster(cluster), Some(Hop::FromCarrier))],
            Some(acknowledgement),
        );
    }

    /// Passes another cluster's batches on to this node's own. They are not verified yet: if they waited for that, the
    /// proposal that names them would overtake them.
    pub(super) fn pass_on(&self, batches: Vec<&Batch>) {
        let Some(cluster) = self.route.read().as_ref().map(|route| route.cluster) else { return };
        for frame in frames(batches.into_iter()) {
            self.links.put(Recipients::Cluster(cluster), StreamKind::Batches, &Hop::FromCarrier.mark(&frame));
        }
    }

    /// Call it when this node gives up on a leader. If that leader hangs, it has carried nothing, so its cluster sees
    /// no work and would not give up on it before the next resend. One batch starts the timers there.
    pub(crate) fn bypass(&self, leader: ValidatorId) {
        let is_carrier = self.route.read().as_ref().is_some_and(|route| route.carriers.contains(&leader));
        if is_carrier && self.links.reaches(leader) {
            self.resend(|peer| peer.place.cluster == leader.cluster, 1);
        }
    }

    /// Resends long-pending batches to all peers, including batches that came from a peer. Otherwise a peer that lost
    /// them would see no pending work, and would never vote to replace an idle leader. Does nothing unless a resend is
    /// due.
    pub(crate) fn repeat(&self, now_ms: u64) {
        let is_old = |since_ms: u64| since_ms.saturating_add(REPEAT_MS) <= now_ms;
        let mut repeated_ms = self.repeated_ms.lock();
        if !self.links.has_peers()
            || !is_old(*repeated_ms)
            || !self.pool.resend_since_ms().is_some_and(is_old)
        {
            return;
        }
        *repeated_ms = now_ms;
        // A link that is too slow for the earlier batches would only get slower.
        self.resend(|peer| !self.links.is_sending(&peer.key, StreamKind::Batches), REPEATED);
    }

    /// Sends each peer one frame of the pending batches that it may lack.
    fn resend(&self, to: impl Fn(&LinkedValidator) -> bool, limit: usize) {
        let pending = self.pool.resends(limit);
        let mut encoded: BTreeMap<Vec<bool>, Option<Bytes>> = BTreeMap::new();
        for peer in self.links.validators().into_iter().filter(to) {
            let linked_ms = self.bulk.linked_ms(peer.up_for);
            let choice = pending.iter().map(|resend| resend.is_owed(linked_ms)).collect();
            let frame = encoded.entry(choice).or_insert_with(|| {
                let owed = pending.iter().filter(|it| it.is_owed(linked_ms)).take(limit);
                lists(owed.map(|it| &**it.batch), REPEATED_BYTES).next().map(batch_list::encode)
            });
            frame.iter().for_each(|frame| self.links.put_to(&peer.key, StreamKind::Batches, frame));
        }
    }

    /// Sends the oldest pending batches to all peers.
    pub(crate) fn send_pending(&self) {
        let pending = self.pool.to_resend(REPEATED);
        for frame in frames(pending.iter().map(|batch| &***batch)).take(1) {
            self.links.put(Recipients::Others, StreamKind::Batches, &frame);
        }
    }
}

fn frames<'a>(batches: impl Iterator<Item = &'a Batch>) -> impl Iterator<Item = Bytes> {
    lists(batches, FRAME_BYTES).map(batch_list::encode)
}

/// Splits batches into the lists of frames, in order.
fn lists<'a>(
    batches: impl Iterator<Item = &'a Batch>,
    most_bytes: usize,
) -> impl Iterator<Item = Vec<&'a Batch>> {
    let mut batches = batches.peekable();
    std::iter::from_fn(move || {
        let mut frame = vec![batches.next()?];
        let mut bytes = frame[0].encoded_len();
        while frame.len() < BATCHES_PER_LIST
            && let Some(batch) = batches.next_if(|batch| bytes + batch.encoded_len() <= most_bytes)
        {
            bytes += batch.encoded_len();
            frame.push(batch);
        }
        Some(frame)
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use std::sync::Arc;

    use ledger::{BatchSource, Pool};
    use ledger_types::{Batch, BatchId, Verified, batch_list};

    use super::{Broadcast, FRAME_BYTES, REPEAT_MS, frames};
    use crate::clock::Clock;
    use crate::network::{Links, StreamKind};
    use crate::testing::{batch, large_batch, ledger, network, validator};

    fn ids<'a>(batches: impl IntoIterator<Item = &'a Verified<Batch>>) -> Vec<BatchId> {
        batches.into_iter().map(|batch| batch.id).collect()
    }

    #[test]
    fn frames_hold_all_batches_in_order_and_respect_the_size_limit() {
        let batches: Vec<_> = (0..5).map(|number| large_batch(number, 60)).chain([batch(9)]).collect();
        let each = batches[0].encoded_len();
        assert!(each < FRAME_BYTES && 2 * each > FRAME_BYTES / 2, "{each} bytes");
        let frames: Vec<_> = frames(batches.iter().map(|batch| &**batch)).collect();
        assert!(frames.len() > 1 && frames.iter().all(|frame| frame.len() <= FRAME_BYTES));
        let read: Vec<BatchId> = frames
            .into_iter()
            .flat_map(|frame| batch_list::decode(frame).unwrap())
            .map(|batch| batch.id)
            .collect();
        assert_eq!(read, ids(&batches));
        assert!(super::frames(std::iter::empty()).next().is_none());
    }

    #[test]
    fn long_pending_batches_are_resent_at_intervals() {
        let directory = tempfile::tempdir().unwrap();
        let ledger = ledger(directory.path(), &network(4));
        let pool = Arc::new(Pool::new());
        let links = Links::to([validator(2)]);
        let broadcast = Broadcast::new(links.clone(), pool.clone(), Clock::start());
        let from_a_peer = vec![batch(1)];
        pool.admit(from_a_peer, BatchSource::Peer, &ledger.reader(), 1_000).unwrap();
        let waiting = |now_ms| {
            broadcast.repeat(now_ms);
            links.waiting(validator(2), StreamKind::Batches)
        };
        let send = || links.drain(&links.validators()[0].key, StreamKind::Batches);
        assert_eq!(waiting(1_000 + REPEAT_MS - 1), 0, "the batch should not be resent yet");
        assert_eq!(waiting(1_000 + REPEAT_MS), 1);
        assert_eq!(waiting(1_000 + 2 * REPEAT_MS), 1, "no resend should queue behind the last one");
        send();
        assert_eq!(waiting(1_000 + 3 * REPEAT_MS - 1), 0, "the next resend should not be due yet");
        assert_eq!(waiting(1_000 + 3 * REPEAT_MS), 1);
        send();
        pool.remove(&[batch(1).id]);
        assert_eq!(waiting(1_000 + 9 * REPEAT_MS), 0, "nothing should be resent once the pool is empty");
    }

    #[test]
    fn a_resend_is_one_frame_of_the_oldest_batches() {
        let directory = tempfile::tempdir().unwrap();
        let ledger = ledger(directory.path(), &network(4));
        let pool = Arc::new(Pool::new());
        let links = Links::to([validator(2)]);
        let broadcast = Broadcast::new(links.clone(), pool.clone(), Clock::start());
        let given: Vec<_> = (0..14).map(|number| large_batch(number, 90)).collect();
        assert!(given.iter().map(|batch| batch.encoded_len()).sum::<usize>() > 4 * FRAME_BYTES);
        pool.admit(given, BatchSource::Client, &ledger.reader(), 0).unwrap();
        broadcast.repeat(REPEAT_MS);
        assert_eq!(links.waiting(validator(2), StreamKind::Batches), 1);
    }
}
