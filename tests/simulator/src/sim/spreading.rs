//! How a node sends and receives batches over limited links. It does what `node/src/batches` does, with the real rules
//! of [`ledger::pool`].

use std::rc::Rc;

use consensus::{BatchRoute, Core, Recipients};
use ledger::BatchSource;
use ledger::pool::{Addressees, BulkRelease, BulkSender, Parcels, Resend, Stamp};
use ledger_types::topology::NetKey;
use ledger_types::{ValidatorId, Verified};

use super::batches;
use super::common::Common;
use super::limits::Manner;
use super::oracle::{Debt, HoldEnd, LOOK_MS};
use super::queue::Event;
use super::roster::has;
use super::shell::Shell;
use super::uplink::Lane;
use super::wires::{Cargo, Hop};

const FRAME_BYTES: usize = 1 << 20;
/// How long a batch is pending before it is resent, and the time between resends.
const REPEAT_MS: u64 = 2_000;
const REPEATED: usize = 100;
const REPEATED_BYTES: usize = 128 << 10;
/// A node resends only after this long without a commit.
const QUIET_MS: u64 = 200;
/// How many acknowledgements [`Manner::Floods`] makes up for each parcel.
const MADE_UP: usize = 12;

/// What a process remembers about the batches that it has sent.
#[derive(Default)]
pub(super) struct Spreader {
    /// The number of its next batch of bulk.
    next: u64,
    /// A carrier keeps its acknowledgement here until its cluster has the parcel.
    pub(super) parcels: Parcels<Option<Acknowledgement>>,
    /// When to look for stale holds, and when batches were last resent, by the node's clock.
    look_ms: u64,
    repeated_ms: u64,
    /// The true time of the planned [`Event::Look`], and of the last commit.
    planned_ms: Option<u64>,
    pub(super) committed_ms: u64,
}

impl Spreader {
    pub(super) fn new(wall_ms: u64) -> Self {
        Self { next: wall_ms << 16, ..Self::default() }
    }
}

pub(super) struct Acknowledgement {
    to: usize,
    /// As that peer knows it.
    last: Stamp,
    has_all: bool,
}

fn key_of(node: usize) -> NetKey {
    NetKey([node as u8; 32])
}

/// Splits batches into the lists of frames.
fn lists(batches: impl Iterator<Item = u64>) -> impl Iterator<Item = Rc<[u64]>> {
    lists_up_to(FRAME_BYTES, batches)
}

fn lists_up_to(most_bytes: usize, batches: impl Iterator<Item = u64>) -> impl Iterator<Item = Rc<[u64]>> {
    let mut batches = batches.peekable();
    std::iter::from_fn(move || {
        let mut list = vec![batches.next()?];
        let mut bytes = batches::bytes(list[0]);
        while let Some(batch) = batches.next_if(|batch| bytes + batches::bytes(*batch) <= most_bytes) {
            bytes += batches::bytes(batch);
            list.push(batch);
        }
        Some(list.into())
    })
}

/// Sending.
impl Shell {
    /// Takes a client's list.
    pub(super) fn post(&mut self, common: &mut Common, list: &[u64]) {
        let (manner, now_ms) = (common.scenario.manner(self.node), self.now_ms(common));
        let pool = &self.pool.pending;
        let real = Vec::from_iter(list.iter().map(|batch| Verified::of_final_block(batches::real(*batch))));
        let has_peers = common.roster(self.epoch).nodes() & !(1 << self.node) != 0;
        let is_bulk = has_peers && manner != Manner::Old && pool.is_bulk(&real, &self.pool).unwrap();
        let new = Vec::from_iter(list.iter().copied().filter(|batch| !self.pool.knows(*batch)));
        let first = Stamp { sender: BulkSender::Own, number: self.spreader.next };
        let stamp =
            |batch| new.iter().position(|it| it == batch).filter(|_| is_bulk).map(|at| first.after(at));
        let stamped = real.into_iter().zip(list.iter().map(stamp));
        if pool.admit_stamped(stamped.collect(), BatchSource::Client, &self.pool, now_ms).is_err() {
            return common.recorder.count("bulk: no room for a client's list");
        }
        common.recorder.tell(|| format!("{} takes {list:?}, bulk: {is_bulk}", self.place));
        self.watch_holds(common, HoldEnd::Copy);
        common.oracle.on_admitted(self.node, pool, &new, has_peers, now_ms);
        self.owe(common, &new, Recipients::Others);
        if !is_bulk {
            self.broadcast(common, list);
        } else if !new.is_empty() {
            let is_small = list.iter().map(|batch| batches::bytes(*batch)).sum::<usize>() < 1 << 10;
            common.recorder.count(if is_small { "bulk: small batch follows" } else { "bulk: list posted" });
            self.send_bulk(common, &new);
        }
        self.tend(common, true);
    }

