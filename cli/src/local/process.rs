//! Finds and signals node processes.

use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use rustix::fs::{Access, access};
use rustix::io::Errno;
use rustix::process::{Signal, kill_process, test_kill_process};

pub(crate) use rustix::process::Pid;

/// Interval between checks while waiting.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Returns the process that holds a lock file. The PID in the file is not enough, since it may have been reused.
pub(crate) fn holder(lock: &Path) -> Option<Pid> {
    named_in(lock).filter(|pid| holds(*pid, lock) == Some(true))
}

/// Whether the process that a lock names holds it, or exists but cannot be examined by this user.
pub(crate) fn may_be_held(lock: &Path) -> bool {
    named_in(lock).is_some_and(|pid| holds(pid, lock) != Some(false))
}

/// `None` if this user cannot tell.
fn holds(pid: Pid, lock: &Path) -> Option<bool> {
    let may_signal = match test_kill_process(pid) {
        Err(Errno::SRCH) => return Some(false),
        tested => tested.is_ok(),
    };
    // Open files are the better proof: a node in a container writes a PID that means another process here.
    if has_proc() {
        let files = Vec::from_iter(open_files(pid));
        return (!files.is_empty()).then(|| lock.canonicalize().is_ok_and(|lock| files.contains(&lock)));
    }
    // Whoever takes the lock writes its own PID into the file. If that is 1, it runs in a container.
    match File::open(lock).ok()?.try_lock_shared() {
        Ok(()) => Some(false),
        Err(TryLockError::WouldBlock) if may_signal && !pid.is_init() => Some(true),
        Err(_) => None,
    }
}

/// Whether the system describes its processes in `/proc`. macOS does not, and a chroot may not.
pub(crate) fn has_proc() -> bool {
    Path::new("/proc/self/fd").exists()
}

/// What starts this program again, from any folder.
pub(crate) fn own_program() -> std::io::Result<PathBuf> {
    // Linux tells only through `/proc`. Without it, the name under which the program was called must do.
    std::env::current_exe().or_else(|error| std::path::absolute(called_program().ok_or(error)?))
}

fn called_program() -> Option<PathBuf> {
    let called = PathBuf::from(std::env::args_os().next()?);
    if called.components().count() > 1 {
        return Some(called);
    }
    let folders = std::env::var_os("PATH")?;
    let mut candidates = std::env::split_paths(&folders).map(|folder| folder.join(&called));
    candidates.find(|file| file.is_file() && access(file, Access::EXEC_OK).is_ok())
}

fn named_in(lock: &Path) -> Option<Pid> {
    parse_pid(&std::fs::read_to_string(lock).ok()?)
}

/// A signal to a negative number would reach a whole group of processes.
fn parse_pid(text: &str) -> Option<Pid> {
    text.trim().parse().ok().filter(|number| *number > 0).and_then(Pid::from_raw)
}

/// The files that a process has open, as far as this user may see them. A socket is named `socket:[INODE]`.
pub(crate) fn open_files(pid: Pid) -> impl Iterator<Item = PathBuf> {
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    open.filter_map(|file| std::fs::read_link(file.path()).ok())
}

/// Whether a lock is definitely free: either the file does not exist, or it contains the PID of a process that has
/// exited.
pub(crate) fn is_free(lock: &Path) -> bool {
    match std::fs::read_to_string(lock) {
        Ok(text) => parse_pid(&text).is_some_and(|pid| test_kill_process(pid) == Err(Errno::SRCH)),
        Err(error) => error.kind() == ErrorKind::NotFound,
    }
}

/// Sends a signal. It is not an error if the process has already ended.
pub(crate) fn send(pid: Pid, signal: Signal) -> Result<()> {
    match kill_process(pid, signal) {
        Ok(()) | Err(Errno::SRCH) => Ok(()),
        Err(error) => {
            Err(error).with_context(|| format!("sending a signal to process {}", pid.as_raw_nonzero()))
        }
    }
}

/// Polls until `is_over` returns true. Returns false if the deadline passes first.
pub(crate) fn wait_until(deadline: Instant, mut is_over: impl FnMut() -> Result<bool>) -> Result<bool> {
    while !is_over()? {
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Ok(false);
        }
        std::thread::sleep(left.min(LOOK_EVERY));
    }
    Ok(true)
}
