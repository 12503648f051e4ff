//! A mutated copy of the consensus crate. `build.rs` copies the source and applies every mutant listed in [`table`].
//! Each mutant is behind a runtime switch (see [`mutant`]). With no mutant active, the copy behaves like the original.
//!
//! Only tests link this crate; the consensus crate itself contains no such switches.
#![forbid(unsafe_code)]
#![allow(
    clippy::all,
    reason = "patched code need not pass the lints; the original is linted in its own crate"
)]

pub mod mutant;
pub mod table;

// The compiler looks for the copy's modules in the folder of the included file.
include!(concat!(env!("OUT_DIR"), "/consensus/lib.rs"));
