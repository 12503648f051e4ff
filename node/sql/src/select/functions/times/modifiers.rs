//! The arguments of SQLite's date functions: a time, and modifiers that change it. Unlike SQLite, this takes named zones,
//! keeps a day within its month, does not know the machine's zone, and fails instead of giving NULL.

use rusqlite::functions::Context;
use rusqlite::types::ValueRef;

use super::input::{parse_instant, refusal, time_of_day};
use super::truncation::truncate;
use super::unit::{TimeUnit, YEAR};
use super::{OUT_OF_RANGE, YEAR_2000, in_range, real};
use crate::interval::{parse_clock, parse_signed_clock, whole_part};
use crate::select::functions::{Computed, shown, string};
use crate::time::{DAY, HOUR, MILLISECOND, MINUTE, RANGE, SECOND, SqlZone, add_months, civil, digits};

/// The start of 1970, counted from the Julian day 0.
pub(super) const JULIAN_EPOCH: i64 = 2_440_587 * DAY + 12 * HOUR;

/// SQLite takes a number below this for a Julian day, if it has to guess.
const JULIAN_DAYS: f64 = 5_373_484.5;

/// Each unit's name, and the length by which a fraction of it is multiplied.
const UNITS: [(&str, i64); 6] = [
    ("second", SECOND),
    ("minute", MINUTE),
    ("hour", HOUR),
    ("day", DAY),
    ("month", 30 * DAY),
    ("year", 365 * DAY),
];

const INVALID: &str = "is not a time zone, or a modifier such as '+7 days' or 'start of month'";

pub(super) struct ModifiedTime {
    /// In whole milliseconds, as in SQLite.
    pub(super) time: i64,
    /// Whether the result is to have decimals.
    pub(super) has_subseconds: bool,
    /// The results of `floor` and `ceiling`, right after a modifier has led to a day that its month lacks.
    roundings: Option<(i64, i64)>,
}

impl ModifiedTime {
    /// Reads the arguments from `first` on. Without any, the time is `now`.
    pub(super) fn read(call: &Context<'_>, first: usize, now: i64) -> Computed<Self> {
        if call.len() == first {
            return Ok(Self { time: now, has_subseconds: false, roundings: None });
        }
        let unit = if call.len() > first + 1 { string(call, first + 1)? } else { "" };
        let (time, modifiers) = match numbered_time(call, first, unit)? {
            Some(time) => (time, first + 2),
            None => (written_time(call, first, now)?, first + 1),
        };
        let mut modified = Self { time, has_subseconds: false, roundings: None };
        for index in modifiers..call.len() {
            modified.time = in_range(modified.apply(string(call, index)?)?)?;
        }
        Ok(modified)
    }

