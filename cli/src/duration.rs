//! Parses and prints the durations of the command line, such as `90d` or `1h 30min`.

use std::time::Duration;

use jiff::Span;
use jiff::fmt::friendly::{SpanParser, SpanPrinter};

// An age has no date to count from, so these are averages. Containers store the result, and a repeated `create` must
// arrive at the same one.
pub(crate) const YEAR_SECONDS: u64 = 31_557_600;
pub(crate) const MONTH_SECONDS: u64 = 2_630_016;

#[derive(Debug, PartialEq, thiserror::Error)]
pub(crate) enum DurationError {
    #[error("expected a duration such as 30s, 15min, 12h, 90d, 6mo or 1y")]
    Invalid,
    #[error("the unit m is ambiguous; write min for minutes, or mo for months")]
    Ambiguous,
}

/// Parses a duration that may well be months long. So the unit `m` is refused, unless hours or seconds are beside it.
pub(crate) fn parse(text: &str) -> Result<Duration, DurationError> {
    let span = span(text)?;
    let has_bare_m = text.split(|character: char| !character.is_alphabetic()).any(|unit| unit == "m");
    if has_bare_m && span.get_hours() == 0 && span.get_seconds() == 0 {
        return Err(DurationError::Ambiguous);
    }
    length(span).ok_or(DurationError::Invalid)
}

/// Parses a duration for which nobody would choose months, so that `m` means minutes.
pub(crate) fn parse_short(text: &str) -> Result<Duration, DurationError> {
    length(span(text)?).ok_or(DurationError::Invalid)
}

pub(crate) fn format(duration: Duration) -> String {
    let print = |duration| SpanPrinter::new().unsigned_duration_to_string(&duration);
    // The library's largest unit for a duration is the hour.
    let days = duration.as_secs() / 86_400;
    let rest = duration - Duration::from_secs(days * 86_400);
    match (days, rest.is_zero()) {
        (0, _) => print(rest),
        (_, true) => format!("{days}d"),
        (_, false) => format!("{days}d {}", print(rest)),
    }
}

fn span(text: &str) -> Result<Span, DurationError> {
    // The library would take a time of day, such as 12:30:00, for a duration, and 8,760h for 8.76 hours.
    if text.contains([':', ',']) {
        return Err(DurationError::Invalid);
    }
    // `M` means months, as in ISO 8601 and systemd.
    SpanParser::new().parse_span(text.replace('M', "mo")).map_err(|_| DurationError::Invalid)
}

/// `None` if the span is negative.
fn length(span: Span) -> Option<Duration> {
    let years = u64::try_from(span.get_years()).ok()?;
    let months = u64::try_from(span.get_months()).ok()?;
    let weeks = u64::try_from(span.get_weeks()).ok()?;
    let days = u64::try_from(span.get_days()).ok()?;
    let time = Duration::try_from(span.years(0).months(0).weeks(0).days(0)).ok()?;
    let seconds = years * YEAR_SECONDS + months * MONTH_SECONDS + (weeks * 7 + days) * 86_400;
    Some(Duration::from_secs(seconds) + time)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{DurationError, format, parse, parse_short};

    #[test]
    fn minutes_and_months_cannot_be_confused() {
        for (text, ms) in [
            ("0s", 0),
            ("1500ms", 1_500),
            ("6min", 360_000),
            ("1h30m", 5_400_000),
            ("2w 1d", 1_296_000_000),
            ("6mo", 15_780_096_000),
            ("6M", 15_780_096_000),
            ("1year", 31_557_600_000),
        ] {
            assert_eq!(parse(text), Ok(Duration::from_millis(ms)), "{text}");
        }
        for text in ["6m", "6 m", "1y6m"] {
            assert_eq!(parse(text), Err(DurationError::Ambiguous), "{text}");
        }
        for text in ["", "17", "-1d", "1h ago", "12:30:00", "8,760h", "2030-01-31", "99999y"] {
            assert_eq!(parse(text), Err(DurationError::Invalid), "{text}");
        }
        assert_eq!(parse_short("6m"), Ok(Duration::from_secs(360)));
        assert_eq!(format(Duration::from_secs(7_195)), "1h 59m 55s");
        assert_eq!([71, 72].map(|hours| format(Duration::from_hours(hours))), ["2d 23h", "3d"]);
    }
}
