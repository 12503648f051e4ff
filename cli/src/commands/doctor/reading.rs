//! Shows how far the check of a stopped node's files has come.

use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use ledger::private::PRIVATE_FILE;
use ledger::store::FileName;

use crate::ask::tell;
use crate::output::progress::Progress;

/// Smaller files are read before anybody wonders.
const ANNOUNCED_BYTES: u64 = 1 << 30;
const TICK: Duration = Duration::from_millis(500);

/// Runs `check`, which reads the stores in `data` about once. Its progress is what the process has read meanwhile.
pub(super) fn with_progress<T>(data: &Path, check: impl FnOnce() -> T) -> T {
    let stores = FileName::all_in(data).unwrap_or_default().into_iter().map(|name| name.path_in(data));
    let sizes = stores.chain([data.join(PRIVATE_FILE)]).filter_map(|path| std::fs::metadata(path).ok());
    let total: u64 = sizes.map(|found| found.len()).sum();
    if total >= ANNOUNCED_BYTES {
        tell(format_args!("checking all pages of the stopped node's files, {} MiB", total >> 20));
    }
    let Some(before) = bytes_read() else { return check() };
    std::thread::scope(|scope| {
        let (running, ended) = channel::<()>();
        let show = move || {
            let mut progress = Progress::default();
            while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                let done = bytes_read().unwrap_or(before).saturating_sub(before).min(total);
                progress.show("files", "MiB", done >> 20, Some(total >> 20));
            }
            progress.clear();
        };
        // A limit on threads is among the things that the command must live to report.
        let _ = std::thread::Builder::new().spawn_scoped(scope, show);
        let result = check();
        drop(running);
        result
    })
}

/// `None` on systems other than Linux.
fn bytes_read() -> Option<u64> {
    let counters = std::fs::read_to_string("/proc/self/io").ok()?;
    counters.lines().find_map(|line| line.strip_prefix("rchar: "))?.parse().ok()
}
