//! A contract that emits events.

use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::proto::client::Batch;
use tests::client::Client;
use tests::load::{alice, batch, fresh};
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

/// Ends the load also if the test fails.
pub(super) struct Stop<'a>(pub(super) &'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Returns the transaction and the data of each event, in order. Some blocks have none.
pub(super) fn emit_until(is_over: &AtomicBool, client: &Client) -> Vec<(String, String)> {
    let mut emitted = Vec::new();
    for round in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
        let texts = Vec::from_iter((0..round % 4).map(|at| format!("{round}.{at}")));
        if texts.is_empty() {
            client.commit(&batch(&format!("quiet {round}")));
            continue;
        }
        let batch = emitting(&Vec::from_iter(texts.iter().map(String::as_str)));
        client.commit(&batch);
        emitted.extend(batch.transactions.into_iter().map(|it| it.header_signature).zip(texts));
    }
    emitted
}
