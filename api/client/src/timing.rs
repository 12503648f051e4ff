//! How long a request may take.

use std::time::{Duration, Instant};

use dgt_api_types::transfer::time_for;

use crate::node::Rules;
use crate::request::{Request, TimeLimit};
use crate::transport::watch::Pace;

/// Longer time limits count as none. ureq adds them to the current time, and would panic on `Duration::MAX`.
const LONGEST: Duration = Duration::from_secs(u32::MAX as u64);
/// A node begins nearly every answer sooner than this. A kept connection that is silent for longer is given up.
const KEPT_SILENCE: Duration = Duration::from_secs(10);
/// A larger body takes a new connection. On a slow link, sending it could not be told from silence.
const KEPT_BODY_BYTES: usize = 256 << 10;

pub(crate) fn finite(limit: Option<Duration>) -> Option<Duration> {
    limit.filter(|limit| *limit < LONGEST)
}

/// The limits of one request.
pub(crate) struct Timing {
    /// What it has if no bytes move. `None` if only its node or a vanished peer ends it.
    pub(crate) patience: Option<Duration>,
    /// What it has at most.
    pub(crate) whole: Option<Duration>,
    /// How far ahead bytes that move can put the deadline. `None` if they earn no time.
    credit: Option<Duration>,
    /// How soon its answer must begin on a kept connection. `None` if it needs a new one.
    pub(crate) kept: Option<Duration>,
}

impl Timing {
    pub(crate) fn of(request: &Request, rules: &Rules) -> Self {
        let for_body = time_for(request.body.len() as u64);
        let paced = |wait: Duration, most: Option<Duration>| {
            let time = rules.timeout.saturating_add(wait);
            let whole = time.saturating_add(for_body).saturating_add(time_for(rules.response_bytes));
            // Buffers take a body at once, and a replica answers only after passing it on.
            let time = if rules.pays_in_advance { time.saturating_add(for_body) } else { time };
            let patience = most.map_or(time, |most| most.min(time));
            (Some(patience), most.or(Some(whole)), Some(rules.timeout))
        };
        let (patience, whole, credit) = match request.time {
            TimeLimit::After(wait) => paced(wait, None),
            TimeLimit::AtMost(most) => paced(Duration::ZERO, Some(most)),
            TimeLimit::WhileAlive if rules.pays_in_advance => (None, None, None),
            TimeLimit::WhileAlive => paced(Duration::ZERO, None),
            TimeLimit::Exactly(limit) => (limit, limit, None),
        };
        let timeout = match request.time {
            TimeLimit::Exactly(limit) => limit,
            _ => Some(rules.timeout),
        };
        let may_use_kept = request.is_idempotent() && request.body.len() <= KEPT_BODY_BYTES;
        let kept = timeout.filter(|_| may_use_kept).map(|timeout| {
            let silence = KEPT_SILENCE.min(timeout / 3);
            silence.max(request.asked_wait().saturating_add(silence / 2))
        });
        Self { patience: finite(patience), whole: finite(whole), credit, kept }
    }

    pub(crate) fn pace(&self, began: Instant) -> Option<Pace> {
        Some(Pace { deadline: began + self.patience?, patience: self.credit? })
    }

    pub(crate) fn is_over(&self, began: Instant) -> bool {
        self.patience.is_some_and(|patience| began.elapsed() >= patience)
    }
}
