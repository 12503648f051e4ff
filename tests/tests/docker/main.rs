//! Runs networks in Docker containers to test fault tolerance, the Docker image's guarantees, and operator tasks. If
//! Docker is unavailable, the tests are skipped with a visible message.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stderr, reason = "a long run reports its results")]

mod joining;
mod limits;
mod members;
mod trouble;
mod upgrade;

use std::io::Write as _;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::containers;
use tests::load::{key, set};
use txfamilies::sign_batch;

/// Returns whether the test must be skipped because Docker is unavailable. Writes the reason directly to stderr, since
/// the test runner hides the output of passing tests.
fn is_skipped() -> bool {
    let obstacle = containers::obstacle();
    if let Some(obstacle) = &obstacle {
        let words = format!("\nSKIPPED, no containers are run: {obstacle}\n\n");
        std::io::stderr().write_all(words.as_bytes()).unwrap();
    }
    obstacle.is_some()
}

/// A batch that sets an intkey entry with a name that has not been used before.
fn new_batch() -> proto::Batch {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let name = format!("observed{}", COUNT.fetch_add(1, Ordering::Relaxed));
    sign_batch(&key(Curve::Ed25519, "observer"), &[set(&name, 1)])
}

/// Sets the writer thread's stop flag on drop, so that the thread ends even if the test panics.
struct Over<'a>(&'a AtomicBool);

impl Drop for Over<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}
