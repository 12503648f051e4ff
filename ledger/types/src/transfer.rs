//! Where the family `dec` keeps the records of transfer ids.
//!
//! Released clients and deployed contracts know nothing of these records, but their orders must write them too. So no
//! transaction declares their addresses, and they cost neither fuel nor any of a batch's limits. In return, only that
//! family's own code can write them, through [`Context::set_transfer`](crate::family::Context::set_transfer).

use crate::{Address, Hash};

/// It is apart from the family's own namespace, in which released commands fail on a record that they do not know.
pub const NAMESPACE: &str = "00d003";
const NAMESPACE_BYTES: [u8; 3] = [0x00, 0xd0, 0x03];

/// `key` is the hash of an account and a transfer id.
pub fn address(key: &Hash) -> Address {
    let mut bytes = [0; Address::LEN];
    let (namespace, rest) = bytes.split_at_mut(NAMESPACE_BYTES.len());
    namespace.copy_from_slice(&NAMESPACE_BYTES);
    rest.copy_from_slice(&key.0);
    Address(bytes)
}

pub fn is_in_namespace(address: &Address) -> bool {
    address.0.starts_with(&NAMESPACE_BYTES)
}
