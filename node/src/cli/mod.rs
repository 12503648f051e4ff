//! The command line: one binary with a subcommand for each task. Results go to stdout, everything else to stderr.
//!
//! Commands write to the output they are given and return whether they succeeded; only [`run`] deals with exit codes.
//! If the reader of stdout closes the pipe early, as `head` does, the command exits without an error.
#![allow(clippy::print_stderr, reason = "commands print warnings and hints to stderr")]

mod admin_client;
mod admin_key;
mod archive;
mod ask;
mod attempt;
mod backup;
mod batch;
mod bgt;
mod block;
mod client;
mod command;
mod completions;
mod config;
mod container;
mod dec;
mod digest;
mod doctor;
mod dumps;
mod export;
mod feed;
mod genesis;
mod governance;
mod history;
mod identity;
mod in_flight;
mod init;
mod item;
mod join;
mod keygen;
mod log_filter;
mod mdb;
mod membership;
mod node_flags;
mod operator;
mod output;
mod pages;
mod peer;
mod place;
mod progress;
mod proof;
mod proposal;
mod query;
mod quorum;
mod readable;
mod receipt;
mod rollback;
mod rotate;
mod setting_slips;
mod settings;
mod short_ids;
mod sources;
mod start;
mod state;
mod status;
mod submit;
mod testnet;
mod topology;
mod transaction;
mod verify;

pub(crate) use command::run;
