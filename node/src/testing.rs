//! Small networks and signed batches for this crate's tests.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests")]

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use consensus::{Change, Committee, Ed25519Signer, Record, Signer as _};
use genesis::{Genesis, NetworkFile, NetworkSettings};
use ledger::Ledger;
use ledger::execute::{BlockTemplate, Executed, PendingBatch};
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified, Statement};
use ledger_types::signature::Curve;
use ledger_types::topology::{Cluster, NetKey, Validator};
use ledger_types::{Batch, BlockHeader, PrivateKey, Protocol, PublicKey, ValidatorId, Verified, VoteKey};
use prost::Message as _;
use txfamilies::bgt::{Payload, Verb};

use crate::budget::Budgets;
use crate::ledger_options;
use crate::usage::Accounts;

/// The maximum size of each LMDB file.
const MAP_BYTES: usize = 1 << 28;

/// Derives a test key from `number`. Validator N uses key N as its vote key and key 100 + N as its net key.
pub(crate) fn key(number: u8) -> PrivateKey {
    PrivateKey::from_bytes(Curve::Ed25519, [number; 32]).unwrap()
}

fn public(number: u8) -> [u8; 32] {
    let PublicKey::Ed25519(bytes) = key(number).public_key() else { panic!("an ed25519 key") };
    bytes
}

pub(crate) fn net_key(validator: u8) -> NetKey {
    NetKey(public(100 + validator))
}

/// An outbox's next frame, with whole batches that were pending at `height`.
pub(crate) fn outbox_frame(height: u64, list: &[u8]) -> Bytes {
    static NUMBER: AtomicU64 = AtomicU64::new(1);
    let number = NUMBER.fetch_add(1, Ordering::Relaxed);
    [&number.to_be_bytes()[..], &height.to_be_bytes(), &[0], list].concat().into()
}

/// The id of a validator in the first cluster. `number` starts at 1.
pub(crate) fn validator(number: u16) -> ValidatorId {
    ValidatorId { cluster: 0, node: number - 1 }
}

/// A network of one cluster.
pub(crate) fn network(validators: u8) -> Genesis {
    network_under(Protocol::NEWEST, validators)
}

pub(crate) fn network_under(protocol: Protocol, validators: u8) -> Genesis {
    let validator = |number: u8| Validator {
        name: format!("c1-{number}"),
        vote_key: VoteKey(public(number)),
        net_key: net_key(number),
        delegate: true,
    };
    let validators = (1..=validators).map(validator).collect();
    let clusters = vec![Cluster { name: "c1".to_owned(), validators }];
    let settings = NetworkSettings {
        protocol: Some(protocol.number()),
        ..NetworkSettings::new(vec![key(200).public_key()])
    };
    NetworkFile::new("test", 1, settings, clusters).unwrap().genesis().unwrap()
}

pub(crate) fn ledger(directory: &Path, network: &Genesis) -> Arc<Ledger> {
    Arc::new(
        Ledger::open(&ledger::OpenOptions { map_bytes: MAP_BYTES, ..ledger_options(directory, network) })
            .unwrap(),
    )
}

/// Connected as in a node. They write no files.
pub(crate) fn accounts_and_budgets(directory: &Path, ledger: &Ledger) -> (Arc<Accounts>, Arc<Budgets>) {
    let usage = Accounts::open(directory, ledger);
    let budgets = Arc::new(Budgets::new(ledger.reader(), usage.payers().clone()));
    usage.attach(budgets.clone());
    (usage, budgets)
}

pub(crate) fn committee(ledger: &Ledger, network: &Genesis) -> Arc<Committee> {
    let genesis = ledger.reader().block_id(0).unwrap().unwrap();
    Arc::new(Committee::new(network.lineage.clone(), 0, network.topology.clone(), &genesis))
}

