//! Verifies the files of a stopped node. Every record of all four stores is compared with what the blocks produce, and
//! the first invalid record is reported with its file.
//!
//! The blocks are self-authenticating: a header hashes to its id, names its parent, and commits to the
//! entries, the receipts and the state after it. Finalizations by the committee tie the block ids to the
//! network. The receipts contain each block's state changes and therefore every stored value. The state tree
//! is checked version by version against the roots in the headers. Executing all blocks again
//! ([`VerifyOptions::registry`]) also shows that the current transaction families still give the same
//! results. Before all this, the pages of the files and the seals of all records are checked without LMDB,
//! which a damaged page could crash ([`crate::store::pages`]).
//!
//! After a crash, some records may be missing until the node's next start writes them. This is not corruption: the
//! receipt store and the state store may lag behind the blocks, and finalizations may be ahead of the blocks.

mod audit;
mod blocks;
mod epochs;
mod files;
mod finality;
mod merged;
mod pages;
mod receipts;
mod replay;
mod run;
mod state;
#[cfg(test)]
mod tests;

pub(super) use files::{Files, check_presence};
pub use finality::{CertificateCheck, CheckedChain, Finalized};
pub use run::{Summary, VerifyOptions, VerifyStep, verify};
