//! Decides whether a write that is over its member's budget waits, or gets its 429 at once.
//!
//! The caller's client does not wait itself. It reads the key or id and returns, so a write that is done gets its answer.

use std::time::{Duration, Instant};

use dgt_client::Error;

use crate::caller::Caller;

/// How many of a caller's writes may wait. Its other slots stay free for payments, which have a level of their own.
pub(crate) const BUDGET_WAITS: usize = 32;
/// What an attempt needs after the wait. With less, its outcome would be `unknown`.
const ATTEMPT_TIME: Duration = Duration::from_secs(2);

/// Pauses if a budget has refused a write that can still pass before the deadline. Returns whether to try again.
pub(super) fn wait_for_budget(caller: &Caller, error: &Error, deadline: Instant) -> bool {
    let Some(refusal) = error.over_budget() else { return false };
    let Some(wait_ms) = refusal.wait_ms else { return false };
    let time_left = deadline.saturating_duration_since(Instant::now());
    if Duration::from_millis(wait_ms).saturating_add(ATTEMPT_TIME) > time_left {
        return false;
    }
    let Ok(_place) = caller.budget_waits.try_acquire() else { return false };
    std::thread::sleep(Duration::from_secs(refusal.retry_after()));
    true
}
