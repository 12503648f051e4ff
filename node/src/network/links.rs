//! The handle through which the node uses its peer links. Senders use it to queue frames without blocking.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use api::Vitals;
use bytes::Bytes;
use consensus::{Message, Recipients};
use ledger::outbox;
use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;
use parking_lot::RwLock;
use tokio::sync::{Notify, oneshot, watch};

use super::lane::Unsent;
use super::peer::Peer;
use super::questions::Answerer;
use super::roster::{Handover, PeerConfig, Roster};
use super::streams::StreamKind;
use super::transport::Transport;
use super::trouble::LinkProblem;
use super::vitals::{Space, VitalsReport};
use crate::clock::wall_ms;

/// A frame counts as arriving for this long after its last piece.
const ARRIVING: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkState {
    pub peer: ValidatorId,
    pub(crate) key: NetKey,
    name: String,
    /// `tcp://HOST:PORT` or `quic://HOST:PORT`; empty if no address is known.
    pub endpoint: String,
    pub is_up: bool,
    /// What is wrong with the link, if known.
    pub trouble: Option<LinkProblem>,
    pub(crate) vitals: Option<Vitals>,
    pub(crate) unsent: Unsent,
}

/// The total traffic on all links since startup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) sent_frames: u64,
    pub(crate) sent_bytes: u64,
    pub(crate) received_frames: u64,
    pub(crate) received_bytes: u64,
    pub(crate) dropped_frames: u64,
}

impl Totals {
    fn add(&mut self, peer: &Peer) {
        for track in peer.tracks() {
            let (sent_frames, sent_bytes) = track.sent.read();
            let (received_frames, received_bytes) = track.received.read();
            self.sent_frames += sent_frames;
            self.sent_bytes += sent_bytes;
            self.received_frames += received_frames;
            self.received_bytes += received_bytes;
            self.dropped_frames += track.lane.dropped();
        }
    }
}

/// A handle to the links to all peers. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    table: Arc<RwLock<LinkTable>>,
    /// Wakes the connection manager when the roster changes.
    pub(super) changed: Arc<Notify>,
    /// What this node tells its peers about itself.
    pub(crate) own_vitals: watch::Sender<Option<VitalsReport>>,
    answerer: Arc<OnceLock<Weak<dyn Answerer>>>,
    transport: Transport,
}

#[derive(Debug, Default)]
struct LinkTable {
    epoch: u64,
    believed: usize,
    entries: BTreeMap<NetKey, LinkEntry>,
    /// The traffic of peers that are no longer listed. It is kept so that the totals never decrease.
    of_former_peers: Totals,
}

#[derive(Clone, Debug)]
pub(super) struct LinkEntry {
    pub(super) config: PeerConfig,
    pub(super) peer: Arc<Peer>,
}

impl Links {
    pub(super) fn new(transport: Transport) -> Self {
        Self {
            table: Arc::default(),
            changed: Arc::default(),
            own_vitals: watch::Sender::new(None),
            answerer: Arc::default(),
            transport,
        }
    }

    /// Creates the links for a node without a network port. They never come up.
    pub(crate) fn none() -> Self {
        Self::new(Transport::Tcp)
    }

    /// Creates links that appear to be up but have no real connection.
    #[cfg(test)]
    pub(crate) fn to(peers: impl IntoIterator<Item = ValidatorId>) -> Self {
        let config = |id: ValidatorId| PeerConfig {
            name: id.to_string(),
            place: Some(id),
            handover: None,
            addresses: Vec::new(),
        };
        let peers = (0..).zip(peers).map(|(index, id)| (NetKey([index; 32]), config(id))).collect();
        let links = Self::none();
        links.set_roster(Roster { peers, ..Roster::default() });
        links.entries().values().for_each(|entry| entry.peer.set_up());
        links.entries().values().for_each(|entry| entry.peer.set_outbox_open());
        links
    }

    #[cfg(test)]
    pub(crate) fn waiting(&self, peer: ValidatorId, way: StreamKind) -> usize {
        let entry = self.entries().into_values().find(|entry| entry.config.place == Some(peer));
        entry.map_or(0, |entry| entry.peer.track(way).lane.waiting())
    }

    #[cfg(test)]
    pub(crate) fn drain(&self, peer: &NetKey, way: StreamKind) -> Vec<Bytes> {
        self.peer(peer).map(|peer| peer.track(way).lane.drain()).unwrap_or_default()
    }

