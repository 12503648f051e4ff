//! Runs clients' simulations on threads of low priority, so that they do not slow votes and blocks.
//!
//! A thread that has lowered its priority cannot raise it again, so tokio's blocking threads cannot do that work
//! themselves. The threads are reused, because libraries simulate every call by default, and starting a thread costs
//! about as much as a small call.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Sender, channel, sync_channel};
use std::{io, thread};

use parking_lot::Mutex;

/// On a core that votes and blocks keep busy, a simulation gets about a tenth of the time.
const NICENESS: i32 = 10;

type Job = Box<dyn FnOnce() + Send>;

/// Has as many threads as callers have ever used at once, so the callers must limit their number. The threads end when
/// the pool is dropped.
#[derive(Debug, Default)]
pub(crate) struct LowPriorityPool {
    idle: Mutex<Vec<Sender<Job>>>,
}

impl LowPriorityPool {
    /// Blocks until `work` has run, and passes its panic on. Fails if no thread is idle and none can be started.
    pub(crate) fn run<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
        let idle = self.idle.lock().pop();
        let worker = idle.map_or_else(start_worker, Ok)?;
        let (sender, result) = sync_channel(1);
        let job: Job = Box::new(move || drop(sender.send(catch_unwind(AssertUnwindSafe(work)))));
        let result = worker.send(job).ok().and_then(|()| result.recv().ok());
        let result = result.ok_or_else(|| io::Error::other("the thread has ended"))?;
        self.idle.lock().push(worker);
        Ok(result.unwrap_or_else(|panic| resume_unwind(panic)))
    }
}

fn start_worker() -> io::Result<Sender<Job>> {
    let (worker, jobs) = channel::<Job>();
    thread::Builder::new().name("simulate".to_owned()).spawn(move || {
        // Elsewhere, the call would slow the whole process. If it fails, the thread keeps the normal priority.
        if cfg!(target_os = "linux") {
            let _ = rustix::process::nice(NICENESS);
        }
        jobs.into_iter().for_each(|job| job());
    })?;
    Ok(worker)
}

#[cfg(test)]
mod tests {
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::sync::{Arc, Barrier};
    use std::thread;

    use super::LowPriorityPool;

    #[test]
    fn a_thread_is_reused_even_after_a_panic() {
        let pool = LowPriorityPool::default();
        let worker = || pool.run(|| thread::current().id()).unwrap();
        let first = worker();
        assert_ne!(first, thread::current().id());
        let panic = catch_unwind(AssertUnwindSafe(|| pool.run(|| panic!("the work's own")))).unwrap_err();
        assert_eq!(panic.downcast_ref(), Some(&"the work's own"));
        assert_eq!(worker(), first);
    }

    #[test]
    fn concurrent_callers_get_a_thread_each() {
        let (pool, barrier) = (LowPriorityPool::default(), Arc::new(Barrier::new(3)));
        for _ in 0..2 {
            thread::scope(|scope| {
                for barrier in [(); 3].map(|()| Arc::clone(&barrier)) {
                    scope.spawn(|| pool.run(move || barrier.wait()).unwrap());
                }
            });
            assert_eq!(pool.idle.lock().len(), 3);
        }
    }
}