fn of_payload(verb: Verb, number: u32, nonce: String) -> Verified<Batch> {
    let payload = Payload { verb, name: format!("w{number}"), value: 1 };
    let batch = txfamilies::sign_batch(&key(210), &[payload.transaction().with_nonce(nonce)]);
    Batch::from_proto(batch).unwrap().verify().unwrap()
}

/// A batch that creates a wallet.
pub(crate) fn batch(number: u32) -> Verified<Batch> {
    of_payload(Verb::Set, number, String::new())
}

/// A batch of transactions of about 7 KB each. Each is padded by repeating its input address.
pub(crate) fn large_batch(number: u32, transactions: u32) -> Verified<Batch> {
    let unsigned: Vec<_> = (0..transactions)
        .map(|index| {
            let payload = Payload { verb: Verb::Set, name: format!("w{number}-{index}"), value: 1 };
            let mut transaction = payload.transaction();
            transaction.inputs = vec![transaction.inputs[0].clone(); 100];
            transaction
        })
        .collect();
    Batch::from_proto(txfamilies::sign_batch(&key(210), &unsigned)).unwrap().verify().unwrap()
}

/// A batch that is always rejected, because its wallet does not exist.
pub(crate) fn rejected_batch(number: u32) -> Verified<Batch> {
    of_payload(Verb::Dec, 1_000_000 + number, String::new())
}

/// A copy of a batch with the same ids, but with a transaction header that was altered after signing.
pub(crate) fn forged(batch: &Batch) -> Batch {
    let mut forged = batch.to_proto();
    let mut header =
        ledger_types::proto::client::TransactionHeader::decode(forged.transactions[0].header.clone())
            .unwrap();
    header.nonce = "forged".to_owned();
    forged.transactions[0].header = header.encode_to_vec().into();
    Batch::from_proto(forged).unwrap()
}

/// Commits a block that contains this batch. The block's view equals its height.
pub(crate) fn commit(ledger: &Ledger, network: &Genesis, batch: Verified<Batch>) -> Arc<Executed> {
    commit_at(ledger, network, batch, network.time_ms + ledger.head().height + 1)
}

/// Like [`commit`], but with an explicit block time.
pub(crate) fn commit_at(
    ledger: &Ledger,
    network: &Genesis,
    batch: Verified<Batch>,
    time_ms: u64,
) -> Arc<Executed> {
    let head = ledger.head();
    let template = BlockTemplate {
        network_id: network.lineage.current(),
        cfg_hash: network.topology.cfg_hash(),
        epoch: 0,
        view: head.height + 1,
        proposer: validator(1),
        time_ms,
    };
    let pending = PendingBatch { batch: Arc::new(batch), waited_enough: true, since_height: head.height };
    let (executed, _) = ledger.build(&head.id, &template, &[pending], usize::MAX).unwrap();
    ledger.commit(std::slice::from_ref(&executed)).unwrap();
    executed
}

/// A finalization of the block, signed by the network's only validator.
fn finalization(committee: &Committee, header: &BlockHeader) -> Certificate {
    let candidate = Candidate { view: header.view, height: header.height, block: header.id() };
    let signer = Ed25519Signer::new(key(1)).unwrap();
    let signature = signer.sign(&committee.statement_bytes(&Statement::Finalize(candidate)));
    let vote = (validator(1), CertificateVote { from_view: header.view, signature });
    Certificate::new(0, Certified::Finalization(candidate), [vote]).unwrap()
}

/// Stores a finalization for each of `heights`, which must be in ascending order. Each finalization also covers the
/// blocks below its height.
pub(crate) fn finalize(ledger: &Ledger, committee: &Committee, heights: &[u64]) {
    let records = (1..).map_while(|height| {
        let by = heights.iter().find(|by| **by >= height)?;
        let certificate = finalization(committee, &ledger.reader().header(*by).unwrap().unwrap());
        let record = Change::Put(Record::FinalizedAt { height, certificate });
        Some((record.key(), record.value()))
    });
    ledger.consensus().write(&records.collect::<Vec<_>>()).unwrap();
}