    /// Replaces the roster. Links to peers that remain in it are not interrupted.
    pub(crate) fn set_roster(&self, Roster { epoch, peers, believed }: Roster) {
        let table = &mut *self.table.write();
        let mut before = std::mem::take(&mut table.entries);
        for (key, config) in peers {
            let peer = before.remove(&key).map_or_else(|| Arc::new(Peer::new()), |entry| entry.peer);
            table.entries.insert(key, LinkEntry { config, peer });
        }
        before.values().for_each(|entry| table.of_former_peers.add(&entry.peer));
        table.epoch = epoch;
        table.believed = believed;
        self.changed.notify_one();
    }

    pub(super) fn add_stranger(&self, key: NetKey) {
        let config = PeerConfig { name: key.to_string(), place: None, handover: None, addresses: Vec::new() };
        self.table
            .write()
            .entries
            .entry(key)
            .or_insert_with(|| LinkEntry { config, peer: Arc::new(Peer::new()) });
    }

    pub(super) fn entries(&self) -> BTreeMap<NetKey, LinkEntry> {
        self.table.read().entries.clone()
    }

    pub(super) fn peer(&self, key: &NetKey) -> Option<Arc<Peer>> {
        self.table.read().entries.get(key).map(|entry| entry.peer.clone())
    }

    pub(crate) fn name(&self, key: &NetKey) -> String {
        self.table.read().entries.get(key).map_or_else(|| key.to_string(), |entry| entry.config.name.clone())
    }

    pub(super) fn believed(&self) -> usize {
        self.table.read().believed
    }

    /// Returns a former validator's handover period if that period has ended, otherwise `None`.
    pub(crate) fn ended_handover(&self, key: &NetKey) -> Option<Handover> {
        self.table.read().entries.get(key)?.config.handover.filter(|handover| handover.ends_ms < wall_ms())
    }

    pub(crate) fn has_peers(&self) -> bool {
        !self.table.read().entries.is_empty()
    }

    pub(crate) fn count(&self) -> usize {
        self.table.read().entries.len()
    }

    pub(crate) fn is_up(&self, key: &NetKey) -> bool {
        self.peer(key).is_some_and(|peer| peer.is_up())
    }

    /// How long the link to a peer has been up. `None` while it is down.
    pub(crate) fn up_for(&self, key: &NetKey) -> Option<Duration> {
        self.peer(key)?.up_for()
    }

    /// What a peer has recently said about itself.
    pub(crate) fn vitals(&self, key: &NetKey) -> Option<Vitals> {
        self.peer(key)?.vitals()
    }

    /// The free space in a peer's last report on this link, however old, and when that report arrived.
    pub(crate) fn space(&self, key: &NetKey) -> Option<(Space, std::time::Instant)> {
        self.peer(key)?.space()
    }

    /// The validators whose links are up.
    pub(crate) fn reachable(&self) -> BTreeMap<ValidatorId, NetKey> {
        let table = self.table.read();
        let up = table.entries.iter().filter(|(_, entry)| entry.peer.is_up());
        up.filter_map(|(key, entry)| Some((entry.config.place?, *key))).collect()
    }

    pub(crate) fn peers(&self) -> Vec<outbox::Peer> {
        let peer = |(key, entry): (&NetKey, &LinkEntry)| outbox::Peer {
            key: *key,
            place: entry.config.place,
            link: entry.peer.link(),
        };
        self.table.read().entries.iter().map(peer).collect()
    }

    /// Whether frames of a kind still wait to be sent to a peer.
    pub(crate) fn is_sending(&self, peer: &NetKey, way: StreamKind) -> bool {
        self.peer(peer).is_some_and(|peer| peer.track(way).lane.unsent().bytes > 0)
    }

    /// Whether a long answer with blocks or entries is arriving from a peer, or just has.
    pub(crate) fn is_receiving_blocks(&self, peer: &NetKey) -> bool {
        self.peer(peer).is_some_and(|peer| peer.track(StreamKind::Blocks).last_piece.is_within(ARRIVING))
    }

    /// The same for a validator, or whether a long request is still on its way there.
    pub(crate) fn is_answering(&self, place: ValidatorId) -> bool {
        let key = self
            .table
            .read()
            .entries
            .iter()
            .find(|(_, it)| it.config.place == Some(place))
            .map(|(key, _)| *key);
        key.is_some_and(|key| self.is_receiving_blocks(&key) || self.is_sending(&key, StreamKind::Blocks))
    }

    /// Queues a message for the validators in `to`.
    pub(crate) fn send(&self, to: Recipients, message: &Message) {
        if self.has_peers() {
            self.put(to, StreamKind::of(message), &self.frame(message));
        }
    }

    /// Queues a message for one peer, which need not be a validator.
    pub(crate) fn send_to(&self, peer: &NetKey, message: &Message) {
        self.put_to(peer, StreamKind::of(message), &self.frame(message));
    }

    fn frame(&self, message: &Message) -> Bytes {
        let epoch = self.table.read().epoch;
        message.encode_frame(epoch).into()
    }

