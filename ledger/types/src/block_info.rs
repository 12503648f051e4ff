//! Sawtooth's `block_info`, from protocol 4 on: records of the newest blocks in the state, which are a processor's only
//! agreed clock. They are the one part of the state that no transaction writes, so no receipt has them.

use std::ops::RangeInclusive;

use bytes::Bytes;
use prost::Message;

use crate::Address;
use crate::proto::families::BlockInfoConfig;

/// It is on while this setting lists [`NAME`], among names that are separated by commas.
pub const SETTING: &str = "sawtooth.validator.batch_injectors";
pub const NAME: &str = "block_info";
/// How many blocks have a record.
pub const KEPT: u64 = 256;
/// Sawtooth's limit on the difference between clocks. Nothing here reads it.
pub const TOLERANCE_SECONDS: u64 = 300;
/// The address of the [`BlockInfoConfig`].
pub const CONFIG: Address = at(1, 0);
const NAMESPACE: [u8; 3] = [0x00, 0xb1, 0x0c];

pub fn is_listed_in(injectors: &str) -> bool {
    injectors.split(',').any(|name| name.trim() == NAME)
}

/// The address of a block's record.
pub const fn address(height: u64) -> Address {
    at(0, height)
}

pub fn covers(address: &Address) -> bool {
    address.0.starts_with(&NAMESPACE)
}

/// The blocks that have a record, given the value at [`CONFIG`].
pub fn recorded(config: &[u8]) -> Option<RangeInclusive<u64>> {
    let BlockInfoConfig { latest_block, oldest_block, .. } = BlockInfoConfig::decode(config).ok()?;
    Some(oldest_block.max(latest_block.saturating_sub(KEPT - 1))..=latest_block)
}

/// The addresses around this one that have no record in the state at `height`, because their blocks are too old or too
/// new.
pub fn gap(around: &Address, height: u64) -> Option<RangeInclusive<Address>> {
    let older = height.checked_sub(KEPT + 1).map(|last| address(0)..=address(last));
    older.into_iter().chain([address(height)..=address(u64::MAX)]).find(|gap| gap.contains(around))
}

pub fn encode(message: &impl Message) -> Bytes {
    message.encode_to_vec().into()
}

const fn at(kind: u8, number: u64) -> Address {
    let mut bytes = [0; Address::LEN];
    [bytes[0], bytes[1], bytes[2]] = NAMESPACE;
    bytes[3] = kind;
    bytes.split_at_mut(Address::LEN - 8).1.copy_from_slice(&number.to_be_bytes());
    Address(bytes)
}
