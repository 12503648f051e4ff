//! A block: a header and an ordered list of entries. The block's id is the hash of the header. For the encoding, see
//! ledger/FORMAT.md, "block".

use std::sync::Arc;

use bytes::Bytes;
use thiserror::Error;

use crate::batch::{Batch, BatchError};
use crate::codec::{CodecError, Decoder, Encoder};
use crate::hash::{Hash, sha512};
use crate::ids::{BatchId, BlockId, ConfigHash, NetworkId, TransactionId};
use crate::limits;
use crate::receipt::Record;
use crate::topology::ValidatorId;
use crate::transaction::Transaction;

const BLOCK_DOMAIN: &[u8] = b"dgt-block";
/// The family of the only transaction in the block of a relaunch. In any other block it is unknown.
pub const RELAUNCH_FAMILY: &str = "dgt_relaunch";

/// All the data that a block's id is computed from. Certificates are never part of the header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockHeader {
    pub network_id: NetworkId,
    /// The number of boundary blocks before this block. It determines which committee votes on the block.
    pub epoch: u64,
    /// The view in which the block was proposed; 0 for genesis.
    pub view: u64,
    /// 0 for genesis.
    pub height: u64,
    /// All zeros for genesis.
    pub parent: BlockId,
    pub proposer: ValidatorId,
    /// The time on the proposer's clock, in milliseconds since 1970. Always later than the parent block's time.
    pub time_ms: u64,
    /// The number of entries. It is needed to verify a proof against `entries_root`.
    pub entry_count: u32,
    /// The number of receipts. It is needed to verify a proof against `receipts_root`.
    pub receipt_count: u32,
    /// The Merkle root of the encoded entries.
    pub entries_root: Hash,
    /// The root of the global state after this block.
    pub state_root: Hash,
    /// The Merkle root of the encoded receipts of committed transactions, in order.
    pub receipts_root: Hash,
    /// Identifies the committee.
    pub cfg_hash: ConfigHash,
    /// Identifies the next committee. Set only in a boundary block.
    pub next_cfg_hash: Option<ConfigHash>,
    /// The hash of the id log up to this block. Set in the blocks of protocol 3 and later, but never in block 0.
    pub ids_hash: Option<Hash>,
}

impl BlockHeader {
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        let version = if self.ids_hash.is_some() { 2 } else { 1 };
        writer.u8(version).raw(&self.network_id.0).u64(self.epoch).u64(self.view).u64(self.height);
        writer.raw(&self.parent.0).u16(self.proposer.cluster).u16(self.proposer.node).u64(self.time_ms);
        writer.u32(self.entry_count).u32(self.receipt_count);
        writer.raw(&self.entries_root.0).raw(&self.state_root.0).raw(&self.receipts_root.0);
        writer.raw(&self.cfg_hash.0);
        match &self.next_cfg_hash {
            None => writer.u8(0),
            Some(hash) => writer.u8(1).raw(&hash.0),
        };
        if let Some(hash) = &self.ids_hash {
            writer.raw(&hash.0);
        }
        writer.finish()
    }

    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let has_ids_hash = match reader.u8("header version")? {
            1 => false,
            2 => true,
            _ => return reader.bad("header version"),
        };
        let header = Self {
            network_id: NetworkId(reader.array("network id")?),
            epoch: reader.u64("epoch")?,
            view: reader.u64("view")?,
            height: reader.u64("height")?,
            parent: BlockId(reader.array("parent")?),
            proposer: ValidatorId {
                cluster: reader.u16("proposer cluster")?,
                node: reader.u16("proposer node")?,
            },
            time_ms: reader.u64("time")?,
            entry_count: reader.u32("entry count")?,
            receipt_count: reader.u32("receipt count")?,
            entries_root: Hash(reader.array("entries root")?),
            state_root: Hash(reader.array("state root")?),
            receipts_root: Hash(reader.array("receipts root")?),
            cfg_hash: ConfigHash(reader.array("cfg hash")?),
            next_cfg_hash: match reader.u8("next cfg hash flag")? {
                0 => None,
                1 => Some(ConfigHash(reader.array("next cfg hash")?)),
                _ => return reader.bad("next cfg hash flag"),
            },
            ids_hash: has_ids_hash.then(|| reader.array("ids hash").map(Hash)).transpose()?,
        };
        reader.finish()?;
        Ok(header)
    }

    /// Whether this is the last block of its epoch.
    pub fn is_boundary(&self) -> bool {
        self.next_cfg_hash.is_some()
    }

    /// The epoch of this block's children.
    pub fn next_epoch(&self) -> u64 {
        self.epoch.saturating_add(self.is_boundary().into())
    }

    /// The SHA-512 hash of the concatenation of `"dgt-block"` and the encoded header.
    pub fn id(&self) -> BlockId {
        BlockId(sha512(&[BLOCK_DOMAIN, &self.encode()]))
    }
}

