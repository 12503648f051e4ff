//! Backpressure: pauses execution when the disk falls behind. Final blocks stay in memory until they are written, so
//! without a limit, a node that is catching up would hold the whole chain in memory.

use std::time::Duration;

use parking_lot::{Condvar, Mutex};

use crate::fault::Fault;

/// The memory of unwritten final blocks at which execution pauses.
const BYTES: usize = 128 << 20;
/// A smaller block counts as this large, because each waiting block also makes every read of the state slower.
const LEAST_BLOCK_BYTES: usize = 1 << 20;
/// How often a waiting executor checks that the committer is still running.
const LOOK: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct Backlog {
    bytes: Mutex<usize>,
    shrank: Condvar,
}

impl Backlog {
    /// Adds a block that takes this much memory.
    pub(super) fn add(&self, bytes: usize) {
        *self.bytes.lock() += bytes.max(LEAST_BLOCK_BYTES);
    }

    /// Removes a block that was added with this size.
    pub(super) fn remove(&self, bytes: usize) {
        *self.bytes.lock() -= bytes.max(LEAST_BLOCK_BYTES);
        self.shrank.notify_all();
    }

    /// Waits until the committer's backlog is below `BYTES`, or the committer has stopped.
    pub(super) fn wait(&self, fault: &Fault) {
        let mut bytes = self.bytes.lock();
        while *bytes >= BYTES && fault.get().is_none() {
            self.shrank.wait_for(&mut bytes, LOOK);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::mpsc::{RecvTimeoutError, channel};

    use super::*;

    #[test]
    fn execution_waits_for_the_disk_but_not_for_a_stopped_committer() {
        let backlog = Arc::new(Backlog::default());
        let fault = Arc::new(Fault::none());
        let waits = || {
            let (backlog, fault, (tell, told)) = (backlog.clone(), fault.clone(), channel());
            std::thread::spawn(move || {
                backlog.wait(&fault);
                tell.send(())
            });
            told
        };
        backlog.wait(&fault);
        for (blocks, bytes) in [(128, 300), (8, 16 << 20)] {
            (0..blocks).for_each(|_| backlog.add(bytes));
            let told = waits();
            assert_eq!(told.recv_timeout(2 * LOOK), Err(RecvTimeoutError::Timeout), "{blocks} blocks");
            backlog.remove(bytes);
            told.recv_timeout(Duration::from_secs(20)).expect("the wait should end once there is room");
            (1..blocks).for_each(|_| backlog.remove(bytes));
        }
        backlog.add(BYTES);
        let told = waits();
        fault.set("no room".to_owned());
        told.recv_timeout(Duration::from_secs(20)).expect("the wait should end after a fault");
    }
}
