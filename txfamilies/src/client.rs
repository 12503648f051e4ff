//! Builds and signs transactions and batches, producing the same bytes as existing clients. Signing is deterministic,
//! because the caller chooses the nonce.

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::{Address, PrivateKey, PublicKey};
use prost::Message as _;

/// A transaction before it is signed. Each family's module builds these with the right input and output addresses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnsignedTransaction {
    pub family_name: String,
    pub family_version: String,
    /// Addresses or address prefixes, in hex, that the transaction may read.
    pub inputs: Vec<String>,
    /// Addresses or address prefixes, in hex, that the transaction may change.
    pub outputs: Vec<String>,
    /// Ids of transactions that must be committed first.
    pub dependencies: Vec<String>,
    /// Distinguishes transactions that are otherwise identical.
    pub nonce: String,
    pub payload: Bytes,
}

impl UnsignedTransaction {
    /// Creates a transaction with `addresses` as both inputs and outputs, an empty nonce and no dependencies.
    pub fn new(family_name: &str, family_version: &str, addresses: &[Address], payload: Vec<u8>) -> Self {
        let addresses: Vec<String> = addresses.iter().map(Address::to_string).collect();
        Self {
            family_name: family_name.to_owned(),
            family_version: family_version.to_owned(),
            inputs: addresses.clone(),
            outputs: addresses,
            payload: payload.into(),
            ..Self::default()
        }
    }

    #[must_use]
    pub fn with_nonce(mut self, nonce: impl Into<String>) -> Self {
        self.nonce = nonce.into();
        self
    }

    /// Adds a dependency on another transaction.
    #[must_use]
    pub fn after(mut self, transaction_id: impl Into<String>) -> Self {
        self.dependencies.push(transaction_id.into());
        self
    }

    /// Signs the transaction. Any batch that includes the transaction must be signed by `batcher`.
    pub fn sign(&self, signer: &PrivateKey, batcher: &PublicKey) -> proto::Transaction {
        let header = proto::TransactionHeader {
            batcher_public_key: batcher.to_string(),
            dependencies: self.dependencies.clone(),
            family_name: self.family_name.clone(),
            family_version: self.family_version.clone(),
            inputs: self.inputs.clone(),
            nonce: self.nonce.clone(),
            outputs: self.outputs.clone(),
            payload_sha512: HEXLOWER.encode(&sha512(&[&self.payload])),
            signer_public_key: signer.public_key().to_string(),
        };
        let header = header.encode_to_vec();
        let header_signature = signer.sign(&header).to_string();
        proto::Transaction { header: header.into(), header_signature, payload: self.payload.clone() }
    }
}

/// Signs the transactions, puts them in a batch and signs the batch, all with the same key.
pub fn sign_batch(key: &PrivateKey, transactions: &[UnsignedTransaction]) -> proto::Batch {
    let batcher = key.public_key();
    batch_of(key, transactions.iter().map(|transaction| transaction.sign(key, &batcher)).collect())
}

/// Signs a batch of already signed transactions. Each must name `batcher` as its batcher; their signers may differ.
pub fn batch_of(batcher: &PrivateKey, transactions: Vec<proto::Transaction>) -> proto::Batch {
    let header = proto::BatchHeader {
        signer_public_key: batcher.public_key().to_string(),
        transaction_ids: transactions
            .iter()
            .map(|transaction| transaction.header_signature.clone())
            .collect(),
    };
    let header = header.encode_to_vec();
    let header_signature = batcher.sign(&header).to_string();
    proto::Batch { header: header.into(), header_signature, transactions, ..proto::Batch::default() }
}
