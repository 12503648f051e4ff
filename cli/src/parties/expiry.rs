//! Parses `--expires`, for users and for clients' tokens.

use anyhow::{bail, ensure};
use dgt::clock::wall_ms;
use dgt::login::TokenExpiry;
use dgt_client::Expiry;
use txfamilies::container::timestamp;

use crate::ask::tell;
use crate::duration::{self, DurationError};

const FORMS: &str = "expected a time such as 90d, a date such as 2031-12-31, or `never`";

pub(crate) fn expiry(text: &str) -> anyhow::Result<Expiry> {
    if text == "never" {
        return Ok(Expiry::Never);
    }
    if let Some(time_ms) = timestamp::parse(text).and_then(|ms| u64::try_from(ms).ok()) {
        if !text.contains(':') {
            tell(format_args!(
                "note: the rights end at 00:00 UTC on {text}, so the day before is the last valid day"
            ));
        }
        return Ok(Expiry::At(time_ms));
    }
    match duration::parse(text) {
        Ok(span) => Ok(Expiry::After(span.as_millis().try_into()?)),
        Err(DurationError::Invalid) => bail!(FORMS),
        Err(error) => Err(error.into()),
    }
}

/// The end of a new token, which must be in the future.
pub(crate) fn token_expiry(expiry: Expiry) -> anyhow::Result<Option<TokenExpiry>> {
    let now_ms = wall_ms();
    let expiry = TokenExpiry::at(match expiry {
        Expiry::Never => return Ok(None),
        Expiry::After(duration_ms) => now_ms.saturating_add(duration_ms),
        Expiry::At(time_ms) => time_ms,
    })?;
    ensure!(!expiry.is_reached_at(now_ms), "--expires: {expiry} has passed; give a later time");
    Ok(Some(expiry))
}
