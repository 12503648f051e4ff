//! Tests that run replicas and archives as real processes.

mod circle;
pub(crate) mod common;
mod faults;
mod files;
mod recipes;
mod serving;
