//! `dgt verify-certificate` and `dgt verify-proof`: verify a node's responses offline, with [`dgt_client::proof`].

mod answer;
mod certificate;
mod claim;
mod source;
#[cfg(test)]
mod tests;
mod transaction;

pub(super) use certificate::VerifyCertificate;
pub(super) use claim::VerifyProof;
pub(super) use transaction::fetch_proof;
