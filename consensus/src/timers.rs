//! The timers of a view (SPEC 3.7). They affect liveness, but never safety.

use ledger_types::ValidatorId;
use ledger_types::certificate::VoteKind;

use crate::params::Timing;

/// How long a slow execution extends the timers, in milliseconds. This outlasts the pause after which a leader tries a
/// slow batch again, so that the next try has enough time.
const SLOW_EXECUTION_MS: u64 = 120_000;
/// How much longer than a message a batch may take, because it queues behind others, in milliseconds.
const QUEUED_MS: u64 = 200;
/// The pause before a repeat or a request doubles at most this many times.
const BACKOFF_DOUBLINGS: usize = 3;
/// No leader lingers longer, so that its peers do not take the view for an idle one (SPEC 3.10 G5).
const LONGEST_LINGER_MS: u64 = 500;

#[derive(Debug)]
pub(crate) struct Timers {
    timing: Timing,
    /// How many times the initial delay estimate is doubled, because views have failed.
    doublings: u64,
    /// The message delay that this node has observed. It rises at once and falls slowly.
    observed_ms: u64,
    /// How many views in a row have timed out although the estimate was at its limit.
    overruns: u64,
    slowest: Option<SlowExecution>,
    /// The view of this node's newest FINALIZE, when it was signed, and whether it was left to an arbitrator.
    finalized: Option<(u64, u64, bool)>,
    /// The share by which this node's pauses are longer, in 32nds, so that the nodes do not all repeat at once.
    offset: u64,
    entered_ms: u64,
    armed_ms: Option<u64>,
    repeat: Option<Repeat>,
}

#[derive(Clone, Copy, Debug)]
struct SlowExecution {
    took_ms: u64,
    until_ms: u64,
}

#[derive(Clone, Copy, Debug)]
struct Repeat {
    due_ms: u64,
    count: usize,
}

impl Timers {
    /// Starts the timers of a view that begins now.
    pub(crate) fn new(timing: Timing, own: ValidatorId, now_ms: u64) -> Self {
        Self {
            timing,
            doublings: 0,
            observed_ms: 0,
            overruns: 0,
            slowest: None,
            finalized: None,
            offset: (u64::from(own.cluster) * 3 + u64::from(own.node) * 5) % 16,
            entered_ms: now_ms,
            armed_ms: None,
            repeat: None,
        }
    }

    pub(crate) fn set_timing(&mut self, timing: Timing) {
        self.timing = timing;
    }

    /// The current estimate of the message delay.
    pub(crate) fn delta_ms(&self) -> u64 {
        let assumed_ms = self.timing.delta_ms.saturating_mul(1 << self.doublings);
        assumed_ms.max(self.observed_ms).min(self.timing.delta_max_ms)
    }

    /// Starts a view. The delay estimate grows with the number of views since the last final view. The first two of
    /// these views do not count, because finality normally lags by up to two views.
    pub(crate) fn on_enter(&mut self, now_ms: u64, view: u64, final_view: u64) {
        self.doublings = self.doublings.max(view.saturating_sub(final_view).saturating_sub(2)).min(63);
        self.slowest = self.slowest.filter(|slowest| now_ms < slowest.until_ms);
        (self.entered_ms, self.armed_ms, self.repeat) = (now_ms, None, None);
    }

    pub(crate) fn entered_ms(&self) -> u64 {
        self.entered_ms
    }

    /// Resets the delay estimate when a quorum is reachable again.
    pub(crate) fn on_quorum_back(&mut self) {
        (self.doublings, self.observed_ms, self.overruns, self.finalized) = (0, 0, 0, None);
    }

    /// Starts to measure how long a quorum takes to finalize the view.
    pub(crate) fn on_finalize_signed(&mut self, now_ms: u64, view: u64, is_relayed: bool) {
        // Under load, the next FINALIZE is signed before this view is final. The older measurement goes on.
        if self.finalized.is_none_or(|(earlier, ..)| earlier + 2 < view) {
            self.finalized = Some((view, now_ms, is_relayed));
        }
    }

    /// Adapts the delay estimate when a view becomes final. The measure is the time to a quorum, so that it does not
    /// depend on the slowest validators.
    pub(crate) fn on_final(&mut self, now_ms: u64, view: u64) {
        self.overruns = 0;
        self.doublings = self.doublings.saturating_sub(1);
        let before_ms = self.observed_ms.max(self.timing.delta_ms);
        self.observed_ms -= self.observed_ms.div_ceil(8);
        // A later view's finalization says nothing about the delay: the measured view may have failed.
        if let Some((measured, signed_ms, is_relayed)) =
            self.finalized.take_if(|(measured, ..)| *measured <= view)
            && measured == view
        {
            // One slow arbitrator must not raise the estimate by more than the next delegate's view lowers it.
            let most_ms = if is_relayed { before_ms.saturating_add(before_ms / 8) } else { u64::MAX };
            let sample_ms = now_ms.saturating_sub(signed_ms).saturating_mul(2).min(most_ms);
            self.observed_ms = self.observed_ms.max(sample_ms).min(self.timing.delta_max_ms);
        }
    }

