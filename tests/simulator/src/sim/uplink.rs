//! A node's uplink. Its peers take turns, and so do the lanes of each peer.

use std::collections::VecDeque;

/// How much of a lane leaves in one turn: a piece of a large frame, or many small ones.
const TURN_BYTES: usize = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Consensus,
    /// Entries and runs.
    Answers,
    /// Small batches, and notes about bulk.
    Batches,
    Bulk,
}

impl Lane {
    pub(super) const COUNT: usize = 4;

    fn limit_bytes(self, room_bytes: usize) -> usize {
        match self {
            Self::Consensus => room_bytes / 4,
            Self::Answers | Self::Batches => room_bytes / 2,
            Self::Bulk => room_bytes,
        }
    }
}

pub(super) struct Uplink<T> {
    kbit: u64,
    room_bytes: usize,
    /// When the last piece that has begun will have left, in microseconds.
    free_us: u64,
    /// By peer and lane.
    queues: Vec<[Frames<T>; Lane::COUNT]>,
    /// The lane of each peer that has had the last turn.
    served: Vec<usize>,
    /// The peers for which frames wait. The first is next.
    turns: VecDeque<usize>,
    /// What is left of its turn, if that has begun.
    turn_bytes: usize,
}

struct Frames<T> {
    /// Each with the bytes that have yet to leave.
    waiting: VecDeque<(usize, T)>,
    bytes: usize,
}

impl<T> Default for Frames<T> {
    fn default() -> Self {
        Self { waiting: VecDeque::new(), bytes: 0 }
    }
}

impl<T> Uplink<T> {
    pub(super) fn new(kbit: u64, room_bytes: usize, nodes: usize) -> Self {
        let queues = (0..nodes).map(|_| Default::default()).collect();
        Self {
            kbit,
            room_bytes,
            free_us: 0,
            queues,
            served: vec![0; nodes],
            turns: VecDeque::new(),
            turn_bytes: 0,
        }
    }

    /// Queues a frame, and returns whether all frames are kept. A full lane for consensus drops its oldest ones, and the
    /// others refuse the new one. A single frame always fits, since the room may be far below a real node's.
    pub(super) fn put(&mut self, to: usize, lane: Lane, bytes: usize, frame: T) -> bool {
        let frames = &mut self.queues[to][lane as usize];
        let is_full =
            |frames: &Frames<T>| frames.bytes > 0 && frames.bytes + bytes > lane.limit_bytes(self.room_bytes);
        let fits = !is_full(frames);
        if !fits && lane != Lane::Consensus {
            return false;
        }
        while is_full(frames) {
            frames.bytes -= frames.waiting.pop_front().map_or(0, |(bytes, _)| bytes);
        }
        frames.bytes += bytes;
        frames.waiting.push_back((bytes, frame));
        if !self.turns.contains(&to) {
            self.turns.push_back(to);
        }
        fits
    }

    /// Sends the pieces that can begin in this millisecond, up to one that ends a frame. Returns that frame, its
    /// receiver, and when it will have left.
    pub(super) fn next(&mut self, now_ms: u64) -> Option<(T, usize, u64)> {
        while self.free_us / 1_000 <= now_ms {
            let to = *self.turns.front()?;
            let (lanes, served) = (&mut self.queues[to], &mut self.served[to]);
            if self.turn_bytes == 0 {
                let mut order = (1..=Lane::COUNT).map(|step| (*served + step) % Lane::COUNT);
                *served = order.find(|lane| !lanes[*lane].waiting.is_empty())?;
                self.turn_bytes = TURN_BYTES;
            }
            let frames = &mut lanes[*served];
            let (left, _) = frames.waiting.front_mut()?;
            let piece = self.turn_bytes.min(*left);
            *left -= piece;
            frames.bytes -= piece;
            let ended = frames.waiting.pop_front_if(|(left, _)| *left == 0);
            self.free_us = self.free_us.max(now_ms * 1_000) + piece as u64 * 8_000 / self.kbit;
            self.turn_bytes = if frames.waiting.is_empty() { 0 } else { self.turn_bytes - piece };
            if self.turn_bytes == 0 {
                self.turns.pop_front();
                self.turns.extend(lanes.iter().any(|frames| !frames.waiting.is_empty()).then_some(to));
            }
            if let Some((_, frame)) = ended {
                return Some((frame, to, self.free_us / 1_000));
            }
        }
        None
    }

    /// When the next piece can begin. `None` if nothing waits.
    pub(super) fn due_ms(&self) -> Option<u64> {
        (!self.turns.is_empty()).then_some(self.free_us / 1_000)
    }

    pub(super) fn waiting(&self, to: usize, lane: Lane) -> impl Iterator<Item = &T> {
        self.queues[to][lane as usize].waiting.iter().map(|(_, frame)| frame)
    }

    pub(super) fn clear(&mut self, to: usize) {
        self.queues[to] = Default::default();
        if self.turns.front() == Some(&to) {
            self.turn_bytes = 0;
        }
        self.turns.retain(|peer| *peer != to);
    }
}

#[cfg(test)]
mod tests {
    use super::{Lane, TURN_BYTES, Uplink};

    /// A turn takes 16 ms.
    const KBIT: u64 = 8_192;

    fn drain(uplink: &mut Uplink<char>) -> Vec<(char, usize, u64)> {
        let mut left = Vec::new();
        while let Some(now_ms) = uplink.due_ms() {
            left.extend(uplink.next(now_ms));
        }
        left
    }

    #[test]
    fn peers_share_the_rate_and_votes_overtake_bulk_together() {
        let mut uplink = Uplink::new(KBIT, 1 << 20, 3);
        uplink.put(1, Lane::Bulk, 10 * TURN_BYTES, 'a');
        uplink.put(2, Lane::Bulk, 10 * TURN_BYTES, 'b');
        assert_eq!(uplink.next(0), None);
        uplink.put(1, Lane::Consensus, 100, 'v');
        uplink.put(1, Lane::Consensus, 100, 'w');
        assert_eq!(drain(&mut uplink), [('v', 1, 32), ('w', 1, 32), ('b', 2, 304), ('a', 1, 320)]);
    }

    #[test]
    fn a_full_lane_refuses_bulk_and_drops_the_oldest_vote() {
        let mut uplink = Uplink::new(KBIT, 400, 2);
        let frames = [
            (Lane::Bulk, 300, 'a'),
            (Lane::Bulk, 101, 'b'),
            (Lane::Consensus, 60, 'v'),
            (Lane::Consensus, 60, 'w'),
        ];
        assert_eq!(
            frames.map(|(lane, bytes, frame)| uplink.put(1, lane, bytes, frame)),
            [true, false, true, false]
        );
        assert_eq!(drain(&mut uplink), [('a', 1, 0), ('w', 1, 0)]);
    }
}
