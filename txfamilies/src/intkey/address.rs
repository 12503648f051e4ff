//! The state addresses of intkey's named integers.

use ledger_types::Address;

use crate::named_value;

/// The first 6 hex characters of SHA-512("intkey").
pub const NAMESPACE: &str = "1cf126";

/// The address of a name. The value there is a CBOR map from names to integers.
pub fn address(name: &str) -> Address {
    named_value::address(NAMESPACE, name)
}
