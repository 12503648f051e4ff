//! `dgt prune`, and what a base changes for clients, followers and the operator's tools.

mod command;
pub(crate) mod common;
mod files;
mod followers;
pub(crate) mod installed;
mod long;
mod reads;
