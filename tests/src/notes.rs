//! A sample contract, and how to deploy and call contracts on a network.

use ledger_types::Address;
use ledger_types::contract::{self, Contract, DEFAULT_FUEL};
use txfamilies::{UnsignedTransaction, code, settings};

use crate::load::{alice, fresh, raw};
use crate::testnet::Testnet;

/// A small contract. The file explains its payloads, which [`note`] builds.
pub const NOTES: &str = include_str!("notes.wat");

/// A contract that computes for long.
pub const BUSY: &str = include_str!("busy.wat");

/// Compiles WebAssembly text.
pub fn module(text: &str) -> Vec<u8> {
    wat::parse_str(text).unwrap()
}

/// A definition with the version 1.0 and the namespace that [`crate::processors::address`] uses.
pub fn definition(name: &str, module: &[u8]) -> Contract {
    Contract {
        code: code::parts(module).into_iter().map(|(hash, _)| hash).collect(),
        versions: vec!["1.0".to_owned()],
        writes: vec![contract::default_prefix(name)],
        calls: Vec::new(),
        fuel: DEFAULT_FUEL,
        sabre: false,
        paused: false,
    }
}

/// Stores a module and votes it in with the default [`definition`].
pub fn deploy(network: &Testnet, name: &str, module: &[u8]) -> Contract {
    let contract = definition(name, module);
    store(network, module);
    define(network, name, &contract);
    contract
}

pub fn store(network: &Testnet, module: &[u8]) {
    code::parts(module).into_iter().for_each(|(_, part)| network.commit(0, &fresh(&alice(), [part])));
}

/// Proposes a definition with the admin key. In a new network, that vote is enough.
pub fn define(network: &Testnet, name: &str, contract: &Contract) {
    let proposal = settings::propose(&contract::key(name), &contract.to_json(), "");
    network.commit(0, &fresh(&network.admin_key(), [proposal]));
}

/// A call of version 1.0. It declares every address, so only the definition limits it.
pub fn call(name: &str, payload: impl Into<Vec<u8>>) -> UnsignedTransaction {
    raw(name, "1.0", payload.into())
}

/// A call of a contract whose module is [`NOTES`].
pub fn note(name: &str, letter: u8, address: Address, text: &str) -> UnsignedTransaction {
    UnsignedTransaction::new(name, "1.0", &[address], [&[letter], &address.0[..], text.as_bytes()].concat())
}