    /// Tells the oracle that batches must go out. Where the network relays, one validator of another cluster suffices.
    fn owe(&self, common: &mut Common, list: &[u64], to: Recipients) {
        let peers = self.linked(common, to);
        for peer in &peers {
            let cluster = common.places[*peer].cluster;
            let is_far = common.scenario.timing.relays && cluster != self.place.cluster;
            let alike =
                peers.iter().filter(|it| *it == peer || is_far && common.places[**it].cluster == cluster);
            let any_of = alike.fold(0, |set, node| set | 1 << node);
            list.iter().for_each(|batch| common.oracle.owe(self.node, any_of, Debt::Batch(*batch)));
        }
    }

    /// Sends batches that are not bulk.
    pub(super) fn broadcast(&self, common: &mut Common, list: &[u64]) {
        self.send_small(common, list.iter().copied(), &self.ways(common));
    }

    fn send_small(&self, common: &mut Common, list: impl Iterator<Item = u64>, ways: &[(Recipients, Hop)]) {
        for batches in lists(list) {
            for &(to, hop) in ways {
                for peer in self.linked(common, to) {
                    common.put_cargo(
                        self.node,
                        peer,
                        Cargo::List { hop, first: None, batches: batches.clone() },
                    );
                }
            }
        }
    }

    fn send_bulk(&mut self, common: &mut Common, list: &[u64]) {
        let ways = self.ways(common);
        for batches in lists(list.iter().copied()) {
            let first = Stamp { sender: BulkSender::Own, number: self.spreader.next };
            self.spreader.next += batches.len() as u64;
            self.send_parcel(common, (first, &batches), &ways, None);
        }
        if common.scenario.manner(self.node) == Manner::ReleasesAtOnce {
            common.recorder.count("fault: released at once");
            self.release(common, BulkRelease { last: self.spreader.next - 1, is_spread: true });
        }
    }

    fn send_parcel(
        &mut self,
        common: &mut Common,
        (first, batches): (Stamp, &Rc<[u64]>),
        ways: &[(Recipients, Hop)],
        acknowledgement: Option<Acknowledgement>,
    ) {
        let last = first.after(batches.len() - 1);
        let mut addressees = Addressees { others: 1, ..Addressees::default() };
        for &(to, hop) in ways {
            for peer in self.linked(common, to) {
                let stands_for = match hop {
                    Hop::ToCarrier => {
                        self.linked(common, Recipients::Cluster(common.places[peer].cluster)).len()
                    }
                    Hop::Direct | Hop::FromCarrier => 1,
                };
                let manner = common.scenario.manner(peer);
                match manner {
                    Manner::Old => {
                        common.recorder.count("bulk: sent to an old version");
                        addressees.others += stands_for;
                    }
                    _ => _ = addressees.awaited.insert(key_of(peer), stands_for),
                }
                if manner == Manner::Invents {
                    common.recorder.count("fault: acknowledged in advance");
                    common.put_cargo(peer, self.node, Cargo::Acknowledgement { last, has_all: true });
                }
                let first = Some(first).filter(|_| manner != Manner::Old);
                common.put_cargo(self.node, peer, Cargo::List { hop, first, batches: batches.clone() });
            }
        }
        let now_ms = self.now_ms(common);
        common.oracle.on_parcel(self.node, now_ms);
        self.spreader.parcels.send(last, addressees, acknowledgement, now_ms);
    }

