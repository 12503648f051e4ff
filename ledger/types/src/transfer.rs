//! Where the family `dec` keeps what protocols 6 and 7 have added: the records of transfer ids, and the side records of
//! offers, holdings, claims and rejections.
//!
//! Released clients and deployed contracts know nothing of these records, but their orders must write them too. So the
//! records are *exempt*: no transaction declares their addresses, and they cost neither fuel nor any of a batch's
//! limits. In return, only that family's own code can write them, through
//! [`Context::set_exempt`](crate::family::Context::set_exempt).

use crate::{Address, Hash, Protocol, Rule};

/// It is apart from the family's own namespace, in which released commands fail on a record that they do not know.
pub const NAMESPACE: &str = "00d003";
const NAMESPACE_BYTES: [u8; 3] = [0x00, 0xd0, 0x03];
/// Side records are listed by prefix, so they cannot lie among the hashes of transfer ids.
pub const SIDE_NAMESPACE: &str = "00d004";
pub const SIDE_NAMESPACE_BYTES: [u8; 3] = [0x00, 0xd0, 0x04];

/// The family of offers and their acceptance.
pub const TRADE_FAMILY: &str = "dgt_trade";
/// The family by which a member regains an account.
pub const CLAIM_FAMILY: &str = "dgt_claim";
/// The family of payment runs.
pub const RUN_FAMILY: &str = "dgt_run";

/// `key` is the hash of an account and a transfer id.
pub fn address(key: &Hash) -> Address {
    let mut bytes = [0; Address::LEN];
    let (namespace, rest) = bytes.split_at_mut(NAMESPACE_BYTES.len());
    namespace.copy_from_slice(&NAMESPACE_BYTES);
    rest.copy_from_slice(&key.0);
    Address(bytes)
}

pub fn is_exempt(address: &Address) -> bool {
    address.0.starts_with(&NAMESPACE_BYTES) || address.0.starts_with(&SIDE_NAMESPACE_BYTES)
}

/// The family whose permissions apply to a transaction. Trades, claims and runs are parts of dec. They have names of
/// their own only because released commands fail on a verb of dec that they do not know.
pub fn permitted_as(protocol: Protocol, family: &str) -> &str {
    match family {
        TRADE_FAMILY if protocol.has(Rule::Trades) => "dec",
        CLAIM_FAMILY if protocol.has(Rule::Claims) => "dec",
        RUN_FAMILY if protocol.has(Rule::PaymentRuns) => "dec",
        other => other,
    }
}
