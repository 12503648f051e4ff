//! Sends bulk in parcels, collects their acknowledgements, and releases the bulk once the validators have it.
//!
//! A proposal names its batches by their ids, so it is small and overtakes them on a slow link. Voters would then
//! request the batches again, views would time out, and every node that has them would resend them. So large lists are
//! spread first, and proposed afterwards.
//!
//! These rules change no block and no vote, so they apply on every protocol. This module does the I/O, `holds.rs` and
//! `parcels.rs` in `ledger/src/pool` decide, and SPEC 3.18 has the frames.
//!
//! # Terms
//!
//! *Bulk* is a posted list of 32 KiB or more. So is a list that follows its signer's bulk at that node, while any of
//! that is held or a large list is pending. Governance is never held. The *sender* is the node whose client posted the
//! bulk. It gives the batches rising numbers, and sender and number are a batch's *stamp*. A *parcel* is a frame of
//! bulk, of about 1 MiB at most.
//!
//! A *held* batch is in the pool, but no candidate for a block. It arms no timer and is not resent, and batches that
//! depend on it wait. Bulk is *spread* when it is in the pools of two thirds of the linked validators.
//!
//! # The way of a parcel
//!
//! 1. The sender admits and holds the batches, and sends the parcel on the stream for bulk. Small batches and votes
//!    overtake it.
//! 2. Each peer verifies, admits and holds them, and *acknowledges* the parcel. If it has no room, it says so, since
//!    waiting would not help.
//! 3. The sender waits for all peers, but only for a limited time once the parcel is spread.
//! 4. The sender tells all peers up to which number its bulk is *released*. Everywhere, the batches become candidates
//!    in the order of their numbers.
//!
//! Each release makes a block, and on busy cores many small blocks take the time that verification needs. So while a
//! sender has several parcels under way and one has waited 100 ms, it releases only at every quarter second of its
//! clock. Senders whose clocks agree then share blocks.
//!
//! Where the network relays (SPEC 3.17), a *carrier* passes the parcel on to its cluster. It waits for the cluster by
//! the same rule, and then acknowledges for all of it.
//!
//! A peer of version 0.2.0 refuses the stream. It gets the batches with the small ones and counts as having them. When
//! it leads, it proposes them at once, and voters that lack them request them.
//!
//! # Resends and answers
//!
//! A slow link should carry each byte once. So for 10 s, spread bulk is resent only over links that are newer than it.
//! Other nodes than its sender count that time from the last commit. No resend queues behind earlier small batches, and
//! no answer with entries or blocks queues behind an equal one.
//!
//! For the same reason, a node that catches up does not ask the next peer while a run is arriving. It waits twice as
//! long as its last run took: at least 5 s, and at most 60 s.
//!
//! # Invariants
//!
//! - **L1** A hold affects only when a batch is proposed, never a vote.
//! - **L2** No acknowledgement cancels a first transmission or an answer. A peer that acknowledges what it lacks must
//!   request it.
//! - **L3** Every hold ends, and keeps the order of what a signer posts to one node. One faulty peer at most doubles
//!   the wait. But a faulty carrier whose cluster is more than a third of the network can use up the whole 2 minutes
//!   that a hold may last.
//! - **L4** Held batches count against the pool's budget. Acknowledgements and releases take no memory of their own,
//!   and a node waits for at most 4,096 parcels of a sender.
//!
//! One node's bulk travels in one line, so a large list waits for the bulk that other clients have posted there before.
//! What a link cannot carry within the 2 minutes is proposed all the same, and crosses more than once.
//!
//! The simulator checks L1 to L4, and `tests/it/faults/slow_links` counts the bytes of real nodes behind slow links.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use bytes::Bytes;
use consensus::Recipients;
use ledger::Pool;
use ledger::pool::{Addressees, BulkSender, Parcels, Stamp};
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::hooks::EngineHooks;
use super::hop::{BulkNote, Hop, Parcel};
use crate::clock::{Clock, wall_ms};
use crate::network::{LinkedValidator, Links, StreamKind};