    /// Notes that a view timed out although a quorum is reachable. If the estimate cannot grow any more, the next view
    /// gets more time all the same. Otherwise a network that is too slow for its settings would never decide again.
    pub(crate) fn on_timeout(&mut self) {
        if self.delta_ms() >= self.timing.delta_max_ms {
            self.overruns = self.overruns.saturating_add(1);
        }
    }

    /// Allows the next views as much time for execution as this node has just needed.
    pub(crate) fn on_execution(&mut self, now_ms: u64, took_ms: u64) {
        let took_ms = took_ms.min(self.timing.delta_max_ms.saturating_mul(2));
        if took_ms >= self.execution_ms() {
            self.slowest =
                Some(SlowExecution { took_ms, until_ms: now_ms.saturating_add(SLOW_EXECUTION_MS) });
        }
    }

    fn execution_ms(&self) -> u64 {
        self.slowest.map_or(0, |slowest| slowest.took_ms).max(self.timing.execution_ms)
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

    /// Until when this node may linger as leader, if the interval between blocks began at `began_ms`. The observed delay
    /// is added because the parent's callers cannot return before its votes have made a round trip.
    pub(crate) fn linger_deadline(&self, began_ms: u64) -> u64 {
        let Timing { block_interval_ms, linger_ms, .. } = self.timing;
        let longest_ms = linger_ms.filter(|_| block_interval_ms > 0).unwrap_or(0);
        let due_ms = began_ms.saturating_add(block_interval_ms).saturating_add(self.observed_ms);
        due_ms.min(self.entered_ms.saturating_add(longest_ms)).min(self.latest_linger_deadline())
    }

    /// Until when any honest leader may linger. It depends only on the network's settings.
    pub(crate) fn latest_linger_deadline(&self) -> u64 {
        self.entered_ms.saturating_add(self.timing.delta_ms.saturating_mul(4).min(LONGEST_LINGER_MS))
    }

    /// How long a vote's certificate may take through the arbitrators. Other nodes may still have to execute the block
    /// before they can NOTARIZE it.
    pub(crate) fn relay_ms(&self, kind: VoteKind) -> u64 {
        let execution_ms = if kind == VoteKind::Notarize { self.execution_ms() } else { 0 };
        execution_ms.saturating_add(2 * self.delta_ms().max(1))
    }

    /// How long a node waits for a block's batches before it requests anything. They are most likely on their way.
    pub(crate) fn batches_ms(&self) -> u64 {
        self.delta_ms().saturating_add(QUEUED_MS)
    }

    /// When to resend messages that may have been lost.
    pub(crate) fn repeat_deadline(&self) -> Option<u64> {
        self.repeat.map(|repeat| repeat.due_ms)
    }

    /// Returns whether a resend is due, and if so schedules the next one. The first call with `is_needed` set only
    /// starts the timer.
    pub(crate) fn is_time_to_repeat(&mut self, now_ms: u64, is_needed: bool) -> bool {
        let count = match self.repeat {
            _ if !is_needed => {
                self.repeat = None;
                return false;
            }
            Some(repeat) if now_ms < repeat.due_ms => return false,
            Some(repeat) => repeat.count.saturating_add(1),
            None => 0,
        };
        self.repeat = Some(Repeat { due_ms: now_ms.saturating_add(self.pause_ms(count)), count });
        count > 0
    }

    /// How long to wait before a message is sent again, if it has been repeated `repeats` times. The pause grows,
    /// because repeats slow an overloaded network further.
    pub(crate) fn pause_ms(&self, repeats: usize) -> u64 {
        let first_ms = 2 * self.delta_ms().max(1);
        if repeats == 0 {
            return first_ms;
        }
        let longest_ms = self.timing.delta_max_ms.max(1).saturating_mul(2);
        let pause_ms = first_ms.saturating_mul(1 << repeats.min(BACKOFF_DOUBLINGS)).min(longest_ms);
        pause_ms.saturating_add(pause_ms / 32 * self.offset)
    }

    /// The maximum duration of a view with pending work.
    pub(crate) fn longest_view_ms(&self) -> u64 {
        self.wait_ms(8)
    }

    fn after_arming(&self, deltas: u64) -> Option<u64> {
        self.armed_ms.map(|armed| armed.saturating_add(self.wait_ms(deltas)))
    }

    fn wait_ms(&self, deltas: u64) -> u64 {
        // The leader waits once for its processors, and a voter twice as long.
        let work_ms = self.timing.processor_ms.saturating_mul(3).saturating_add(2 * self.execution_ms());
        let wait_ms = deltas.saturating_mul(self.delta_ms()).saturating_add(work_ms);
        wait_ms.saturating_add((wait_ms / 2).saturating_mul(self.overruns))
    }
}
