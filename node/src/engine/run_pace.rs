//! Drops a request for a run while the answer to an earlier one is arriving. The core asks the next peer after 400 ms,
//! and a slow link takes seconds for a run, so every peer would send each run. To the core, the request is lost.

use consensus::message::Wanted;
use consensus::{Message, Recipients};
use ledger_types::ValidatorId;

/// The next peer is asked after twice the time of the last run in any case, within these limits, in milliseconds. A
/// faulty one could send slowly on purpose.
const LEAST_MS: u64 = 5_000;
const MOST_MS: u64 = 60_000;

#[derive(Default)]
pub(super) struct RunPace {
    from_height: u64,
    /// When the first peer was asked for it, and how long the run before it took.
    began_ms: u64,
    took_ms: u64,
    /// The peers that were asked for the run from that height, and when the last one was.
    asked: Vec<ValidatorId>,
    asked_ms: u64,
}

impl RunPace {
    /// The peer and the height, if the message asks for a run.
    pub(super) fn request(to: Recipients, message: &Message) -> Option<(ValidatorId, u64)> {
        let (Recipients::One(peer), Message::Request(request)) = (to, message) else { return None };
        let Wanted::Blocks { from_height } = request.wanted else { return None };
        Some((peer, from_height))
    }

    pub(super) fn admits(
        &mut self,
        (peer, from_height): (ValidatorId, u64),
        now_ms: u64,
        is_answering: impl Fn(ValidatorId) -> bool,
    ) -> bool {
        if from_height != self.from_height {
            // After a longer time, this is another catch-up.
            let is_next = self.from_height > 0 && now_ms <= self.asked_ms + 2 * MOST_MS;
            let took_ms = if is_next { now_ms - self.began_ms } else { 0 };
            *self = Self { from_height, began_ms: now_ms, took_ms, ..Self::default() };
        }
        if self.asked_ms + (2 * self.took_ms).clamp(LEAST_MS, MOST_MS) <= now_ms {
            self.asked.clear();
        }
        if self.asked.iter().copied().any(is_answering) {
            return false;
        }
        if !self.asked.contains(&peer) {
            self.asked.push(peer);
        }
        self.asked_ms = now_ms;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::{LEAST_MS, RunPace};
    use crate::testing::validator;

    #[test]
    fn the_next_peer_is_asked_only_if_the_last_is_silent_or_too_slow() {
        let mut pace = RunPace::default();
        let mut asks = |peer, height, now_ms, answering| {
            pace.admits((validator(peer), height), now_ms, |peer| peer == validator(answering))
        };
        assert!(asks(1, 7, 0, 3));
        assert!(asks(2, 7, 400, 3), "a peer that was not asked holds nothing up");
        assert!(!asks(3, 7, 800, 1));
        assert!(!asks(1, 7, 399 + LEAST_MS, 2));
        assert!(asks(3, 7, 400 + LEAST_MS, 2));
        assert!(asks(1, 7, 800 + LEAST_MS, 2), "a slow peer costs that time only once");
        assert!(asks(1, 8, 801 + LEAST_MS, 3), "the next run is asked for at once");
        assert!(!asks(2, 8, 3 * LEAST_MS, 1), "it should get twice as long as the last one took");
        assert!(asks(2, 8, 4 * LEAST_MS, 1));
    }
}
