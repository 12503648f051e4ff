//! Intervals. SQLite holds one as the text that PostgreSQL prints, such as `1 year 2 mons -3 days +04:05:06.5`, with the
//! collation [`compare`]. A time of day has the same text as the interval since midnight.

use std::cmp::Ordering;
use std::fmt;

use crate::time::{DAY, HOUR, MINUTE, SECOND, add_months, digits};

/// Where months must be compared with days or split into them, PostgreSQL takes this length.
pub(crate) const DAYS_PER_MONTH: i32 = 30;

/// As in PostgreSQL, the three parts have their own signs. Operations return `None` on overflow.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SqlInterval {
    pub(crate) months: i32,
    pub(crate) days: i32,
    pub(crate) micros: i64,
}

impl SqlInterval {
    pub(crate) fn from_micros(micros: i64) -> Self {
        Self { months: 0, days: 0, micros }
    }

    /// Reads what [`fmt::Display`] writes.
    pub(crate) fn parse_stored(text: &str) -> Option<Self> {
        let mut interval = Self::default();
        let mut words = text.split(' ');
        while let Some(number) = words.next() {
            match words.next() {
                Some("year" | "years") => interval.months = number.parse::<i32>().ok()?.checked_mul(12)?,
                Some("mon" | "mons") => {
                    interval.months = interval.months.checked_add(number.parse().ok()?)?;
                }
                Some("day" | "days") => interval.days = number.parse().ok()?,
                Some(_) => return None,
                None => interval.micros = parse_signed_clock(number)?,
            }
        }
        Some(interval)
    }

    /// The length by which intervals are compared, in microseconds.
    pub(crate) fn length(self) -> i128 {
        let days = i128::from(self.months) * i128::from(DAYS_PER_MONTH) + i128::from(self.days);
        days * i128::from(DAY) + i128::from(self.micros)
    }

    pub(crate) fn checked_add(self, other: Self) -> Option<Self> {
        Some(Self {
            months: self.months.checked_add(other.months)?,
            days: self.days.checked_add(other.days)?,
            micros: self.micros.checked_add(other.micros)?,
        })
    }

    pub(crate) fn checked_neg(self) -> Option<Self> {
        Some(Self {
            months: self.months.checked_neg()?,
            days: self.days.checked_neg()?,
            micros: self.micros.checked_neg()?,
        })
    }

    /// Multiplies or divides each part. Fractions of months become days, and fractions of days a time. The steps are
    /// PostgreSQL's, since others would round differently.
    pub(crate) fn scaled(self, scale: impl Fn(f64) -> f64) -> Option<Self> {
        const DAY_SECONDS: f64 = 86_400.0;
        let six_decimals = |number: f64| (number * 1e6).round_ties_even() / 1e6;
        let (months, days) = (scale(self.months.into()), scale(self.days.into()));
        let month_days = six_decimals(months.fract() * f64::from(DAYS_PER_MONTH));
        let seconds = six_decimals((days.fract() + month_days - month_days.trunc()) * DAY_SECONDS);
        let carried_days = (seconds / DAY_SECONDS).trunc();
        let micros = scale(self.micros as f64) + (seconds - carried_days * DAY_SECONDS) * 1e6;
        Some(Self {
            months: whole_part(months)?.try_into().ok()?,
            days: whole_part(days.trunc() + month_days.trunc() + carried_days)?.try_into().ok()?,
            micros: whole_part(micros.round_ties_even())?,
        })
    }

    /// The time that is later by this interval, in a zone whose clocks never change.
    pub(crate) fn after(self, time: i64) -> Option<i64> {
        let days = i64::from(self.days).checked_mul(DAY)?;
        add_months(time, self.months.into())?.checked_add(days)?.checked_add(self.micros)
    }
}

pub(crate) fn whole_part(number: f64) -> Option<i64> {
    if number.abs() < i64::MAX as f64 { Some(number as i64) } else { None }
}

/// Reads `hours:MM[:SS[.fraction]]`, with any number of hours. It rounds to microseconds as PostgreSQL does.
pub(crate) fn parse_clock(text: &str) -> Option<i64> {
    let (hours, rest) = text.split_once(':')?;
    let (minutes, rest) = rest.split_once(':').unwrap_or((rest, "0"));
    let (seconds, fraction) = rest.split_at(rest.find('.').unwrap_or(rest.len()));
    let (minutes @ ..60, seconds @ ..60) = (digits(minutes)?, digits(seconds)?) else { return None };
    let mut micros = minutes * MINUTE + seconds * SECOND;
    if let Some(decimals) = fraction.strip_prefix('.') {
        if !decimals.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }
        micros += (fraction.parse::<f64>().ok()? * 1e6).round_ties_even() as i64;
    }
    digits(hours)?.checked_mul(HOUR)?.checked_add(micros)
}

pub(crate) fn parse_signed_clock(text: &str) -> Option<i64> {
    match text.strip_prefix('-') {
        Some(clock) => Some(-parse_clock(clock)?),
        None => parse_clock(text.strip_prefix('+').unwrap_or(text)),
    }
}

impl fmt::Display for SqlInterval {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = "";
        // A part that follows a negative one always has a sign.
        let mut plus = "";
        for (count, unit) in [(self.months / 12, "year"), (self.months % 12, "mon"), (self.days, "day")] {
            if count != 0 {
                let sign = if count > 0 { plus } else { "" };
                let plural = if count == 1 { "" } else { "s" };
                write!(f, "{separator}{sign}{count} {unit}{plural}")?;
                separator = " ";
                plus = if count < 0 { "+" } else { "" };
            }
        }
        if self.micros == 0 && !separator.is_empty() {
            return Ok(());
        }
        let sign = if self.micros < 0 { "-" } else { plus };
        let hours = (self.micros / HOUR).abs();
        let rest = (self.micros % HOUR).abs();
        write!(f, "{separator}{sign}{hours:02}:{:02}:{:02}", rest / MINUTE, rest % MINUTE / SECOND)?;
        match rest % SECOND {
            0 => Ok(()),
            fraction => f.write_str(format!(".{fraction:06}").trim_end_matches('0')),
        }
    }
}

/// Orders intervals by their length, so that `1 day` equals `24:00:00`.
pub(crate) fn compare(left: &str, right: &str) -> Ordering {
    let length = |text: &str| SqlInterval::parse_stored(text).map(SqlInterval::length);
    length(left).cmp(&length(right))
}
