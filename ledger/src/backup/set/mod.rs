//! Backup sets. A set is a folder with dumps of a node's files, all taken at the same moment, and a manifest that
//! describes them. An incremental set also contains the blocks committed after the dumps, stored as runs in separate
//! files.
//!
//! The dumps are in the format of `mdb_dump -n`, so the standard LMDB tools can load them, too. The manifest is written
//! last, after the files have been read back from disk. Only then is the folder renamed to its final name, so a set is
//! either complete or does not exist.
//!
//! Sets share unchanged files through hard links. No set refers to another, so each can be copied or deleted
//! independently.
//!
//! A *continuation* is what an incremental set adds to its base: runs, the private dump and the configuration. A node
//! writes one for a client that has the base, and deletes it once the client has joined the two. It can be listed,
//! read and deleted like a set, but not restored.

mod catalog;
mod check;
mod configuration;
mod create;
mod draft;
mod dumps;
mod error;
mod incremental;
mod manifest;
mod moment;
mod progress;
mod restore;
mod sharing;

pub use catalog::StoredSet;
pub use check::{check_files, check_set};
pub use create::{NewSet, unknown_files};
pub use draft::CreatedSet;
pub use error::SetError;
pub use incremental::IncrementalSet;
pub use manifest::{Increment, Manifest, SetFile, SetPrivate, SetRunFile};
pub use progress::{OnProgress, SetProgress};
pub use restore::{Restoring, Staged};
pub use sharing::Sharing;
