//! Merkle proofs that entries and receipts belong to committed blocks.

use bytes::Bytes;
use ledger_types::block::BlockError;
use ledger_types::{BlockHeader, Hash, TransactionId, codec};

use super::{ReadError, Reader};
use crate::place::TransactionPlace;
use crate::roots;

/// A Merkle proof that an entry or a receipt is included under the corresponding root in a block's header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inclusion {
    /// The position of the transaction for which the proof was requested.
    pub place: TransactionPlace,
    /// The encoded entry or receipt. [`roots::leaf`] computes its leaf hash.
    pub content: Bytes,
    /// The index of the leaf among all leaves of the block.
    pub index: usize,
    /// The number of leaves, as recorded in the block's header.
    pub count: usize,
    /// The sibling hashes on the path from the leaf to the root, lowest level first.
    pub path: Vec<Hash>,
}

impl Inclusion {
    fn of(place: TransactionPlace, domain: &[u8], contents: &[Bytes], index: usize) -> Option<Self> {
        let leaves: Vec<Hash> = contents.iter().map(|content| roots::leaf(domain, content)).collect();
        let path = roots::path(&leaves, index)?;
        Some(Self { place, content: contents.get(index)?.clone(), index, count: leaves.len(), path })
    }
}

impl Reader {
    /// Proves that the batch containing a committed transaction is included in its block.
    pub fn transaction_proof(&self, id: &TransactionId) -> Result<Option<Inclusion>, ReadError> {
        let Some(place) = self.transaction_place(id)? else { return Ok(None) };
        let height = place.batch.height;
        let index = place.batch.entry as usize;
        let damaged = |reason: &str| self.damaged(height, reason);
        let (_, body) = self.stored_block(height)?.ok_or_else(|| damaged("missing"))?;
        let entries = encoded_entries(body).map_err(|error| damaged(&error.to_string()))?;
        let inclusion = Inclusion::of(place, roots::ENTRIES, &entries, index);
        inclusion.map(Some).ok_or_else(|| damaged("the index points past the block's last entry"))
    }

    /// Proves that the receipt of a committed transaction is included in its block's receipts root.
    pub fn receipt_proof(&self, id: &TransactionId) -> Result<Option<Inclusion>, ReadError> {
        let Some(place) = self.transaction_place(id)? else { return Ok(None) };
        let height = place.batch.height;
        let damaged = |reason: &str| self.damaged(height, reason);
        let block = self.block(height)?.ok_or_else(|| damaged("missing"))?;
        let mut receipts = Vec::new();
        let mut index = None;
        for (of, _) in TransactionPlace::all(&block) {
            if of == place {
                index = Some(receipts.len());
            }
            receipts.push(self.encoded_receipt(of)?.ok_or_else(|| damaged("a receipt is missing"))?);
        }
        let inclusion = index.and_then(|index| Inclusion::of(place, roots::RECEIPTS, &receipts, index));
        inclusion
            .map(Some)
            .ok_or_else(|| damaged("the index points to a transaction that is not in the block"))
    }
}

/// Splits an encoded block into its encoded entries.
fn encoded_entries(body: Bytes) -> Result<Vec<Bytes>, BlockError> {
    let mut reader = codec::Decoder::new(body);
    let header = BlockHeader::decode(reader.bytes("header")?)?;
    Ok((0..header.entry_count).map(|_| reader.bytes("entry")).collect::<Result<_, _>>()?)
}
