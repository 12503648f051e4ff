//! Verifies a node's responses offline.
//!
//! Only the network file, or its id, is trusted: it lists the first committee and defines block 0. The chain of trust
//! is:
//!
//! 1. Each committee vouches for the next one.
//! 2. A committee's certificate finalizes a header.
//! 3. Parent links lead from that header back to the block in question.
//! 4. The proof leads to a root in that block's header.
//!
//! An [`Anchor`] takes all four steps. [`check`] implements the last one. It shares no code with the Merkle trees that
//! generate proofs, so it does not inherit their bugs.
//!
//! A rollback record in the network file can stand in for the certificate of step 1 or 2. Such a proof is valid only
//! after [`Anchor::accept_unvoted`].

mod anchor;
pub mod check;
mod claim;
mod error;
mod history;
mod row;
mod unvoted;

pub use anchor::{Anchor, Final};
pub use claim::{Committed, Proven, TransactionProof};
pub use error::ProofError;
pub(crate) use error::ensure;
pub use history::NetworkHistory;
pub use row::ProvenRow;
pub use unvoted::Unvoted;
