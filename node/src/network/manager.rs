//! The task that maintains a link to every peer. It dials peers, accepts connections, and starts the tasks that read
//! and write each connection's streams.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::Arc;

use futures_util::StreamExt as _;
use ledger_types::topology::NetKey;
use libp2p::core::ConnectedPoint;
use libp2p::identity::{PublicKey, ed25519};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

use super::claims::{Claims, ProcessId};
use super::frames::SILENCE;
use super::gate::{Brought, ConnectionGate, OpenStream, ip_of};
use super::link::{self, Inbox, LinkContext, News};
use super::links::{LinkEntry, Links};
use super::remote::Remote;
use super::streams::StreamUse;
use super::transport::Transport;
use super::trouble::LinkProblem;
use crate::outdated::Outdated;
use crate::thread;

/// How many strangers may become peers, if the gate is open.
const STRANGERS: usize = 8;
/// How many peers are dialled at once. If all nodes of a large network started all their handshakes together, each would
/// time out, and be repeated.
const DIALS: usize = 4;

/// A connection and its tasks. Dropping it aborts the tasks.
struct Connection {
    peer: NetKey,
    is_inbound: bool,
    read: BTreeSet<StreamUse>,
    welcomed: watch::Sender<bool>,
    tasks: JoinSet<()>,
}

/// A peer and the addresses that its host name resolved to.
type ResolvedPeer = (NetKey, std::io::Result<Vec<SocketAddr>>);

pub(super) struct ConnectionManager<I> {
    swarm: Swarm<ConnectionGate>,
    shared: Arc<LinkContext<I>>,
    remotes: BTreeMap<NetKey, Remote>,
    connections: BTreeMap<ConnectionId, Connection>,
    /// Peers whose host names are being resolved.
    looking_up: BTreeSet<NetKey>,
    news: mpsc::Receiver<News>,
    transport: Transport,
    /// The roster from which `remotes` was last updated.
    entries: BTreeMap<NetKey, LinkEntry>,
}

impl<I: Inbox> ConnectionManager<I> {
    pub(super) fn new(
        swarm: Swarm<ConnectionGate>,
        links: Links,
        inbox: I,
        process: ProcessId,
        transport: Transport,
    ) -> Self {
        let (tell, news) = mpsc::channel(256);
        let shared = Arc::new(LinkContext { links, inbox, process, claims: Claims::default(), tell });
        let remotes = BTreeMap::new();
        let connections = BTreeMap::new();
        let looking_up = BTreeSet::new();
        Self { swarm, shared, remotes, connections, looking_up, news, transport, entries: BTreeMap::new() }
    }

    /// Runs until `stop` is cancelled.
    pub(super) async fn run(mut self, stop: CancellationToken) {
        let (resolved, mut addresses) = mpsc::channel(64);
        let roster_changed = self.shared.links.changed.clone();
        self.follow_roster();
        loop {
            let due = self.next_due();
            tokio::select! {
                () = stop.cancelled() => break,
                () = roster_changed.notified() => self.follow_roster(),
                event = self.swarm.select_next_some() => self.on_swarm(event),
                Some(news) = self.news.recv() => self.on_news(news),
                Some(resolved) = addresses.recv() => self.dial(resolved),
                () = sleep_until(due) => self.on_time(&resolved),
            }
        }
        self.entries.values().for_each(|entry| entry.peer.set_down());
    }

    fn follow_roster(&mut self) {
        let entries = self.shared.links.entries();
        for (key, before) in std::mem::take(&mut self.entries) {
            // A peer that was removed and then added again has new queues. Its old connections still use the old
            // queues, so they must be closed.
            if !entries.get(&key).is_some_and(|now| Arc::ptr_eq(&now.peer, &before.peer)) {
                self.close_all(key);
                self.remotes
                    .remove(&key)
                    .inspect(|remote| self.swarm.behaviour_mut().remove_peer(&remote.id));
            }
        }
        for (key, LinkEntry { config, .. }) in &entries {
            let Ok(public) = ed25519::PublicKey::try_from_bytes(&key.0) else {
                tracing::error!(peer = %config.name, "cannot link to this peer: its net key is not an ed25519 key");
                continue;
            };
            let id = PublicKey::from(public).to_peer_id();
            self.swarm.behaviour_mut().add_peer(id);
            self.remotes
                .entry(*key)
                .or_insert_with(|| Remote::new(id))
                .set_addresses(config.addresses.clone());
        }
        self.entries = entries;
    }

    fn next_due(&self) -> Instant {
        let now = Instant::now();
        let may_dial = self.free_dials(now) > 0;
        self.remotes.values().filter_map(|remote| remote.due(now, may_dial)).min().unwrap_or(now + SILENCE)
    }

