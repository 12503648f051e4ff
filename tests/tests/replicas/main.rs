//! Tests for replicas and archives by running them as real processes.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod faults;
mod files;
mod recipes;
mod serving;
