use data_encoding::BASE64;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use serde_json::Value;
use tests::client::{Client, Outcome};
use tests::load::{fresh, key, raw};
use tests::membership::ADMIN;
use tests::processors::{Processor, python};
use tests::testnet::Testnet;
use txfamilies::{UnsignedTransaction, bgt};

/// Starts `script_processor.py` for these families beside a node.
pub(super) fn scripted(network: &Testnet, index: usize, families: &[&str]) -> Processor {
    Processor::start(
        python("tests/it/sawtooth/python/script_processor.py").arg(network.component(index)).args(families),
    )
}

/// Enables a family as its processors have registered it.
pub(super) fn enable(network: &Testnet, family: &str) {
    network.wait_registered(family);
    network.user().ok(&format!("dgt processor enable {family} {ADMIN}"));
}

/// A transaction whose steps `script_processor.py` performs. It declares every address, so only the node limits it.
pub(super) fn script(family: &str, steps: &Value) -> UnsignedTransaction {
    raw(family, "1.0", steps.to_string())
}

pub(super) fn wallet(name: &str) -> UnsignedTransaction {
    bgt::Payload { verb: bgt::Verb::Set, name: name.to_owned(), value: 1 }.transaction()
}

/// Signs a batch whose transactions differ from all earlier ones.
pub(super) fn batch(transactions: impl IntoIterator<Item = UnsignedTransaction>) -> proto::Batch {
    fresh(&key(Curve::Secp256k1, "application"), transactions)
}

pub(super) fn decoded(base64: &Value) -> String {
    String::from_utf8_lossy(&BASE64.decode(base64.as_str().unwrap().as_bytes()).unwrap()).into_owned()
}

/// Posts a batch, asserts that all nodes reject it alike, and returns the message.
pub(super) fn rejection(network: &Testnet, batch: &proto::Batch) -> String {
    let outcome = network.client(0).decide(batch);
    let Outcome::Invalid { transaction, message } = &outcome else { panic!("{outcome:?}") };
    assert_eq!(*transaction, batch.transactions.last().unwrap().header_signature);
    for index in network.running() {
        assert_eq!(network.client(index).outcome(&batch.header_signature), outcome);
    }
    message.clone()
}

/// Why a node has not decided a batch. `None` unless it is `PENDING` with a reason.
pub(super) fn pending_reason(node: &Client, batch: &proto::Batch) -> Option<String> {
    let status = node.get(&format!("/batch_statuses?id={}", batch.header_signature))["data"][0].take();
    status["reason"].as_str().filter(|_| status["status"] == "PENDING").map(str::to_owned)
}
