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

/// How often the thread `ids` looks for work.
const IDS_INTERVAL: Duration = Duration::from_millis(250);
/// The pause after a failure to write a segment.
const IDS_RETRY: Duration = Duration::from_secs(60);

/// The threads that look after the files: `check` scans them, and `ids` keeps the segments of the id log. If one finds
/// corruption, the node stops rather than risk serving wrong data.
pub(crate) struct FileCheck {
    stopped: Arc<AtomicBool>,
    /// Dropping a sender wakes its thread if it is sleeping.
    threads: Vec<(Sender<()>, Joined)>,
}

impl FileCheck {
    /// Checks the stores that are larger than `check_bytes`.
    pub(crate) fn start(ledger: Arc<Ledger>, check_bytes: u64, fault: Arc<Fault>) -> Result<Self> {
        let mut check = Self { stopped: Arc::default(), threads: Vec::new() };
        let tended = ledger.clone();
        check.spawn("check", 19, fault.clone(), move |go_on, ended| {
            scan(&ledger, check_bytes, go_on, ended)
        })?;
        // Commits wait for this thread if it falls far behind, so it must get its turn on a busy machine.
        check.spawn("ids", 5, fault, move |go_on, ended| tend_ids(&tended, go_on, ended))?;
        Ok(check)
    }

    fn spawn(
        &mut self,
        name: &'static str,
        nice: i32,
        fault: Arc<Fault>,
        work: impl FnOnce(&dyn Fn() -> bool, &Receiver<()>) -> Result<(), StoreError> + Send + 'static,
    ) -> Result<()> {
        let stopped = self.stopped.clone();
        let damage = fault.clone();
        let (running, ended) = mpsc::channel();
        let run = move || {
            crate::thread::lower_priority(nice);
            let go_on = || !stopped.load(Ordering::Relaxed);
            match work(&go_on, &ended) {
                Err(error) if go_on() => damage.set_fatal(error.to_string()),
                _ => {}
            }
        };
        let thread = Joined::spawn(name, move |reason| fault.set_fatal(reason), run)
            .context("starting a thread that checks files")?;
        self.threads.push((running, thread));
        Ok(())
    }

    /// Stops the threads and waits for them to exit, so that the ledger can be closed afterwards.
    pub(crate) fn stop(self) {
        self.stopped.store(true, Ordering::Relaxed);
    }
}

fn tend_ids(ledger: &Ledger, go_on: &dyn Fn() -> bool, ended: &Receiver<()>) -> Result<(), StoreError> {
    loop {
        let pause = match ledger.tend_ids(go_on) {
            Err(error)
                if go_on() && (error.is_out_of_space() || matches!(error, StoreError::NoSegment { .. })) =>
            {
                tracing::warn!(%error, "the id log is not kept up until the next attempt");
                IDS_RETRY
            }
            worked => {
                if worked? {
                    Duration::ZERO
                } else {
                    IDS_INTERVAL
                }
            }
        };
        if ended.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
            return Ok(());
        }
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