/// The reason why a batch was not committed. The rejection is stored in the block, so all nodes agree on it
/// permanently.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    pub batch: BatchId,
    /// The first invalid transaction of the batch; all zeros if the batch is empty.
    pub transaction: TransactionId,
    pub reason: RejectionReason,
    /// The explanation for clients; at most [`limits::REJECTION_MESSAGE_BYTES`] bytes.
    pub message: String,
    /// Whether no later block can have the batch. From protocol 5 on, that holds if it [has a round](Batch::has_round).
    pub is_final: bool,
}

/// The reasons for which a batch can be rejected. The discriminants are stored in blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u16)]
pub enum RejectionReason {
    /// The transaction violates a rule of its family.
    Family = 1,
    /// No registered family has this name and version.
    UnknownFamily = 2,
    /// A read or write outside the declared inputs and outputs.
    Unauthorized = 3,
    /// A declared input or output is not a valid address prefix.
    BadAddress = 4,
    /// A dependency is not committed.
    MissingDependency = 5,
    /// Another committed batch contains this transaction, or a transaction with the same header.
    DuplicateTransaction = 6,
    /// The family's code panicked.
    Panic = 7,
    /// State values, events or receipt data exceed their limits.
    Limit = 8,
    /// The network's settings do not permit the family.
    FamilyNotPermitted = 9,
    /// A policy does not permit the signer of the batch or of a transaction.
    SignerNotPermitted = 10,
}

impl RejectionReason {
    /// Converts a stored numeric code to a reason.
    pub fn from_code(code: u16) -> Option<Self> {
        use RejectionReason as R;
        [
            R::Family,
            R::UnknownFamily,
            R::Unauthorized,
            R::BadAddress,
            R::MissingDependency,
            R::DuplicateTransaction,
            R::Panic,
            R::Limit,
            R::FamilyNotPermitted,
            R::SignerNotPermitted,
        ]
        .into_iter()
        .find(|reason| *reason as u16 == code)
    }
}

impl Rejection {
    const FINAL_TAG: u8 = 3;

    /// Writes it as an entry: after a tag that says whether it is final.
    pub fn encode_tagged(&self, writer: &mut Encoder) {
        self.encode(writer.u8(if self.is_final { Self::FINAL_TAG } else { 1 }));
    }

    /// Reads the rest of an entry with this tag. Fails unless the tag is that of a rejection.
    pub fn decode_tagged(tag: u8, reader: &mut Decoder) -> Result<Self, CodecError> {
        match tag {
            1 | Self::FINAL_TAG => Ok(Self { is_final: tag == Self::FINAL_TAG, ..Self::decode(reader)? }),
            _ => reader.bad("entry tag"),
        }
    }

    /// Leaves out whether it is final.
    pub fn encode(&self, writer: &mut Encoder) {
        writer.raw(&self.batch.0).raw(&self.transaction.0).u16(self.reason as u16);
        writer.bytes(self.message.as_bytes());
    }

    pub fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let batch = BatchId(reader.array("rejected batch id")?);
        let transaction = TransactionId(reader.array("rejected transaction id")?);
        let Some(reason) = RejectionReason::from_code(reader.u16("reason")?) else {
            return reader.bad("reason");
        };
        let message = reader.string("message")?;
        if message.len() > limits::REJECTION_MESSAGE_BYTES {
            return reader.bad("message length");
        }
        Ok(Self { batch, transaction, reason, message, is_final: false })
    }
}

/// The verdict on one batch.
#[derive(Clone, Debug)]
pub enum Entry {
    /// The batch is committed. The `Arc` is shared with the pool.
    Batch(Arc<Batch>),
    Rejection(Rejection),
    /// The batch is committed, and has transactions of [external families](crate::external).
    External(Arc<Batch>, Record),
}

impl Entry {
    /// The entry of a committed batch.
    pub fn accepted(batch: Arc<Batch>, record: Option<Record>) -> Self {
        match record {
            None => Self::Batch(batch),
            Some(record) => Self::External(batch, record),
        }
    }

    /// The batch, if it is committed.
    pub fn batch(&self) -> Option<&Arc<Batch>> {
        match self {
            Self::Batch(batch) | Self::External(batch, _) => Some(batch),
            Self::Rejection(_) => None,
        }
    }

    /// Like [`Self::batch`]. Copies the batch only if it is shared.
    pub fn into_batch(self) -> Option<Batch> {
        match self {
            Self::Batch(batch) | Self::External(batch, _) => Some(Arc::unwrap_or_clone(batch)),
            Self::Rejection(_) => None,
        }
    }

