//! A node's uplink. Its peers take turns, and so do the lanes of each peer. Behind them lies a router's buffer, in which
//! all frames wait alike, and another before each downlink. Like TCP, a sender fills these if it has enough to send.

use std::collections::VecDeque;

/// How much of a lane leaves in one turn: a piece of a large frame, or many small ones.
pub(super) const TURN_BYTES: usize = 16 << 10;
/// How long a full buffer takes to drain.
const BUFFER_US: u64 = 200_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    Consensus,
    /// Entries, runs, and the requests for compact runs.
    Answers,
    /// Acknowledgements.
    Batches,
    Outbox,
}

impl Lane {
    pub(super) const COUNT: usize = 4;

    fn limit_bytes(self) -> usize {
        if self == Self::Consensus { 16 << 20 } else { 32 << 20 }
    }
}

/// A buffer and the line behind it.
#[derive(Clone, Copy)]
pub(super) struct Line {
    pub(super) kbit: u64,
    /// When all that it has taken will have passed, in microseconds.
    pub(super) free_us: u64,
}

impl Line {
    fn pass(&mut self, bytes: usize, now_ms: u64) -> u64 {
        self.free_us = self.free_us.max(now_ms * 1_000) + (bytes as u64 * 8_000).div_ceil(self.kbit);
        self.free_us
    }
}

pub(super) struct Uplink<T> {
    pub(super) line: Line,
    connections: Vec<Connection<T>>,
    /// The peers for which frames wait. The first is next.
    turns: VecDeque<usize>,
}

struct Connection<T> {
    /// Each frame has the bytes that have yet to leave.
    lanes: [(VecDeque<(usize, T)>, usize); Lane::COUNT],
    /// The lane that has had the last turn.
    served: usize,
    /// When its last piece will have passed the peer's downlink.
    passed_us: u64,
}

impl<T> Uplink<T> {
    pub(super) fn new(kbit: u64, nodes: usize) -> Self {
        let connection = |_| Connection { lanes: Default::default(), served: 0, passed_us: 0 };
        Self {
            line: Line { kbit, free_us: 0 },
            connections: (0..nodes).map(connection).collect(),
            turns: VecDeque::new(),
        }
    }

    /// Queues a frame, unless its lane is full.
    pub(super) fn put(&mut self, to: usize, lane: Lane, bytes: usize, frame: T) -> bool {
        let (frames, waiting) = &mut self.connections[to].lanes[lane as usize];
        let fits = *waiting + bytes <= lane.limit_bytes();
        if fits {
            *waiting += bytes;
            frames.push_back((bytes, frame));
            self.turns.extend((!self.turns.contains(&to)).then_some(to));
        }
        fits
    }

    /// Sends what the buffers take in this millisecond. Returns the frames that end, each with its receiver and the time
    /// at which it will have passed both lines.
    pub(super) fn send(&mut self, downlinks: &mut [Line], now_ms: u64) -> Vec<(T, usize, u64)> {
        let (mut ended, has_room) =
            (Vec::new(), |free_us: u64| free_us.saturating_sub(BUFFER_US) / 1_000 <= now_ms);
        while has_room(self.line.free_us)
            && let Some(at) = self.turns.iter().position(|to| has_room(self.connections[*to].passed_us))
            && let Some(to) = self.turns.remove(at)
        {
            let Connection { lanes, served, passed_us } = &mut self.connections[to];
            let mut order = (1..=Lane::COUNT).map(|step| (*served + step) % Lane::COUNT);
            *served = order.find(|lane| lanes[*lane].1 > 0).unwrap_or(0);
            let ((frames, waiting), mut turn) = (&mut lanes[*served], TURN_BYTES);
            while let Some((left, _)) = frames.front_mut().filter(|_| turn > 0) {
                let piece = turn.min(*left);
                (*left, *waiting, turn) = (*left - piece, *waiting - piece, turn - piece);
                *passed_us = downlinks[to].pass(piece, now_ms);
                let done_ms = self.line.pass(piece, now_ms).max(*passed_us) / 1_000;
                ended.extend(
                    frames.pop_front_if(|(left, _)| *left == 0).map(|(_, frame)| (frame, to, done_ms)),
                );
            }
            self.turns.extend(lanes.iter().any(|(_, waiting)| *waiting > 0).then_some(to));
        }
        ended
    }

    /// When the next turn can begin. `None` if nothing waits.
    pub(super) fn due_ms(&self) -> Option<u64> {
        let passed_us = self.turns.iter().map(|to| self.connections[*to].passed_us).min()?;
        Some(passed_us.max(self.line.free_us).saturating_sub(BUFFER_US) / 1_000)
    }

    pub(super) fn waiting(&self, to: usize, lane: Lane) -> impl Iterator<Item = &T> {
        self.connections[to].lanes[lane as usize].0.iter().map(|(_, frame)| frame)
    }

    pub(super) fn unsent(&self, to: usize, lane: Lane) -> usize {
        self.connections[to].lanes[lane as usize].1
    }

    pub(super) fn clear(&mut self, to: usize) {
        self.connections[to].lanes = Default::default();
        self.turns.retain(|peer| *peer != to);
    }
}

#[cfg(test)]
mod tests {
    use super::{Lane, Line, TURN_BYTES, Uplink};

    /// A turn takes 16 ms.
    const KBIT: u64 = 8_192;

    /// Two transfers begin, and then a vote follows to the first peer.
    fn arrivals(down_kbit: u64) -> Vec<(char, usize, u64)> {
        let mut downlinks = [KBIT, down_kbit, KBIT].map(|kbit| Line { kbit, free_us: 0 });
        let mut uplink = Uplink::new(KBIT, 3);
        uplink.put(1, Lane::Outbox, 20 * TURN_BYTES, 'a');
        uplink.put(2, Lane::Outbox, 20 * TURN_BYTES, 'b');
        let mut left = uplink.send(&mut downlinks, 0);
        uplink.put(1, Lane::Consensus, 100, 'v');
        while let Some(now_ms) = uplink.due_ms() {
            left.extend(uplink.send(&mut downlinks, now_ms));
        }
        left
    }

    #[test]
    fn peers_share_the_rate_and_a_vote_waits_only_for_the_buffer() {
        assert_eq!(arrivals(KBIT), [('v', 1, 224), ('b', 2, 624), ('a', 1, 640)]);
    }

    #[test]
    fn a_slow_downlink_leaves_the_uplink_to_the_others() {
        assert_eq!(arrivals(KBIT / 8), [('v', 1, 256), ('b', 2, 368), ('a', 1, 2_560)]);
    }
}
