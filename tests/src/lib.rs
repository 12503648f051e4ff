//! The test harness. The tests in `tests/quick` and `tests/it` use it to run the `dgt` binary from outside, as an
//! operator or client would. On failure, the harness panics with a description of the problem. What two topics need
//! belongs here.
//!
//! - Every test: [`user`] types commands, [`client`] calls the REST interface, [`load`] signs batches, [`wait`] waits for
//!   a state, [`page`] runs the manual's commands, and [`front`] is a mock HTTP server. [`homes`] gives a command a new or
//!   read-only home folder.
//! - Running nodes: [`binary`] finds `dgt`, [`node`] runs it in its own folder, [`stopped`] provides a stopped node
//!   with data, [`aged`] the ledger of many years, [`testnet`] runs a plain network and [`full_site`] one with every
//!   feature. [`docker`] runs a network in Docker,
//!   [`kubernetes`] starts a cluster for the chart, [`gateway`] runs a gateway, and [`released`] provides the binaries of releases.
//! - Nodes with one feature: [`admin`], [`epochs`], [`governance`], [`login`], [`membership`], [`pruning`], [`relaunched`], [`replicas`]
//!   and [`tls`]. [`sites`] reads what `dgt deploy` writes.
//! - Fault injection: [`control_group`] limits nodes' resources, [`namespaces`] cuts their network, [`lab`] slows it,
//!   and [`faults`] breaks their disks. [`crowd`] submits batches meanwhile.
//! - Transactions: [`refusals`] has one for each kind of rejection, [`vectors`] reads those of the released protocols,
//!   [`notes`] is a small contract, and [`mixed_calls`] a seeded load of several. [`zmtp`]
//!   frames messages for the component port.
//! - Tools: [`lmdb`] runs the distribution's LMDB tools, [`trace`] analyses strace recordings, and [`tools`] checks
//!   that a test has what it needs. [`postgres`] runs a PostgreSQL server, [`processors`] Sawtooth's transaction
//!   processors, [`nginx`] a proxy, [`chromium`] a browser, [`key_service`] a signer, and [`wasm`] the toolchain that
//!   builds contracts.
//!
//! [`load_generator`] is the implementation of the binary `load`. `fuzz/` and `tests/it/faults/fuzz.rs` run [`fuzz_bodies`].
#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test harness fails by panicking")]

pub mod admin;
pub mod aged;
pub mod binary;
pub mod chromium;
pub mod client;
pub mod contract_runs;
pub mod contract_vectors;
pub mod control_group;
pub mod crowd;
pub mod docker;
pub mod doctor;
pub mod epochs;
pub mod faults;
pub mod feed;
pub mod firewall;
pub mod front;
pub mod full_site;
pub mod fuzz_bodies;
pub mod gateway;
pub mod governance;
pub mod homes;
pub mod key_service;
pub mod kubernetes;
pub mod lab;
pub mod lmdb;
pub mod load;
pub mod load_generator;
pub mod login;
pub mod long_chain;
pub mod measure;
pub mod membership;
pub mod memory;
pub mod mixed_calls;
pub mod money;
pub mod namespaces;
pub mod network_file;
pub mod nginx;
pub mod node;
pub mod notes;
pub mod page;
pub mod pairs;
pub mod postgres;
pub mod probe;
pub mod process;
pub mod processors;
pub mod pruning;
// Not from the crate, which the README's command would then build twice: for its own tests, and as a library.
#[path = "../simulator/src/random.rs"]
pub mod random;
pub mod refusals;
pub mod relaunched;
pub mod released;
pub mod replicas;
#[path = "../../api/tests/rest/schema.rs"]
pub mod schema;
pub mod sites;
pub mod stopped;
pub mod tables;
pub mod testnet;
pub mod tls;
pub mod tools;
pub mod trace;
pub mod user;
pub mod users;
pub mod vectors;
pub mod wait;
pub mod wasm;
pub mod workspace;
pub mod zmtp;
