//! Tests of committee changes on the ledger. Rejection messages are hashed into blocks, so these tests compare them in
//! full.

mod declarations;
mod invariants;
mod network;
mod proposals;
