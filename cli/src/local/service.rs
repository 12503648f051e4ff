//! Prepares this process to run a node or a gateway: its signals and its limits.

use std::sync::Arc;

use anyhow::{Context as _, Result};
use dgt::{Stopper, thread};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

/// Keeps SIGHUP from ending the process. Tools that renew certificates send it, also while a node is still starting.
pub(crate) fn ignore_hangups() -> Result<()> {
    signal_hook::flag::register(SIGHUP, Arc::default()).map(drop).context("handling SIGHUP")
}

pub(crate) fn stop_at_signals(stopper: Stopper) -> Result<()> {
    let mut signals = Signals::new([SIGTERM, SIGINT]).context("handling SIGTERM and SIGINT")?;
    thread::detach("signals", move || {
        for signal in signals.forever() {
            stopper.stop(if signal == SIGTERM { "SIGTERM" } else { "SIGINT" });
        }
    })
    .context("starting a thread")
}

/// Raises the soft limit on file descriptors to the hard limit. The node keeps every pair of block and receipts files
/// open, even those that are no longer written, so the usual limit of 1,024 may not suffice.
pub(crate) fn raise_limit_of_open_files() {
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
    /// macOS has no hard limit, but may refuse a soft one above its `OPEN_MAX`.
    const OPEN_MAX: u64 = 10_240;
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let current = maximum.or(current.map(|files| files.max(OPEN_MAX)));
    // Ignore a failure here: `dgt doctor` reports the limit if it is too low.
    let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum });
}
