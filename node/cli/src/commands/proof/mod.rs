//! `dgt verify-certificate` and `dgt verify-proof`: verify a node's responses offline.
//!
//! Only the network file is trusted: it lists the first committee and defines block 0. The chain of trust is:
//!
//! 1. Each committee vouches for the next one.
//! 2. A committee's certificate finalizes a header.
//! 3. Parent links lead from that header back to the block in question.
//! 4. The proof leads to a root in that block's header.
//!
//! [`check`] implements the last step. It shares no code with the Merkle trees that generate proofs, so it does not
//! inherit their bugs.

mod anchor;
mod certificate;
mod check;
mod claim;
mod history;
mod row;
mod source;
#[cfg(test)]
mod tests;
mod transaction;

pub(super) use certificate::VerifyCertificate;
pub(super) use claim::VerifyProof;
pub(crate) use history::NetworkHistory;
pub(super) use transaction::fetch_proof;
