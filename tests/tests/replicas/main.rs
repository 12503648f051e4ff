//! Tests that run replicas and archives as real processes.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod faults;
mod files;
mod recipes;
mod serving;
