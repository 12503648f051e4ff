//! Addresses of games in state.

use data_encoding::HEXLOWER;
use ledger_types::Address;
use ledger_types::hash::sha512;

/// The first 6 hex characters of SHA-512("xo").
pub const NAMESPACE: &str = "5b7349";

/// The address of a game. It uses the first 64 hex characters of the name's SHA-512; intkey and bgt use the last 64.
pub fn address(name: &str) -> Address {
    let key = HEXLOWER.encode(&sha512(&[name.as_bytes()])[..32]);
    Address::from_parts(NAMESPACE, &key)
        .expect("invariant: namespace and key are 6 and 64 lower-case hex digits")
}
