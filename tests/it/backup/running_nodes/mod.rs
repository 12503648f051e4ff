//! The backup tests cover running nodes, and ledgers with several pairs of files.

mod common;
mod fetch;
mod live;
mod nightly;
mod numbered;
mod pages;
mod scheduled;
