//! Checks that the tests detect every mutant. Only `.ci/long` builds this program: see the feature `long`.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, reason = "the tests print how each mutant was detected")]

mod attacks;
#[path = "../../../../consensus/tests/protocol/common/mod.rs"]
#[allow(dead_code, unused_imports, reason = "`kept` uses only some of the helpers")]
mod common;
mod kept;
#[path = "../../core/src/patch.rs"]
#[allow(unreachable_pub, reason = "the file belongs to a build script")]
mod patch;
mod shrink;
mod twins;

use consensus::table;
