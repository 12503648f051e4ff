//! Links `dgt` at a fixed address if `.ci/run` or `.ci/test` builds it.
//!
//! The tests start the unoptimized program thousands of times, and relocating it takes half of each start. Every other
//! build stays position-independent, so that the system can randomize its address.

use std::env;

fn main() {
    println!("cargo::rerun-if-env-changed=DGT_FIXED_ADDRESS");
    let is_requested = env::var_os("DGT_FIXED_ADDRESS").is_some();
    let is_unoptimized = env::var("PROFILE").is_ok_and(|profile| profile == "debug");
    let is_linux = env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "linux");
    if is_requested && is_unoptimized && is_linux {
        println!("cargo::rustc-link-arg=-no-pie");
    }
}
