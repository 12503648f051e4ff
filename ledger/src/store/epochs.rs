//! The committees that a block store records, one with each boundary (`ledger/FORMAT.md`). The state has only the
//! newest one, and its old versions may be pruned.

use std::sync::LazyLock;

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Address, BlockId, Epoch, Topology, setting};

use super::{File, StoreError, Writer, schema};

/// Where the state has the committee of the next block.
pub static COMMITTEE_ADDRESS: LazyLock<Address> = LazyLock::new(|| setting::address(setting::TOPOLOGY));

/// Decodes the committee from the value at [`COMMITTEE_ADDRESS`].
pub fn committee_in(state_value: &[u8]) -> Option<Topology> {
    serde_json::from_str(&setting::value_of(setting::TOPOLOGY, state_value)?).ok()
}

pub(crate) fn put(writer: &mut Writer<'_>, epoch: &Epoch) -> Result<(), StoreError> {
    let topology = serde_json::to_vec(&epoch.topology).expect("invariant: a topology always serializes");
    let mut value = Encoder::new();
    value.u64(epoch.height).raw(&epoch.block.0).bytes(&topology);
    writer.put(&schema::epoch(epoch.number), &value.finish())?;
    schema::raise_format(writer)
}

/// Reads an epoch after the first, whose boundary is in the file.
pub(crate) fn read(file: &File, number: u64) -> Result<Epoch, StoreError> {
    let damaged = |reason: String| StoreError::damaged(file.name(), format!("epoch {number}"), reason);
    let value =
        file.read()?.get_copy(&schema::epoch(number))?.ok_or_else(|| damaged("missing".to_owned()))?;
    decode(number, value).map_err(|error| damaged(error.to_string()))
}

fn decode(number: u64, value: Bytes) -> Result<Epoch, CodecError> {
    let mut reader = Decoder::new(value);
    let height = reader.u64("height")?;
    let block = BlockId(reader.array("block id")?);
    let Ok(topology) = serde_json::from_slice(&reader.bytes("topology")?) else {
        return reader.bad("topology");
    };
    reader.finish()?;
    Ok(Epoch { number, height, block, topology })
}
