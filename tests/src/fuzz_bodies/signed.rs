//! Fuzzes the data that clients sign and post.

use bytes::Bytes;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::proto::client as proto;
use ledger_types::{Batch, Transaction, TransactionId};
use prost::Message as _;

/// The input is a list of batches. Parses each batch, checks that it survives a round trip through the stored encoding
/// and through protobuf, and runs signature verification on it.
pub fn batch_list(input: &[u8]) -> bool {
    let Ok(list) = proto::BatchList::decode(Bytes::copy_from_slice(input)) else { return false };
    let batches: Result<Vec<Batch>, _> = list.batches.into_iter().map(Batch::from_proto).collect();
    let Ok(batches) = batches else { return false };
    for batch in &batches {
        let stored = stored(batch);
        let again = Batch::decode(&mut Decoder::new(stored.clone().into())).expect("decoding a stored batch");
        assert_eq!(self::stored(&again), stored);
        let again = Batch::from_proto(batch.to_proto()).expect("a protobuf round trip should succeed");
        assert_eq!(self::stored(&again), stored);
        // Verification must terminate whether or not the batch is valid.
        let _ = batch.clone().verify();
    }
    !batches.is_empty()
}

fn stored(batch: &Batch) -> Vec<u8> {
    let mut writer = Encoder::new();
    batch.encode(&mut writer);
    writer.finish()
}

/// The input is the header of a transaction whose payload is empty.
pub fn transaction_header(input: &[u8]) -> bool {
    let header = Bytes::copy_from_slice(input);
    let Ok(transaction) = Transaction::from_parts(TransactionId::ZERO, header, Bytes::new()) else {
        return false;
    };
    assert_eq!(transaction.header_bytes, input, "the signed header bytes must not change");
    assert_eq!(transaction.signer.to_string(), transaction.header.signer_public_key);
    let again = proto::TransactionHeader::decode(&transaction.header.encode_to_vec()[..]);
    assert_eq!(again.as_ref(), Ok(&transaction.header));
    assert!(transaction.verify_signature().is_err(), "an all-zero signature was accepted");
    true
}
