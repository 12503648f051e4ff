//! Reads blocks from a block file.

use bytes::Bytes;
use ledger_types::{Block, BlockHeader};

use super::{File, StoreError, schema};

/// Reads a block from a block file and checks that its header matches the stored id and height.
pub(super) fn read_block(file: &File, height: u64) -> Result<Block, StoreError> {
    let damaged = |reason: String| StoreError::damaged(file.name(), format!("block {height}"), reason);
    let record = file.read()?.get_copy(&schema::block_by_height(height))?;
    let record = record.ok_or_else(|| damaged("missing".to_owned()))?;
    let Some((id, _)) = record.split_first_chunk::<64>() else {
        return Err(damaged("too short to contain a block id".to_owned()));
    };
    let block = Block::decode(record.slice(64..)).map_err(|error| damaged(error.to_string()))?;
    match block.id().0 == *id && block.header.height == height {
        true => Ok(block),
        false => Err(damaged("the header does not match the stored id and height".to_owned())),
    }
}

pub(super) fn read_header(file: &File, height: u64) -> Result<BlockHeader, StoreError> {
    let view = file.read()?;
    let record = view.get(&schema::block_by_height(height))?.ok_or_else(|| "missing".to_owned());
    let header = record.and_then(|record| header_of(record.get(64..).unwrap_or_default()));
    header.map_err(|reason| StoreError::damaged(file.name(), format!("block {height}"), reason))
}

/// The header of a file's first block. The record's checksum is not verified, because that would mean reading the whole
/// block.
pub(super) fn first_header(file: &File) -> Result<Option<BlockHeader>, StoreError> {
    let view = file.read()?;
    let Some((_, stored)) = view.stored(&[schema::BLOCK_BY_HEIGHT])?.next().transpose()? else {
        return Ok(None);
    };
    let header = header_of(stored.get(64..).unwrap_or_default());
    header.map(Some).map_err(|reason| StoreError::damaged(file.name(), "of the first block", reason))
}

/// Decodes only the header of an encoded block.
pub(crate) fn header_of(body: &[u8]) -> Result<BlockHeader, String> {
    let header =
        body.split_first_chunk().and_then(|(len, rest)| rest.get(..u32::from_be_bytes(*len) as usize));
    let header = header.ok_or("too short to contain the block header")?;
    BlockHeader::decode(Bytes::copy_from_slice(header)).map_err(|error| error.to_string())
}
