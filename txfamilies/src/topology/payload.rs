//! The payload: a `TopologyPayload` message.

use ledger_types::family::ApplyError;
use ledger_types::proto::families::TopologyPayload;
use ledger_types::proto::families::topology_payload::Act;
use ledger_types::{NetworkId, Signature, VoteKey, setting};
use prost::Message as _;

use crate::client::UnsignedTransaction;

pub const FAMILY: &str = "dgt_topology";

/// A statement that a node signs with its vote key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Declaration {
    /// The node is ready for an agreed change: it is up to date, and has links to a quorum of the resulting committee.
    Ready {
        /// The id of the change's proposal.
        change: String,
        /// When the declaration expires, in milliseconds since 1970.
        until_ms: u64,
    },
    Rotate {
        vote_key: VoteKey,
        /// A signature over [`Declaration::rotation_bytes`], made with the new key.
        proof: Signature,
    },
    /// The node's new `HOST:PORT`.
    Address(String),
}

impl Declaration {
    /// The message that a node signs with its new vote key. The signature proves that the node holds the new key, and
    /// is valid only for replacing `old` in this network.
    pub fn rotation_bytes(network_id: NetworkId, old: VoteKey) -> Vec<u8> {
        [b"dgt-rotate".as_slice(), &network_id.0, &old.0].concat()
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, ApplyError> {
        let payload = TopologyPayload::decode(bytes)
            .map_err(|_| ApplyError::invalid("The payload is not a TopologyPayload"))?;
        if !payload.net_key.is_empty() {
            return Err(ApplyError::invalid("Only a vote of the members can replace a net key"));
        }
        match payload.act() {
            Act::Unset => Err(ApplyError::invalid("'act' must be one of READY, ROTATE and ADDRESS")),
            Act::Ready => Ok(Self::Ready { change: payload.change, until_ms: payload.until_ms }),
            Act::Rotate => match (payload.vote_key.parse(), payload.proof[..].try_into()) {
                (Ok(vote_key), Ok(proof)) => Ok(Self::Rotate { vote_key, proof: Signature(proof) }),
                _ => Err(ApplyError::invalid(
                    "ROTATE needs a vote_key of 64 hex characters and a proof of 64 bytes",
                )),
            },
            Act::Address => Ok(Self::Address(payload.address)),
        }
    }

    pub fn transaction(self) -> UnsignedTransaction {
        let empty = |act: Act| TopologyPayload { act: act.into(), ..TopologyPayload::default() };
        let payload = match self {
            Self::Ready { change, until_ms } => TopologyPayload { change, until_ms, ..empty(Act::Ready) },
            Self::Rotate { vote_key, proof } => TopologyPayload {
                vote_key: vote_key.to_string(),
                proof: proof.0.to_vec().into(),
                ..empty(Act::Rotate)
            },
            Self::Address(address) => TopologyPayload { address, ..empty(Act::Address) },
        };
        UnsignedTransaction::new(
            FAMILY,
            "1.0",
            &[setting::address(setting::TOPOLOGY)],
            payload.encode_to_vec(),
        )
    }
}