    /// The time after a modifier.
    fn apply(&mut self, modifier: &str) -> Computed<i64> {
        let is = |word: &str| modifier.eq_ignore_ascii_case(word);
        let (floor, ceiling) = self.roundings.take().unwrap_or((self.time, self.time));
        if modifier.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '+' | '-')) {
            let Some(time) = self.shifted(modifier) else { return refusal(modifier, INVALID) };
            return Ok(time);
        }
        if let Some(zone) = SqlZone::named(modifier) {
            return Ok(zone.local(self.time));
        }
        if is("floor") || is("ceiling") {
            return Ok(if is("floor") { floor } else { ceiling });
        }
        if is("subsec") || is("subsecond") {
            self.has_subseconds = true;
            return Ok(self.time);
        }
        if is("localtime") {
            return refusal(
                modifier,
                "would depend on the node's machine; name a zone, such as 'Europe/Berlin'",
            );
        }
        let starts = [
            ("start of day", TimeUnit::Fixed(DAY)),
            ("start of month", TimeUnit::Months(1)),
            ("start of year", YEAR),
        ];
        if let Some((_, unit)) = starts.into_iter().find(|(name, _)| is(name)) {
            return truncate(self.time, unit);
        }
        if let Some((word, number)) = modifier.split_once(' ')
            && word.eq_ignore_ascii_case("weekday")
            && let Some(weekday @ ..7) = digits(number)
        {
            let today = i64::from(civil(self.time).weekday().to_sunday_zero_offset());
            return Ok(self.time + (weekday - today).rem_euclid(7) * DAY);
        }
        refusal(modifier, INVALID)
    }

    /// Applies a modifier such as `+7 days`, `-01:30` or `+0001-02-03 04:05`.
    fn shifted(&mut self, modifier: &str) -> Option<i64> {
        if let Some(micros) = parse_signed_clock(modifier) {
            return self.time.checked_add(micros - micros % MILLISECOND);
        }
        let (number, rest) = modifier.split_once(' ').unwrap_or((modifier, ""));
        let Ok(count) = number.parse::<f64>() else { return self.shifted_by_difference(number, rest) };
        let name = rest.trim_start();
        let name = name.strip_suffix(['s', 'S']).unwrap_or(name);
        let (name, length) = UNITS.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name))?;
        let (months, count) = match name {
            "year" => (whole_part(count)?.checked_mul(12)?, count.fract()),
            "month" => (whole_part(count)?, count.fract()),
            _ => (0, count),
        };
        let (floor, _) = self.round_months(months, rounded_micros(count, length)?)?;
        Some(floor)
    }

    /// This is the form of `timediff`'s result, which counts on days running over into the next month.
    fn shifted_by_difference(&mut self, date: &str, clock: &str) -> Option<i64> {
        let sign = if date.starts_with('-') { -1 } else { 1 };
        let mut parts = date.strip_prefix(['+', '-'])?.splitn(3, '-').map(digits);
        let (years @ ..10_000, months @ ..12, days @ ..31) = (parts.next()??, parts.next()??, parts.next()??)
        else {
            return None;
        };
        let micros @ ..=DAY = (if clock.is_empty() { 0 } else { parse_clock(clock)? }) else { return None };
        let rest = days * DAY + micros - micros % MILLISECOND;
        let (_, ceiling) = self.round_months(sign * (years * 12 + months), sign * rest)?;
        Some(ceiling)
    }

    /// Adds months and then `rest`. Returns the results of `floor` and `ceiling`, and keeps them for the next modifier.
    fn round_months(&mut self, months: i64, rest: i64) -> Option<(i64, i64)> {
        let later = add_months(self.time, months)?;
        let missing_days = i64::from(civil(self.time).day() - civil(later).day());
        let floor = later.checked_add(rest)?;
        self.roundings = Some((floor, floor.checked_add(missing_days * DAY)?));
        self.roundings
    }
}

/// So many times the length, rounded to milliseconds.
fn rounded_micros(count: f64, length: i64) -> Option<i64> {
    whole_part((count * (length / MILLISECOND) as f64).round())?.checked_mul(MILLISECOND)
}

/// The time that a number stands for, if the first modifier says how it counts.
fn numbered_time(call: &Context<'_>, index: usize, unit: &str) -> Computed<Option<i64>> {
    let is = |word: &str| unit.eq_ignore_ascii_case(word);
    if !is("unixepoch") && !is("julianday") && !is("auto") {
        return Ok(None);
    }
    let number = if matches!(call.get_raw(index), ValueRef::Text(_)) {
        let text = string(call, index)?;
        match text.trim().parse::<f64>() {
            Ok(number) => number,
            Err(_) if is("auto") => {
                return Ok(Some(whole_milliseconds(parse_instant(text, None)?)));
            }
            Err(_) => return refusal(text, &format!("is not a number, which '{unit}' needs")),
        }
    } else {
        real(call, index)?
    };
    let is_julian = is("julianday") || (is("auto") && (0.0..JULIAN_DAYS).contains(&number));
    let (length, start) = if is_julian { (DAY, -JULIAN_EPOCH) } else { (SECOND, 0) };
    match rounded_micros(number, length).map(|micros| micros.saturating_add(start)) {
        Some(time) if RANGE.contains(&time) => Ok(Some(time)),
        _ => Err(OUT_OF_RANGE.into()),
    }
}

pub(super) fn written_time(call: &Context<'_>, index: usize, now: i64) -> Computed<i64> {
    let value = call.get_raw(index);
    let Ok(text) = value.as_str() else {
        return Err(
            format!("{} is a time only with the modifier 'unixepoch' or 'julianday'", shown(value)).into()
        );
    };
    if text.eq_ignore_ascii_case("now") {
        return Ok(now);
    }
    // SQLite puts a time of day on the first day of 2000.
    if text.bytes().take(3).any(|byte| byte == b':')
        && let Some(clock) = time_of_day(text)
    {
        return Ok(whole_milliseconds(YEAR_2000 + clock));
    }
    Ok(whole_milliseconds(parse_instant(text, None)?))
}

fn whole_milliseconds(time: i64) -> i64 {
    time - time.rem_euclid(MILLISECOND)
}
