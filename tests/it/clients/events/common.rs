//! A contract that emits events.

use ledger_types::proto::client::Batch;
use tests::load::{alice, fresh};
use tests::notes::{NOTES, deploy, module, note};
use tests::processors::address;
use tests::testnet::Testnet;

/// A network with the contract `notes`.
pub(super) fn with_notes(nodes: u16) -> Testnet {
    let network = Testnet::start(1, nodes);
    deploy(&network, "notes", &module(NOTES));
    network
}

/// A transaction for each text, whose event `stored` has it as its data.
pub(super) fn emitting(texts: &[&str]) -> Batch {
    fresh(&alice(), texts.iter().map(|text| note("notes", b's', address("notes", "a"), text)))
}
