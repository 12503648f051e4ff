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

/// The error for committed data that cannot be found. Committed data is never removed, so this means that the store is
/// damaged.
pub(crate) fn missing(what: &dyn Display) -> ReadError {
    ReadError::damaged("block", what.to_string(), "missing although it is committed")
}
