//! Limits what a peer can make a slow vote key sign. Each GUARD_REQUEST gets a signed answer, and the core admits 16 per
//! delta, which would keep an HSM busy. An honest peer asks once in two deltas, and repeats a question that is lost.
//!
//! So with an agent, the driver takes one request from a peer per delta. If 20 times the signing time is longer, it
//! takes one in that time, which counts up to 1 s. To the core, the others are lost messages.

use std::collections::BTreeMap;
use std::time::Duration;

use consensus::{Input, Message};
use ledger_types::ValidatorId;

/// A peer gets at most one part in this many of the key's time.
const SHARE: u64 = 20;
/// A peer that has restarted waits no longer than this because the key is slow.
const LONGEST_PAUSE_MS: u64 = 1_000;

#[derive(Default)]
pub(super) struct GuardPace {
    /// When each validator may ask again.
    next_ms: BTreeMap<ValidatorId, u64>,
}

impl GuardPace {
    /// The peer that asks, if the input is a GUARD_REQUEST.
    pub(super) fn asker(input: &Input) -> Option<ValidatorId> {
        let Input::Message { from, message } = input else { return None };
        matches!(message.message(), Message::GuardRequest(_)).then_some(*from)
    }

    pub(super) fn admits(
        &mut self,
        peer: ValidatorId,
        now_ms: u64,
        delta_ms: u64,
        signing: Duration,
    ) -> bool {
        let next_ms = self.next_ms.entry(peer).or_default();
        let is_due = *next_ms <= now_ms;
        if is_due {
            let signing_ms = u64::try_from(signing.as_millis()).unwrap_or(u64::MAX);
            let pause_ms = signing_ms.saturating_mul(SHARE).min(LONGEST_PAUSE_MS).max(delta_ms);
            *next_ms = now_ms.saturating_add(pause_ms);
        }
        is_due
    }
}
