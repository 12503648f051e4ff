//! Verifies a node's responses offline, with [`dgt_client::proof`].

mod answer;
mod claim;
pub(super) mod labels;
mod source;
#[cfg(test)]
mod tests;
mod transaction;
pub(super) mod unvoted;

pub(super) use answer::final_block;
pub(super) use claim::{is_sealed, may_be_mere_approval, note_limits, proven_document, proven_with_block};
pub(super) use source::{Kind, Source};
pub(super) use transaction::{fetch_proof, fetch_state_proof};
