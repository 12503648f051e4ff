//! Lets a write report what it knows before a signal ends it.

use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use parking_lot::Mutex;
use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use super::Report;
use dgt::thread;

/// The number of the signal that has arrived, or 0.
static SIGNAL: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);
static PROGRESS: Mutex<Option<Report>> = Mutex::new(None);

/// From now on, a signal calls `end` instead of ending the process.
pub(crate) fn watch(end: impl Fn(i32) + Send + 'static) -> io::Result<()> {
    // A script's background jobs are set to ignore signals.
    let ignored = own_process().map_or(0, |process| process.sigignore);
    let watched: Vec<i32> =
        [SIGINT, SIGTERM].into_iter().filter(|signal| ignored >> (signal - 1) & 1 == 0).collect();
    let mut signals = Signals::new(&watched)?;
    for signal in watched {
        signal_hook::flag::register_usize(signal, Arc::clone(&SIGNAL), signal as usize)?;
    }
    thread::detach("signals", move || signals.forever().for_each(end))
}

/// The signal that has arrived. It also breaks off the read that waits for the node, whose error must not overtake it.
pub(crate) fn signal() -> Option<i32> {
    match SIGNAL.load(Ordering::SeqCst) {
        0 => None,
        signal => Some(signal as i32),
    }
}

/// Sets the notes and fields that are reported if a signal ends the command from now on.
pub(crate) fn set_progress(progress: Report) {
    *PROGRESS.lock() = Some(progress);
}

pub(crate) fn progress() -> Report {
    PROGRESS.lock().clone().unwrap_or_default()
}

/// Ends the process. After Ctrl-C it dies by the signal itself, because after a mere exit code a shell would go on with
/// the rest of its script.
pub(crate) fn exit(signal: i32, code: u8) -> ! {
    let is_in_foreground = own_process().is_some_and(|process| process.tpgid == process.pgrp);
    if signal == SIGINT && is_in_foreground {
        let _ = signal_hook::low_level::emulate_default_handler(signal);
    }
    std::process::exit(code.into())
}

fn own_process() -> Option<Stat> {
    Stat::from_file("/proc/self/stat").ok()
}
