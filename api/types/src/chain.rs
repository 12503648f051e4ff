//! Blocks, batches, transactions, receipts and state values.

use ledger_types::{Address, BatchId, BlockId, Hash, TransactionId, VoteKey, receipt};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::codes::{RejectionCode, WaitingCode};
use crate::envelopes::Paging;
use crate::scalars::{Base64, Hex, U64, words};

/// A block with its committed batches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Block {
    pub batches: Vec<Batch>,
    pub header: BlockHeader,
    /// The block's id.
    #[schemars(with = "Hex<128>")]
    pub header_signature: BlockId,
    /// The block's time, in milliseconds since 1970.
    #[schemars(with = "U64")]
    pub time_ms: Option<U64>,
}

/// Exactly the fields of Sawtooth's block header.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct BlockHeader {
    #[schemars(with = "Vec<Hex<128>>")]
    pub batch_ids: Vec<BatchId>,
    pub block_num: U64,
    pub consensus: Base64,
    /// 16 zeros in the first block.
    pub previous_block_id: String,
    /// The vote key of the block's proposer.
    #[schemars(with = "Hex<64>")]
    pub signer_public_key: VoteKey,
    #[schemars(with = "Hex<64>")]
    pub state_root_hash: Hash,
}

/// Transactions that are committed together or not at all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Batch {
    pub header: BatchHeader,
    /// The signed bytes, if protobuf's usual encoding of `header` gives others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header_bytes: Option<Base64>,
    /// The batch's id.
    #[schemars(with = "Hex<128>")]
    pub header_signature: BatchId,
    /// Always false, as in Sawtooth: the signature does not cover this field, and nodes do not store it.
    pub trace: bool,
    pub transactions: Vec<Transaction>,
}

/// What a batch's signature covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct BatchHeader {
    /// Field 15 of the header, with which the signer asks that a rejection be final. Left out if it is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<U64>,
    pub signer_public_key: String,
    #[schemars(with = "Vec<Hex<128>>")]
    pub transaction_ids: Vec<TransactionId>,
}

/// A signed payload for a transaction family.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Transaction {
    pub header: TransactionHeader,
    /// The signed bytes, if protobuf's usual encoding of `header` gives others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header_bytes: Option<Base64>,
    /// The transaction's id.
    #[schemars(with = "Hex<128>")]
    pub header_signature: TransactionId,
    pub payload: Base64,
}

/// What a transaction's signature covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct TransactionHeader {
    pub batcher_public_key: String,
    pub dependencies: Vec<String>,
    pub family_name: String,
    pub family_version: String,
    pub inputs: Vec<String>,
    pub nonce: String,
    pub outputs: Vec<String>,
    pub payload_sha512: String,
    pub signer_public_key: String,
}

/// What has become of a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BatchStatus {
    /// The block of a final rejection, or of a COMMITTED batch if the request had `verdict` or `receipts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block_num: Option<U64>,
    /// Whether the batch is INVALID, and can never be committed. Left out otherwise.
    #[serde(default, rename = "final", skip_serializing_if = "std::ops::Not::not")]
    pub is_final: bool,
    #[schemars(with = "Hex<128>")]
    pub id: BatchId,
    pub invalid_transactions: Vec<InvalidTransaction>,
    /// Why the batch is still PENDING, or why it was dropped and is UNKNOWN, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// One for each transaction of a COMMITTED batch, if the request had `receipts`. They are left out if the node no
    /// longer has them, or if those of all batches are too large for one answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipts: Option<Vec<Receipt>>,
    /// Why the batch is INVALID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejection_code: Option<RejectionCode>,
    pub status: BatchState,
    /// The code of `reason`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_code: Option<WaitingCode>,
}

impl BatchStatus {
    /// Why the batch is INVALID. `None` for any other status.
    pub fn rejected_for(&self) -> Option<RejectionCode> {
        if self.status != BatchState::Invalid {
            return None;
        }
        Some(self.rejection_code.unwrap_or(RejectionCode::Other))
    }

    /// Why the batch is not decided, if its node knows.
    pub fn waits_for(&self) -> Option<WaitingCode> {
        self.waiting_code
    }
}

words! {
    /// The status of a batch in one word.
    BatchState {
        Committed = "COMMITTED",
        Invalid = "INVALID",
        Pending = "PENDING",
        Unknown = "UNKNOWN",
    }
}

