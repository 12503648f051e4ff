//! Scans large files in the background to detect corruption and collect the chain's ids.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result};
use ledger::Ledger;

use crate::fault::Fault;
use crate::thread::Joined;

/// A low-priority thread. If it finds corruption, the node stops rather than risk serving wrong data.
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
            // On Linux, this lowers the priority of the current thread only. If it fails, the scan just takes
            // more CPU time from other threads.
            let _ = rustix::process::nice(19);
            let go_on = || !seen.load(Ordering::Relaxed);
            // Check the pages first, because LMDB blindly follows the pointers in a corrupt page.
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
