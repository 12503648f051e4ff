//! The keys of the index, and the chain positions that it stores for them.

use std::fmt::Display;
use std::hash::Hash as Hashed;

use ledger_types::{BatchId, Hash, TransactionId};

use crate::ids::{IdKey, IdPlace};
use crate::place::{BatchPlace, TransactionPlace};
use crate::store::schema::{self, StoreKey};

/// The number of slices. The first byte of an id selects its slice. An id's index record is written fewer than `SLICES`
/// blocks after the block that contains the id. `SLICES` is part of the file format, since all nodes must have
/// identical files.
pub(crate) const SLICES: u64 = 64;

/// Given an id that appears in the block at `height`, returns the height at which its index record is written.
pub(crate) fn written_at(height: u64, id: &impl Id) -> u64 {
    let turns = (id.slice() + SLICES - height % SLICES) % SLICES;
    height.saturating_add(turns)
}

/// A key of the index.
pub(crate) trait Id: Copy + Ord + Hashed + Display {
    /// The position that the index stores for this id.
    type Place: ChainPosition;

    fn key(&self) -> StoreKey;
    /// The id's key in the id log.
    fn log_key(&self) -> IdKey;
    fn among(&self, recent: &impl IdTables) -> Option<Self::Place>;
    /// The first byte of the id. In the key, this byte follows the tag byte.
    fn first_byte(&self) -> u8;

    fn slice(&self) -> u64 {
        u64::from(self.first_byte()) * SLICES / 256
    }
}

/// Positions in memory, for each kind of id.
pub(crate) trait IdTables {
    fn batch(&self, id: &BatchId) -> Option<BatchPlace>;
    fn transaction(&self, id: &TransactionId) -> Option<TransactionPlace>;
    fn content(&self, hash: &Hash) -> Option<TransactionPlace>;
}

/// The position of an item in the chain.
pub(crate) trait ChainPosition: Copy {
    fn height(&self) -> u64;
    /// Encodes `self` as the value of an index record.
    fn stored(&self) -> impl AsRef<[u8]>;
    /// Parses the value of an index record.
    fn of_stored(stored: &[u8]) -> Option<Self>;
    fn of_logged(place: IdPlace) -> Option<Self>;
}

impl ChainPosition for BatchPlace {
    fn height(&self) -> u64 {
        self.height
    }

    fn stored(&self) -> impl AsRef<[u8]> {
        self.encode()
    }

    fn of_stored(stored: &[u8]) -> Option<Self> {
        Self::decode(stored)
    }

    fn of_logged(place: IdPlace) -> Option<Self> {
        if let IdPlace::Batch(place) = place { Some(place) } else { None }
    }
}

impl ChainPosition for TransactionPlace {
    fn height(&self) -> u64 {
        self.batch.height
    }

    fn stored(&self) -> impl AsRef<[u8]> {
        self.encode()
    }

    fn of_stored(stored: &[u8]) -> Option<Self> {
        Self::decode(stored)
    }

    fn of_logged(place: IdPlace) -> Option<Self> {
        if let IdPlace::Transaction(place) | IdPlace::Content(place) = place { Some(place) } else { None }
    }
}

impl Id for BatchId {
    type Place = BatchPlace;

    fn key(&self) -> StoreKey {
        schema::batch_place(self)
    }

    fn log_key(&self) -> IdKey {
        IdKey::batch(self)
    }

    fn among(&self, recent: &impl IdTables) -> Option<Self::Place> {
        recent.batch(self)
    }

    fn first_byte(&self) -> u8 {
        self.0[0]
    }
}

impl Id for TransactionId {
    type Place = TransactionPlace;

    fn key(&self) -> StoreKey {
        schema::transaction_place(self)
    }

    fn log_key(&self) -> IdKey {
        IdKey::transaction(self)
    }

    fn among(&self, recent: &impl IdTables) -> Option<Self::Place> {
        recent.transaction(self)
    }

    fn first_byte(&self) -> u8 {
        self.0[0]
    }
}

impl Id for Hash {
    type Place = TransactionPlace;

    fn key(&self) -> StoreKey {
        schema::content_place(self)
    }

    fn log_key(&self) -> IdKey {
        IdKey::content(self)
    }

    fn among(&self, recent: &impl IdTables) -> Option<Self::Place> {
        recent.content(self)
    }

    fn first_byte(&self) -> u8 {
        self.0[0]
    }
}
