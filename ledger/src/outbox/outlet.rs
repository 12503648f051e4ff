//! The frames for one validator, and whether the outbox waits for it.

use std::collections::VecDeque;
use std::sync::Arc;

use ledger_types::ValidatorId;

use super::frame::{Acknowledgement, Frame};
use super::inlet::ACKNOWLEDGED_BYTES;
use super::window::{LARGEST_WINDOW, LEAST_WINDOW, Window};
use crate::Pool;

/// A peer is behind once a frame has waited this long for its window, and until none waits.
const LAG_MS: u64 = 100;
/// A peer is left out once it has cost this much time. It earns a millisecond back in each `EARNING_MS`.
const PATIENCE_MS: u64 = 1_000;
const EARNING_MS: u64 = 3;
/// No frame is kept for longer than this for a peer that is not awaited.
const KEPT_MS: u64 = 30_000;

/// The link to a peer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Link {
    #[default]
    Down,
    /// The number tells a link from the ones before it.
    Acknowledging(u64),
}

#[derive(Default)]
pub(super) struct Outlet {
    /// `None` if the peer is no validator, and so gets no frames.
    pub(super) place: Option<ValidatorId>,
    pub(super) link: Link,
    /// The frames that are not acknowledged, each with the time of its sending, and their size.
    flight: VecDeque<(Arc<Frame>, u64)>,
    flying: usize,
    pub(super) waiting: VecDeque<Arc<Frame>>,
    window: Window,
    has_answered: bool,
    is_behind: bool,
    /// Whether the last flush has left no room. Unlike `has_room`, it holds between an acknowledgement and the next poll.
    pub(super) is_full: bool,
    /// In units of `1 / EARNING_MS` milliseconds.
    debt: u64,
    pub(super) is_left_out: bool,
}

impl Outlet {
    /// Returns whether the link is another one. What was not acknowledged on the last one is then sent again.
    pub(super) fn relink(&mut self, link: Link) -> bool {
        let is_other = std::mem::replace(&mut self.link, link) != link;
        if is_other {
            self.flight.drain(..).rev().for_each(|(frame, _)| self.waiting.push_front(frame));
            (self.flying, self.window, self.has_answered) = Default::default();
        }
        is_other
    }

    pub(super) fn window(&self) -> usize {
        self.window.bytes
    }

    pub(super) fn has_room(&self) -> bool {
        self.link != Link::Down && self.flying < self.window.bytes
    }

    pub(super) fn is_awaited(&self) -> bool {
        self.place.is_some() && self.link != Link::Down && !self.is_left_out
    }

    pub(super) fn is_behind(&self) -> bool {
        self.is_behind && self.link != Link::Down
    }

    pub(super) fn holds_up(&self) -> bool {
        self.is_awaited() && self.is_behind
    }

    /// Sends as many frames as the window has room for.
    pub(super) fn flush(&mut self, now_ms: u64, mut send: impl FnMut(&Arc<Frame>)) {
        while self.has_room()
            && let Some(frame) = self.waiting.pop_front()
        {
            self.flying += frame.bytes;
            self.flight.push_back((frame.clone(), now_ms));
            send(&frame);
        }
        self.is_full = self.link != Link::Down && !self.has_room();
        self.is_behind =
            self.waiting.front().is_some_and(|it| self.is_behind || it.made_ms + LAG_MS <= now_ms);
    }

    pub(super) fn acknowledge(
        &mut self,
        Acknowledgement { number, received_ms }: Acknowledgement,
        now_ms: u64,
    ) {
        let (mut bytes, mut sent_ms) = (0, None);
        while let Some((frame, at_ms)) = self.flight.pop_front_if(|(frame, _)| frame.head.number <= number) {
            (bytes, sent_ms) = (bytes + frame.bytes, Some(at_ms));
        }
        // A new link begins with what has arrived on the last one.
        while self.waiting.pop_front_if(|frame| frame.head.number <= number).is_some() {}
        // That first acknowledgement has the times of the last link, too.
        let is_timely = std::mem::replace(&mut self.has_answered, true);
        if let Some(sent_ms) = sent_ms.filter(|_| is_timely) {
            self.window.adapt(bytes, self.flying, !self.waiting.is_empty(), [sent_ms, received_ms, now_ms]);
        }
        self.flying -= bytes;
    }

    /// Accounts for time in which the outbox has either waited for peers that are behind, or not.
    pub(super) fn charge(&mut self, passed_ms: u64, was_held_up: bool) {
        self.debt = match was_held_up && self.holds_up() {
            true => self.debt + passed_ms * EARNING_MS,
            false => self.debt.saturating_sub(passed_ms),
        };
        let is_back = self.debt == 0 && self.has_room() && self.waiting.is_empty();
        self.is_left_out = self.debt >= PATIENCE_MS * EARNING_MS || self.is_left_out && !is_back;
    }

    /// Drops the frames that a peer which is not awaited can no longer use.
    pub(super) fn purge(&mut self, pool: &Pool, now_ms: u64) {
        if !self.is_awaited() {
            let is_pending = |frame: &Frame| frame.batches.iter().any(|batch| pool.contains(&batch.id));
            self.waiting.retain(|frame| now_ms < frame.made_ms + KEPT_MS && is_pending(frame));
        }
    }

    /// The unacknowledged frames, and then those that wait.
    pub(super) fn frames(&self) -> impl Iterator<Item = &Arc<Frame>> {
        self.flight.iter().map(|(frame, _)| frame).chain(&self.waiting)
    }

    /// Whether the unacknowledged bytes are counted correctly. Only an acknowledging link has any.
    pub(super) fn is_flight_counted(&self) -> bool {
        self.flying == self.flight.iter().map(|(frame, _)| frame.bytes).sum::<usize>()
            && (self.flight.is_empty() || matches!(self.link, Link::Acknowledging(_)))
    }

    /// Whether the window is within its limits, and only the last frame under way exceeds the largest window. The
    /// current window is no bound, because it may have shrunk since that frame was sent.
    pub(super) fn is_window_bounded(&self) -> bool {
        let last = self.flight.back().map_or(0, |(frame, _)| frame.bytes);
        (LEAST_WINDOW..=LARGEST_WINDOW).contains(&self.window.bytes) && self.flying < LARGEST_WINDOW + last
    }

    /// The bytes that the peer is not known to have, and when the oldest were made into a frame.
    pub(super) fn backlog(&self) -> (usize, Option<u64>) {
        let overdue =
            self.flight.iter().map(|(frame, _)| frame).filter(|_| self.flying >= ACKNOWLEDGED_BYTES);
        let frames = overdue.chain(&self.waiting);
        (frames.clone().map(|frame| frame.bytes).sum(), frames.map(|frame| frame.made_ms).next())
    }
}
