//! The node's transaction families, and the client code that builds transactions for them.
//!
//! A family is a pure function from a transaction and a [`Context`](ledger_types::family::Context) to state changes. In
//! the module of each family, `payload` encodes and decodes payloads, `address` computes state addresses, and `apply`
//! has the rules. Every payload leads to a state change or an error, never to a panic.
#![forbid(unsafe_code)]
#![deny(clippy::float_arithmetic)]

pub mod bgt;
pub mod client;
pub mod container;
pub mod dec;
pub mod describe;
pub mod identity;
pub mod intkey;
pub mod request;
pub mod settings;
pub mod user;
pub mod xcert;
pub mod xo;

mod cbor;
mod cbor_writer;
mod message_map;
mod named_value;
mod registry;

pub use client::{BatchSigner, UnsignedTransaction, batch_of, sign_batch};

// The rest is there for the other crates of dgt.
#[doc(hidden)]
pub mod code;
#[doc(hidden)]
pub mod event_types;
#[doc(hidden)]
pub mod member;
#[doc(hidden)]
pub mod memory;
#[doc(hidden)]
pub mod relaunch;
#[doc(hidden)]
pub mod topology;
#[doc(hidden)]
pub use memory::MemoryContext;
#[doc(hidden)]
pub use registry::{Registry, registry};