/// The transaction that made a batch invalid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct InvalidTransaction {
    #[schemars(with = "Hex<128>")]
    pub id: TransactionId,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
}

/// A batch that a block rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Rejection {
    #[schemars(with = "Hex<128>")]
    pub batch_id: BatchId,
    pub message: String,
    pub reason: u16,
    /// The code of `message`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejection_code: Option<RejectionCode>,
    #[schemars(with = "Hex<128>")]
    pub transaction_id: TransactionId,
}

/// What a transaction did. As in Sawtooth, empty texts and bytes are omitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Receipt {
    pub data: Vec<Base64>,
    pub events: Vec<Event>,
    #[schemars(with = "Hex<128>")]
    pub id: TransactionId,
    pub state_changes: Vec<StateChange>,
}

impl From<Receipt> for receipt::Receipt {
    fn from(Receipt { data, events, id, state_changes }: Receipt) -> Self {
        let event = |Event { attributes, data, event_type }| receipt::Event {
            event_type,
            attributes: attributes.into_iter().map(|pair| (pair.key, pair.value)).collect(),
            data: data.0,
        };
        let change = |StateChange { address, kind, value }| receipt::StateChange {
            address,
            value: (kind == ChangeKind::Set).then_some(value.0),
        };
        Self {
            transaction: id,
            state_changes: state_changes.into_iter().map(change).collect(),
            events: events.into_iter().map(event).collect(),
            data: data.into_iter().map(|data| data.0).collect(),
        }
    }
}

/// When a transaction was committed, and the events of its receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Outcome {
    pub block_num: U64,
    pub events: Vec<Event>,
    #[schemars(with = "Hex<128>")]
    pub id: TransactionId,
    pub time_ms: U64,
}

/// An event that a transaction emitted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Event {
    pub attributes: Vec<Attribute>,
    #[serde(default, skip_serializing_if = "Base64::is_empty")]
    pub data: Base64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub event_type: String,
}

/// A named value of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Attribute {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub value: String,
}

/// A write to the state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct StateChange {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    #[serde(rename = "type")]
    pub kind: ChangeKind,
    #[serde(default, skip_serializing_if = "Base64::is_empty")]
    pub value: Base64,
}

words! {
    /// Whether a value was written or deleted.
    ChangeKind {
        Set = "SET",
        Delete = "DELETE",
    }
}

/// A value in the state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Value")]
pub struct StateValue {
    #[schemars(with = "Hex<70>")]
    pub address: Address,
    pub data: Base64,
}

/// The value of an address after a block that wrote to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Revision {
    #[schemars(with = "Hex<128>")]
    pub block_id: BlockId,
    pub block_num: U64,
    pub time_ms: U64,
    /// The block's transactions that wrote to the address.
    #[schemars(with = "Vec<Hex<128>>")]
    pub transactions: Vec<TransactionId>,
    pub value: Option<Base64>,
}

/// One page of the revisions of an address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RevisionList {
    pub data: Vec<Revision>,
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    pub link: String,
    /// The lowest height whose state is still kept.
    pub oldest_state: U64,
    pub paging: Paging,
}

/// A block without its batches, with the ids of its neighbours.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Vertex {
    pub block_num: U64,
    #[schemars(with = "Vec<Hex<128>>")]
    pub children: Vec<BlockId>,
    /// The number of committed and rejected batches.
    pub entries: u32,
    #[schemars(with = "Hex<128>")]
    pub id: BlockId,
    #[schemars(with = "Vec<Hex<128>>")]
    pub parents: Vec<BlockId>,
    pub proposer: String,
    pub proposer_name: Option<String>,
    #[schemars(with = "Hex<64>")]
    pub state_root_hash: Hash,
    pub time_ms: U64,
    pub transactions: u32,
    pub view: U64,
}

/// An item whose id has the prefix that was searched for. A pending batch has no block, and an item below the node's
/// base may have only a `block_num`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Match {
    #[schemars(with = "Option<Hex<128>>")]
    pub block_id: Option<BlockId>,
    pub block_num: Option<U64>,
    #[schemars(with = "Hex<128>")]
    pub id: String,
    pub kind: MatchKind,
}

words! {
    /// What an id belongs to.
    MatchKind {
        Block = "block",
        Batch = "batch",
        Transaction = "transaction",
        Rejected = "rejected",
        Pending = "pending",
    } else Other
}
