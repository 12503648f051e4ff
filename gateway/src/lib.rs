//! `dgt gateway`: a server that turns an application's JSON requests into signed writes, each of which happens once.
//!
//! A member runs it beside its application. It holds that application's signing keys, and is a process of its own so that
//! no validator holds keys that spend. It keeps no state: the ledger remembers every idempotency key and transfer id, so
//! a caller may retry at any gateway. All rules about writes are those of [`dgt_client`].
//!
//! A request passes the login in `routes`, which finds its caller in the `directory`. It then takes a slot of that
//! caller's `capacity`, and runs on a blocking thread: in `writes`, or as a read that is relayed to a node.
//!
//! # Invariants
//!
//! - **I1** An idempotency key takes effect at most once, unless a rollback undoes it.
//! - **I2** A token stands for one signer and account. It lists the verbs, contracts and containers that it may write,
//!   the last with their owners. Each has its own login at the node, which decides on reads and private values.
//! - **I3** No field of a request is ignored. An order's `text` and `encoded` must fit its other fields.
//! - **I4** No node supplies bytes to sign. The network's id is configured, and a payee is an account, never a name.
//!   Nodes are trusted for definitions and outcomes.
//! - **I5** A gateway signs no order while it holds two of the account's owners, unless its operator allows that.
#![forbid(unsafe_code)]

mod body;
mod caller;
mod capacity;
mod directory;
mod error;
mod held_keys;
mod metrics;
mod readiness;
mod routes;
mod server;
pub mod settings;
mod values;
mod writes;

pub use routes::ProofChecker;
pub use server::Gateway;