    pub fn rejection(&self) -> Option<&Rejection> {
        match self {
            Self::Rejection(rejection) => Some(rejection),
            Self::Batch(_) | Self::External(..) => None,
        }
    }

    pub fn record(&self) -> Option<&Record> {
        match self {
            Self::External(_, record) => Some(record),
            Self::Batch(_) | Self::Rejection(_) => None,
        }
    }

    pub fn batch_id(&self) -> BatchId {
        match self {
            Self::Batch(batch) | Self::External(batch, _) => batch.id,
            Self::Rejection(rejection) => rejection.batch,
        }
    }

    /// The stored form: a tag byte (0 for a batch, 1 for a rejection, 2 for a batch and its record, 3 for a final
    /// rejection), then the content. The same bytes are a leaf of the Merkle tree whose root is `entries_root`.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        self.write(&mut writer);
        writer.finish()
    }

    /// Appends the same bytes that [`Entry::encode`] returns.
    pub fn write(&self, writer: &mut Encoder) {
        match self {
            Self::Batch(batch) => batch.encode(writer.u8(0)),
            Self::Rejection(rejection) => rejection.encode_tagged(writer),
            Self::External(batch, record) => {
                batch.encode(writer.u8(2));
                record.encode(writer);
            }
        }
    }

    /// The length of the stored form.
    pub fn encoded_len(&self) -> usize {
        1 + match self {
            Self::Batch(batch) => batch.encoded_len(),
            Self::Rejection(rejection) => 64 + 64 + 2 + 4 + rejection.message.len(),
            Self::External(batch, record) => batch.encoded_len() + record.encoded_len(),
        }
    }

    pub fn decode(bytes: Bytes) -> Result<Self, BlockError> {
        let mut reader = Decoder::new(bytes);
        let entry = match reader.u8("entry tag")? {
            0 => Self::Batch(Arc::new(Batch::decode(&mut reader)?)),
            2 => Self::External(Arc::new(Batch::decode(&mut reader)?), Record::decode(&mut reader)?),
            tag => Self::Rejection(Rejection::decode_tagged(tag, &mut reader)?),
        };
        reader.finish()?;
        Ok(entry)
    }
}

#[derive(Debug, PartialEq, Eq, Error)]
pub enum BlockError {
    #[error("block: {0}")]
    Codec(#[from] CodecError),
    #[error("block: {0}")]
    Batch(#[from] BatchError),
    #[error("block: entry_count does not match the number of entries")]
    EntryCount,
}

/// A header and its entries. Decoding does not check the header's Merkle roots; the ledger checks them.
#[derive(Clone, Debug)]
pub struct Block {
    pub header: BlockHeader,
    pub entries: Vec<Entry>,
}

impl Block {
    pub fn id(&self) -> BlockId {
        self.header.id()
    }

    /// The committed batches, in order.
    pub fn batches(&self) -> impl Iterator<Item = &Batch> {
        self.entries.iter().filter_map(Entry::batch).map(Arc::as_ref)
    }

    /// The block's only transaction, if the block has the form of a relaunch. Only a
    /// [lineage](crate::Lineage::names_relaunch) can make such a block valid.
    pub fn relaunch_transaction(&self) -> Option<&Transaction> {
        let [Entry::Batch(batch)] = &self.entries[..] else { return None };
        let [transaction] = &batch.transactions[..] else { return None };
        (self.header.is_boundary() && transaction.header.family_name == RELAUNCH_FAMILY)
            .then_some(transaction)
    }

    pub fn rejections(&self) -> impl Iterator<Item = &Rejection> {
        self.entries.iter().filter_map(Entry::rejection)
    }

    /// The stored form: the header and each entry, length-prefixed.
    pub fn encode(&self) -> Vec<u8> {
        let mut entries = Encoder::new();
        for entry in &self.entries {
            entries.framed(|writer| entry.write(writer));
        }
        Self::encode_parts(&self.header, entries.as_bytes())
    }

    /// Like [`Block::encode`], but takes entries that are already encoded and length-prefixed.
    pub fn encode_parts(header: &BlockHeader, entries: &[u8]) -> Vec<u8> {
        let header = header.encode();
        let mut writer = Encoder::with_capacity(4 + header.len() + entries.len());
        writer.bytes(&header).raw(entries);
        writer.finish()
    }

    /// Decodes a block from its storage format. Headers and payloads are slices of the input, not copies.
    pub fn decode(bytes: Bytes) -> Result<Self, BlockError> {
        let mut reader = Decoder::new(bytes);
        let header = BlockHeader::decode(reader.bytes("header")?)?;
        let mut entries = Vec::new();
        for _ in 0..header.entry_count {
            entries.push(Entry::decode(reader.bytes("entry")?)?);
        }
        reader.finish()?;
        Ok(Self { header, entries })
    }
}
