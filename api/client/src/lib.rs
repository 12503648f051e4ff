//! A client for the dgt ledger: submit and wait, read, follow, and verify proofs.
#![forbid(unsafe_code)]