    fn route(&self) -> Option<BatchRoute> {
        self.core.as_ref().and_then(Core::batch_route)
    }

    /// Who gets the batches of this node's clients.
    fn ways(&self, common: &Common) -> Vec<(Recipients, Hop)> {
        let Some(BatchRoute { cluster, carriers }) = self.route() else {
            return vec![(Recipients::Others, Hop::Direct)];
        };
        let through = |carrier: ValidatorId| match self.linked(common, Recipients::One(carrier)).is_empty() {
            false => (Recipients::One(carrier), Hop::ToCarrier),
            true => (Recipients::Cluster(carrier.cluster), Hop::Direct),
        };
        let own = (Recipients::Cluster(cluster), Hop::Direct);
        std::iter::once(own).chain(carriers.into_iter().map(through)).collect()
    }

    /// The validators among `to` whose link is up.
    fn linked(&self, common: &Common, to: Recipients) -> Vec<usize> {
        let peers = common.roster(self.epoch).seats().filter(|(place, _)| to.contains(*place));
        peers
            .map(|(_, seat)| seat.node)
            .filter(|peer| common.wires.up_ms(self.node, *peer).is_some())
            .collect()
    }

    /// When a link came up, by this node's clock.
    fn linked_ms(&self, common: &Common, peer: usize) -> Option<u64> {
        common.wires.up_ms(self.node, peer).map(|up_ms| common.scenario.clocks[self.node].monotonic_ms(up_ms))
    }

    fn now_ms(&self, common: &Common) -> u64 {
        common.scenario.clocks[self.node].monotonic_ms(common.now_ms)
    }
}

/// Resending.
impl Shell {
    /// Called once a second.
    pub(super) fn repeat(&mut self, common: &mut Common) {
        let (manner, now_ms) = (common.scenario.manner(self.node), self.now_ms(common));
        let is_old = |since_ms: u64| since_ms + REPEAT_MS <= now_ms;
        if self.spreader.committed_ms + QUIET_MS <= common.now_ms
            && is_old(self.spreader.repeated_ms)
            && self.pool.pending.resend_since_ms().is_some_and(is_old)
        {
            self.spreader.repeated_ms = now_ms;
            let mut peers = self.linked(common, Recipients::Others);
            peers.retain(|peer| {
                manner == Manner::Old || !common.wires.is_sending(self.node, *peer, Lane::Batches)
            });
            self.resend(common, &peers, REPEATED);
        }
        if manner == Manner::Stalls && self.pool.pending.has_holds() {
            self.release(common, BulkRelease { last: 0, is_spread: true });
        }
    }

    /// Called when this node gives up a view. Its leader may have carried nothing.
    pub(super) fn bypass(&self, common: &mut Common, view: u64) {
        let status = self.core.as_ref().map(Core::status).filter(|status| status.view == view);
        if let Some(leader) = status.map(|status| status.leader)
            && self.route().is_some_and(|route| route.carriers.contains(&leader))
            && !self.linked(common, Recipients::One(leader)).is_empty()
        {
            let peers = self.linked(common, Recipients::Cluster(leader.cluster));
            self.resend(common, &peers, 1);
        }
    }

    fn resend(&self, common: &mut Common, peers: &[usize], limit: usize) {
        let pending = self.pool.pending.resends(limit);
        for &peer in peers {
            let Some(linked_ms) = self.linked_ms(common, peer) else { continue };
            let is_owed = |resend: &&Resend| resend.is_owed(linked_ms);
            if !pending.iter().all(|resend| is_owed(&resend)) {
                common.recorder.count("bulk: left out of a resend");
            }
            let owed =
                pending.iter().filter(is_owed).take(limit).map(|resend| batches::number(&resend.batch.id.0));
            let is_old = common.scenario.manner(self.node) == Manner::Old;
            if let Some(batches) = lists_up_to(if is_old { FRAME_BYTES } else { REPEATED_BYTES }, owed).next()
            {
                common.put_cargo(self.node, peer, Cargo::List { hop: Hop::Direct, first: None, batches });
            }
        }
    }

