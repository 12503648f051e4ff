//! A non-blocking queue for log lines, needed because their destination (a terminal, pipe or file) may stall.

use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use crate::thread;

/// The maximum total size of the queued lines, in bytes. Further lines are dropped and counted.
const WAITING_BYTES: usize = 1 << 20;
/// Timeout for flushing the log at exit.
const PATIENCE: Duration = Duration::from_secs(1);

/// The queue of the thread that writes the log. Cheap to clone.
#[derive(Clone, Default)]
pub struct LogQueue(Arc<SharedQueue>);

#[derive(Default)]
struct SharedQueue {
    queue: Mutex<Queue>,
    changed: Condvar,
}

#[derive(Default)]
struct Queue {
    waiting: Piece,
    /// Whether the thread is still writing the lines that it last dequeued.
    is_writing: bool,
    /// Whether the thread ends once the queue is empty.
    is_closed: bool,
}

/// Lines that are written together.
#[derive(Default)]
struct Piece {
    bytes: Vec<u8>,
    lines: u64,
    /// The number of lines after this piece that were dropped because the queue was full.
    dropped: u64,
}

impl LogQueue {
    /// Starts the thread that writes to a file.
    pub fn to(mut file: impl Write + Send + 'static) -> io::Result<Self> {
        let lines = Self::default();
        let shared = lines.0.clone();
        // Restart the writer after a panic. Otherwise the panic message, which goes to this same log, would never be
        // written.
        let write = move || while catch_unwind(AssertUnwindSafe(|| shared.write_to(&mut file))).is_err() {};
        thread::detach("log", write)?;
        Ok(lines)
    }

    /// Queues a line, or drops it if the queue is full.
    pub fn put(&self, line: &[u8]) {
        self.0.queue.lock().waiting.put(line);
        self.0.changed.notify_all();
    }

    /// Like [`Self::put`], but may use reserved queue space, so that a flood of ordinary lines cannot crowd this line
    /// out.
    pub(super) fn put_important(&self, line: &[u8]) {
        self.0.queue.lock().waiting.put_within(2 * WAITING_BYTES, line);
        self.0.changed.notify_all();
    }

    /// Whether half of the queue is used. The other half is for the lines of requests that are already running.
    pub(super) fn is_backlogged(&self) -> bool {
        let queue = self.0.queue.lock();
        queue.waiting.dropped > 0 || queue.waiting.bytes.len() >= WAITING_BYTES / 2
    }

    /// Waits until all lines are written, but for at most a second.
    pub fn flush(&self) {
        let is_busy = |queue: &mut Queue| queue.is_writing || !queue.waiting.is_empty();
        let deadline = Instant::now() + PATIENCE;
        self.0.changed.wait_while_until(&mut self.0.queue.lock(), is_busy, deadline);
    }

    /// Flushes the queue, and lets its thread end.
    pub(super) fn close(&self) {
        self.0.queue.lock().is_closed = true;
        self.0.changed.notify_all();
        self.flush();
    }
}

impl Write for LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.put(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl SharedQueue {
    /// Writes lines as they come, until the queue is closed.
    fn write_to(&self, file: &mut impl Write) {
        let mut lost = 0;
        let mut is_taken = true;
        while let Some(piece) = self.next() {
            lost += piece.dropped;
            if is_taken && lost > 0 {
                // The queue is empty now, so this message appears exactly where the dropped lines would have been.
                tracing::error!(
                    lines = std::mem::take(&mut lost),
                    "log lines were dropped, because no program was reading the node's log output"
                );
            }
            is_taken = file.write_all(&piece.bytes).is_ok();
            if !is_taken {
                lost += piece.lines;
            }
        }
    }

    /// Waits until log lines are queued, then removes and returns all of them. `None` if no more will come.
    fn next(&self) -> Option<Piece> {
        let mut queue = self.queue.lock();
        queue.is_writing = false;
        self.changed.notify_all();
        self.changed.wait_while(&mut queue, |queue| queue.waiting.is_empty() && !queue.is_closed);
        queue.is_writing = !queue.waiting.is_empty();
        queue.is_writing.then(|| std::mem::take(&mut queue.waiting))
    }
}

impl Piece {
    fn is_empty(&self) -> bool {
        self.lines + self.dropped == 0
    }

    fn put(&mut self, line: &[u8]) {
        // Once a line is dropped, drop all further ones until the queue is drained, so that the log has a single gap.
        self.put_within(if self.dropped > 0 { 0 } else { WAITING_BYTES }, line);
    }

    fn put_within(&mut self, limit: usize, line: &[u8]) {
        if self.bytes.len() + line.len() > limit {
            self.dropped += 1;
        } else {
            self.bytes.extend_from_slice(line);
            self.lines += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{LogQueue, WAITING_BYTES};

    #[test]
    fn a_full_queue_still_takes_important_lines() {
        let queue = LogQueue::default();
        queue.put(&vec![b'.'; WAITING_BYTES]);
        queue.put(b"ordinary");
        queue.put_important(b"important");
        assert_eq!(&queue.0.next().unwrap().bytes[WAITING_BYTES..], b"important");
    }
}