    fn free_dials(&self, now: Instant) -> usize {
        DIALS.saturating_sub(self.remotes.values().filter(|remote| remote.is_dialling(now)).count())
    }

    fn on_time(&mut self, resolved: &mpsc::Sender<ResolvedPeer>) {
        let now = Instant::now();
        self.close_stuck(now);
        for remote in self.remotes.values_mut() {
            if remote.lift_expired_ban(now) {
                self.swarm.behaviour_mut().set_banned(remote.id, false);
            }
        }
        let due: BTreeSet<(Instant, NetKey)> =
            self.remotes.iter().filter_map(|(peer, remote)| Some((remote.dial_due(now)?, *peer))).collect();
        for (_, peer) in due.into_iter().take(self.free_dials(now)) {
            let Some(remote) = self.remotes.get_mut(&peer) else { continue };
            remote.begin_dial(now);
            if self.looking_up.contains(&peer) {
                continue;
            }
            let Some(address) = remote.next_address() else { continue };
            let resolved = resolved.clone();
            if let Ok(address) = address.parse() {
                // If the queue is full, this dial is skipped; a retry is already scheduled.
                let _ = resolved.try_send((peer, Ok(vec![address])));
                continue;
            }
            // Resolve host names on every attempt, because their addresses may change. The system resolver
            // can block indefinitely, so this thread is not joined at shutdown.
            let look_up = move || {
                let found = address.to_socket_addrs().map(Iterator::collect);
                let _ = resolved.blocking_send((peer, found));
            };
            match thread::detach("resolve", look_up) {
                Ok(()) => _ = self.looking_up.insert(peer),
                Err(error) => {
                    tracing::warn!(peer = %self.shared.links.name(&peer), %error, "cannot start a thread to resolve a host name");
                }
            }
        }
    }

    fn dial(&mut self, (peer, found): ResolvedPeer) {
        self.looking_up.remove(&peer);
        let found = found.unwrap_or_else(|error| {
            self.note(peer, LinkProblem::NoName(error.to_string()));
            Vec::new()
        });
        let Some(remote) = self.remotes.get_mut(&peer) else { return };
        for address in &found {
            self.swarm.behaviour_mut().know(remote.id, address.ip());
        }
        if !remote.wants_dial() {
            return;
        }
        let addresses: Vec<Multiaddr> =
            found.into_iter().map(|found| self.transport.multiaddress(found)).collect();
        let options = DialOpts::peer_id(remote.id).addresses(addresses);
        let mut options = options.condition(PeerCondition::DisconnectedAndNotDialing);
        if self.transport == Transport::Tcp {
            // Dialling from the listening port could cause a TCP simultaneous open. Both sides would act as
            // the initiator, and the handshake would fail as if the peer were in another network.
            options = options.allocate_new_port();
        }
        if let Err(error) = self.swarm.dial(options.build()) {
            tracing::trace!(peer = %self.shared.links.name(&peer), %error, "cannot start dialling a peer");
            remote.retry();
        }
    }

    fn peer_of(&self, id: &PeerId) -> Option<NetKey> {
        self.remotes.iter().find(|(_, remote)| remote.id == *id).map(|(peer, _)| *peer)
    }

    fn admit_stranger(&mut self, id: &PeerId) -> Option<NetKey> {
        if !self.swarm.behaviour().is_open || self.remotes.len() >= STRANGERS {
            return None;
        }
        // The id of a peer with an ed25519 key contains that key.
        let key = PublicKey::try_decode_protobuf(id.as_ref().digest()).ok()?.try_into_ed25519().ok()?;
        self.shared.links.add_stranger(NetKey(key.to_bytes()));
        self.follow_roster();
        self.peer_of(id)
    }

    fn on_swarm(&mut self, event: SwarmEvent<Brought>) {
        match event {
            SwarmEvent::ConnectionEstablished { peer_id, connection_id, endpoint, .. } => {
                match self.peer_of(&peer_id).or_else(|| self.admit_stranger(&peer_id)) {
                    Some(peer) => self.on_connected(peer, connection_id, &endpoint),
                    None => _ = self.swarm.close_connection(connection_id),
                }
            }
            SwarmEvent::ConnectionClosed { peer_id, connection_id, cause, .. } => {
                tracing::debug!(?cause, "connection closed");
                self.on_hung_up(connection_id);
                self.on_closed(connection_id);
                let peer = self.peer_of(&peer_id).and_then(|peer| self.remotes.get_mut(&peer));
                peer.into_iter().for_each(|remote| remote.closed(connection_id));
            }
            SwarmEvent::OutgoingConnectionError { peer_id: Some(id), error, .. } => {
                if let Some(peer) = self.peer_of(&id) {
                    tracing::debug!(peer = %self.shared.links.name(&peer), %error, "cannot reach a peer");
                    LinkProblem::of(&error).into_iter().for_each(|trouble| self.note(peer, trouble));
                    self.remotes.get_mut(&peer).into_iter().for_each(Remote::retry);
                }
            }
            SwarmEvent::IncomingConnectionError { send_back_addr, error, .. } => {
                tracing::debug!(from = %send_back_addr, %error, "refused a connection");
            }
            SwarmEvent::ListenerError { error, .. } => tracing::warn!(%error, "error on the network port"),
            SwarmEvent::ListenerClosed { reason, .. } => {
                tracing::error!(?reason, "the network port is closed");
            }
            SwarmEvent::Behaviour(Brought::Ready(ready)) => self.on_stream(ready),
            SwarmEvent::Behaviour(Brought::Foreign(connection)) => self.on_foreign(connection),
            SwarmEvent::Behaviour(Brought::WithoutVitals(connection)) => {
                self.on_outdated(connection, Outdated::WithoutVitals);
            }
            _ => {}
        }
    }

