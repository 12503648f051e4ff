//! Gathers the batches of another node's proposal.

use std::collections::HashMap;
use std::sync::Arc;

use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{Batch, BatchId, BlockHeader, BlockId, Verified};

pub type FoundBatches = HashMap<BatchId, Arc<Verified<Batch>>>;

/// An entry of a proposal.
#[derive(Clone, Copy, Debug)]
pub struct NamedBatch {
    pub id: BatchId,
    pub is_rejected: bool,
}

#[derive(Debug)]
pub enum Gathered {
    /// All batches that the execution needs.
    Whole(FoundBatches),
    /// The indices of the entries whose batches are still missing.
    Missing(Vec<u32>),
    /// Batches are missing, although those at hand already fill a block. No honest leader names so many.
    TooLarge,
}

/// Keeps the batches that have arrived for a proposal, until the others do. The pool cannot be relied on for that: it
/// may be full. Only the newest proposal's are kept, which bounds the memory. That suffices, because one honest answer
/// has all batches of a block.
#[derive(Default)]
pub struct Assembler {
    kept: Option<(u64, BlockId, FoundBatches)>,
}

impl Assembler {
    /// Gathers what is needed to check a proposal or, if it `is_certified`, to replay it. A replay needs no rejected
    /// batch, since no node has those on disk. `find` looks for the batches that are not at hand yet.
    pub fn gather<E>(
        &mut self,
        header: &BlockHeader,
        entries: &[NamedBatch],
        is_certified: bool,
        find: impl FnOnce(Vec<BatchId>) -> Result<FoundBatches, E>,
    ) -> Result<Gathered, E> {
        let block = header.id();
        let mut kept =
            self.kept.take_if(|(_, of, _)| *of == block).map(|(.., kept)| kept).unwrap_or_default();
        let needed = || (0u32..).zip(entries).filter(|(_, entry)| !(is_certified && entry.is_rejected));
        let mut found: FoundBatches =
            needed().filter_map(|(_, entry)| kept.remove_entry(&entry.id)).collect();
        let missing = |found: &FoundBatches| -> Vec<(u32, BatchId)> {
            needed()
                .map(|(index, entry)| (index, entry.id))
                .filter(|(_, id)| !found.contains_key(id))
                .collect()
        };
        found.extend(find(missing(&found).into_iter().map(|(_, id)| id).collect())?);
        let missing: Vec<u32> = missing(&found).into_iter().map(|(index, _)| index).collect();
        if missing.is_empty() {
            return Ok(Gathered::Whole(found));
        }
        if found.values().map(|batch| batch.encoded_len()).sum::<usize>() >= BLOCK_BYTES {
            return Ok(Gathered::TooLarge);
        }
        if self.kept.as_ref().is_none_or(|(view, ..)| *view <= header.view) {
            self.kept = Some((header.view, block, found));
        }
        Ok(Gathered::Missing(missing))
    }
}
