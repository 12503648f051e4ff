//! Backpressure: pauses execution when the disk falls behind. Final blocks stay in memory until they are written, so
//! without a limit, a node that is catching up would hold the whole chain in memory.

use std::time::Duration;

use parking_lot::{Condvar, Mutex};

use crate::fault::Fault;

/// The number of unwritten final blocks at which execution pauses.
const BLOCKS: usize = 128;
/// How often a waiting executor checks that the committer is still running.
const LOOK: Duration = Duration::from_millis(200);

#[derive(Default)]
pub(super) struct Backlog {
    blocks: Mutex<usize>,
    shrank: Condvar,
}

impl Backlog {
    pub(super) fn add(&self) {
        *self.blocks.lock() += 1;
    }

    pub(super) fn remove(&self, blocks: usize) {
        *self.blocks.lock() -= blocks;
        self.shrank.notify_all();
    }

    /// Waits until the committer's backlog is below `BLOCKS`, or the committer has stopped.
    pub(super) fn wait(&self, fault: &Fault) {
        let mut blocks = self.blocks.lock();
        while *blocks >= BLOCKS && fault.get().is_none() {
            self.shrank.wait_for(&mut blocks, LOOK);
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
        (0..BLOCKS).for_each(|_| backlog.add());
        let told = waits();
        assert_eq!(told.recv_timeout(2 * LOOK), Err(RecvTimeoutError::Timeout));
        backlog.remove(1);
        told.recv_timeout(Duration::from_secs(20)).expect("the wait should end once there is room");
        backlog.add();
        let told = waits();
        fault.set("no room".to_owned());
        told.recv_timeout(Duration::from_secs(20)).expect("the wait should end after a fault");
    }
}
