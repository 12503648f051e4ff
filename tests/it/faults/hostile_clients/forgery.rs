//! Builds batches that are correctly signed but invalid in one respect.

use ledger_types::PrivateKey;
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use prost::Message as _;
use secp256k1::SecretKey;
use tests::load::set;
use txfamilies::{UnsignedTransaction, batch_of};

/// Builds a transaction, applying `change` to its header before signing it.
pub(crate) fn transaction(
    key: &PrivateKey,
    unsigned: &UnsignedTransaction,
    change: impl FnOnce(&mut proto::TransactionHeader),
) -> proto::Transaction {
    let signed = unsigned.sign(key, &key.public_key());
    let mut header = proto::TransactionHeader::decode(signed.header).unwrap();
    change(&mut header);
    let header = header.encode_to_vec();
    let header_signature = key.sign(&header).to_string();
    proto::Transaction { header: header.into(), header_signature, payload: signed.payload }
}

/// Builds a batch with one transaction. `change` modifies the transaction's header before signing.
pub(crate) fn with_header(
    key: &PrivateKey,
    change: impl FnOnce(&mut proto::TransactionHeader),
) -> proto::Batch {
    batch_of(key, vec![transaction(key, &set("forged", 1), change)])
}

/// A batch with one transaction. `change` is applied after the transaction is signed, but before the batch is signed.
pub(crate) fn with_transaction(
    key: &PrivateKey,
    change: impl FnOnce(&mut proto::Transaction),
) -> proto::Batch {
    let mut transaction = set("forged", 1).sign(key, &key.public_key());
    change(&mut transaction);
    batch_of(key, vec![transaction])
}

/// Builds a batch. `change` is applied to the batch header before it is signed.
pub(crate) fn with_batch_header(
    key: &PrivateKey,
    transactions: &[UnsignedTransaction],
    change: impl FnOnce(&mut proto::BatchHeader),
) -> proto::Batch {
    let mut batch = txfamilies::sign_batch(key, transactions);
    let mut header = proto::BatchHeader::decode(batch.header).unwrap();
    change(&mut header);
    batch.header = header.encode_to_vec().into();
    batch.header_signature = key.sign(&batch.header).to_string();
    batch
}

/// Changes the last hex digit.
pub(crate) fn flipped(signature: &str) -> String {
    let last = if signature.ends_with('0') { '1' } else { '0' };
    format!("{}{last}", &signature[..signature.len() - 1])
}

/// Returns the high-S form of a secp256k1 signature: replacing s with n - s gives a second signature that is
/// mathematically valid for the same message.
pub(crate) fn high_s(signature: &str) -> String {
    let s = data_encoding::HEXLOWER.decode(&signature.as_bytes()[64..]).unwrap();
    let negated = SecretKey::from_secret_bytes(s.try_into().unwrap()).unwrap().negate();
    format!("{}{}", &signature[..64], data_encoding::HEXLOWER.encode(&negated.to_secret_bytes()))
}

/// Returns the same transaction with a different valid signature from the same secp256k1 key.
pub(crate) fn signed_again(key: &PrivateKey, transaction: &proto::Transaction) -> proto::Transaction {
    let secret = SecretKey::from_secret_bytes(*key.secret_bytes()).unwrap();
    let digest = secp256k1::Message::from_digest(sha256(&[&transaction.header]).0);
    let signature = secp256k1::ecdsa::sign_with_noncedata(digest, &secret, &[7; 32]).serialize_compact();
    let again = proto::Transaction {
        header_signature: data_encoding::HEXLOWER.encode(&signature),
        ..transaction.clone()
    };
    assert_ne!(again.header_signature, transaction.header_signature);
    again
}