    fn on_connected(&mut self, peer: NetKey, connection: ConnectionId, endpoint: &ConnectedPoint) {
        let is_inbound = endpoint.is_listener();
        let Some(remote) = self.remotes.get_mut(&peer) else { return };
        if let Some(ip) = ip_of(endpoint.get_remote_address()) {
            self.swarm.behaviour_mut().know(remote.id, ip);
        }
        if !remote.connected(connection) {
            self.swarm.close_connection(connection);
            return;
        }
        let (welcomed, _) = watch::channel(false);
        let read = BTreeSet::new();
        let tasks = JoinSet::new();
        self.connections.insert(connection, Connection { peer, is_inbound, read, welcomed, tasks });
        if let Some(end) = self.shared.links.peer(&peer).filter(|_| !is_inbound) {
            end.set_reached();
        }
        self.choose(peer);
    }

    /// Closes the peer's older connections that have the same direction as this one. They may have died unnoticed.
    fn on_heard(&mut self, peer: NetKey, connection: ConnectionId) {
        let direction = |id: &ConnectionId| self.connections.get(id).map(|held| held.is_inbound);
        let Some(remote) = self.remotes.get(&peer) else { return };
        let older = remote.connections.iter().take_while(|id| **id != connection);
        let older: Vec<ConnectionId> =
            older.filter(|id| direction(id) == direction(&connection)).copied().collect();
        for id in older {
            self.close(id);
        }
    }

    fn close(&mut self, connection: ConnectionId) {
        let peer = self.connections.get(&connection).map(|held| held.peer);
        if let Some(remote) = peer.and_then(|peer| self.remotes.get_mut(&peer)) {
            remote.closing(connection);
        }
        self.swarm.close_connection(connection);
        self.on_closed(connection);
    }

    /// Opens the outbound streams on the oldest connection to `peer`, unless a connection is already in use for
    /// sending.
    fn choose(&mut self, peer: NetKey) {
        let Some(remote) = self.remotes.get_mut(&peer) else { return };
        if let Some(connection) = remote.choose() {
            self.swarm.behaviour_mut().open(remote.id, connection);
        }
    }

    fn on_closed(&mut self, id: ConnectionId) {
        let Some(Connection { peer, .. }) = self.connections.remove(&id) else { return };
        self.shared.claims.release(peer, id);
        let Some(remote) = self.remotes.get_mut(&peer) else { return };
        if remote.forget(id) {
            if let Some(end) = self.shared.links.peer(&peer) {
                end.set_down();
            }
            remote.tell(&self.shared.links.name(&peer), "link down");
        }
        remote.retry();
        self.choose(peer);
    }

    /// Handles a connection closed by the peer.
    fn on_hung_up(&mut self, id: ConnectionId) {
        let Some(peer) = self.connections.get(&id).map(|held| held.peer) else { return };
        if self.remotes.get_mut(&peer).is_some_and(|remote| remote.hung_up(id)) {
            self.note(peer, LinkProblem::HangsUp);
        }
    }

    /// Handles a peer that has a known key but does not support this network's stream protocols.
    fn on_foreign(&mut self, id: ConnectionId) {
        if let Some(peer) = self.connections.get(&id).map(|held| held.peer) {
            self.note(peer, LinkProblem::Foreign);
            self.close(id);
        }
    }

    /// Refuses a peer because of its version. This is no ban: only its present process is refused from now on, so that
    /// the upgraded one links at once.
    fn on_outdated(&mut self, id: ConnectionId, outdated: Outdated) {
        let Some(peer) = self.connections.get(&id).map(|held| held.peer) else { return };
        // With QUIC, a hang-up can look like a refused stream, so only a stated version is held against the process.
        if matches!(outdated, Outdated::Version(..))
            && let Some(process) = self.shared.claims.process_on(peer, id)
            && let Some(end) = self.shared.links.peer(&peer)
        {
            end.refuse(process, outdated.clone());
        }
        self.close_all(peer);
        self.note(peer, LinkProblem::Outdated(outdated));
    }

