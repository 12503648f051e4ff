use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use component::proto::process_response::Status;
use component::proto::{MessageType, ProcessRequest, ProcessResponse, RegisterRequest, RegisterResponse};
use ledger_types::contract::{self, Contract};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::proto::client as proto;
use ledger_types::setting;
use ledger_types::signature::Curve;
use parking_lot::Mutex;
use prost::Message as _;
use tests::client::{Client, Outcome};
use tests::load::{fresh, key, raw};
use tests::notes::{self, NOTES, module, note};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::zmtp::Peer;
use txfamilies::{UnsignedTransaction, settings};

/// A [`fresh`] batch, signed with the key of this name.
pub(super) fn batch(
    signer: &str,
    transactions: impl IntoIterator<Item = UnsignedTransaction>,
) -> proto::Batch {
    fresh(&key(Curve::Ed25519, signer), transactions)
}

pub(super) fn ids(batches: &[proto::Batch]) -> Vec<String> {
    batches.iter().map(|batch| batch.header_signature.clone()).collect()
}

/// How many of the batches have this outcome now.
pub(super) fn count(node: &Client, batches: &[proto::Batch], outcome: &Outcome) -> usize {
    node.try_outcomes(&ids(batches), 0).unwrap().iter().filter(|it| *it == outcome).count()
}

pub(super) fn vote(network: &Testnet, key: &str, value: &str) {
    network.commit(0, &fresh(&network.admin_key(), [settings::propose(key, value, "")]));
}

/// Deploys [`NOTES`] under these names.
pub(super) fn deploy(network: &Testnet, names: &[&str], fuel: u64) {
    let module = module(NOTES);
    notes::store(network, &module);
    for name in names {
        notes::define(network, name, &Contract { fuel, ..notes::definition(name, &module) });
    }
}

/// A call of a contract from [`deploy`] that succeeds at once.
pub(super) fn quick(contract: &str) -> UnsignedTransaction {
    note(contract, b's', address(contract, "note"), "text")
}

pub(super) fn enable(network: &Testnet, family: &str, versions: &[&str]) {
    let versions = versions.iter().map(|it| (*it).to_owned()).collect();
    let definition =
        ExternalFamily { versions, writes: vec![contract::default_prefix(family)], paused: false };
    vote(network, &format!("{}{family}", external::KEY_PREFIX), &definition.to_json());
}

/// A transaction on which the processors of [`serve`] spend this time. It is then `valid` or `invalid`, or `fails` on
/// the first processor that gets it.
pub(super) fn task(family: &str, ms: u64, result: &str) -> UnsignedTransaction {
    raw(family, "1.0", format!("{ms} {result}"))
}

/// Enables families, and gives each node a processor for each. They end with their nodes.
pub(super) fn serve(network: &Testnet, families: &[&str]) {
    // On a busy machine, the default would now and then make a sound batch fail.
    vote(network, setting::PROCESSOR_MS, "3000");
    let failed = Arc::new(Mutex::new(HashSet::new()));
    for family in families {
        enable(network, family, &["1.0"]);
        for index in network.running() {
            let mut port = Peer::connect(network.component(index)["tcp://".len()..].parse().unwrap());
            let request = RegisterRequest {
                family: (*family).to_owned(),
                version: "1.0".to_owned(),
                ..Default::default()
            };
            port.call::<RegisterResponse>(MessageType::Register, &request);
            let failed = failed.clone();
            std::thread::spawn(move || process(port, &failed));
        }
        network.wait_registered(family);
    }
}

fn process(mut port: Peer, failed: &Mutex<HashSet<String>>) {
    while port.is_open() {
        let message = port.receive();
        let request = ProcessRequest::decode(message.content).unwrap();
        let (ms, result) = str::from_utf8(&request.payload).unwrap().split_once(' ').unwrap();
        let status = match result {
            "invalid" => Status::InvalidTransaction,
            "fails" if failed.lock().insert(request.signature) => Status::InternalError,
            _ => Status::Ok,
        };
        if status != Status::Ok || result == "valid" {
            std::thread::sleep(Duration::from_millis(ms.parse().unwrap()));
        }
        let response = ProcessResponse { status: status.into(), message: result.to_owned() };
        port.send(MessageType::ProcessResponse, &message.correlation_id, &response);
    }
}
