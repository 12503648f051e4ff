//! Reasons why the link to a peer is down, to the extent that the transport reveals them.

use std::error::Error;
use std::fmt;

use libp2p::swarm::DialError;
use libp2p::{PeerId, TransportError, noise};

use crate::outdated::Outdated;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LinkProblem {
    /// The peer's host name cannot be resolved.
    NoName(String),
    /// Nothing answers at the peer's address, or the program that answers is not a node.
    NotReached(String),
    /// The peer belongs to another network, as shown by the handshake or by the names of its stream protocols.
    Foreign,
    /// A node with a different key answers at the peer's address.
    OtherKey(PeerId),
    /// This node itself answers at the peer's address.
    Own,
    /// The peer closes connections after the handshake.
    HangsUp,
    /// The peer is connected to another process that uses this node's keys.
    Busy,
    /// The peer is banned because it violated the protocol.
    Banned(String),
    /// This node refuses the peer because of its version.
    Outdated(Outdated),
}

impl LinkProblem {
    /// The reason for a failed dial. `None` if this node itself cancelled the dial.
    pub(super) fn of(error: &DialError) -> Option<Self> {
        match error {
            DialError::WrongPeerId { obtained, .. } => Some(Self::OtherKey(*obtained)),
            DialError::LocalPeerId { .. } => Some(Self::Own),
            DialError::Transport(attempts) => {
                let errors = || attempts.iter().filter_map(|(_, error)| cause(error));
                match errors().any(is_handshake) {
                    true => Some(Self::Foreign),
                    false => Some(Self::NotReached(errors().last().map(innermost).unwrap_or_default())),
                }
            }
            DialError::NoAddresses
            | DialError::DialPeerConditionFalse(_)
            | DialError::Aborted
            | DialError::Denied { .. } => None,
        }
    }

    /// True if the peer refuses this node or the wrong node answers at the peer's address. Retrying helps in neither
    /// case.
    pub(super) fn is_refusal(&self) -> bool {
        matches!(self, Self::Foreign | Self::HangsUp) || self.is_wrong_address()
    }

    /// Whether the settings have the wrong address for the peer. The link can still come up if the peer dials this
    /// node.
    pub(super) fn is_wrong_address(&self) -> bool {
        matches!(self, Self::OtherKey(_) | Self::Own)
    }
}

fn cause(error: &TransportError<std::io::Error>) -> Option<&(dyn Error + 'static)> {
    match error {
        TransportError::Other(error) => match error.get_ref() {
            Some(inner) => Some(inner),
            None => Some(error),
        },
        TransportError::MultiaddrNotSupported(_) => None,
    }
}

fn chain<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |&error: &&'a (dyn Error + 'static)| error.source())
}

/// Whether the handshake failed with a cryptographic error. The handshake's keys depend on the network id, so such an
/// error indicates that the peer is in another network.
fn is_handshake(error: &(dyn Error + 'static)) -> bool {
    chain(error).any(|error| match error.downcast_ref() {
        Some(noise::Error::Noise(_)) => true,
        // A failed decryption is reported as an I/O error.
        Some(noise::Error::Io(error)) => error.kind() == std::io::ErrorKind::InvalidData,
        _ => false,
    })
}

fn innermost(error: &(dyn Error + 'static)) -> String {
    chain(error).last().unwrap_or(error).to_string()
}

impl fmt::Display for LinkProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoName(error) => write!(f, "its host name cannot be resolved: {error}"),
            Self::NotReached(error) => write!(f, "no node responds at its address: {error}"),
            Self::Foreign => f.write_str(
                "the peer refuses the handshake, because it has another network id: its network file differs, or `dgt \
                 rollback` was run on one side only",
            ),
            Self::OtherKey(_) => f.write_str(
                "the node at its address has another net key: correct the \
                 address in network.peers, or the keys of that node",
            ),
            Self::Own => f.write_str("its address in network.peers points to this node itself: correct the address"),
            Self::HangsUp => f.write_str(
                "the peer closes the connection after the handshake: it does not know this node's net key (the \
                 network files or committees differ), has banned this node after a protocol violation, or one of the \
                 machines is overloaded. Compare `dgt genesis show` on both sides",
            ),
            Self::Busy => {
                f.write_str("the peer is linked to another process with this node's keys: stop one of the two \
                             processes")
            }
            Self::Outdated(outdated) => outdated.fmt(f),
            Self::Banned(reason) => {
                write!(f, "the peer is banned for a while after a protocol violation: {reason}")
            }
        }
    }
}
