//! Contracts on real nodes, and what these tests share.

mod callees;
mod commands;
mod governance;
mod hostile;
mod leader;
mod sabre;
mod sawtooth;
mod simulation;
mod spare_parts;
mod transcript;
mod tutorial;
mod wrappers;

use data_encoding::BASE64;
use ledger_types::contract::{self, Contract, DEFAULT_FUEL};
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Address, PrivateKey};
use tests::client::{Client, Outcome};
use tests::load::key;
use tests::testnet::Testnet;
use txfamilies::{UnsignedTransaction, code, settings};

/// A small contract. The file explains its payloads, which [`note`] builds.
pub(crate) const NOTES: &str = include_str!("notes.wat");

/// Compiles WebAssembly text.
pub(crate) fn module(text: &str) -> Vec<u8> {
    wat::parse_str(text).unwrap()
}

/// A definition with the version 1.0 and the namespace that `tests::processors::address` uses.
pub(crate) fn definition(name: &str, module: &[u8]) -> Contract {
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
pub(crate) fn deploy(network: &Testnet, name: &str, module: &[u8]) -> Contract {
    let contract = definition(name, module);
    store(network, module);
    define(network, name, &contract);
    contract
}

pub(crate) fn store(network: &Testnet, module: &[u8]) {
    code::parts(module).into_iter().for_each(|(_, part)| network.commit(0, &batch([part])));
}

/// Proposes a definition with the admin key. In a new network, that vote is enough.
pub(crate) fn define(network: &Testnet, name: &str, contract: &Contract) {
    let proposal = settings::propose(&contract::key(name), &contract.to_json(), "");
    network.commit(0, &signed(&network.admin_key(), [proposal]));
}

/// A call of version 1.0. It declares every address, so only the definition limits it.
pub(crate) fn call(name: &str, payload: impl Into<Vec<u8>>) -> UnsignedTransaction {
    let transaction = UnsignedTransaction::new(name, "1.0", &[], payload.into());
    UnsignedTransaction { inputs: vec![String::new()], outputs: vec![String::new()], ..transaction }
}

/// A call of a contract whose module is [`NOTES`].
pub(crate) fn note(name: &str, letter: u8, address: Address, text: &str) -> UnsignedTransaction {
    UnsignedTransaction::new(name, "1.0", &[address], [&[letter], &address.0[..], text.as_bytes()].concat())
}

/// Like [`signed`], with an ordinary key.
pub(crate) fn batch(transactions: impl IntoIterator<Item = UnsignedTransaction>) -> proto::Batch {
    signed(&key(Curve::Ed25519, "application"), transactions)
}

/// Signs a batch whose transactions differ from all earlier ones.
pub(crate) fn signed(
    key: &PrivateKey,
    transactions: impl IntoIterator<Item = UnsignedTransaction>,
) -> proto::Batch {
    dgt_client::sign(key, transactions).unwrap()
}

/// Posts a batch, asserts that it is rejected, and returns the message.
pub(crate) fn rejection(node: &Client, batch: &proto::Batch) -> String {
    match node.decide(batch) {
        Outcome::Invalid { message, .. } => message,
        other => panic!("{other:?}"),
    }
}

/// The value at an address, as text.
pub(crate) fn value(node: &Client, address: Address) -> Option<String> {
    let answer = node.try_get(&format!("/state/{address}")).unwrap();
    let bytes = || BASE64.decode(answer.json()["data"].as_str().unwrap().as_bytes()).unwrap();
    (answer.status != 404).then(|| String::from_utf8_lossy(&bytes()).into_owned())
}
