//! Timestamps: milliseconds since 1970 in UTC, and their conversion to and from ISO 8601 text.

use std::ops::RangeInclusive;

/// The valid timestamps, in milliseconds: from year 1 to year 9999.
pub const RANGE: RangeInclusive<i64> = -62_135_596_800_000..=253_402_300_799_999;

const DAY_MS: i64 = 86_400_000;

/// Formats a timestamp as `2024-01-01T00:00:00.000Z`. Values outside [`RANGE`] are clamped to it.
pub fn format(ms: i64) -> String {
    let ms = ms.clamp(*RANGE.start(), *RANGE.end());
    let (year, month, day) = date_of(ms.div_euclid(DAY_MS));
    let time = ms.rem_euclid(DAY_MS);
    let hour = time / 3_600_000;
    let minute = time / 60_000 % 60;
    let second = time / 1000 % 60;
    let milli = time % 1000;
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{milli:03}Z")
}

/// Parses `YYYY-MM-DD[(T| )HH:MM[:SS[.fff]][Z|±HH[:MM]]]`. The time zone defaults to UTC. Digits after the milliseconds
/// must be zero.
pub fn parse(text: &str) -> Option<i64> {
    let rest = &mut text.as_bytes();
    let mut ms = date(rest)? * DAY_MS;
    if skip(rest, b"Tt ").is_some() {
        ms += time(rest)? - offset(rest)?;
    }
    (rest.is_empty() && RANGE.contains(&ms)).then_some(ms)
}

fn date(rest: &mut &[u8]) -> Option<i64> {
    let year = number(rest, 4, 1..=9999)?;
    skip(rest, b"-")?;
    let month = number(rest, 2, 1..=12)?;
    skip(rest, b"-")?;
    let first = first_day(year, month);
    Some(first + number(rest, 2, 1..=first_day(year, month + 1) - first)? - 1)
}

fn time(rest: &mut &[u8]) -> Option<i64> {
    let mut ms = number(rest, 2, 0..=23)? * 3_600_000;
    skip(rest, b":")?;
    ms += number(rest, 2, 0..=59)? * 60_000;
    if skip(rest, b":").is_some() {
        ms += number(rest, 2, 0..=59)? * 1000;
        if skip(rest, b".").is_some() {
            ms += number(rest, 1, 0..=9)? * 100;
            ms += number(rest, 1, 0..=9).unwrap_or(0) * 10;
            ms += number(rest, 1, 0..=9).unwrap_or(0);
            while skip(rest, b"0").is_some() {}
        }
    }
    Some(ms)
}

fn offset(rest: &mut &[u8]) -> Option<i64> {
    let sign = match skip(rest, b"+-Zz") {
        Some(b'+') => 1,
        Some(b'-') => -1,
        _ => return Some(0),
    };
    let mut minutes = number(rest, 2, 0..=23)? * 60;
    if !rest.is_empty() {
        skip(rest, b":");
        minutes += number(rest, 2, 0..=59)?;
    }
    Some(sign * minutes * 60_000)
}

fn skip(rest: &mut &[u8], any_of: &[u8]) -> Option<u8> {
    let (first, after) = rest.split_first().filter(|(first, _)| any_of.contains(first))?;
    *rest = after;
    Some(*first)
}

fn number(rest: &mut &[u8], digits: usize, range: RangeInclusive<i64>) -> Option<i64> {
    let (text, after) = rest.split_at_checked(digits)?;
    let add = |sum: i64, byte: &u8| byte.is_ascii_digit().then(|| sum * 10 + i64::from(byte - b'0'));
    let value = text.iter().try_fold(0, add).filter(|value| range.contains(value))?;
    *rest = after;
    Some(value)
}

/// The first day of a month, in days since 1970. Month 13 is January of the next year.
fn first_day(year: i64, month: i64) -> i64 {
    const DAYS_BEFORE: [i64; 13] = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365];
    let leap_days_until = |year: i64| year / 4 - year / 100 + year / 400;
    let leap_days = leap_days_until(if month > 2 { year } else { year - 1 }) - leap_days_until(1969);
    (year - 1970) * 365 + leap_days + DAYS_BEFORE[month as usize - 1]
}

fn date_of(days: i64) -> (i64, i64, i64) {
    // Overestimate the year, then the month, and correct each downwards. 400 years have 146,097 days.
    let mut year = 1971 + (days * 400).div_euclid(146_097);
    while first_day(year, 1) > days {
        year -= 1;
    }
    let mut month = (days - first_day(year, 1)) / 31 + 2;
    while first_day(year, month) > days {
        month -= 1;
    }
    (year, month, days - first_day(year, month) + 1)
}
