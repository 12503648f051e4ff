//! Parses `--expires`, for users and for clients' tokens.

use anyhow::ensure;
use dgt::clock::wall_ms;
use dgt::login::TokenExpiry;
use dgt_client::Expiry;
use txfamilies::container::timestamp;

use crate::ask::{NoDoubt, tell, warn};

pub(crate) fn expiry(text: &str) -> Result<Expiry, &'static str> {
    let at = || timestamp::parse(text)?.try_into().ok().map(Expiry::At);
    let months = text.strip_suffix("mo").map(|count| format!("{count}months"));
    let span = humantime::parse_duration(months.as_deref().unwrap_or(text)).ok();
    let after = || span?.as_millis().try_into().ok().map(Expiry::After);
    if let Some(count) = text.strip_suffix('m').filter(|count| count.parse::<u64>().is_ok()) {
        warn(NoDoubt::Certain, format_args!("{text} is {count} minutes; for months, write {count}mo"));
    }
    if at().is_some() && !text.contains(':') {
        tell(format_args!(
            "note: the rights end at 00:00 UTC on {text}, so the day before is the last valid day"
        ));
    }
    let never = (text == "never").then_some(Expiry::Never);
    never
        .or_else(at)
        .or_else(after)
        .ok_or("expected a time such as 90d, a date such as 2031-12-31, or `never`")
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
