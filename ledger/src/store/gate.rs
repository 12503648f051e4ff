//! A reader-writer gate for a file's memory map: it allows many concurrent reads, but none during a resize.

use std::time::Duration;

use parking_lot::{Condvar, Mutex};

/// The maximum number of concurrent reads. It is below the 126 slots of LMDB's reader table, so that no read fails for
/// lack of a slot.
const READS_AT_ONCE: usize = 100;
/// The maximum time for which a waiting resize blocks new reads. The timeout prevents a deadlock: the resize waits for
/// a running read, whose thread may in turn be waiting for one of the blocked reads.
const PATIENCE: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct ReadGate {
    state: Mutex<GateState>,
    changed: Condvar,
}

#[derive(Default)]
struct GateState {
    readers: usize,
    is_closed: bool,
}

impl ReadGate {
    /// Starts a read, which lasts until the returned `Pass` is dropped.
    pub(super) fn enter(&self) -> Pass<'_> {
        let mut state = self.state.lock();
        self.changed.wait_while(&mut state, |state| state.is_closed || state.readers >= READS_AT_ONCE);
        state.readers += 1;
        Pass(self)
    }

    /// Runs `act` if no read is in progress, and returns `None` otherwise. Does not wait for reads to end.
    pub(super) fn if_alone<T>(&self, act: impl FnOnce() -> T) -> Option<T> {
        let state = self.state.lock();
        (state.readers == 0).then(act)
    }

    /// Blocks new reads and runs `act` once the current reads have ended. If the current reads take too long, returns
    /// `None` without running `act`.
    pub(super) fn try_alone<T>(&self, act: impl FnOnce() -> T) -> Option<T> {
        let mut state = self.state.lock();
        state.is_closed = true;
        self.changed.wait_while_for(&mut state, |state| state.readers > 0, PATIENCE);
        state.is_closed = false;
        // The gate is open again, but new reads stay blocked for as long as `state` is locked.
        let done = (state.readers == 0).then(act);
        drop(state);
        self.changed.notify_all();
        done
    }

    /// Waits as long as necessary until no read is in progress, then runs `act`.
    pub(super) fn alone<T>(&self, mut act: impl FnMut() -> T) -> T {
        loop {
            if let Some(done) = self.try_alone(&mut act) {
                return done;
            }
            // Let the blocked reads run before trying again.
            self.changed.wait_for(&mut self.state.lock(), PATIENCE);
        }
    }
}

/// A read in progress.
pub(super) struct Pass<'a>(&'a ReadGate);

impl Drop for Pass<'_> {
    fn drop(&mut self) {
        self.0.state.lock().readers -= 1;
        self.0.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::sync::mpsc::channel;

    use super::{READS_AT_ONCE, ReadGate};

    #[test]
    fn no_read_overlaps_exclusive_access() {
        let gate = ReadGate::default();
        let is_alone = AtomicBool::new(false);
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..2_000 {
                        let _pass = gate.enter();
                        assert!(!is_alone.load(Ordering::SeqCst));
                    }
                });
            }
            let act = || {
                is_alone.store(true, Ordering::SeqCst);
                std::thread::yield_now();
                is_alone.store(false, Ordering::SeqCst);
            };
            for _ in 0..200 {
                gate.if_alone(act);
                gate.alone(act);
            }
        });
    }

    #[test]
    fn nested_reads_do_not_deadlock_with_a_resize() {
        let gate = ReadGate::default();
        let outer = gate.enter();
        assert_eq!((gate.if_alone(|| ()), gate.try_alone(|| ())), (None, None));
        let (ended, has_ended) = channel();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                gate.alone(|| ());
                ended.send(()).unwrap();
            });
            // New reads still succeed while the other thread keeps trying to get exclusive access.
            for _ in 0..3 {
                drop(gate.enter());
            }
            assert!(has_ended.try_recv().is_err());
            drop(outer);
            has_ended.recv().unwrap();
        });
    }

    #[test]
    fn reads_above_the_limit_wait() {
        let gate = ReadGate::default();
        let mut all: Vec<_> = (0..READS_AT_ONCE).map(|_| gate.enter()).collect();
        std::thread::scope(|scope| {
            let one_more = scope.spawn(|| drop(gate.enter()));
            assert!(!one_more.is_finished());
            all.pop();
            one_more.join().unwrap();
        });
    }
}