/// How often the links of bulk that is under way are looked at, in milliseconds.
const LOOK_MS: u64 = 200;
/// Once the peers lag this far behind, bulk is released only on a beat of the clock, which all senders share. Each
/// release makes a block, and many small blocks would take the cores that the peers need to catch up.
const LAG_MS: u64 = 100;
const BEAT_MS: u64 = 250;

pub(crate) struct Bulk {
    links: Links,
    pool: Arc<Pool>,
    clock: Clock,
    /// The number of this node's next batch. Only the thread that admits clients' batches uses it.
    next: AtomicU64,
    /// A carrier keeps its own acknowledgement here until its cluster has the parcel.
    parcels: Mutex<Parcels<Option<Arc<Acknowledgement>>>>,
    changed: Notify,
}

/// Tells a peer, when it is dropped, that this node has dealt with a parcel.
pub(super) struct Acknowledgement {
    links: Links,
    to: NetKey,
    last: Stamp,
    has_all: AtomicBool,
}

impl Acknowledgement {
    /// Notes that a batch was dropped here, or has not reached the carrier's cluster. Then it must be resent.
    pub(super) fn lack(&self) {
        self.has_all.store(false, Relaxed);
    }
}

impl Drop for Acknowledgement {
    fn drop(&mut self) {
        let note = BulkNote::Acknowledgement { last: self.last, has_all: self.has_all.load(Relaxed) };
        self.links.put_to(&self.to, StreamKind::Batches, &note.encode());
    }
}

impl Bulk {
    pub(super) fn new(links: Links, pool: Arc<Pool>, clock: Clock) -> Self {
        // Beginning with the time, the first release after a restart also covers what the last process sent.
        let next = AtomicU64::new((wall_ms() << 16).max(1));
        Self { links, pool, clock, next, parcels: Mutex::default(), changed: Notify::new() }
    }

    /// The stamp of this node's next batch of bulk.
    pub(super) fn next_stamp(&self) -> Stamp {
        Stamp { sender: BulkSender::Own, number: self.next.load(Relaxed) }
    }

    /// Takes the next `count` stamps, and returns the first.
    pub(super) fn take_stamps(&self, count: usize) -> Stamp {
        Stamp { sender: BulkSender::Own, number: self.next.fetch_add(count as u64, Relaxed) }
    }

    /// Sends a list of `count` batches, and begins to wait for it. A peer without the stream for bulk gets an ordinary
    /// frame, and is not waited for.
    pub(super) fn send(
        &self,
        (first, count, list): (Stamp, usize, &Bytes),
        ways: &[(Recipients, Option<Hop>)],
        acknowledgement: Option<Arc<Acknowledgement>>,
    ) {
        let linked = self.links.validators();
        let mut addressees = Addressees { others: 1, ..Addressees::default() };
        let mut frames = Vec::new();
        let mut encoded: [[Option<Bytes>; 2]; 3] = Default::default();
        for (to, hop) in ways {
            for LinkedValidator { key, place, takes_bulk, .. } in
                linked.iter().filter(|it| to.contains(it.place))
            {
                let stands_for = match hop {
                    Some(Hop::ToCarrier) => {
                        linked.iter().filter(|it| it.place.cluster == place.cluster).count()
                    }
                    _ => 1,
                };
                match takes_bulk {
                    true => _ = addressees.awaited.insert(*key, stands_for),
                    false => addressees.others += stands_for,
                }
                let encode = || match takes_bulk {
                    true => Parcel { hop: *hop, first, list: list.clone() }.encode(),
                    false => hop.map_or_else(|| list.clone(), |hop| hop.mark(list)),
                };
                let frame = &mut encoded[hop.map_or(0, |hop| hop as usize)][usize::from(*takes_bulk)];
                let way = if *takes_bulk { StreamKind::Bulk } else { StreamKind::Batches };
                frames.push((key, way, frame.get_or_insert_with(encode).clone()));
            }
        }
        // The wait must begin before the first acknowledgement can come.
        let last = first.after(count.saturating_sub(1));
        self.parcels.lock().send(last, addressees, acknowledgement, self.now_ms());
        frames.into_iter().for_each(|(key, way, frame)| self.links.put_to(key, way, &frame));
        self.changed.notify_one();
    }

