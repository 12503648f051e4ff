//! Arithmetic with dates, times, times of day and intervals.

use rusqlite::Connection;

use super::{
    INTERVAL_OVERFLOW, OUT_OF_RANGE, clock_text, date_text, interval, interval_text, real, time, time_text,
};
use crate::interval::SqlInterval;
use crate::select::functions::signature::{Signature, function, operator};
use crate::select::functions::{Computed, define, integer};
use crate::select::types::SqlType::{Clock, Date, Double, Integer, Interval, Long, PlainTime, Time};
use crate::time::{DAY, civil};

/// PostgreSQL first tries a quoted literal as a value of the other operand's type, so those rows come first.
pub(super) const SIGNATURES: &[Signature] = &[
    operator("+", &[Interval, Interval], Interval, "_interval_plus($1, $2)"),
    operator("+", &[Date, Long], Date, "_date_plus($1, $2, 1)"),
    operator("+", &[Long, Date], Date, "_date_plus($2, $1, 1)"),
    operator("+", &[Date, Interval], PlainTime, "_time_plus($1, $2)"),
    operator("+", &[PlainTime, Interval], PlainTime, "_time_plus($1, $2)"),
    operator("+", &[Time, Interval], Time, "_time_plus($1, $2)"),
    operator("+", &[Clock, Interval], Clock, "_clock_plus($1, $2)"),
    operator("+", &[Interval, Date], PlainTime, "_time_plus($2, $1)"),
    operator("+", &[Interval, PlainTime], PlainTime, "_time_plus($2, $1)"),
    operator("+", &[Interval, Time], Time, "_time_plus($2, $1)"),
    operator("+", &[Interval, Clock], Clock, "_clock_plus($2, $1)"),
    operator("+", &[Date, Clock], PlainTime, "_time_plus($1, $2)"),
    operator("+", &[Clock, Date], PlainTime, "_time_plus($2, $1)"),
    operator("+", &[PlainTime, Clock], PlainTime, "_time_plus($1, $2)"),
    operator("+", &[Time, Clock], Time, "_time_plus($1, $2)"),
    operator("-", &[Interval], Interval, "_interval_negated($1)"),
    operator("-", &[Interval, Interval], Interval, "_interval_plus($1, _interval_negated($2))"),
    operator("-", &[Date, Date], Integer, "_days_between($1, $2)"),
    operator("-", &[PlainTime, PlainTime], Interval, "_time_between($1, $2)"),
    operator("-", &[Time, Time], Interval, "_time_between($1, $2)"),
    operator("-", &[Clock, Clock], Interval, "_interval_plus($1, _interval_negated($2))"),
    operator("-", &[Date, Long], Date, "_date_plus($1, $2, -1)"),
    operator("-", &[Date, Interval], PlainTime, "_time_plus($1, _interval_negated($2))"),
    operator("-", &[PlainTime, Interval], PlainTime, "_time_plus($1, _interval_negated($2))"),
    operator("-", &[Time, Interval], Time, "_time_plus($1, _interval_negated($2))"),
    operator("-", &[Clock, Interval], Clock, "_clock_plus($1, _interval_negated($2))"),
    operator("*", &[Interval, Double], Interval, "_interval_times($1, $2)"),
    operator("*", &[Double, Interval], Interval, "_interval_times($2, $1)"),
    operator("/", &[Interval, Double], Interval, "_interval_divided($1, $2)"),
    function("age", &[Time], Interval, "age(substr(now(), 1, 10), $1)"),
    function("age", &[PlainTime], Interval, "age(substr(now(), 1, 10), $1)"),
    function("age", &[Date], Interval, "age(substr(now(), 1, 10), $1)"),
    function("age", &[Time, Time], Interval, "age($1, $2)"),
    function("age", &[PlainTime, PlainTime], Interval, "age($1, $2)"),
    function("age", &[Date, Date], Interval, "age($1, $2)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    // The third argument is the sign.
    define(db, "_date_plus", 3..=3, |call| {
        let days = integer(call, 1)?.saturating_mul(integer(call, 2)?);
        date_text(time(call, 0)?.saturating_add(days.saturating_mul(DAY)))
    })?;
    define(db, "_time_plus", 2..=2, |call| {
        time_text(interval(call, 1)?.after(time(call, 0)?).ok_or(OUT_OF_RANGE)?)
    })?;
    define(db, "_clock_plus", 2..=2, |call| {
        Ok(clock_text((interval(call, 0)?.micros + interval(call, 1)?.micros % DAY).rem_euclid(DAY)))
    })?;
    define(db, "_days_between", 2..=2, |call| Ok((time(call, 0)? - time(call, 1)?) / DAY))?;
    define(db, "_time_between", 2..=2, |call| {
        let micros = time(call, 0)? - time(call, 1)?;
        Ok(SqlInterval { months: 0, days: (micros / DAY).try_into()?, micros: micros % DAY }.to_string())
    })?;
    define(db, "_interval_plus", 2..=2, |call| {
        interval_text(interval(call, 0)?.checked_add(interval(call, 1)?))
    })?;
    define(db, "_interval_negated", 1..=1, |call| interval_text(interval(call, 0)?.checked_neg()))?;
    define(db, "_interval_times", 2..=2, |call| {
        let factor = real(call, 1)?;
        interval_text(interval(call, 0)?.scaled(|part| part * factor))
    })?;
    define(db, "_interval_divided", 2..=2, |call| divide(interval(call, 0)?, real(call, 1)?))?;
    define(db, "age", 2..=2, |call| interval_text(age(time(call, 0)?, time(call, 1)?)))?;
    define(db, "_micros", 1..=1, |call| time(call, 0))?;
    define(db, "_interval_micros", 1..=1, |call| fixed_length(interval(call, 0)?))
}

pub(super) fn divide(interval: SqlInterval, divisor: f64) -> Computed<String> {
    if divisor == 0.0 {
        return Err("division by zero".into());
    }
    interval_text(interval.scaled(|part| part / divisor))
}

/// In microseconds. A day has 24 hours.
pub(super) fn fixed_length(interval: SqlInterval) -> Computed<i64> {
    if interval.months != 0 {
        return Err("months and years differ in length; give the interval in days".into());
    }
    i64::try_from(interval.length()).map_err(|_| INTERVAL_OVERFLOW.into())
}

/// Subtracts field by field. A month that is borrowed has the length of the earlier time's month.
fn age(later: i64, earlier: i64) -> Option<SqlInterval> {
    if later < earlier {
        return age(earlier, later)?.checked_neg();
    }
    let (to, from) = (civil(later), civil(earlier));
    let mut age = SqlInterval {
        months: i32::from(to.year() - from.year()) * 12 + i32::from(to.month() - from.month()),
        days: i32::from(to.day() - from.day()),
        micros: later.rem_euclid(DAY) - earlier.rem_euclid(DAY),
    };
    if age.micros < 0 {
        age.micros += DAY;
        age.days -= 1;
    }
    if age.days < 0 {
        age.days += i32::from(from.days_in_month());
        age.months -= 1;
    }
    Some(age)
}
