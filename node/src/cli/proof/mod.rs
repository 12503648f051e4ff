//! `dgt verify-certificate` and `dgt verify-proof`: verify a node's responses offline.
//!
//! Only the network file is trusted: it lists the first committee and defines block 0. The chain of trust runs from
//! that file through the later committees to the certificate, down the headers to the block in question, and from a
//! root in that block's header to the proof. [`check`] implements the last step. It shares no code with the trees that
//! create proofs, so it does not inherit their bugs.

mod anchor;
mod certificate;
mod check;
mod claim;
mod history;
mod row;
mod source;
#[cfg(test)]
mod tests;

pub(super) use certificate::VerifyCertificate;
pub(super) use claim::VerifyProof;
pub(super) use history::NetworkHistory;
pub(super) use source::{NETWORK, RECEIPT};