    /// `last` is the stamp as the peer knows it.
    pub(super) fn acknowledgement(&self, to: NetKey, last: Stamp) -> Arc<Acknowledgement> {
        Arc::new(Acknowledgement { links: self.links.clone(), to, last, has_all: AtomicBool::new(true) })
    }

    /// Takes a peer's note. Returns whether the pool has new candidates.
    pub(super) fn take(&self, from: NetKey, note: BulkNote) -> bool {
        match note {
            BulkNote::Acknowledgement { last, has_all } => {
                self.parcels.lock().answer(from, last, has_all, self.now_ms());
                self.changed.notify_one();
                false
            }
            BulkNote::Release(release) => self.pool.release(BulkSender::Peer(from), release, self.now_ms()),
        }
    }

    /// Call it when a peer's bulk has entered the pool.
    pub(super) fn watch_holds(&self) {
        self.changed.notify_one();
    }

    /// Ends waits and holds when they are due. It sleeps while there are none.
    pub(crate) async fn run(&self, engine: EngineHooks) {
        let mut look_ms = 0;
        loop {
            if self.is_lagging() {
                sleep(Duration::from_millis(BEAT_MS - wall_ms() % BEAT_MS)).await;
            }
            let mut has_changed = self.end_waits();
            let now_ms = self.now_ms();
            if look_ms <= now_ms {
                look_ms = now_ms + LOOK_MS;
                has_changed |=
                    self.pool.end_stale_holds(|peer, since_ms| self.is_linked(peer, since_ms), now_ms);
            }
            if has_changed {
                (engine.pool_changed)();
            }
            let due_ms = self.parcels.lock().due_ms();
            if due_ms.is_none() && !self.pool.has_holds() {
                self.changed.notified().await;
                continue;
            }
            let wait_ms = due_ms.unwrap_or(look_ms).min(look_ms).saturating_sub(now_ms);
            let _ = timeout(Duration::from_millis(wait_ms), self.changed.notified()).await;
        }
    }

    /// Returns whether the pool has new candidates.
    pub(super) fn end_waits(&self) -> bool {
        let now_ms = self.now_ms();
        let mut done = self.parcels.lock().take_done(|peer, since_ms| self.is_linked(peer, since_ms), now_ms);
        let lacking = done.iter().filter(|(_, release, _)| !release.is_spread);
        lacking.filter_map(|(.., kept)| kept.as_deref()).for_each(Acknowledgement::lack);
        // Dropping a carried parcel acknowledges it.
        done.retain(|(sender, ..)| *sender == BulkSender::Own);
        let runs = done.chunk_by(|(_, one, _), (_, next, _)| one.is_spread == next.is_spread);
        runs.filter_map(<[_]>::last).fold(false, |has_changed, (_, release, _)| {
            // The peers come first: once the hold ends here, the signer's next batch may go as a small one.
            let note = BulkNote::Release(*release).encode();
            let told = self.links.validators().into_iter().filter(|peer| peer.takes_bulk);
            told.for_each(|peer| self.links.put_to(&peer.key, StreamKind::Batches, &note));
            self.pool.release(BulkSender::Own, *release, now_ms) | has_changed
        })
    }

    /// A single parcel has no other to share a block with.
    fn is_lagging(&self) -> bool {
        let parcels = self.parcels.lock();
        parcels.count() > 1 && parcels.lag_ms(self.now_ms()) >= LAG_MS
    }

    fn is_linked(&self, peer: &NetKey, since_ms: u64) -> bool {
        self.links.up_for(peer).is_some_and(|up_for| self.linked_ms(up_for) <= since_ms)
    }

    /// When a link came up, on the pool's clock. It is rounded down, like the times that it is compared with.
    pub(super) fn linked_ms(&self, up_for: Duration) -> u64 {
        self.now_ms().saturating_sub(u64::try_from(up_for.as_millis()).unwrap_or(u64::MAX).saturating_add(1))
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.clock.now().monotonic_ms
    }
}
