//! The end of a hold, an offer or an invoice.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, Result};
use api::moment::Moment;

use super::lookup::Lookup;
use crate::connection::chosen_block::spelt;

const FORMS: &str = "expected a time such as 2030-01-31T12:00Z, a day such as 2030-01-31 or 2030-01-31[Europe/Berlin], \
                     or a duration such as 14d";

/// The value of `--until`, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    At(u64),
    After(u64),
}

impl Deadline {
    /// Parses a duration from now, or a day or an instant in the forms of `--at`. A day means its end, and a time of
    /// day its first millisecond.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let millis = |span: Duration| u64::try_from(span.as_millis()).ok();
        let deadline = if let Ok(duration) = humantime::parse_duration(text) {
            millis(duration).map(Self::After)
        } else if let Ok(time) = humantime::parse_rfc3339(text) {
            // Unlike a moment, this may be on the last day of the year 9999.
            time.duration_since(UNIX_EPOCH).ok().and_then(millis).map(Self::At)
        } else {
            let text = spelt(text)?;
            match text.parse() {
                Ok(Moment::Time(span)) => {
                    let time_ms = if Moment::is_day(&text) { *span.end() } else { *span.start() };
                    u64::try_from(time_ms).ok().map(Self::At)
                }
                // Such as an unknown zone.
                Err(problem) if Moment::has_syntax_of_time(&text) => return Err(problem),
                _ => None,
            }
        };
        deadline.ok_or_else(|| FORMS.to_owned())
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
