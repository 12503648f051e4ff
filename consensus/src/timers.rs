//! The timers of a view (SPEC 3.7). They affect liveness, but never safety.

use crate::params::Timing;

#[derive(Debug)]
pub(crate) struct Timers {
    timing: Timing,
    /// How many times the initial delay estimate is doubled.
    doublings: u64,
    entered_ms: u64,
    armed_ms: Option<u64>,
    repeat_ms: Option<u64>,
}

impl Timers {
    /// Starts the timers of a view that begins now.
    pub(crate) fn new(timing: Timing, now_ms: u64) -> Self {
        Self { timing, doublings: 0, entered_ms: now_ms, armed_ms: None, repeat_ms: None }
    }

    pub(crate) fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
    }

    /// The current estimate of the message delay.
    pub(crate) fn delta_ms(&self) -> u64 {
        let factor = 1u64.checked_shl(u32::try_from(self.doublings).unwrap_or(u32::MAX)).unwrap_or(u64::MAX);
        self.timing.delta_ms.saturating_mul(factor).min(self.timing.delta_max_ms)
    }

    /// Starts a view. The delay estimate grows with the number of views since the last final view. The first two of
    /// these views do not count, because finality normally lags by up to two views.
    pub(crate) fn on_enter(&mut self, now_ms: u64, view: u64, final_view: u64) {
        self.doublings = self.doublings.max(view.saturating_sub(final_view).saturating_sub(2)).min(63);
        (self.entered_ms, self.armed_ms, self.repeat_ms) = (now_ms, None, None);
    }

    pub(crate) fn entered_ms(&self) -> u64 {
        self.entered_ms
    }

    /// Resets the delay estimate when a quorum is reachable again.
    pub(crate) fn on_quorum_back(&mut self) {
        self.doublings = 0;
    }

    /// Lowers the delay estimate when a block becomes final.
    pub(crate) fn on_final(&mut self) {
        self.doublings = self.doublings.saturating_sub(1);
    }

    /// Arms the view's timers if `is_needed` is set, and disarms them otherwise. Running timers are not restarted.
    pub(crate) fn arm(&mut self, now_ms: u64, is_needed: bool) {
        self.armed_ms = is_needed.then(|| self.armed_ms.unwrap_or(now_ms));
    }

    /// The deadline for receiving a proposal. After the deadline, this node gives up on the view.
    pub(crate) fn proposal_deadline(&self) -> Option<u64> {
        self.after_arming(4)
    }

    /// The deadline for obtaining a usable notarization. After the deadline, this node gives up on the view.
    pub(crate) fn view_deadline(&self) -> Option<u64> {
        self.after_arming(8)
    }

    /// The deadline for the tip to become final. If the tip is not final by then, a child block is needed to finalize
    /// it.
    pub(crate) fn tip_deadline(&self) -> u64 {
        self.entered_ms.saturating_add(2 * self.delta_ms())
    }

    /// When to resend messages that may have been lost.
    pub(crate) fn repeat_deadline(&self) -> Option<u64> {
        self.repeat_ms
    }

    /// Returns whether a resend is due, and if so schedules the next one. The first call with `is_needed` set only
    /// starts the timer.
    pub(crate) fn is_time_to_repeat(&mut self, now_ms: u64, is_needed: bool) -> bool {
        if !is_needed {
            self.repeat_ms = None;
            return false;
        }
        let is_due = self.repeat_ms.is_some_and(|due| due <= now_ms);
        if is_due || self.repeat_ms.is_none() {
            self.repeat_ms = Some(now_ms.saturating_add(2 * self.delta_ms().max(1)));
        }
        is_due
    }

    /// The maximum duration of a view with pending work.
    pub(crate) fn longest_view_ms(&self) -> u64 {
        self.wait_ms(8)
    }

    fn after_arming(&self, deltas: u64) -> Option<u64> {
        self.armed_ms.map(|armed| armed.saturating_add(self.wait_ms(deltas)))
    }

    fn wait_ms(&self, deltas: u64) -> u64 {
        deltas.saturating_mul(self.delta_ms()).saturating_add(2 * self.timing.execution_ms)
    }
}