    /// Queues a frame to be sent to the validators in `to`.
    pub(crate) fn put(&self, to: Recipients, way: StreamKind, frame: &Bytes) {
        for LinkEntry { config, peer } in self.table.read().entries.values() {
            if config.place.is_some_and(|place| to.contains(place)) {
                peer.push(way, frame);
            }
        }
    }

    pub(crate) fn put_to(&self, peer: &NetKey, way: StreamKind, frame: &Bytes) {
        self.peer(peer).into_iter().for_each(|peer| peer.push(way, frame));
    }

    /// Asks a peer, without a time limit. `None` if the stream to it is down, or too many questions wait.
    pub(crate) async fn ask(&self, peer: &NetKey, question: Bytes) -> Option<Bytes> {
        let (answer, answered) = oneshot::channel();
        self.peer(peer)?.questions.queue.lock().as_ref()?.try_send((question, answer)).ok()?;
        answered.await.ok()
    }

    /// Whether half of the queue of questions for the peer is taken.
    pub(crate) fn has_many_questions(&self, peer: &NetKey) -> bool {
        self.peer(peer).is_some_and(|end| end.questions.is_crowded())
    }

    /// Without an answerer, all answers are empty.
    pub(crate) fn answer_with(&self, answerer: Weak<dyn Answerer>) {
        let _ = self.answerer.set(answerer);
    }

    pub(super) async fn answer(&self, from: NetKey, question: Bytes) -> Bytes {
        match self.answerer.get().and_then(Weak::upgrade) {
            Some(answerer) => answerer.answer(from, question).await,
            None => Bytes::new(),
        }
    }

    pub(crate) fn totals(&self) -> Totals {
        let table = self.table.read();
        let mut totals = table.of_former_peers;
        table.entries.values().for_each(|entry| totals.add(&entry.peer));
        totals
    }

    /// The links to validators, ordered by place.
    pub(crate) fn states(&self) -> Vec<LinkState> {
        let state = |(key, LinkEntry { config, peer }): (&NetKey, &LinkEntry)| {
            Some(LinkState {
                key: *key,
                peer: config.place?,
                name: config.name.clone(),
                endpoint: config
                    .addresses
                    .first()
                    .map(|address| self.transport.endpoint(address))
                    .unwrap_or_default(),
                is_up: peer.is_up(),
                trouble: peer.trouble(),
                vitals: peer.vitals(),
                unsent: peer.unsent(),
            })
        };
        let mut states: Vec<LinkState> = self.table.read().entries.iter().filter_map(state).collect();
        states.sort_by_key(|state| state.peer);
        states
    }

    /// Records why there is no link to a peer, and logs the reason if it has changed. A refusal is logged as a warning,
    /// because it does not clear up by itself. If the number of refusing validators exceeds the number that may be
    /// faulty, also logs an error that lists them.
    pub(super) fn note(&self, key: NetKey, trouble: LinkProblem) {
        let Some(entry) = self.table.read().entries.get(&key).cloned() else { return };
        let peer = entry.config.name;
        let text = trouble.to_string();
        // Count only refusals by validators. It is normal for a joining node to refuse links until it has caught up.
        let is_refusal = trouble.is_refusal() && entry.config.place.is_some();
        let is_outdated = matches!(trouble, LinkProblem::Outdated(_));
        if !entry.peer.set_trouble(trouble) {
            return;
        }
        if is_outdated {
            tracing::warn!(%peer, "no link: {text}");
            return;
        }
        if !is_refusal {
            tracing::info!(%peer, "no link: {text}");
            return;
        }
        tracing::warn!(%peer, "no link: {text}");
        let states = self.states();
        let named = |is_it: fn(&LinkProblem) -> bool| -> Vec<String> {
            let states = states.iter().filter(|state| state.trouble.as_ref().is_some_and(is_it));
            states.map(|state| state.name.clone()).collect()
        };
        let elsewhere = named(LinkProblem::is_wrong_address);
        let refusing = named(LinkProblem::is_refusal);
        if elsewhere.len() > 1 && elsewhere == refusing {
            tracing::error!(
                "the wrong nodes respond at the addresses of {}. The addresses may be swapped. Correct them in \
                 network.peers",
                elsewhere.join(", ")
            );
        } else if refusing.len() >= self.believed() {
            tracing::error!(
                "{} of {} other validators refuse this node or present the wrong keys: {}. Most likely this node's \
                 network file, keys or rollback history differ from theirs, or this node has left the committee. \
                 Compare the output of `dgt genesis show` on this node and on those validators, and see \
                 docs/operate/troubleshooting.md",
                refusing.len(),
                states.len(),
                refusing.join(", ")
            );
        }
    }
}
