//! The entries and receipts of generated blocks.

use std::collections::BTreeMap;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ledger::roots;
use ledger_types::codec::Encoder;
use ledger_types::hash::{sha512, sha512_256};
use ledger_types::proto::client as proto;
use ledger_types::receipt::{Receipt, StateChange};
use ledger_types::{Address, BatchId, Hash, TransactionId};
use prost::Message as _;

use super::signer::CheapSigner;
use crate::load::inc;

pub const TRANSACTIONS_PER_BLOCK: u64 = BATCHES * BATCH_SIZE;
const BATCHES: u64 = 10;
pub const BATCH_SIZE: u64 = 100;
/// The intkey name to which every transaction writes.
pub(super) const NAME: &str = "a";

pub(super) type Changes = BTreeMap<Address, Option<Bytes>>;

pub(super) struct Contents {
    /// The encoded entries, as stored after the block's header.
    pub(super) entries: Vec<u8>,
    pub(super) entries_root: Hash,
    pub(super) receipts: Vec<Vec<u8>>,
    pub(super) receipts_root: Hash,
    pub(super) batches: Vec<BatchIds>,
}

/// The ids of a batch and its transactions.
pub(super) struct BatchIds {
    pub(super) id: BatchId,
    /// The id and the content hash of each transaction.
    pub(super) transactions: Vec<(TransactionId, Hash)>,
}

pub(super) struct BlockMaker {
    signer: CheapSigner,
    /// The template for all transaction headers. Its nonce is empty.
    header: proto::TransactionHeader,
    payload: Bytes,
    /// The part of an encoded receipt after the transaction's id. It is the same in all receipts.
    receipt_end: Vec<u8>,
}

impl BlockMaker {
    pub(super) fn new(changes: &Changes, blocks: u64) -> Self {
        // An id is a signature, and the signing nonce determines the signature's first half. Use enough nonces to
        // spread the new ids over all pages of a segment.
        let signer = CheapSigner::new((blocks * TRANSACTIONS_PER_BLOCK / 8).min(1 << 21) as usize);
        let transaction = inc(NAME, 0);
        let header = proto::TransactionHeader {
            batcher_public_key: HEXLOWER.encode(&signer.public_key),
            signer_public_key: HEXLOWER.encode(&signer.public_key),
            family_name: transaction.family_name,
            family_version: transaction.family_version,
            inputs: vec![String::new()],
            outputs: vec![String::new()],
            payload_sha512: HEXLOWER.encode(&sha512(&[&transaction.payload])),
            ..Default::default()
        };
        let state_changes =
            changes.clone().into_iter().map(|(address, value)| StateChange { address, value }).collect();
        let receipt =
            Receipt { transaction: TransactionId::ZERO, state_changes, events: Vec::new(), data: Vec::new() };
        let receipt_end = receipt.encode().split_off(TransactionId::LEN);
        Self { signer, header, payload: transaction.payload, receipt_end }
    }

    pub(super) fn make(&self, block: u64) -> Contents {
        let mut entries = Encoder::new();
        let mut leaves = Vec::new();
        let mut batches = Vec::new();
        for batch in block * BATCHES..(block + 1) * BATCHES {
            let (entry, ids) = self.entry(batch);
            entries.bytes(&entry);
            leaves.push(roots::leaf(roots::ENTRIES, &entry));
            batches.push(ids);
        }
        let entries_root = roots::root(&leaves);
        let transactions = batches.iter().flat_map(|batch| &batch.transactions);
        let receipts: Vec<_> = transactions.map(|(id, _)| [&id.0[..], &self.receipt_end].concat()).collect();
        let leaves: Vec<_> = receipts.iter().map(|receipt| roots::leaf(roots::RECEIPTS, receipt)).collect();
        Contents {
            entries: entries.finish(),
            entries_root,
            receipts,
            receipts_root: roots::root(&leaves),
            batches,
        }
    }

    fn entry(&self, batch: u64) -> (Vec<u8>, BatchIds) {
        let mut header = self.header.clone();
        let mut encoded = Encoder::new();
        let mut transactions = Vec::new();
        for number in batch * BATCH_SIZE..(batch + 1) * BATCH_SIZE {
            header.nonce = format!("{number:x}");
            let header = header.encode_to_vec();
            let id = TransactionId(self.signer.sign(number, &header));
            encoded.raw(&id.0).bytes(&header).bytes(&self.payload);
            transactions.push((id, sha512_256(&[b"dgt-txn-content", &header])));
        }
        let transaction_ids = transactions.iter().map(|(id, _)| HEXLOWER.encode(&id.0)).collect();
        let header = proto::BatchHeader { signer_public_key: header.signer_public_key, transaction_ids }
            .encode_to_vec();
        let id = BatchId(self.signer.sign(batch, &header));
        let mut entry = Encoder::new();
        entry.u8(0).raw(&id.0).bytes(&header).u32(BATCH_SIZE as u32).raw(encoded.as_bytes());
        (entry.finish(), BatchIds { id, transactions })
    }
}
