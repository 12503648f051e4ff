//! Tests of the `dec` family that run without a ledger.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod attacks;
mod cbor_json;
mod exchange;
mod generator;
mod ignored_fields;
mod legacy_client;
mod malformed;
mod model;
mod random_commands;
mod run_plans;
mod run_world;
mod runs;
mod transfer_ids;
mod transfer_list;
mod vectors;
mod world;
