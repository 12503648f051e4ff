//! Reads large files from end to end while the node runs, to find damage and to collect the chain's ids.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result};
use ledger::Ledger;

use crate::fault::Fault;
use crate::thread::Joined;

/// A thread of low priority. Damage that it finds stops the node, which might otherwise serve wrong data.
pub(crate) struct FileCheck {
    stopped: Arc<AtomicBool>,
    thread: Joined,
}

impl FileCheck {
    /// Checks the files that are larger than `check_bytes`.
    pub(crate) fn start(ledger: Arc<Ledger>, check_bytes: u64, fault: Arc<Fault>) -> Result<Self> {
        let stopped = Arc::new(AtomicBool::new(false));
        let seen = stopped.clone();
        let damage = fault.clone();
        let check = move || {
            // On Linux, this lowers only the current thread. If it fails, the check takes more time from the
            // other threads.
            let _ = rustix::process::nice(19);
            let go_on = || !seen.load(Ordering::Relaxed);
            // Pages first, because LMDB would follow a damaged one anywhere.
            let done = ledger.check_large_files(check_bytes, &go_on).and_then(|()| ledger.load_ids(&go_on));
            match done {
                Err(error) if go_on() => damage.set_fatal(error.to_string()),
                _ => {}
            }
        };
        let thread = Joined::spawn("check", move |reason| fault.set_fatal(reason), check)
            .context("starting the thread that checks files")?;
        Ok(Self { stopped, thread })
    }

    /// Waits for the thread, so that the ledger can be closed afterwards.
    pub(crate) fn stop(self) {
        self.stopped.store(true, Ordering::Relaxed);
        drop(self.thread);
    }
}
