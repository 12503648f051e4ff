//! The end of a hold, an offer or an invoice.

use anyhow::{Context as _, Result};
use api::moment::Moment;
use txfamilies::container::timestamp;

use super::lookup::Lookup;
use crate::connection::chosen_block::spelt;
use crate::duration::{self, DurationError};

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
        match duration::parse(text) {
            Ok(span) => return span.as_millis().try_into().map(Self::After).map_err(|_| FORMS.to_owned()),
            Err(error @ DurationError::Ambiguous) => return Err(error.to_string()),
            Err(DurationError::Invalid) => {}
        }
        let has_seconds = text.get(16..17) == Some(":");
        let is_utc = text.ends_with('Z') || text.ends_with("+00:00");
        let deadline = if has_seconds
            && is_utc
            && let Some(time_ms) = timestamp::parse(text)
        {
            // Unlike a moment, this may be on the last day of the year 9999.
            u64::try_from(time_ms).ok().map(Self::At)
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
