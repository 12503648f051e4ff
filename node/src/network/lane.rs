//! A bounded queue of frames for one peer.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Notify;

/// What happens when a lane is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Overflow {
    /// The oldest frames are dropped, because the newest matter most.
    DropOldest,
    /// The new frame is dropped.
    Refuse,
}

/// How many bytes are dequeued and written per flush.
const TAKEN_BYTES: usize = 256 << 10;

/// A queue of frames with a size limit in bytes. Pushing never blocks, and a peer that stops reading cannot make the
/// queue grow beyond the limit.
#[derive(Debug)]
pub(super) struct Lane {
    frames: Mutex<Frames>,
    filled: Notify,
    overflow: Overflow,
    limit_bytes: usize,
}

/// What waits to be sent, including the frames that are being written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Unsent {
    pub(crate) bytes: usize,
    /// How long the oldest frame has waited.
    pub(crate) waited: Duration,
}

#[derive(Debug, Default)]
struct Frames {
    /// Each with the time at which it was queued.
    queue: VecDeque<(Bytes, Instant)>,
    bytes: usize,
    /// The size of the frames that were taken last, and when the first was queued. They count until the next are taken.
    taken: Option<(usize, Instant)>,
    dropped: u64,
}

impl Frames {
    fn take(&mut self) -> Vec<Bytes> {
        let mut taken = Vec::new();
        let mut bytes = 0;
        let oldest = self.queue.front().map(|(_, queued)| *queued);
        while bytes < TAKEN_BYTES
            && let Some((frame, _)) = self.queue.pop_front()
        {
            bytes += frame.len();
            taken.push(frame);
        }
        self.bytes -= bytes;
        self.taken = oldest.map(|queued| (bytes, queued));
        taken
    }
}

impl Lane {
    pub(super) fn new(limit_bytes: usize, overflow: Overflow) -> Self {
        Self { frames: Mutex::default(), filled: Notify::new(), overflow, limit_bytes }
    }

    /// Queues a frame, applying the overflow policy if the lane is full.
    pub(super) fn push(&self, frame: Bytes) {
        let mut frames = self.frames.lock();
        if self.overflow == Overflow::Refuse && frames.bytes + frame.len() > self.limit_bytes {
            frames.dropped += 1;
            return;
        }
        frames.bytes += frame.len();
        frames.queue.push_back((frame, Instant::now()));
        // Always keep the newest frame, however large it is.
        while frames.bytes > self.limit_bytes && frames.queue.len() > 1 {
            let Some((oldest, _)) = frames.queue.pop_front() else { break };
            frames.bytes -= oldest.len();
            frames.dropped += 1;
        }
        drop(frames);
        self.filled.notify_one();
    }

    /// Waits until the lane has frames, then dequeues them until the lane is empty or their total size reaches
    /// [`TAKEN_BYTES`].
    pub(super) async fn take(&self) -> Vec<Bytes> {
        loop {
            let taken = self.frames.lock().take();
            if !taken.is_empty() {
                return taken;
            }
            self.filled.notified().await;
        }
    }

    /// Drops all frames. Called when the link goes down.
    pub(super) fn clear(&self) {
        let mut frames = self.frames.lock();
        frames.bytes = 0;
        frames.taken = None;
        frames.queue.clear();
    }

    pub(super) fn unsent(&self) -> Unsent {
        let frames = self.frames.lock();
        let (taken_bytes, taken_since) = frames.taken.unzip();
        let oldest = taken_since.or_else(|| frames.queue.front().map(|(_, queued)| *queued));
        let waited = oldest.map(|queued| queued.elapsed()).unwrap_or_default();
        Unsent { bytes: frames.bytes + taken_bytes.unwrap_or(0), waited }
    }

    #[cfg(test)]
    pub(super) fn waiting(&self) -> usize {
        self.frames.lock().queue.len()
    }

    /// Dequeues all frames, as if they had been sent.
    #[cfg(test)]
    pub(super) fn drain(&self) -> Vec<Bytes> {
        std::iter::repeat_with(|| self.frames.lock().take())
            .take_while(|it| !it.is_empty())
            .flatten()
            .collect()
    }

    /// How many frames were dropped because the lane was full.
    pub(super) fn dropped(&self) -> u64 {
        self.frames.lock().dropped
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::{Lane, Overflow};

    #[tokio::test]
    async fn a_full_lane_drops_the_oldest_or_the_newest_frame() {
        let frame = |byte: u8| Bytes::from(vec![byte; 10]);
        let newest = Lane::new(30, Overflow::DropOldest);
        let oldest = Lane::new(30, Overflow::Refuse);
        for byte in 0..5 {
            newest.push(frame(byte));
            oldest.push(frame(byte));
        }
        assert_eq!(newest.take().await, [frame(2), frame(3), frame(4)]);
        assert_eq!(oldest.take().await, [frame(0), frame(1), frame(2)]);
        assert_eq!((newest.dropped(), oldest.dropped()), (2, 2));
        // Dequeuing frees space.
        oldest.push(frame(9));
        assert_eq!(oldest.take().await, [frame(9)]);
    }

    #[tokio::test]
    async fn a_new_frame_larger_than_the_lane_is_sent_alone() {
        let lane = Lane::new(30, Overflow::DropOldest);
        lane.push(Bytes::from_static(b"old"));
        lane.push(Bytes::from(vec![1; 100]));
        assert_eq!(lane.take().await, [Bytes::from(vec![1; 100])]);
        lane.push(Bytes::from_static(b"lost"));
        lane.clear();
        lane.push(Bytes::from_static(b"kept"));
        assert_eq!(lane.take().await, [Bytes::from_static(b"kept")]);
    }
}
