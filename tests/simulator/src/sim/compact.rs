//! The simulated bodies of compact runs. An entry whose batch is left out has a mark in place of its checksum.

use bytes::Bytes;

use super::execution::{self, ENTRY_BYTES};

const LEFT_OUT: [u8; 8] = [0xff; 8];

/// The number in each entry, and whether the entry only names its batch.
fn parts(body: &[u8]) -> impl Iterator<Item = (u64, bool)> {
    body.as_chunks::<ENTRY_BYTES>().0.iter().map(|entry| {
        let number = entry.first_chunk().expect("an entry begins with a number");
        (u64::from_be_bytes(*number), entry.ends_with(&LEFT_OUT))
    })
}

/// Leaves the batches that the receiver has out of a whole body.
pub(super) fn leave_out(body: &[u8], has: impl Fn(u64) -> bool) -> Bytes {
    let entry = |(number, _): (u64, bool)| match has(execution::batch_of(number)) {
        true => [number.to_be_bytes(), LEFT_OUT].concat(),
        false => execution::entry(number).to_vec(),
    };
    parts(body).flat_map(entry).collect()
}

/// Puts the batches back that this node has. A body that still lacks one, or was malformed, matches no header.
pub(super) fn fill_in(body: &[u8], has: impl Fn(u64) -> bool) -> Bytes {
    let mut whole = body.to_vec();
    for (entry, (number, is_left_out)) in whole.as_chunks_mut::<ENTRY_BYTES>().0.iter_mut().zip(parts(body)) {
        if is_left_out && has(execution::batch_of(number)) {
            entry.copy_from_slice(&execution::entry(number));
        }
    }
    whole.into()
}

/// The batches that a body really carries.
pub(super) fn sent(body: &[u8]) -> impl Iterator<Item = u64> {
    parts(body).filter(|(_, is_left_out)| !is_left_out).map(|(number, _)| execution::batch_of(number))
}
