//! Starts all threads and tasks of a node. A thread that panics is never replaced, so every panic is reported to the
//! code that started the thread.
//!
//! Clippy refuses other ways to start one (`clippy.toml`). After a panic the node shuts down gracefully, and `dgt
//! start` ends with exit code 1 and the thread's name. The exceptions are `log`, `query`, `private` with its task that
//! fetches bodies, and threads that serve a single request, such as `resolve`.
#![allow(clippy::disallowed_methods, reason = "this is where threads are started")]

use std::any::Any;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use futures_util::FutureExt as _;

/// Starts a thread. If it panics, `on_panic` is called with the reason before `queue` is dropped, so that the
/// panic is reported before any sender reports a closed channel.
pub fn spawn<Q: Send + 'static>(
    name: &str,
    queue: Q,
    run: impl FnOnce(&Q) + Send + 'static,
    on_panic: impl FnOnce(String) + Send + 'static,
) -> io::Result<JoinHandle<()>> {
    let reason = format!("the thread {name} panicked");
    Builder::new().name(name.to_owned()).spawn(move || {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| run(&queue))) {
            on_panic(format!("{reason}: {}", message(&*panic)));
        }
    })
}

/// Starts an async task. If it panics, `on_panic` is called with the reason.
pub(crate) fn spawn_task(
    name: &'static str,
    task: impl Future<Output = ()> + Send + 'static,
    on_panic: impl FnOnce(String) + Send + 'static,
) {
    tokio::spawn(async move {
        if let Err(panic) = AssertUnwindSafe(task).catch_unwind().await {
            on_panic(format!("the task {name} panicked: {}", message(&*panic)));
        }
    });
}

/// Starts a detached thread, which cannot hold up process exit. A panic in it must be harmless.
pub fn detach(name: &str, run: impl FnOnce() + Send + 'static) -> io::Result<()> {
    Builder::new().name(name.to_owned()).spawn(run).map(drop)
}

/// Starts a thread whose result is wanted. [`join`] turns a panic into an error.
pub(crate) fn spawn_for_result(
    name: &str,
    run: impl FnOnce() -> anyhow::Result<()> + Send + 'static,
) -> io::Result<JoinHandle<anyhow::Result<()>>> {
    Builder::new().name(name.to_owned()).spawn(run)
}

pub(crate) fn join(thread: JoinHandle<anyhow::Result<()>>) -> anyhow::Result<()> {
    let name = thread.thread().name().unwrap_or_default().to_owned();
    thread.join().map_err(|panic| anyhow::anyhow!("the thread {name} panicked: {}", message(&*panic)))?
}

/// Runs `work` at low priority and waits for it. On a busy CPU core, the work gets about a tenth of the time. A panic
/// becomes an error. The work runs on a new thread, because a thread that has lowered its priority cannot raise it
/// again.
pub(crate) fn at_low_priority<T: Send>(name: &str, work: impl FnOnce() -> T + Send) -> anyhow::Result<T> {
    std::thread::scope(|scope| {
        let thread = Builder::new().name(name.to_owned()).spawn_scoped(scope, || {
            lower_priority(10);
            work()
        })?;
        thread.join().map_err(|panic| anyhow::anyhow!("the thread {name} panicked: {}", message(&*panic)))
    })
}

/// Runs `work` on this thread, and returns `held` if it ends within `limit`. Otherwise, another thread passes `held` to
/// `overdue` at that moment, and the result is an error. `work` runs even if that thread cannot be started.
pub(crate) fn with_deadline<T: Send>(
    limit: Duration,
    held: T,
    overdue: impl FnOnce(T) + Send,
    work: impl FnOnce(),
) -> anyhow::Result<T> {
    std::thread::scope(|scope| {
        let (working, ended) = channel::<()>();
        let watch = move || {
            if ended.recv_timeout(limit) == Err(RecvTimeoutError::Timeout) {
                overdue(held);
                anyhow::bail!("it took more than {} s", limit.as_secs());
            }
            Ok(held)
        };
        let watcher = Builder::new().name("deadline".to_owned()).spawn_scoped(scope, watch);
        work();
        drop(working);
        watcher?
            .join()
            .map_err(|panic| anyhow::anyhow!("the thread deadline panicked: {}", message(&*panic)))?
    })
}

/// Lowers the priority of the calling thread. Only Linux can: elsewhere, the call would slow the whole process.
pub(crate) fn lower_priority(niceness: i32) {
    if cfg!(target_os = "linux") {
        // If this fails, the thread keeps the normal priority.
        let _ = rustix::process::nice(niceness);
    }
}

/// The message of a panic.
pub(crate) fn message(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("no message")
}

/// A thread that is joined on drop. Whatever keeps the thread running must be dropped first.
pub(crate) struct Joined(Option<JoinHandle<()>>);

impl Joined {
    /// Starts a thread. If it panics, `on_panic` is called with the reason.
    pub(crate) fn spawn(
        name: &'static str,
        on_panic: impl FnOnce(String) + Send + 'static,
        run: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        spawn(name, (), |()| run(), on_panic).map(|thread| Self(Some(thread)))
    }
}

impl Drop for Joined {
    fn drop(&mut self) {
        // The result of `join` can be ignored, because the thread catches its own panics.
        let _ = self.0.take().map(JoinHandle::join);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;
    use std::time::Duration;

    use super::with_deadline;

    #[test]
    fn a_deadline_fires_only_while_the_work_runs() {
        let (sender, fired) = channel();
        let overdue = |held: u8| sender.send(held).unwrap();
        assert_eq!(with_deadline(Duration::from_secs(60), 1, overdue, || {}).unwrap(), 1);
        let hang = || assert_eq!(fired.recv_timeout(Duration::from_secs(60)), Ok(2));
        let error = with_deadline(Duration::ZERO, 2, overdue, hang).unwrap_err();
        assert_eq!(error.to_string(), "it took more than 0 s");
    }
}
