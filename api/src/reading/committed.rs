//! Reads blocks and headers at heights known to be committed. A missing block or header is therefore an error.

use std::fmt::Display;

use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{Block, BlockHeader};

/// The state after the block at `height`.
#[derive(Clone, Copy)]
pub struct StateAtHeight<'a> {
    pub reader: &'a Reader,
    pub height: u64,
}

impl StateAtHeight<'_> {
    pub fn block_time_ms(&self) -> Result<u64, ReadError> {
        Ok(header_at(self.reader, self.height)?.time_ms)
    }
}

/// The block at a committed height.
pub(crate) fn block_at(reader: &Reader, height: u64) -> Result<Block, ReadError> {
    reader.block(height)?.ok_or_else(|| missing(&format_args!("block {height}")))
}

/// The header at a committed height.
pub(crate) fn header_at(reader: &Reader, height: u64) -> Result<BlockHeader, ReadError> {
    reader.header(height)?.ok_or_else(|| missing(&format_args!("block {height}")))
}

/// The height of the oldest block whose body the node has. It is above the head until a node that was installed from a
/// snapshot commits its first block.
pub(crate) fn oldest_block(reader: &Reader) -> u64 {
    reader.base().map_or(0, |base| base + 1)
}

/// The height from which the node has every header: that of its base.
pub(crate) fn oldest_header(reader: &Reader) -> u64 {
    reader.base().unwrap_or(0)
}

/// Fails with [`ReadError::Pruned`] if the node no longer has the body of the block at `height`.
pub fn ensure_block_kept(reader: &Reader, height: u64) -> Result<(), ReadError> {
    ensure_from(reader, oldest_block(reader), height)
}

/// Fails with [`ReadError::Pruned`] if `height` is below the base.
pub(crate) fn ensure_header_kept(reader: &Reader, height: u64) -> Result<(), ReadError> {
    ensure_from(reader, oldest_header(reader), height)
}

/// Fails with [`ReadError::Pruned`] if `height` is below `oldest`, which the node's base has set.
pub(crate) fn ensure_from(reader: &Reader, oldest: u64, height: u64) -> Result<(), ReadError> {
    reader.base().filter(|_| height < oldest).map_or(Ok(()), |base| Err(ReadError::Pruned { height, base }))
}

/// The error for committed data that cannot be found. Pruned data has an error of its own, so this means that the store
/// is damaged.
pub(crate) fn missing(what: &dyn Display) -> ReadError {
    ReadError::damaged("block", what.to_string(), "missing although it is committed")
}