    fn note(&self, peer: NetKey, trouble: LinkProblem) {
        self.shared.links.note(peer, trouble);
    }

    fn on_stream(&mut self, ready: OpenStream) {
        let Some(connection) = self.connections.get_mut(&ready.connection) else { return };
        let is_sending =
            self.remotes.get(&connection.peer).is_some_and(|it| it.sending == Some(ready.connection));
        // A second inbound stream of the same kind is dropped.
        let is_wanted = if ready.is_inbound { connection.read.insert(ready.way) } else { is_sending };
        if !is_wanted {
            return;
        }
        let Connection { peer, welcomed, tasks, .. } = connection;
        let place = |way| link::StreamId { peer: *peer, connection: ready.connection, way };
        let shared = self.shared.clone();
        match (ready.way, ready.is_inbound) {
            (StreamUse::Frames(way), true) => {
                let read = link::read(shared.clone(), place(way), ready.stream, welcomed.clone());
                tasks.spawn(link::guard(shared, place(way), read))
            }
            (StreamUse::Frames(way), false) => {
                let write = link::write(shared.clone(), place(way), ready.stream);
                tasks.spawn(link::guard(shared, place(way), write))
            }
            (StreamUse::Vitals, true) => tasks.spawn(link::read_vitals(
                shared,
                *peer,
                ready.connection,
                ready.stream,
                welcomed.subscribe(),
            )),
            (StreamUse::Vitals, false) => tasks.spawn(link::write_vitals(shared.links.clone(), ready.stream)),
            (StreamUse::Questions, true) => tasks.spawn(link::answer_questions(
                shared.links.clone(),
                *peer,
                ready.stream,
                welcomed.subscribe(),
            )),
            (StreamUse::Questions, false) => {
                tasks.spawn(link::ask_questions(shared.links.clone(), *peer, ready.stream))
            }
        };
    }

    fn on_news(&mut self, news: News) {
        match news {
            News::Up { peer } => {
                let Some(remote) = self.remotes.get_mut(&peer) else { return };
                remote.up();
                remote.tell(&self.shared.links.name(&peer), "link up");
            }
            News::Heard { peer, connection } => self.on_heard(peer, connection),
            News::Outdated { connection, outdated } => self.on_outdated(connection, outdated),
            News::Busy { peer, connection } => {
                if let Some(remote) = self.remotes.get_mut(&peer) {
                    remote.busy();
                }
                self.close(connection);
                self.note(peer, LinkProblem::Busy);
                self.look_for_a_second_process();
            }
            News::Ended { peer, connection, error } => {
                let is_open = self.connections.contains_key(&connection);
                if error.is_fault() {
                    tracing::warn!(peer = %self.shared.links.name(&peer), %error, "protocol violation: peer banned for a while");
                    self.ban(peer);
                    self.note(peer, LinkProblem::Banned(error.to_string()));
                } else if is_open && error.is_silence() {
                    tracing::info!(peer = %self.shared.links.name(&peer), %error, "the peer hangs, or the path to it is cut or overloaded");
                } else if is_open {
                    tracing::debug!(peer = %self.shared.links.name(&peer), %error, "a stream ended");
                }
                if is_open && error.is_silence() {
                    // The peer's other connections are most likely dead, too.
                    self.close_all(peer);
                } else if is_open {
                    self.close(connection);
                }
            }
        }
    }

    fn ban(&mut self, peer: NetKey) {
        let Some(remote) = self.remotes.get_mut(&peer) else { return };
        remote.ban();
        self.swarm.behaviour_mut().set_banned(remote.id, true);
        self.close_all(peer);
    }

    fn close_all(&mut self, peer: NetKey) {
        let connections = self.remotes.get(&peer).map(|remote| remote.connections.clone());
        connections.into_iter().flatten().for_each(|id| self.close(id));
    }

    /// Closes connections on which the peer does not answer.
    fn close_stuck(&mut self, now: Instant) {
        let stuck: Vec<ConnectionId> = self.remotes.values().filter_map(|remote| remote.stuck(now)).collect();
        stuck.into_iter().for_each(|id| self.close(id));
    }

    /// Reports that a second process is using this node's keys, once enough peers have been answering "busy" for long
    /// enough. These peers must outnumber the faulty validators that the network tolerates.
    fn look_for_a_second_process(&self) {
        let busy = self.remotes.iter().filter(|(_, remote)| remote.is_long_busy());
        let mut busy: Vec<_> = busy.filter_map(|(peer, _)| self.entries.get(peer)?.config.place).collect();
        busy.sort_unstable();
        if busy.len() >= self.shared.links.believed() {
            self.shared.inbox.displaced(&busy);
        }
    }
}
