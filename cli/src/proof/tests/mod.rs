//! Tests of offline verification.

mod anchor;
mod check;
mod claim;
mod epochs;
mod network;