    /// Called when an epoch begins, for its new validators.
    pub(super) fn send_pending(&self, common: &mut Common) {
        let pending = self.pool.pending.to_resend(REPEATED);
        let first =
            lists(pending.iter().map(|batch| batches::number(&batch.id.0))).next().unwrap_or_default();
        self.send_small(common, first.iter().copied(), &[(Recipients::Others, Hop::Direct)]);
    }
}

/// Receiving, and the end of waits and holds.
impl Shell {
    pub(super) fn on_cargo(&mut self, common: &mut Common, from: usize, cargo: Cargo) {
        let now_ms = self.now_ms(common);
        let has_changed = match cargo {
            Cargo::List { hop, first, batches } => self.take_list(common, from, hop, first, &batches),
            Cargo::Acknowledgement { last, has_all } => {
                self.spreader.parcels.answer(key_of(from), last, has_all, now_ms);
                false
            }
            Cargo::Release(release) => {
                let has_ended = self.pool.pending.release(BulkSender::Peer(key_of(from)), release, now_ms);
                self.watch_holds(common, HoldEnd::Release);
                has_ended
            }
        };
        self.tend(common, has_changed);
    }

    /// Returns whether the pool has changed.
    fn take_list(
        &mut self,
        common: &mut Common,
        from: usize,
        hop: Hop,
        first: Option<Stamp>,
        list: &Rc<[u64]>,
    ) -> bool {
        let (manner, now_ms) = (common.scenario.manner(self.node), self.now_ms(common));
        let is_validator = has(common.roster(self.epoch).nodes(), from);
        let is_far = is_validator && common.places[from].cluster != self.place.cluster;
        let is_carried = hop == Hop::FromCarrier && is_validator && !is_far;
        let last = first.map(|first| first.after(list.len() - 1));
        let first = first
            .map(|it| if is_carried { it } else { Stamp { sender: BulkSender::Peer(key_of(from)), ..it } });
        let (mut new, mut has_changed) = (Vec::new(), false);
        for (index, &batch) in list.iter().enumerate() {
            let stamp = first.map(|first| first.after(index));
            if self.pool.knows(batch) {
                has_changed |= self.pool.pending.meet(&batches::id(batch), stamp, now_ms);
                continue;
            }
            let real = Verified::of_final_block(batches::real(batch));
            match self.pool.pending.admit_stamped(vec![(real, stamp)], BatchSource::Peer, &self.pool, now_ms)
            {
                Ok(()) => new.push(batch),
                Err(_) if stamp.is_some() => common.recorder.count("bulk: no room for a peer's batch"),
                Err(_) => common.recorder.count("refused: no room in the pool"),
            }
        }
        if has_changed {
            self.watch_holds(common, HoldEnd::Copy);
        }
        common.oracle.on_admitted(self.node, &self.pool.pending, &new, false, now_ms);
        let has_all = list.iter().all(|batch| self.pool.knows(*batch));
        let mut acknowledgement = last.map(|last| Acknowledgement { to: from, last, has_all });
        if let Some(route) = self.route().filter(|_| hop == Hop::ToCarrier && is_far && !new.is_empty()) {
            let ways = [(Recipients::Cluster(route.cluster), Hop::FromCarrier)];
            match first {
                _ if manner == Manner::CarriesNothing => common.recorder.count("fault: nothing carried"),
                None => self.send_small(common, new.iter().copied(), &ways),
                Some(first) => {
                    common.recorder.count("bulk: parcel carried");
                    self.owe(common, &new, ways[0].0);
                    self.send_parcel(common, (first, list), &ways, acknowledgement.take());
                }
            }
        }
        acknowledgement.into_iter().for_each(|it| self.acknowledge(common, it));
        has_changed || !new.is_empty()
    }

    fn acknowledge(&mut self, common: &mut Common, Acknowledgement { to, last, has_all }: Acknowledgement) {
        let manner = common.scenario.manner(self.node);
        match manner {
            Manner::Withholds => common.recorder.count("fault: acknowledgement withheld"),
            Manner::Floods => {
                common.recorder.count("fault: acknowledgements made up");
                for _ in 0..MADE_UP {
                    let other = BulkSender::Peer(key_of(self.random.index(common.places.len())));
                    let sender = if self.random.once_in(4) { other } else { last.sender };
                    let last = Stamp { sender, ..last }.after(1 + self.random.index(100));
                    common.put_cargo(self.node, to, Cargo::Acknowledgement { last, has_all });
                }
            }
            _ => common.put_cargo(self.node, to, Cargo::Acknowledgement { last, has_all }),
        }
    }

