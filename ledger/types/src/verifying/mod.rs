//! The arithmetic of verifying signatures.

mod equation;
mod keys;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use equation::{Equation, first_unequal, hold_together};
pub(crate) use keys::{ed25519_key, secp256k1_key};
pub use table::KeyTable;
