//! The keys of the id log, and the places that it gives for them.

use ledger_types::hash::sha256;
use ledger_types::{BatchId, BlockId, Hash, TransactionId};

use crate::place::{BatchPlace, TransactionPlace};

/// Stands for an id: its first four bytes, so that it can be found by them, and then a hash. The id is not simply cut
/// short, because it is a signature, and a signer can repeat the first half of one at will.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct IdKey(pub(super) [u8; Self::LEN]);

impl IdKey {
    pub(super) const LEN: usize = 24;

    pub(crate) fn block(id: &BlockId) -> Self {
        Self::of(0, &id.0)
    }

    pub(crate) fn batch(id: &BatchId) -> Self {
        Self::of(1, &id.0)
    }

    pub(crate) fn transaction(id: &TransactionId) -> Self {
        Self::of(2, &id.0)
    }

    pub(crate) fn content(hash: &Hash) -> Self {
        Self::of(3, &hash.0)
    }

    pub(crate) fn final_rejection(id: &BatchId) -> Self {
        Self::of(4, &id.0)
    }

    fn of(kind: u8, id: &[u8]) -> Self {
        let mut key = [0; Self::LEN];
        key[..4].copy_from_slice(&id[..4]);
        key[4..].copy_from_slice(&sha256(&[&[kind], id]).0[..Self::LEN - 4]);
        Self(key)
    }
}

/// What a key stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IdPlace {
    /// The block at this height. Its key is in the list of its child.
    Block(u64),
    /// A committed batch, or a finally rejected one.
    Batch(BatchPlace),
    Transaction(TransactionPlace),
    Content(TransactionPlace),
}

impl IdPlace {
    pub(crate) fn height(self) -> u64 {
        match self {
            Self::Block(height) => height,
            Self::Batch(batch)
            | Self::Transaction(TransactionPlace { batch, .. })
            | Self::Content(TransactionPlace { batch, .. }) => batch.height,
        }
    }
}
