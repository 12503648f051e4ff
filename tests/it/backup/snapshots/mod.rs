//! `dgt snapshot` and `dgt join --snapshot`.

mod common;
mod folders;
mod forged;
mod horizon;
mod joining;
mod long;
mod relay;
mod replacing;
mod site;
mod sources;
