//! Scans large files in the background to detect corruption and keep the id filters up to date.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::time::Duration;

use anyhow::{Context as _, Result};
use ledger::Ledger;
use ledger::store::StoreError;

use crate::fault::Fault;
use crate::thread::Joined;

/// How often the thread checks for closed files that have no id filter.
const INTERVAL: Duration = Duration::from_secs(1);
/// The pause after a failure to store a filter. It is long because each attempt reads the whole file.
const RETRY: Duration = Duration::from_secs(600);

/// The low-priority thread that scans the files. If it finds corruption, the node stops rather than risk serving wrong
/// data.
pub(crate) struct FileCheck {
    stopped: Arc<AtomicBool>,
    /// Dropping this sender wakes the thread if it is sleeping.
    running: Sender<()>,
    thread: Joined,
}

impl FileCheck {
    /// Checks the stores that are larger than `check_bytes`.
    pub(crate) fn start(ledger: Arc<Ledger>, check_bytes: u64, fault: Arc<Fault>) -> Result<Self> {
        let stopped = Arc::new(AtomicBool::new(false));
        let seen = stopped.clone();
        let damage = fault.clone();
        let (running, ended) = mpsc::channel();
        let check = move || {
            // On Linux, this lowers the priority of the current thread only. If the call fails, the scan just takes
            // more CPU time from other threads.
            let _ = rustix::process::nice(19);
            let go_on = || !seen.load(Ordering::Relaxed);
            match scan(&ledger, check_bytes, &go_on, &ended) {
                Err(error) if go_on() => damage.set_fatal(error.to_string()),
                _ => {}
            }
        };
        let thread = Joined::spawn("check", move |reason| fault.set_fatal(reason), check)
            .context("starting the thread that checks files")?;
        Ok(Self { stopped, running, thread })
    }

    /// Stops the thread and waits for it to exit, so that the ledger can be closed afterwards.
    pub(crate) fn stop(self) {
        self.stopped.store(true, Ordering::Relaxed);
        drop(self.running);
        drop(self.thread);
    }
}

fn scan(
    ledger: &Ledger,
    check_bytes: u64,
    go_on: &dyn Fn() -> bool,
    ended: &Receiver<()>,
) -> Result<(), StoreError> {
    let mut unchecked = ledger.unchecked_closed_files(check_bytes).into_iter();
    // Check the pages first, because LMDB blindly follows the pointers in a corrupt page.
    ledger.check_large_files(check_bytes, go_on)?;
    ledger.load_ids(go_on)?;
    loop {
        let pause = match ledger.store_filters(go_on) {
            Err(error @ StoreError::NoFilter { .. }) => {
                tracing::warn!(%error, "looking up ids may be slow until the next attempt");
                RETRY
            }
            stored => stored.map(|()| if unchecked.len() > 0 { Duration::ZERO } else { INTERVAL })?,
        };
        if ended.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
            return Ok(());
        }
        // Check one file per iteration: checking all of them may take hours, and storing filters is more urgent.
        if let Some(file) = unchecked.next() {
            let found = file.check_pages(go_on)?;
            tracing::info!(file = file.name(), pages = found.all, "checked the file's pages");
        }
    }
}
