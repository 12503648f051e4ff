//! `dgt prune`, and what a base changes for clients, followers and the operator's tools.

mod archives;
mod command;
mod common;
mod files;
mod followers;
mod full_disk;
mod installed;
mod long;
mod reads;
