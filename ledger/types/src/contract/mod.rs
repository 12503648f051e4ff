//! Contracts: families whose rules are a WebAssembly module that the members have voted in. This module has what the
//! ledger, the engine and clients must agree on. The engine itself is the crate `dgt-contracts`.

mod call;
mod definition;
mod engine;
pub mod sabre;
mod setting;

pub use call::{CALL_EVENT, ContainerCall};
pub use definition::{
    Callee, Contract, DEFAULT_FUEL, DEFINITION_BYTES, MAX_FUEL, PARTS, check_setting, definitions, key,
    name_in,
};
pub use engine::{ContractEngine, ContractError, ContractModule, Invocation, LoadError, Run};
pub use setting::{ContractSetting, TABLES, Tables};

use crate::hash::{sha256, sha512};
use crate::{Address, AddressPrefix, Hash, PublicKey};

/// The key of a definition is this, followed by the contract's name.
pub const KEY_PREFIX: &str = "dgt.contract.";
/// Where the family `dgt_code` stores the parts of modules.
pub const CODE_NAMESPACE: &str = "00c0de";

/// The key with which a contract signs its calls. It is a hash, so nobody has its private key, and it need not be a
/// point on the curve.
pub fn signer(name: &str) -> PublicKey {
    PublicKey::Ed25519(sha256(&[key(name).as_bytes()]).0)
}

/// Identifies what a call asks of its contract, whoever signs it.
pub fn call_hash(version: &str, payload: &[u8]) -> crate::Hash {
    sha256(&[&sha256(&[version.as_bytes()]).0, payload])
}

/// The namespace that Sawtooth's convention gives to a family of this name.
pub fn default_prefix(name: &str) -> AddressPrefix {
    let mut address = Address([0; Address::LEN]);
    address.0.copy_from_slice(&sha512(&[name.as_bytes()])[..Address::LEN]);
    address.prefix(3)
}

/// The address of the part of a module that has this SHA-256.
pub fn code_address(part: &Hash) -> Address {
    let mut address = Address([0; Address::LEN]);
    address.0[..3].copy_from_slice(&[0x00, 0xc0, 0xde]);
    address.0[3..].copy_from_slice(&part.0);
    address
}
