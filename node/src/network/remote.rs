//! The connection manager's per-peer state: connections and timers.

use std::collections::BTreeSet;
use std::time::Duration;

use libp2p::PeerId;
use libp2p::swarm::ConnectionId;
use tokio::time::Instant;

use super::transport::HANDSHAKE;

/// The backoff after a failed dial. It doubles each time, up to `RETRY_MOST`.
const RETRY: Duration = Duration::from_millis(250);
const RETRY_MOST: Duration = Duration::from_secs(2);
/// How long a dial keeps another from starting, at most. An unreachable peer must not hold up the others for longer.
const DIAL_TURN: Duration = Duration::from_millis(500);
/// The length of a ban after a protocol violation. It doubles each time, up to `BAN_MOST`.
const BAN: Duration = Duration::from_secs(1);
const BAN_MOST: Duration = Duration::from_secs(60);
/// How long peers must keep reporting that another process uses this node's key before this node believes them. The
/// period is long enough for the peers to time out a process that has died.
const DISPLACED: Duration = Duration::from_secs(7);
/// How long a link must have been stable for its next state change to be logged at info level.
const TOLD: Duration = Duration::from_secs(1);
/// Maximum number of connections per peer, including those being closed. It allows for one in each direction, plus a
/// replacement for each.
const CONNECTIONS: usize = 4;
/// How many connections in a row a peer must close before this node concludes that it is being refused. A single closed
/// connection may just mean that the peer has shut down.
const HANG_UPS: u32 = 3;

pub(super) struct Remote {
    pub(super) id: PeerId,
    addresses: Vec<String>,
    /// The number of dial attempts so far, used to rotate through the addresses.
    dials: usize,
    /// The open connections, oldest first.
    pub(super) connections: Vec<ConnectionId>,
    /// Connections that are being closed and still hold a socket.
    closing: BTreeSet<ConnectionId>,
    /// The connection that this node sends on.
    pub(super) sending: Option<ConnectionId>,
    /// The deadline by which the link must be up on the `sending` connection.
    up_by: Option<Instant>,
    /// How many connections in a row the peer closed before the link was up.
    hang_ups: u32,
    failures: u32,
    dial_at: Option<Instant>,
    /// Until when the last dial counts as running. It ends earlier if it succeeds or fails.
    dials_until: Option<Instant>,
    faults: u32,
    /// When the peer's ban ends.
    banned_until: Option<Instant>,
    /// When the link's state last changed. Every change is logged.
    told: Option<Instant>,
    /// When the peer first reported that it is linked to another process with this node's key.
    busy_since: Option<Instant>,
}

impl Remote {
    /// A peer without connections, to be dialled at once.
    pub(super) fn new(id: PeerId) -> Self {
        Self {
            id,
            addresses: Vec::new(),
            dials: 0,
            connections: Vec::new(),
            closing: BTreeSet::new(),
            sending: None,
            up_by: None,
            hang_ups: 0,
            failures: 0,
            dial_at: Some(Instant::now()),
            dials_until: None,
            faults: 0,
            banned_until: None,
            told: None,
            busy_since: None,
        }
    }

    /// Sets the peer's addresses. If they have changed, the next dial is due at once, or when the peer's ban ends.
    pub(super) fn set_addresses(&mut self, addresses: Vec<String>) {
        if self.addresses != addresses {
            self.addresses = addresses;
            self.dials = 0;
            self.dial_at = Some(Instant::now()).max(self.banned_until);
        }
    }

    pub(super) fn next_address(&mut self) -> Option<String> {
        let turn = self.dials.checked_rem(self.addresses.len())?;
        self.dials = self.dials.wrapping_add(1);
        Some(self.addresses[turn].clone())
    }

    /// Logs a change of the link's state, at debug level if the link is flapping.
    pub(super) fn tell(&mut self, peer: &str, what: &str) {
        match self.told.is_none_or(|told| told.elapsed() > TOLD) {
            true => tracing::info!(%peer, "{what}"),
            false => tracing::debug!(%peer, "{what}"),
        }
        self.told = Some(Instant::now());
    }

