//! The LMDB files of a node. All records are in a file's unnamed main database, so that the stock LMDB tools can
//! dump and load a file completely. `ledger/FORMAT.md` describes the layouts.

mod admin;
mod base;
mod blocks;
mod consensus_file;
mod env;
pub mod epochs;
mod error;
pub(crate) mod filter;
mod foreign_lock;
mod free_space;
mod gate;
mod growth;
pub(crate) mod lineage;
mod lock;
mod lock_holder;
mod name;
mod newer_lmdb;
mod numbered;
pub mod pages;
pub(crate) mod schema;
pub(crate) mod seal;
mod view;
mod writer;

pub(crate) use admin::existing_files;
pub use admin::{Copying, FileStats, FileUse, is_open_somewhere, lmdb_version};
pub(crate) use base::Base;
pub(crate) use blocks::header_of;
pub use consensus_file::{ConsensusFile, RecordChange, Records};
pub(crate) use env::Access;
pub use env::{Durability, File, FileOptions};
pub use error::StoreError;
pub use foreign_lock::sees_all_locks;
pub(crate) use free_space::reserve_bytes;
pub use free_space::{RESERVE_BYTES, free_bytes, release_reserve};
pub use lock::{FileLock, LockError};
pub use name::{FileKind, FileName};
pub(crate) use numbered::NumberedStore;
pub use pages::{HeldFile, PageCheck};
pub use view::{KeyValue, Snapshot};
pub use writer::Writer;
