//! Tells a peer which batches a pool has, so that it leaves them out of the final blocks that it sends (SPEC 3.11).
//!
//! The encoding is a salt u64, and then a short id u64 for each batch, ascending. A short id is SipHash-1-3 of the
//! batch's id, with the salt as both halves of the key. Without the salt, a client could sign two batches with the same
//! short id. A wrong match costs only a second request, for the whole block.

use bytes::Bytes;
use ledger_types::BatchId;
use siphasher::sip::SipHasher13;

use super::Pool;

/// A set of batches, as a peer has sent it. Any bytes are one: those that are malformed match arbitrary batches or none.
#[derive(Clone, Copy, Debug)]
pub struct Inventory<'a> {
    salt: u64,
    short_ids: &'a [[u8; 8]],
}

impl<'a> Inventory<'a> {
    pub fn read(bytes: &'a [u8]) -> Self {
        match bytes.as_chunks().0.split_first() {
            Some((salt, short_ids)) => Self { salt: u64::from_be_bytes(*salt), short_ids },
            None => Self { salt: 0, short_ids: &[] },
        }
    }

    pub fn is_empty(&self) -> bool {
        self.short_ids.is_empty()
    }

    pub fn contains(&self, id: &BatchId) -> bool {
        self.short_ids.binary_search(&short_id(self.salt, id)).is_ok()
    }
}

impl Pool {
    /// The encoded [`Inventory`] of the batches that blocks below `end_height` may contain. If it would be longer than
    /// `most_bytes`, it has the oldest.
    pub fn inventory(&self, end_height: u64, salt: u64, most_bytes: usize) -> Bytes {
        let ids: Vec<BatchId> = {
            let queues = &self.inner.lock().queues;
            let early = queues.batches.values().filter(|it| it.pending_at.saturating_add(1) < end_height);
            early.map(|it| it.batch.id).take((most_bytes / 8).saturating_sub(1)).collect()
        };
        let mut short_ids: Vec<[u8; 8]> = ids.iter().map(|id| short_id(salt, id)).collect();
        short_ids.sort_unstable();
        [&salt.to_be_bytes(), short_ids.as_flattened()].concat().into()
    }
}

fn short_id(salt: u64, id: &BatchId) -> [u8; 8] {
    SipHasher13::new_with_keys(salt, salt).hash(&id.0).to_be_bytes()
}
