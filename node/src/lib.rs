//! The node of dgt, a permissioned ledger: a validator or a replica that runs inside your program.
//!
//! [`Node::builder`] takes the node's folder, its settings, and transaction [families](family) of your own. The running
//! node serves the same REST interface as `dgt start`.
//!
//! ```no_run
//! let node = dgt::Node::builder("my-node").set("api.address", "127.0.0.1:0").start()?;
//! println!("{}", node.url());
//! node.stop()?;
//! # Ok::<(), anyhow::Error>(())
//! ```
//!
//! The process remains yours. The library handles no signals, installs no `tracing` subscriber or panic hook, changes
//! no resource limit, and never exits. Several nodes can run in one process, each with its own folder and ports.
#![forbid(unsafe_code)]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "a panic in a test's own thread fails the test")
)]

mod batches;
mod budget;
mod engine;
mod families;
mod fault;
mod file_check;
mod follower;
mod forecast;
mod full_disk;
mod group_access;
mod network;
mod node;
mod outdated;
mod processors;
mod quota;
mod role;
mod serving;
mod sql;
mod status;
#[cfg(test)]
mod testing;
mod usage;
mod validator;
mod votes;
mod wiring;

pub use consensus::store::Operator;
pub use node::{Node, NodeBuilder};
pub use serving::Stopper;

/// What a transaction family is written with. [`NodeBuilder::family`] adds one to a node.
pub mod family {
    pub use ledger_types::family::{ApplyError, Context, ContextError, FamilyDescription, TransactionFamily};
    pub use ledger_types::{Address, Protocol, Transaction};
}

// The rest is there for the command line, and may change in any release.
#[doc(hidden)]
pub mod admin;
#[doc(hidden)]
pub mod backup;
#[doc(hidden)]
pub mod clock;
#[doc(hidden)]
pub mod clusters;
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod containers;
#[doc(hidden)]
pub mod exposure;
#[doc(hidden)]
pub mod home;
#[doc(hidden)]
pub mod log;
#[doc(hidden)]
pub mod login;
#[doc(hidden)]
pub mod private;
#[doc(hidden)]
pub mod progress;
#[doc(hidden)]
pub mod pruning;
#[doc(hidden)]
pub mod reason;
#[doc(hidden)]
pub mod relaunch;
#[doc(hidden)]
pub mod runs;
#[doc(hidden)]
pub mod snapshot;
#[doc(hidden)]
pub mod text_file;
#[doc(hidden)]
pub mod thread;
#[doc(hidden)]
pub mod tls;
#[doc(hidden)]
pub mod token_file;

#[doc(hidden)]
pub use self::{
    engine::OwnVotes,
    families::ledger_options,
    forecast::{VoteOutlook, foresee},
    reason::SEE_DOCTOR,
    serving::listen,
    sql::worker as sql_worker,
    validator::reached::raise as raise_reached_epoch,
    wiring::Started,
};
