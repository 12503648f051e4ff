//! Tests the `dgt` commands that query a node, verify its responses or manage settings. Runs them as a user would from
//! a shell.

mod batches;
mod config;
mod homes;
mod permissions;
mod processors;
mod proofs;
mod reads;
mod shell;
mod site;
mod terminal;
mod urls;
