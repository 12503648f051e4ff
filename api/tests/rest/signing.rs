//! Builds signed batches for `put`, the transaction family that these tests use.

use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Batch, BatchId, PrivateKey, setting};
use prost::Message as _;

/// An address in the family's namespace.
pub(crate) fn address(n: u8) -> String {
    format!("aabbcc{}", format!("{n:02x}").repeat(32))
}

/// A batch with one transaction for each payload. The same arguments always produce the same batch.
pub(crate) fn batch(seed: u8, payloads: &[String]) -> Batch {
    batch_after(seed, payloads, &[])
}

/// Like [`batch`], but every transaction declares the given dependencies.
pub(crate) fn batch_after(seed: u8, payloads: &[String], dependencies: &[String]) -> Batch {
    batch_in("aabbcc", seed, payloads, dependencies)
}

/// A batch that stores all the given settings at the address of the first setting.
pub(crate) fn setting_batch(entries: &[(&str, serde_json::Value)]) -> Batch {
    batch_in(setting::NAMESPACE, 1, &[serde_json::to_string(entries).unwrap()], &[])
}

fn batch_in(namespace: &str, seed: u8, payloads: &[String], dependencies: &[String]) -> Batch {
    let key = PrivateKey::from_bytes(Curve::Ed25519, [seed; 32]).unwrap();
    let signer = key.public_key().to_string();
    let transactions: Vec<_> = payloads
        .iter()
        .enumerate()
        .map(|(nonce, payload)| {
            let header = proto::TransactionHeader {
                batcher_public_key: signer.clone(),
                dependencies: dependencies.to_vec(),
                family_name: "put".into(),
                family_version: "1.0".into(),
                inputs: vec![namespace.into()],
                outputs: vec![namespace.into()],
                nonce: format!("é{nonce}"),
                payload_sha512: BatchId(sha512(&[payload.as_bytes()])).to_string(),
                signer_public_key: signer.clone(),
            };
            let header = header.encode_to_vec();
            proto::Transaction {
                header_signature: key.sign(&header).to_string(),
                header: header.into(),
                payload: payload.clone().into_bytes().into(),
            }
        })
        .collect();
    let transaction_ids = transactions.iter().map(|t| t.header_signature.clone()).collect();
    let header = proto::BatchHeader { signer_public_key: signer, transaction_ids }.encode_to_vec();
    let header_signature = key.sign(&header).to_string();
    Batch::from_proto(proto::Batch {
        header: header.into(),
        header_signature,
        transactions,
        ..Default::default()
    })
    .unwrap()
}

/// The encoded BatchList that a client posts.
pub(crate) fn list(batches: &[&Batch]) -> Vec<u8> {
    let batches = batches.iter().map(|batch| batch.to_proto()).collect();
    proto::BatchList { batches, ..Default::default() }.encode_to_vec()
}
