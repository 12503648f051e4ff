//! Positions in the chain, and their encoding in the stores.

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Batch, Block, BlockHeader, BlockId, Hash, Transaction};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    pub height: u64,
    pub id: BlockId,
    /// The root of the state after this block.
    pub state_root: Hash,
}

impl Head {
    pub(crate) fn of_header(header: &BlockHeader) -> Self {
        Self { height: header.height, id: header.id(), state_root: header.state_root }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        writer.u64(self.height).raw(&self.id.0).raw(&self.state_root.0);
        writer.finish()
    }

    pub(crate) fn decode(value: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(value);
        let height = reader.u64("height")?;
        let id = BlockId(reader.array("block id")?);
        let state_root = Hash(reader.array("state root")?);
        reader.finish()?;
        Ok(Self { height, id, state_root })
    }
}

/// The position of a committed batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchPlace {
    pub height: u64,
    /// The index of the batch's entry in the block.
    pub entry: u32,
}

/// The position of a committed transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionPlace {
    pub batch: BatchPlace,
    /// The transaction's index in the batch.
    pub index: u32,
}

impl BatchPlace {
    pub(crate) const LEN: usize = 12;

    /// The committed batches of a block, in order, with their positions.
    pub(crate) fn all(block: &Block) -> impl Iterator<Item = (Self, &Batch)> {
        let height = block.header.height;
        let entries = (0u32..).zip(&block.entries);
        entries.filter_map(move |(entry, content)| Some((Self { height, entry }, &**content.batch()?)))
    }

    pub(crate) fn encode(&self) -> [u8; Self::LEN] {
        let mut value = [0; Self::LEN];
        value[..8].copy_from_slice(&self.height.to_be_bytes());
        value[8..].copy_from_slice(&self.entry.to_be_bytes());
        value
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let (height, entry) = value.split_first_chunk()?;
        Some(Self { height: u64::from_be_bytes(*height), entry: u32::from_be_bytes(entry.try_into().ok()?) })
    }
}

impl TransactionPlace {
    pub(crate) const LEN: usize = BatchPlace::LEN + 4;

    /// The committed transactions of a block, in order, with their positions.
    pub(crate) fn all(block: &Block) -> impl Iterator<Item = (Self, &Transaction)> {
        BatchPlace::all(block).flat_map(|(batch, content)| {
            (0u32..).zip(&content.transactions).map(move |(index, it)| (Self { batch, index }, it))
        })
    }

    pub(crate) fn encode(&self) -> [u8; Self::LEN] {
        let mut value = [0; Self::LEN];
        value[..BatchPlace::LEN].copy_from_slice(&self.batch.encode());
        value[BatchPlace::LEN..].copy_from_slice(&self.index.to_be_bytes());
        value
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let (batch, index) = value.split_at_checked(BatchPlace::LEN)?;
        Some(Self { batch: BatchPlace::decode(batch)?, index: u32::from_be_bytes(index.try_into().ok()?) })
    }
}
