//! How many bytes may be on their way to one peer: enough to fill the path, and to keep a short queue on it.
//!
//! The measure is the delay on the way *there*. An acknowledgement also waits behind the peer's own batches, so with
//! round trips one sender would starve the others. The clocks need not agree, since only changes of the delay count.

pub(super) const LEAST_WINDOW: usize = 8 << 10;
pub const LARGEST_WINDOW: usize = 4 << 20;
/// The queue that a window aims at, besides a quarter of the round trip, in milliseconds. It is longer while frames wait
/// for this peer, so that the peer that sets the pace gets more of a shared uplink than the others.
const QUEUE_MS: i64 = 50;
const BEHIND_QUEUE_MS: i64 = 150;

pub(super) struct Window {
    pub(super) bytes: usize,
    /// The delays of an empty path. The first includes the difference of the clocks.
    there_ms: i64,
    round_ms: i64,
}

impl Default for Window {
    fn default() -> Self {
        Self { bytes: LEAST_WINDOW, there_ms: i64::MAX, round_ms: i64::MAX }
    }
}

impl Window {
    /// Adapts to an acknowledgement of `bytes`, out of `flying`. The times are those of the last of its frames.
    pub(super) fn adapt(
        &mut self,
        bytes: usize,
        flying: usize,
        is_behind: bool,
        [sent_ms, received_ms, now_ms]: [u64; 3],
    ) {
        let since_sent = |at_ms: u64| at_ms.wrapping_sub(sent_ms).cast_signed();
        let (there_ms, round_ms) = (since_sent(received_ms), since_sent(now_ms));
        self.there_ms = self.there_ms.min(there_ms);
        self.round_ms = self.round_ms.min(round_ms);
        // One way cannot have grown by more than both. If it seems to, a clock has drifted.
        let queue_ms = there_ms.saturating_sub(self.there_ms).min(round_ms - self.round_ms);
        let aim_ms = if is_behind { BEHIND_QUEUE_MS } else { QUEUE_MS } + self.round_ms / 4;
        // A queue that outlasts the least window is somebody else's, and giving way to it would starve the outbox.
        if queue_ms >= aim_ms && self.bytes == LEAST_WINDOW {
            (self.there_ms, self.round_ms) = (there_ms, round_ms);
        }
        // A window changes by at most half in a round trip, or senders that share a link would swing.
        let share = |ms: i64, of_ms: i64| {
            bytes * ms.min(of_ms / 2).unsigned_abs() as usize / of_ms.unsigned_abs() as usize
        };
        if queue_ms > aim_ms {
            let of_ms = 2 * round_ms.max(aim_ms);
            self.bytes = self.bytes.saturating_sub(share(queue_ms - aim_ms, of_ms)).max(LEAST_WINDOW);
        } else if flying * 4 >= self.bytes * 3 {
            self.bytes = (self.bytes + share(aim_ms - queue_ms, 2 * aim_ms)).min(LARGEST_WINDOW);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Acknowledges a full window in each round. `delays` gives the one-way delay and the round trip.
    fn after(rounds: u64, delays: impl Fn(u64) -> (u64, u64)) -> usize {
        let mut window = Window::default();
        for (there_ms, round_ms) in (0..rounds).map(delays) {
            window.adapt(window.bytes, window.bytes, false, [0, there_ms, round_ms]);
        }
        window.bytes
    }

    #[test]
    fn a_clock_that_drifts_is_not_taken_for_a_queue() {
        assert_eq!(after(100, |round| (20 + 3 * round, 40)), LARGEST_WINDOW);
    }

    #[test]
    fn a_window_gives_way_to_a_queue_but_not_for_ever() {
        let delays = |round| if round < 10 { (20, 40) } else { (520, 540) };
        assert!(after(15, delays) * 4 < after(10, delays));
        assert_eq!(after(100, delays), LARGEST_WINDOW);
    }
}
