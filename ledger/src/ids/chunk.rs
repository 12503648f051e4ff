//! A piece of the id log, as it is sent in a snapshot.

use std::ops::RangeInclusive;

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{BlockId, Hash};

use super::{IdKey, IdList, IdLog};
use crate::store::StoreError;

/// The first height, the preceding hash, and the number of lists.
const HEADING_BYTES: usize = 8 + Hash::LEN + 4;

/// The lists of consecutive blocks. Whoever trusts the hash of the last one can trust them all, and the hash before
/// them. No hash covers the heights, so the reader must also check that the last one is the height it asked for.
#[derive(Clone, Debug)]
pub struct IdChunk {
    first: u64,
    before: Hash,
    /// Each with the ids hash of its block. Never empty.
    lists: Vec<(IdList, Hash)>,
}

impl IdChunk {
    /// A list is smaller than its block, so a chunk has room for at least one.
    pub const MAX_BYTES: usize = 8 << 20;

    /// Encodes as many lists up to `last` as fit.
    pub(crate) fn read(log: &IdLog, last: u64) -> Result<Bytes, StoreError> {
        let (mut lists, mut before, mut bytes) = (Vec::new(), Hash::ZERO, HEADING_BYTES);
        for height in (0..=last).rev() {
            let (preceding, list) = log.list(height)?;
            if bytes + 4 + list.as_bytes().len() > Self::MAX_BYTES && !lists.is_empty() {
                break;
            }
            bytes += 4 + list.as_bytes().len();
            before = preceding;
            lists.push(list);
        }
        Ok(encode(last + 1 - lists.len() as u64, before, lists.iter().rev()))
    }

    pub fn encode(&self) -> Bytes {
        encode(self.first, self.before, self.lists.iter().map(|(list, _)| list))
    }

    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let first = reader.u64("first height")?;
        let before = Hash(reader.array("preceding hash")?);
        let count = reader.count(4 + IdKey::LEN, "number of lists")?;
        if count == 0 || first.checked_add(count as u64).is_none() {
            return reader.bad("number of lists");
        }
        let (mut lists, mut hash) = (Vec::with_capacity(count), before);
        for _ in 0..count {
            let Some(list) = IdList::decode(reader.bytes("list")?) else { return reader.bad("list") };
            hash = list.hash_after(&hash);
            lists.push((list, hash));
        }
        reader.finish()?;
        Ok(Self { first, before, lists })
    }

    pub fn heights(&self) -> RangeInclusive<u64> {
        self.first..=self.first + (self.lists.len() as u64 - 1)
    }

    /// Drops the lists above one of the chunk's blocks, which that block's hash does not prove.
    pub fn up_to(mut self, height: u64) -> Option<Self> {
        self.get(height)?;
        self.lists.truncate((height - self.first) as usize + 1);
        Some(self)
    }

    /// The ids hash of the block before the first one.
    pub fn hash_before(&self) -> Hash {
        self.before
    }

    /// The ids hash of one of the chunk's blocks.
    pub fn hash_at(&self, height: u64) -> Option<Hash> {
        self.get(height).map(|(_, hash)| *hash)
    }

    /// Whether the chain has this block at `height`. `None` unless the chunk has the list of the block's child.
    pub fn has_block(&self, height: u64, id: &BlockId) -> Option<bool> {
        self.get(height.checked_add(1)?).map(|(child, _)| child.parent() == IdKey::block(id))
    }

    pub(crate) fn lists(&self) -> impl Iterator<Item = (u64, &IdList)> {
        self.heights().zip(self.lists.iter().map(|(list, _)| list))
    }

    fn get(&self, height: u64) -> Option<&(IdList, Hash)> {
        self.lists.get(usize::try_from(height.checked_sub(self.first)?).ok()?)
    }
}

fn encode<'a>(first: u64, before: Hash, lists: impl ExactSizeIterator<Item = &'a IdList>) -> Bytes {
    let mut chunk = Encoder::new();
    chunk.u64(first).raw(&before.0).u32(lists.len() as u32);
    for list in lists {
        chunk.bytes(list.as_bytes());
    }
    chunk.finish().into()
}
