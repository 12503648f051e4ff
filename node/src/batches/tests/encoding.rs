//! Tests of how nodes encode the batch lists that they exchange. Each batch must stay exactly as its client signed it.

use bytes::Bytes;
use ledger_types::batch_list::{decode, encode};

use crate::testing::{batch, large_batch};

#[test]
fn encoded_batches_are_decoded_and_truncated_ones_refused() {
    let batches = [batch(1), large_batch(2, 3), batch(3)];
    let bytes = encode(batches.iter().map(|batch| &**batch));
    let read = decode(bytes.clone()).unwrap();
    assert!(read.iter().map(|batch| batch.id).eq(batches.iter().map(|batch| batch.id)));
    assert_eq!(encode(&read), bytes);
    let ends: Vec<usize> = batches.iter().map(|batch| batch.encoded_len()).collect();
    let whole = [0, ends[0], ends[0] + ends[1]];
    for cut in (0..bytes.len()).filter(|cut| !whole.contains(cut)) {
        assert!(decode(bytes.slice(..cut)).is_err(), "cut at {cut}");
    }
    assert!(decode(Bytes::from_static(&[0xff; 200])).is_err());
}

#[test]
fn a_decoded_batch_does_not_keep_its_frame_in_memory() {
    let batches = [batch(1), large_batch(2, 3)];
    let frame = encode(batches.iter().map(|batch| &**batch));
    let range = frame.as_ptr_range();
    let is_of_frame = |bytes: &Bytes| range.contains(&bytes.as_ptr());
    for batch in decode(frame.clone()).unwrap() {
        let mut parts = vec![batch.header_bytes.clone()];
        for transaction in &batch.transactions {
            parts.extend([transaction.header_bytes.clone(), transaction.payload.clone()]);
        }
        assert!(!parts.iter().any(is_of_frame));
    }
}