    pub(super) fn on_look(&mut self, common: &mut Common) {
        if self.spreader.planned_ms.take_if(|at_ms| *at_ms == common.now_ms).is_some() {
            self.tend(common, false);
        }
    }

    /// Ends the waits and holds that are due, and plans the next look.
    fn tend(&mut self, common: &mut Common, mut has_changed: bool) {
        let now_ms = self.now_ms(common);
        has_changed |= self.end_waits(common);
        if self.spreader.look_ms <= now_ms {
            self.spreader.look_ms = now_ms + LOOK_MS;
            if self
                .pool
                .pending
                .end_stale_holds(|peer, since_ms| self.is_linked(common, peer, since_ms), now_ms)
            {
                self.watch_holds(common, HoldEnd::Stale);
                has_changed = true;
            }
        }
        let Spreader { parcels, look_ms, planned_ms, .. } = &mut self.spreader;
        let due_ms = parcels.due_ms();
        if due_ms.is_some() || self.pool.pending.has_holds() {
            let due_ms = due_ms.unwrap_or(*look_ms).min(*look_ms);
            let at_ms = common.scenario.clocks[self.node].true_ms(due_ms).max(common.now_ms + 1);
            if planned_ms.is_none_or(|planned_ms| at_ms < planned_ms) {
                *planned_ms = Some(at_ms);
                common.queue.plan(at_ms, Event::Look { node: self.node });
            }
        }
        if has_changed {
            self.tell_pending(common);
        }
    }

    /// Returns whether the pool has new candidates.
    fn end_waits(&mut self, common: &mut Common) -> bool {
        let (manner, now_ms) = (common.scenario.manner(self.node), self.now_ms(common));
        let mut parcels = std::mem::take(&mut self.spreader.parcels);
        let done = parcels.take_done(|peer, since_ms| self.is_linked(common, peer, since_ms), now_ms);
        self.spreader.parcels = parcels;
        let mut own = Vec::new();
        for (_, release, acknowledgement) in done {
            match acknowledgement {
                Some(it) => self
                    .acknowledge(common, Acknowledgement { has_all: it.has_all && release.is_spread, ..it }),
                None if manner.keeps_back() => common.recorder.count("fault: release kept back"),
                None if manner == Manner::ReleasesAtOnce => {}
                None => own.push(release),
            }
        }
        let runs = own.chunk_by(|one, next| one.is_spread == next.is_spread).filter_map(<[_]>::last);
        runs.fold(false, |has_changed, release| self.release(common, *release) | has_changed)
    }

    fn release(&self, common: &mut Common, release: BulkRelease) -> bool {
        common.recorder.tell(|| format!("{} sends {release:?}", self.place));
        if !release.is_spread {
            common.recorder.count("bulk: released without two thirds");
        }
        if common.scenario.manner(self.node) != Manner::ReleasesAlone {
            for peer in self.linked(common, Recipients::Others) {
                if common.scenario.manner(peer) != Manner::Old {
                    common.put_cargo(self.node, peer, Cargo::Release(release));
                }
            }
        }
        let has_ended = self.pool.pending.release(BulkSender::Own, release, self.now_ms(common));
        self.watch_holds(common, HoldEnd::Release);
        has_ended
    }

    fn is_linked(&self, common: &Common, peer: &NetKey, since_ms: u64) -> bool {
        self.linked_ms(common, peer.0[0].into()).is_some_and(|linked_ms| linked_ms <= since_ms)
    }

    fn watch_holds(&self, common: &mut Common, end: HoldEnd) {
        let now_ms = self.now_ms(common);
        common.oracle.on_holds(self.node, &self.pool.pending, (end, now_ms), &mut common.recorder);
    }
}
