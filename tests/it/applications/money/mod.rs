//! Tests the `dec` family at three levels: in blocks, on a node and in a network. The family's rules are tested in
//! isolation in `txfamilies`.

mod bank;
mod blocks;
mod interruptions;
mod invoices;
mod lists;
mod network;
mod outcomes;
mod rest;
mod roles;
#[path = "../../../../txfamilies/tests/families/dec/vectors.rs"]
mod vectors;
mod wallet;
