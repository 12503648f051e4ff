//! Addresses of wallets in state.

use ledger_types::Address;

use crate::named_value;

/// The first 6 hex characters of SHA-512("bgt").
pub const NAMESPACE: &str = "449095";

/// The address of a wallet. The value at this address is a CBOR map from names to `BgtTokenInfo` messages.
pub fn address(name: &str) -> Address {
    named_value::address(NAMESPACE, name)
}
