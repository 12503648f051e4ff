//! Certificates, and proofs that need no trust in the node that gives them.

use std::collections::BTreeMap;

use ledger_types::{
    Address, BlockId, ConfigHash, Hash, NetworkId, Signature, Topology, TransactionId, VoteKey,
};
use schemars::JsonSchema;
use serde::ser::Error as _;
use serde::{Deserialize, Serialize, Serializer};

use crate::scalars::{Base64, Hex, U64, schema, words};

/// A finalization certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Certificate {
    /// The canonical encoding, which `dgt verify-certificate` reads.
    pub certificate: Base64,
    pub epoch: U64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub epochs: Vec<Epoch>,
    /// The header of the requested block, followed by the headers of its descendants up to the certified block.
    pub headers: Vec<Base64>,
    pub sections: Vec<Section>,
    pub statement: Statement,
}

/// What the votes of a certificate say.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Statement {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub kind: VoteKind,
    pub view: U64,
}

/// The votes of one cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Section {
    pub cluster: u16,
    pub name: String,
    pub signers: Vec<Vote>,
}

/// A vote in a certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Vote {
    pub from_view: U64,
    pub kind: VoteKind,
    pub name: String,
    #[schemars(with = "Hex<128>")]
    pub signature: Signature,
    pub validator: String,
    #[schemars(with = "Hex<64>")]
    pub vote_key: VoteKey,
}

/// A standalone vote. Unlike a vote in a certificate, it includes its block and the signer's cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CastVote {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub cluster: String,
    pub from_view: U64,
    pub kind: VoteKind,
    pub name: String,
    #[schemars(with = "Hex<128>")]
    pub signature: Signature,
    pub validator: String,
    pub view: U64,
    #[schemars(with = "Hex<64>")]
    pub vote_key: VoteKey,
}

words! {
    /// What a vote is for.
    VoteKind {
        Finalize = "FINALIZE",
        Notarize = "NOTARIZE",
        Nullify = "NULLIFY",
    }
}

/// The proof of an epoch's committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Epoch {
    /// The finalization of the boundary block, signed by the previous committee. It may be absent only if the network
    /// was rolled back to this boundary.
    pub certificate: Option<Base64>,
    pub epoch: U64,
    /// The header of the boundary block that ends the previous epoch.
    pub header: Base64,
    #[schemars(with = "Committee")]
    pub topology: Topology,
}

/// The network file, the epochs and rollbacks since genesis, and the validators' addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct History {
    /// `HOST:PORT` by the validator's name. They have no proof.
    pub addresses: BTreeMap<String, String>,
    /// The hash of `topology`.
    #[schemars(with = "Hex<64>")]
    pub cfg_hash: ConfigHash,
    /// The current epoch. If the `epochs` list stops short of it, the client requests the remaining epochs.
    pub epoch: U64,
    pub epochs: Vec<Epoch>,
    #[schemars(with = "Hex<64>")]
    pub first_network_id: NetworkId,
    pub network_file: String,
    #[schemars(with = "Hex<64>")]
    pub network_id: NetworkId,
    pub rollbacks: Vec<Rollback>,
    /// The committee of epoch 0.
    #[schemars(with = "Committee")]
    pub topology: Topology,
}

/// A block that the members rolled the network back to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Rollback {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub height: U64,
    /// The network's id after the rollback.
    #[schemars(with = "Hex<64>")]
    pub network_id: NetworkId,
}

/// The header of the block that a proof refers to, and the evidence that the block is final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FinalBlock {
    pub block_num: U64,
    /// The first block has none.
    pub certificate: Option<Base64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub epochs: Vec<Epoch>,
    /// The block's header, followed by the headers of its descendants up to the certified block.
    pub headers: Vec<Base64>,
    #[schemars(with = "Hex<128>")]
    pub id: BlockId,
}

/// Proofs about the state were released with a committee's fields in alphabetical order, unlike all other responses.
pub(crate) fn sorted<S: Serializer>(block: &FinalBlock, serializer: S) -> Result<S::Ok, S::Error> {
    serde_json::to_value(block).map_err(S::Error::custom)?.serialize(serializer)
}

/// A proof that a block has a transaction or a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Inclusion {
    pub block: FinalBlock,
    /// The encoded entry or receipt, whose hash is the leaf.
    pub content: Base64,
    pub domain: String,
    #[schemars(with = "Hex<128>")]
    pub id: TransactionId,
    pub leaf_count: usize,
    pub leaf_index: usize,
    #[schemars(with = "Vec<Hex<64>>")]
    pub path: Vec<Hash>,
    /// The name of the block header field that contains the Merkle root.
    pub root: RootKind,
    /// The transaction's index in its batch.
    pub transaction_index: u32,
}

words! {
    /// A Merkle root in a block's header.
    RootKind {
        Entries = "entries_root",
        Receipts = "receipts_root",
    }
}

/// A proof that an address has a value, or has none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StateProof {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    #[serde(serialize_with = "sorted")]
    pub block: FinalBlock,
    pub proof: Base64,
    pub value: Option<Base64>,
}

/// A value or its absence, with its path to a state root.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct ProvenValue {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    pub proof: Base64,
    pub value: Option<Base64>,
}

/// The schema of a [`Topology`].
struct Committee;

schema!(named Committee {
    "type": "object",
    "required": ["clusters"],
    "properties": {
        "clusters": {"type": "array", "items": {
            "type": "object",
            "required": ["name", "validators"],
            "properties": {"name": {"type": "string"}, "validators": {"type": "array", "items": {
                "type": "object",
                "required": ["delegate", "name", "net_key", "vote_key"],
                "properties": {
                    "delegate": {"type": "boolean"},
                    "name": {"type": "string"},
                    "net_key": {"type": "string", "pattern": "^[0-9a-f]{64}$"},
                    "vote_key": {"type": "string", "pattern": "^[0-9a-f]{64}$"},
                },
            }}},
        }},
        "quorum": {"const": "nodes"},
    },
});