    /// When the next action is due. A dial is one only if it `may_dial`.
    pub(super) fn due(&self, now: Instant, may_dial: bool) -> Option<Instant> {
        let dial = if may_dial { self.dial_at } else { self.dials_until.filter(|_| self.is_dialling(now)) };
        [dial, self.banned_until, self.up_by].into_iter().flatten().min()
    }

    pub(super) fn is_dialling(&self, now: Instant) -> bool {
        self.dials_until.is_some_and(|until| now < until)
    }

    /// Since when a dial is due, if one is.
    pub(super) fn dial_due(&self, now: Instant) -> Option<Instant> {
        self.dial_at.filter(|due| *due <= now)
    }

    /// Also schedules a retry in case this attempt fails.
    pub(super) fn begin_dial(&mut self, now: Instant) {
        (self.dial_at, self.dials_until) = (Some(now + RETRY_MOST * 2), Some(now + DIAL_TURN));
    }

    /// Whether a dial is still needed after the peer's address has been resolved. If not, cancels the scheduled retry.
    pub(super) fn wants_dial(&mut self) -> bool {
        let is_wanted = self.connections.is_empty() && self.banned_until.is_none();
        if !is_wanted {
            (self.dial_at, self.dials_until) = (None, None);
        }
        is_wanted
    }

    /// Schedules the next dial, if there is no connection.
    pub(super) fn retry(&mut self) {
        if self.connections.is_empty() {
            self.dials_until = None;
            let wait = (RETRY * 2_u32.pow(self.failures.min(8))).min(RETRY_MOST);
            self.failures = self.failures.saturating_add(1);
            let at = Instant::now() + wait;
            self.dial_at = Some(self.banned_until.map_or(at, |until| until.max(at)));
        }
    }

    /// Adds a new connection. Returns `false` if the peer has too many connections, in which case the caller must close
    /// the new one.
    pub(super) fn connected(&mut self, connection: ConnectionId) -> bool {
        if self.connections.len() + self.closing.len() >= CONNECTIONS {
            self.closing.insert(connection);
            return false;
        }
        self.connections.push(connection);
        self.dial_at = None;
        true
    }

    /// Chooses the oldest connection for sending and returns it. Returns `None` if one is already chosen or none is
    /// open.
    pub(super) fn choose(&mut self) -> Option<ConnectionId> {
        let chosen = self.connections.first().copied().filter(|_| self.sending.is_none())?;
        (self.sending, self.up_by) = (Some(chosen), Some(Instant::now() + HANDSHAKE));
        Some(chosen)
    }

    /// Records that the peer accepts this node's messages.
    pub(super) fn up(&mut self) {
        (self.failures, self.hang_ups, self.busy_since, self.up_by) = (0, 0, None, None);
        self.dials_until = None;
    }

    /// Records that the peer closed a connection. Returns whether the peer keeps closing connections before the link
    /// comes up.
    pub(super) fn hung_up(&mut self, connection: ConnectionId) -> bool {
        if self.sending == Some(connection) && self.up_by.is_some() {
            self.hang_ups = self.hang_ups.saturating_add(1);
        }
        self.hang_ups >= HANG_UPS
    }

    /// The connection chosen for sending, if it has not come up by its deadline.
    pub(super) fn stuck(&self, now: Instant) -> Option<ConnectionId> {
        self.sending.filter(|_| self.up_by.is_some_and(|due| due <= now))
    }

    /// Records that the connection is about to be closed.
    pub(super) fn closing(&mut self, connection: ConnectionId) {
        self.closing.insert(connection);
    }

    /// Records that the connection's socket has been released.
    pub(super) fn closed(&mut self, connection: ConnectionId) {
        self.closing.remove(&connection);
    }

    /// Removes a connection. Returns whether this node was sending on it.
    pub(super) fn forget(&mut self, connection: ConnectionId) -> bool {
        self.connections.retain(|held| *held != connection);
        let was_sending = self.sending == Some(connection);
        if was_sending {
            (self.sending, self.up_by) = (None, None);
        }
        was_sending
    }

    /// Starts a ban, whose length grows with each violation.
    pub(super) fn ban(&mut self) {
        let wait = (BAN * 2_u32.pow(self.faults.min(8))).min(BAN_MOST);
        self.faults = self.faults.saturating_add(1);
        self.banned_until = Some(Instant::now() + wait);
    }

