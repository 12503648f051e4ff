//! The committee on the ledger. Rejections are hashed into blocks, so these tests compare their whole text.

mod declarations;
mod invariants;
mod network;
mod proposals;
