//! Verifies the files of a stopped node. Every record of all stores is compared with the value derived from the
//! blocks. The first invalid record is reported, along with the name of its file.
//!
//! The blocks are self-authenticating: a header hashes to its id, names its parent, and commits to the entries, the
//! receipts and the resulting state. The committee's finalizations tie the block ids to the network. The receipts
//! contain each block's state changes and therefore every stored value. The state tree is checked version by version
//! against the roots in the headers. Re-executing all blocks ([`VerifyOptions::registry`]) also shows that the current
//! transaction families still give the same results.
//!
//! Before these checks, the pages of the files and the checksums (seals) of all records are verified. That step does
//! not use LMDB, because a damaged page could crash it ([`crate::store::pages`]).
//!
//! The files may be far larger than memory, so they are read in the order of their keys. Records whose keys are ids or
//! addresses are therefore not looked up, but compared as a whole with a multiset hash. That cannot name a wrong
//! record. If the hashes differ, the check is repeated with a lookup for each.
//!
//! Up to a base, there are no blocks. The base's header proves the id log, and the log proves the other kept headers.
//!
//! After a crash, some records may be missing until the node writes them at its next start. This is not corruption: the
//! receipt store and the state store may lag behind the blocks, and finalizations may be ahead of the blocks.

mod audit;
mod balance;
mod blocks;
mod epochs;
mod files;
mod finality;
mod ids;
mod merged;
mod oldest;
mod pages;
mod receipts;
mod replay;
mod run;
mod state;
#[cfg(test)]
mod tests;

pub(super) use crate::chain::check_presence;
pub(super) use files::Files;
pub use files::check_start;
pub use finality::{CertificateCheck, CheckedChain, Finalized};
pub use run::{Summary, VerifyOptions, VerifyStep, verify};