    /// Lifts the ban if it has expired, and returns whether it did so.
    pub(super) fn lift_expired_ban(&mut self, now: Instant) -> bool {
        self.banned_until.take_if(|until| *until <= now).is_some()
    }

    /// Records that the peer is already connected to another process that uses this node's key.
    pub(super) fn busy(&mut self) {
        self.busy_since.get_or_insert_with(Instant::now);
    }

    /// Whether the peer has been answering "busy" for longer than [`DISPLACED`].
    pub(super) fn is_long_busy(&self) -> bool {
        self.busy_since.is_some_and(|since| since.elapsed() > DISPLACED)
    }
}

#[cfg(test)]
mod tests {
    use libp2p::PeerId;
    use libp2p::swarm::ConnectionId;
    use tokio::time::Instant;

    use super::{BAN, BAN_MOST, CONNECTIONS, DIAL_TURN, RETRY, RETRY_MOST, Remote};

    fn remote() -> Remote {
        Remote::new(PeerId::random())
    }

    #[test]
    fn dialling_backs_off_until_the_link_is_up() {
        let mut remote = remote();
        let now = Instant::now();
        assert!(remote.dial_due(now).is_some(), "the first dial should be allowed immediately");
        remote.begin_dial(now);
        assert!(remote.dial_due(now).is_none(), "only one dial should run at a time");
        assert_eq!(remote.due(now, false), Some(now + DIAL_TURN), "the next peer's turn should come");
        assert!(remote.is_dialling(now) && !remote.is_dialling(now + DIAL_TURN));
        let waits = |remote: &mut Remote| {
            remote.retry();
            let due = remote.due(now, true).map(|due| due.saturating_duration_since(Instant::now()));
            due.expect("a retry should be scheduled").as_millis().next_multiple_of(50)
        };
        let first = RETRY.as_millis();
        let planned = [(); 5].map(|()| waits(&mut remote));
        assert_eq!(planned, [first, first * 2, first * 4, RETRY_MOST.as_millis(), RETRY_MOST.as_millis()]);
        remote.up();
        assert_eq!(waits(&mut remote), first);
        let connection = ConnectionId::new_unchecked(1);
        assert!(remote.connected(connection) && remote.due(now, true).is_none());
        remote.retry();
        assert_eq!(remote.due(now, true), None, "a connected peer should not be dialled");
    }

    #[test]
    fn connections_are_bounded_including_those_being_closed() {
        let mut remote = remote();
        let ids: Vec<ConnectionId> = (0..=CONNECTIONS).map(ConnectionId::new_unchecked).collect();
        let taken: Vec<bool> = ids.iter().map(|id| remote.connected(*id)).collect();
        assert_eq!(taken.iter().filter(|taken| **taken).count(), CONNECTIONS);
        assert_eq!(remote.choose(), Some(ids[0]));
        assert_eq!(remote.choose(), None, "only one connection should be chosen");
        assert!(remote.stuck(Instant::now()).is_none());
        remote.closing(ids[0]);
        assert!(remote.forget(ids[0]), "this should have been the sending connection");
        assert_eq!(remote.choose(), Some(ids[1]));
        let next = ConnectionId::new_unchecked(99);
        assert!(!remote.connected(next), "connections being closed should still count towards the limit");
        ids.iter().chain([&next]).for_each(|id| remote.closed(*id));
        assert!(remote.connected(next));
    }

    #[test]
    fn each_ban_is_longer_than_the_last() {
        let mut remote = remote();
        remote.begin_dial(Instant::now());
        let mut begun = Instant::now();
        for wait in [BAN, BAN * 2, BAN * 4] {
            remote.ban();
            assert!(!remote.wants_dial());
            assert!(!remote.lift_expired_ban(begun + wait - RETRY));
            begun = Instant::now();
            assert!(remote.lift_expired_ban(begun + wait) && remote.wants_dial());
            assert!(!remote.lift_expired_ban(begun + wait), "a ban must be lifted only once");
        }
        (0..20).for_each(|_| remote.ban());
        assert!(remote.lift_expired_ban(Instant::now() + BAN_MOST), "a ban must last at most a minute");
    }
}
