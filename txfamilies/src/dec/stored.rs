//! The value at a record's address: a CBOR map from the record's name to a `DecTokenInfo` message.

use bytes::Bytes;
use prost::Message;

use super::address::RecordGroup;
use super::legacy;
use super::names::COIN_CODE;
use super::records::{DecRecord, RecordKind};
use super::violation::Violation;
use crate::cbor::{Item, read_state};
use crate::cbor_writer::{encode, map};

/// The protobuf message that the legacy client expects, with an extra field, `record`. The other fields are derived
/// from `record` when encoding, and ignored when decoding.
#[derive(Message)]
struct DecTokenInfo {
    #[prost(string, tag = "1")]
    group_code: String,
    /// The account's balance or the target's price, in whole coins. Despite its name, this is not a number of decimals.
    #[prost(uint32, tag = "4")]
    decimals: u32,
    #[prost(bytes, tag = "5")]
    dec: Vec<u8>,
    #[prost(bytes, tag = "6")]
    record: Vec<u8>,
}

impl DecRecord {
    pub fn decode(value: &[u8]) -> Result<Self, Violation> {
        let entry = read_state(value).ok().and_then(|entries| entries.into_values().next());
        let Some(Item::Bytes(message)) = entry else { return Err(Violation::Unreadable) };
        let info = DecTokenInfo::decode(&*message).map_err(|_| Violation::Unreadable)?;
        borsh::from_slice(&info.record).map_err(|_| Violation::Unreadable)
    }

    /// Decodes a record of a known kind.
    pub fn decode_as<T: RecordKind>(value: &[u8]) -> Result<T, Violation> {
        T::of(&Self::decode(value)?).cloned().ok_or(Violation::Unreadable)
    }

    pub(super) fn encode(&self) -> Bytes {
        let (group, name) = self.name().in_group();
        let info = DecTokenInfo {
            group_code: if group == RecordGroup::Emissions { COIN_CODE } else { group.as_str() }.to_owned(),
            decimals: legacy::whole_coins(self),
            dec: encode(&legacy::fields(self)),
            record: borsh::to_vec(self).expect("invariant: writing to a vector does not fail"),
        };
        encode(&map! { name => Item::Bytes(info.encode_to_vec().into()) }).into()
    }
}
