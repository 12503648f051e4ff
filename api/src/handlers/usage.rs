//! `/usage`: what each member's batches have cost in a period, and how each validator has served.

use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::members::with_former_members;
use crate::reading::moment::Settler;
use crate::reading::shared::ApiContext;

const DAY_MS: u64 = 86_400_000;
/// The longest period. It bounds the files that a request reads, and the size of the response.
const MAX_DAYS: u64 = 366;

/// `GET /usage`.
pub(crate) async fn report(
    State(shared): State<Arc<ApiContext>>,
    Extension(last_block): Extension<Settler>,
    call: Call,
) -> ApiResult {
    let [from, to] = ["from", "to"].map(|name| call.query.get(name).map(str::to_owned));
    let report = move |shared: &ApiContext| {
        let api = &shared.api;
        // The chain's time may be ahead of the clock, and the newest blocks must be in the default period.
        let head_ms = api.reader.header(api.reader.head().height)?.map_or(0, |head| head.time_ms);
        let now_ms = api.status.time_ms().max(head_ms);
        let (from_ms, to_ms) = period(from.as_deref(), to.as_deref(), now_ms)?;
        let mut usage = api.usage.report(from_ms, to_ms)?;
        let members = usage.payers.iter().filter_map(|payer| payer.member.as_ref()?.parse().ok());
        let current = shared.members.at_head(&api.reader)?;
        let names = with_former_members(&api.reader, &current, members)?;
        for payer in &mut usage.payers {
            payer.name = payer.member.as_ref().and_then(|id| names.get(&id.parse().ok()?).cloned());
        }
        Ok((usage, to_ms + DAY_MS - 1))
    };
    let (mut usage, end_ms) = Arc::clone(&shared).heavy(report).await?;
    // An idle network makes no later block, so the validators' clocks must settle the period.
    if !usage.coverage.is_period_over {
        let last = last_block(end_ms.cast_signed()).await;
        usage.coverage.is_period_over = last.is_ok_and(|height| height <= Some(usage.coverage.height.0));
    }
    shared.heavy(move |_| Ok(envelope::answer(usage, &call))).await
}

/// The beginnings of the period's first and last day.
fn period(from: Option<&str>, to: Option<&str>, now_ms: u64) -> ApiResult<(u64, u64)> {
    let now = Timestamp::from_millisecond(now_ms.cast_signed()).unwrap_or(Timestamp::MAX);
    let to = to.map_or(Ok(TimeZone::UTC.to_datetime(now).date()), |text| day("to", text))?;
    let from = from.map_or(Ok(to.first_of_month()), |text| day("from", text))?;
    let start_ms =
        |day: Date| day.duration_since(Date::constant(1970, 1, 1)).as_secs().unsigned_abs() * 1_000;
    let (from_ms, to_ms) = (start_ms(from), start_ms(to));
    let invalid = |reason: String| Err(ApiError::with_reason(ErrorKind::InstantInvalid, reason));
    if from > to {
        return invalid(format!("'from' is {from}, which is later than 'to', {to}"));
    }
    if to_ms - from_ms >= MAX_DAYS * DAY_MS {
        return invalid(format!("{from} to {to} is more than {MAX_DAYS} days; request one year at a time"));
    }
    Ok((from_ms, to_ms))
}

/// Only a plain day is accepted. A time or a zone would be ignored, and the sums would be those of another period.
fn day(parameter: &str, text: &str) -> ApiResult<Date> {
    let day = text.parse::<Date>().ok().filter(|day| day.year() >= 1970 && day.to_string() == text);
    day.ok_or_else(|| {
        let reason = format!("'{parameter}' must be a day in UTC, such as 2027-01-31");
        ApiError::with_reason(ErrorKind::InstantInvalid, reason)
    })
}

#[cfg(test)]
mod tests {
    use super::{DAY_MS, period};

    /// 2027-01-04, in the evening.
    const NOW_MS: u64 = 20_822 * DAY_MS + 80_000_000;

    fn days(from: Option<&str>, to: Option<&str>) -> Option<(u64, u64)> {
        period(from, to, NOW_MS).ok().map(|(from_ms, to_ms)| (from_ms / DAY_MS, to_ms / DAY_MS))
    }

    #[test]
    fn a_period_is_the_month_so_far_by_default_and_at_most_a_year() {
        assert_eq!(days(None, None), Some((20_819, 20_822)));
        assert_eq!(days(None, Some("2026-12-31")), Some((20_788, 20_818)));
        assert_eq!(days(Some("2026-01-04"), None), Some((20_457, 20_822)));
        assert_eq!(days(Some("2026-01-03"), None), None);
        assert_eq!(days(Some("2027-01-05"), None), None);
        assert!(days(None, Some("9999-12-31")).is_some());
    }

    #[test]
    fn only_plain_days_are_accepted() {
        for text in [
            "",
            "2027-01",
            "2027-02-30",
            "20270104",
            "2027-01-04T10:00",
            "2027-01-04[Asia/Tokyo]",
            "1969-12-31",
        ] {
            assert_eq!(days(None, Some(text)), None, "{text}");
        }
    }
}
