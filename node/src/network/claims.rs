//! Ensures that only one process at a time uses each key. Every process picks a random id at startup. While one process
//! is linked, others with the same key are refused. The rollback guard handles the cases that this check misses (SPEC
//! 3.10).
//!
//! A process exits if it is refused for 7 s by so many peers that at least one must be honest. Two processes with one
//! key are detected only when both reach the same peer at once, so both may vote during a partition (SPEC 3.14).

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::topology::NetKey;
use libp2p::swarm::ConnectionId;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::frames::SILENCE;

/// A random id that a process picks at startup.
pub(super) type ProcessId = [u8; 16];

/// Records, for each peer, which process this node currently accepts as that peer.
#[derive(Debug, Default)]
pub(super) struct Claims(Mutex<BTreeMap<NetKey, Claim>>);

#[derive(Debug)]
struct Claim {
    process: ProcessId,
    connections: BTreeSet<ConnectionId>,
    heard: Instant,
}

impl Claims {
    /// Accepts a process as `peer`, unless another process is already connected as that peer and has been active
    /// recently.
    pub(super) fn claim(
        &self,
        peer: NetKey,
        process: ProcessId,
        connection: ConnectionId,
        heard: Instant,
    ) -> bool {
        let mut claims = self.0.lock();
        let held =
            claims.get_mut(&peer).filter(|held| held.process == process || held.heard + SILENCE > heard);
        match held {
            Some(held) if held.process == process => {
                held.connections.insert(connection);
                held.heard = heard;
                true
            }
            Some(_) => false,
            None => {
                claims.insert(peer, Claim { process, connections: [connection].into(), heard });
                true
            }
        }
    }

    /// Records that the peer's process has sent something.
    pub(super) fn heard(&self, peer: NetKey, now: Instant) {
        if let Some(claim) = self.0.lock().get_mut(&peer) {
            claim.heard = now;
        }
    }

    /// Whether this connection belongs to the peer's accepted process.
    pub(super) fn holds(&self, peer: NetKey, connection: ConnectionId) -> bool {
        self.0.lock().get(&peer).is_some_and(|claim| claim.connections.contains(&connection))
    }

    /// The accepted process to which this connection belongs.
    pub(super) fn process_on(&self, peer: NetKey, connection: ConnectionId) -> Option<ProcessId> {
        let claims = self.0.lock();
        Some(claims.get(&peer).filter(|claim| claim.connections.contains(&connection))?.process)
    }

    /// Removes a connection. A process loses its claim when its last connection is removed.
    pub(super) fn release(&self, peer: NetKey, connection: ConnectionId) {
        let mut claims = self.0.lock();
        if let Some(claim) = claims.get_mut(&peer) {
            claim.connections.remove(&connection);
            if claim.connections.is_empty() {
                claims.remove(&peer);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use ledger_types::topology::NetKey;
    use libp2p::swarm::ConnectionId;
    use tokio::time::Instant;

    use super::{Claims, SILENCE};

    #[test]
    fn a_second_process_waits_until_the_first_is_gone_or_silent() {
        let claims = Claims::default();
        let peer = NetKey([1; 32]);
        let [a, b, c] = [1, 2, 3].map(ConnectionId::new_unchecked);
        let begin = Instant::now();
        let moment = Duration::from_millis(1);
        assert!(claims.claim(peer, [1; 16], a, begin));
        assert!(claims.claim(peer, [1; 16], b, begin), "the same process must be allowed to connect twice");
        assert!(!claims.claim(peer, [2; 16], c, begin));
        assert!(!claims.holds(peer, c));
        claims.release(peer, a);
        assert!(
            !claims.claim(peer, [2; 16], c, begin),
            "the claim must fail while the first process is connected"
        );
        claims.release(peer, b);
        assert!(
            claims.claim(peer, [2; 16], c, begin),
            "the first process's claim must end with its last connection"
        );
        let later = begin + SILENCE - moment;
        claims.heard(peer, later);
        assert!(!claims.claim(peer, [3; 16], a, later + SILENCE - moment));
        assert!(claims.claim(peer, [3; 16], a, later + SILENCE), "a silent process must lose its claim");
        assert!(!claims.holds(peer, c), "the silent process must no longer be accepted");
    }
}
