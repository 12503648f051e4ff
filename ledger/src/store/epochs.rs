//! The committees recorded in a block store, one per boundary (`ledger/FORMAT.md`). The state cannot supply past
//! committees: it holds only the newest one, and old versions of the state may be pruned.

use std::path::Path;
use std::sync::LazyLock;

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Address, BlockHeader, BlockId, Epoch, Topology, setting};

use super::{File, FileKind, NumberedStore, StoreError, Writer, pages, schema};
use crate::place::Head;

/// The state address of the committee that votes on the next block.
pub static COMMITTEE_ADDRESS: LazyLock<Address> = LazyLock::new(|| setting::address(setting::TOPOLOGY));

/// Decodes the committee from the value at [`COMMITTEE_ADDRESS`].
pub fn committee_in(state_value: &[u8]) -> Option<Topology> {
    serde_json::from_str(&setting::value_of(setting::TOPOLOGY, state_value)?).ok()
}

pub(crate) fn put(writer: &mut Writer<'_>, epoch: &Epoch) -> Result<(), StoreError> {
    writer.put(&schema::epoch(epoch.number), &encode(epoch))
}

/// Reads the epoch to which a stopped node's next block belongs, using only the block store. `None` means epoch 0. The
/// caller must hold the folder's lock.
pub fn newest_in(directory: &Path) -> Result<Option<Epoch>, StoreError> {
    // Check the pages first, because reading a damaged one could crash LMDB.
    pages::check_stores(directory, &[FileKind::Block])?;
    let blocks = NumberedStore::open_blocks(directory, &File::open_existing)?;
    let Some(head) = Head::of(blocks.newest())? else { return Ok(None) };
    after(blocks.newest(), &blocks.header(head.height)?)
}

/// Returns the epoch to which a child of the given stored block belongs. `None` means epoch 0.
pub(crate) fn after(file: &File, header: &BlockHeader) -> Result<Option<Epoch>, StoreError> {
    let number = header.next_epoch();
    (number > 0).then(|| read(file, number)).transpose()
}

/// Reads an epoch other than epoch 0. The boundary that precedes it must be in this file or an earlier one.
pub(crate) fn read(file: &File, number: u64) -> Result<Epoch, StoreError> {
    let damaged = |reason: String| StoreError::damaged(file.name(), format!("epoch {number}"), reason);
    let value =
        file.read()?.get_copy(&schema::epoch(number))?.ok_or_else(|| damaged("missing".to_owned()))?;
    decode(number, value).map_err(|error| damaged(error.to_string()))
}

pub(crate) fn encode(epoch: &Epoch) -> Vec<u8> {
    let topology = serde_json::to_vec(&epoch.topology).expect("invariant: a topology always serializes");
    let mut value = Encoder::new();
    value.u64(epoch.height).raw(&epoch.block.0).bytes(&topology);
    value.finish()
}

pub(crate) fn decode(number: u64, value: Bytes) -> Result<Epoch, CodecError> {
    let mut reader = Decoder::new(value);
    let height = reader.u64("height")?;
    let block = BlockId(reader.array("block id")?);
    let Ok(topology) = serde_json::from_slice(&reader.bytes("topology")?) else {
        return reader.bad("topology");
    };
    reader.finish()?;
    Ok(Epoch { number, height, block, topology })
}
