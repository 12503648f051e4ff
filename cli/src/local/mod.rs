//! The node on this machine: its folder, its files, its process and its ports.

pub(super) mod block_0;
pub(super) mod compose_file;
pub(super) mod default_key;
pub(super) mod files;
pub(super) mod local_node;
pub(super) mod node_flags;
pub(super) mod own_node;
pub(super) mod place;
pub(super) mod ports;
pub(super) mod process;
pub(super) mod service;
