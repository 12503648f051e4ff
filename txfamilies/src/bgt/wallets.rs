//! The value at a wallet's address: a CBOR map from names to `BgtTokenInfo` messages. The map contains several names
//! only if their hashes collide.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::family::ApplyError;
use ledger_types::proto::families::BgtTokenInfo;

use crate::message_map;

pub type Wallets = BTreeMap<String, BgtTokenInfo>;

/// Decodes the value stored at a wallet's address.
pub fn decode_wallets(bytes: &[u8]) -> Result<Wallets, ApplyError> {
    message_map::decode(bytes)
}

pub(super) fn encode(wallets: &Wallets) -> Bytes {
    message_map::encode(wallets)
}
