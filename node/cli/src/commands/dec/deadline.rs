//! The end of a hold, an offer or an invoice.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, Result};

use super::lookup::Lookup;

/// The value of `--until`, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    At(u64),
    After(u64),
}

impl Deadline {
    /// Parses a UTC time, or a duration from now.
    pub(super) fn parse(text: &str) -> Result<Self, &'static str> {
        let millis = |span: Duration| u64::try_from(span.as_millis()).ok();
        let since_1970 = || humantime::parse_rfc3339(text).ok()?.duration_since(UNIX_EPOCH).ok();
        let deadline = match humantime::parse_duration(text) {
            Ok(duration) => millis(duration).map(Self::After),
            Err(_) => since_1970().and_then(millis).map(Self::At),
        };
        deadline.ok_or("expected a time such as 2030-01-31T12:00:00Z, or a duration such as 14d")
    }

    /// The time since 1970.
    pub(super) fn time_ms(self, node: Lookup<'_>) -> Result<u64> {
        match self {
            Self::At(time_ms) => Ok(time_ms),
            Self::After(span_ms) => {
                node.0.signing_ms()?.checked_add(span_ms).context("--until is too far away")
            }
        }
    }
}
