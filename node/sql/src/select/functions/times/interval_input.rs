//! Reads intervals from text, as PostgreSQL does: `1 year 2.5 days ago`, `3 04:05:06` or ISO 8601's `P1DT2H`.

use super::input::{is_digit, refusal};
use super::split_while;
use super::unit::{QUARTER, TimeUnit, WEEK, YEAR};
use crate::interval::{DAYS_PER_MONTH, SqlInterval, parse_signed_clock, whole_part};
use crate::select::functions::Computed;
use crate::time::{DAY, HOUR, MINUTE, SECOND, digits};

const ISO_DATE_UNITS: [(char, TimeUnit); 4] =
    [('Y', YEAR), ('M', TimeUnit::Months(1)), ('W', TimeUnit::Fixed(WEEK)), ('D', TimeUnit::Fixed(DAY))];
const ISO_TIME_UNITS: [(char, TimeUnit); 3] =
    [('H', TimeUnit::Fixed(HOUR)), ('M', TimeUnit::Fixed(MINUTE)), ('S', TimeUnit::Fixed(SECOND))];

pub(super) fn parse_interval(text: &str) -> Computed<SqlInterval> {
    let interval = match text.strip_prefix('P') {
        Some(parts) => parse_iso(parts),
        None => parse_words(text),
    };
    match interval {
        Some(interval) => Ok(interval),
        None => refusal(text, "is not an interval such as '2 days 3 hours' or 'P2DT3H', or is too long"),
    }
}

fn parse_words(text: &str) -> Option<SqlInterval> {
    let text = text.trim();
    let text = text.strip_prefix('@').unwrap_or(text);
    if let Some((before, last)) = text.rsplit_once(' ')
        && last.eq_ignore_ascii_case("ago")
    {
        // PostgreSQL has no unit for a bare number here.
        return parse_parts(before, None)?.checked_neg();
    }
    parse_parts(text, Some(TimeUnit::Fixed(SECOND)))
}

/// `last_unit` is the unit of a number at the end that has none.
fn parse_parts(text: &str, last_unit: Option<TimeUnit>) -> Option<SqlInterval> {
    let mut interval = SqlInterval::default();
    let mut units: Vec<TimeUnit> = Vec::new();
    let mut rest = text.trim();
    loop {
        // A time comes last, and stands for all units below a day.
        if let Some(micros) = parse_signed_clock(rest) {
            if !units.iter().all(|unit| unit.follows_clocks()) {
                return None;
            }
            return interval.checked_add(SqlInterval::from_micros(micros));
        }
        let (number, after) = split_number(rest)?;
        let (name, after_name) = split_while(after.trim_start(), |character| character.is_ascii_alphabetic());
        rest = after_name.trim_start_matches([' ', ',']);
        let unit = match name {
            "" if rest.is_empty() => last_unit?,
            "" if after.starts_with(' ') && parse_signed_clock(rest).is_some() => TimeUnit::Fixed(DAY),
            _ => TimeUnit::named(name)?,
        };
        if unit == QUARTER || units.contains(&unit) {
            return None;
        }
        units.push(unit);
        let (whole, fraction) = parse_amount(number)?;
        interval = interval.checked_add(amount_of(unit, whole, fraction)?)?;
        if rest.is_empty() {
            return Some(interval);
        }
    }
}

/// Reads what follows the `P`.
fn parse_iso(text: &str) -> Option<SqlInterval> {
    if text.is_empty() {
        return None;
    }
    let (date, time) = text.split_once('T').unwrap_or((text, ""));
    let mut interval = SqlInterval::default();
    for (mut rest, units) in [(date, ISO_DATE_UNITS.as_slice()), (time, ISO_TIME_UNITS.as_slice())] {
        for &(letter, unit) in units {
            if let Some((number, after)) = split_number(rest)
                && let Some(after_letter) = after.strip_prefix(letter)
            {
                let number: f64 = number.parse().ok()?;
                interval = interval.checked_add(amount_of(unit, whole_part(number)?, number.fract())?)?;
                rest = after_letter;
            }
        }
        if !rest.is_empty() {
            return None;
        }
    }
    Some(interval)
}

/// Splits off the number, with its sign, that the text begins with.
fn split_number(text: &str) -> Option<(&str, &str)> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (number, rest) = split_while(unsigned, |character| is_digit(character) || character == '.');
    if number.is_empty() { None } else { Some(text.split_at(text.len() - rest.len())) }
}

/// The whole part and the fraction of a number. Both have its sign.
fn parse_amount(number: &str) -> Option<(i64, f64)> {
    let unsigned = number.trim_start_matches(['+', '-']);
    let (whole, fraction) = split_while(unsigned, is_digit);
    let whole = if whole.is_empty() { 0 } else { digits(whole)? };
    let fraction: f64 = if fraction.is_empty() { 0.0 } else { fraction.parse().ok()? };
    Some(if number.starts_with('-') { (-whole, -fraction) } else { (whole, fraction) })
}

/// A fraction of a year is rounded to months. Other fractions go on to the smaller parts of the interval.
fn amount_of(unit: TimeUnit, whole: i64, fraction: f64) -> Option<SqlInterval> {
    let (months, days, fraction_of_days) = match unit {
        TimeUnit::Months(1) => (whole, 0, fraction * f64::from(DAYS_PER_MONTH)),
        TimeUnit::Months(months) => {
            let rounded = (fraction * f64::from(months / 12) * 12.0).round_ties_even() as i64;
            (whole.checked_mul(months.into())?.checked_add(rounded)?, 0, 0.0)
        }
        TimeUnit::Fixed(length @ DAY..) => {
            (0, whole.checked_mul(length / DAY)?, fraction * (length / DAY) as f64)
        }
        TimeUnit::Fixed(length) => {
            let micros = whole.checked_mul(length)?.checked_add(fraction_micros(fraction, length))?;
            return Some(SqlInterval::from_micros(micros));
        }
    };
    Some(SqlInterval {
        months: months.try_into().ok()?,
        days: days.checked_add(fraction_of_days as i64)?.try_into().ok()?,
        micros: fraction_micros(fraction_of_days.fract(), DAY),
    })
}

/// PostgreSQL rounds half a microsecond towards zero here.
fn fraction_micros(fraction: f64, length: i64) -> i64 {
    let micros = fraction * length as f64;
    if micros.fract().abs() > 0.5 { micros.round() as i64 } else { micros as i64 }
}
