//! Tests the `dec` family at three levels: in blocks, on a node and in a network. The family's rules are tested in
//! isolation in `txfamilies`.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod blocks;
mod network;
mod rest;
#[path = "../../../api/tests/rest/schema.rs"]
mod schema;
#[path = "../../../txfamilies/tests/families/dec/vectors.rs"]
mod vectors;
