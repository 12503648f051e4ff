//! The ledger: pool, outbox, execution, authenticated state, and the five LMDB stores.
//!
//! Every batch takes the same path: [`Pool`] -> [`execute`] -> [`Ledger::commit`] -> [`Reader`]. The ledger knows
//! nothing of consensus or of its callers. It has no clock and no sockets. It starts threads only to execute
//! independent batches and to verify files.
#![deny(unsafe_code)]

pub mod backup;
mod chain;
pub mod durable;
pub mod execute;
pub mod ids;
mod index;
pub mod memory;
pub mod outbox;
pub mod permissions;
mod place;
pub mod pool;
pub mod private;
mod progress;
pub mod reader;
pub mod roots;
pub mod snapshot;
pub mod state;
pub mod state_file;
pub mod store;
#[cfg(test)]
mod testing;

pub use chain::{
    GenesisBlock, Ledger, LedgerError, MergedLoad, Moment, MomentFile, OpenOptions, Proposed, Pruning,
};
pub use index::index_bytes;
pub use place::Head;
pub use pool::{AdmitError, BatchSource, Pool};
pub use reader::{Epochs, Reader};
