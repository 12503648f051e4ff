use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Address, Key, Result, User};

/// All that a contract can see and do. It is the node in a module, and a `TestHost` in tests.
///
/// What the node refuses, such as a write outside the contract's prefixes, ends the transaction at once. A contract
/// cannot catch that, so these functions return no error for it.
pub trait Host {
    /// For whom the transaction acts. The node has checked the signature. It is the signing key, but for two cases:
    ///
    /// - For a member's admin key it is the member's id, its first admin key, however often that was replaced.
    /// - If the contract is deployed with `--roles`, a user can call for one of its roles, and it is that role's key.
    ///   **One person then has several signers, which defeats a check of four eyes by signer.** Compare the member and
    ///   the label of each [`user`](Self::user) instead.
    fn signer(&self) -> Key;

    /// The member for which the signer acts, and its roles there. `None` if the signer is not enrolled, was removed
    /// before this block, or has expired. In a call for a role, it is the user who signed, with only that role. A module
    /// that asks needs `dgt.protocol` 4.
    fn user(&self) -> Option<User> {
        self.user_of(&self.signer())
    }

    /// Like [`user`](Self::user), for any key.
    fn user_of(&self, _key: &Key) -> Option<User> {
        None
    }

    /// The contract's own key, under which it owns coins and writes to containers.
    fn contract_key(&self) -> Key;

    /// The transaction's id in hex.
    fn transaction_id(&self) -> String;

    /// The network's id in hex.
    fn network_id(&self) -> String;

    /// The family version that the transaction names.
    fn version(&self) -> String;

    /// The bytes of the running call's payload. `None` outside a call, and in a host that was written without it.
    fn raw_payload(&self) -> Option<Vec<u8>> {
        None
    }

    /// The block's time in milliseconds since 1970. A contract has no other clock.
    fn time_ms(&self) -> u64;

    /// The first prefix under which the contract may write.
    ///
    /// Panics if the contract may write nowhere.
    fn prefix(&self) -> &[u8];

    /// A setting of the network, as it was before this block.
    fn setting(&self, key: &str) -> Option<String>;

    /// Reads any address that the transaction declares as an input, also another family's. A [`Table`](crate::Table)
    /// is easier for the contract's own data.
    fn get(&self, address: &Address) -> Option<Vec<u8>>;

    /// Writes to an address under the contract's prefixes, which the transaction declares as an output.
    fn set(&mut self, address: &Address, value: &[u8]);

    /// Removes a value, if there is one. The rules of [`set`](Self::set) apply.
    fn delete(&mut self, address: &Address);

    /// Adds the event `contract/NAME/KIND`. Subscribers can filter by its attributes.
    ///
    /// Panics if an attribute contains the character NUL.
    fn emit(&mut self, kind: &str, attributes: &[(&str, &str)], data: &[u8]);

    /// Adds data to the receipt.
    fn output(&mut self, data: &[u8]);

    /// Adds a value to the receipt, as JSON. This is how a query answers.
    fn answer(&mut self, value: &impl Serialize) -> Result {
        self.output(&serde_json::to_vec(value)?);
        Ok(())
    }

    /// SHA-256, for far less fuel than a library in the module would need.
    fn sha256(&self, bytes: &[u8]) -> [u8; 32];

    /// SHA-512.
    fn sha512(&self, bytes: &[u8]) -> [u8; 64];

    /// Keccak-256, as Ethereum uses it.
    fn keccak256(&self, bytes: &[u8]) -> [u8; 32];

    /// Whether the 64 bytes are the key's signature of the message, by the rules for transactions. It knows no
    /// members: for a member's id it accepts the first admin key, even a stolen and replaced one, and no later key.
    fn verify(&self, key: &Key, message: &[u8], signature: &[u8]) -> bool;

    /// Sends a payload to `dec` or `container`, signed by [the contract](Self::contract_key), and returns the events of
    /// that call, without their data. If the family rejects it, the transaction ends.
    ///
    /// The family must be listed in `calls`, under `[package.metadata.dgt]` in `Cargo.toml`.
    fn call(&mut self, family: &str, payload: &[u8]) -> Vec<Event>;

    // For `#[derive(Row)]`. Keys and rows are arrays in CBOR. They have bodies for hosts that were written without them.
    #[doc(hidden)]
    fn get_row(&self, _declaration: &'static [u8], _key: &[u8]) -> Result<Option<Vec<u8>>> {
        Err(NO_TABLES.into())
    }

    #[doc(hidden)]
    fn put_row(&mut self, _declaration: &'static [u8], _row: &[u8]) -> Result {
        Err(NO_TABLES.into())
    }

    #[doc(hidden)]
    fn delete_row(&mut self, _declaration: &'static [u8], _key: &[u8]) -> Result {
        Err(NO_TABLES.into())
    }
}

const NO_TABLES: &str = "This host has no tables";

/// An event of a contract, or of a family that it called.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Event {
    /// The event's type, such as `dec/balance`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its attributes by name.
    pub attributes: BTreeMap<String, String>,
    /// Empty in the result of [`Host::call`].
    #[serde(skip)]
    pub data: Vec<u8>,
}

impl Event {
    /// An event without data.
    pub fn new(kind: &str, attributes: &[(&str, &str)]) -> Self {
        let attributes = attributes.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        Self { kind: kind.into(), attributes, data: Vec::new() }
    }

    /// The value of an attribute.
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str)
    }
}

/// The node ends each name and value with NUL, so a NUL in a caller's text would let the caller add attributes.
pub(crate) fn join_attributes(attributes: &[(&str, &str)]) -> Vec<u8> {
    let mut joined = Vec::new();
    for text in attributes.iter().flat_map(|&(name, value)| [name, value]) {
        assert!(!text.contains('\0'), "an attribute of an event contains NUL");
        joined.extend_from_slice(text.as_bytes());
        joined.push(0);
    }
    joined
}
