//! `AT TIME ZONE`, and the names of zones that mean the same here as in PostgreSQL.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::{interval, time, time_text};
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, define, string};
use crate::select::types::SqlType::{Interval, PlainTime, Text, Time};
use crate::sqlite::excerpt;
use crate::time::{DAY, SECOND, SqlZone};

pub(super) const SIGNATURES: &[Signature] = &[
    function("timezone", &[Text, Time], PlainTime, "_to_zone($1, $2)"),
    function("timezone", &[Text, PlainTime], Time, "_from_zone($1, $2)"),
    function("timezone", &[Interval, Time], PlainTime, "_to_offset($1, $2)"),
    function("timezone", &[Interval, PlainTime], Time, "_from_offset($1, $2)"),
];

/// PostgreSQL reads these names as abbreviations, which have one offset all year. The database of zones gives them
/// summer time, and so do most people.
const AMBIGUOUS: [&str; 4] = ["CET", "EET", "MET", "WET"];

/// These are abbreviations, too. In the database of zones they stand for places that once had other offsets.
const FIXED: [(&str, &str); 3] = [("EST", "-05:00"), ("MST", "-07:00"), ("HST", "-10:00")];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_to_zone", 2..=2, |call| time_text(postgres_zone(string(call, 0)?)?.local(time(call, 1)?)))?;
    define(db, "_from_zone", 2..=2, |call| {
        time_text(postgres_zone(string(call, 0)?)?.last_instant(time(call, 1)?))
    })?;
    define(db, "_to_offset", 2..=2, |call| time_text(time(call, 1)? + offset(call)?))?;
    define(db, "_from_offset", 2..=2, |call| time_text(time(call, 1)? - offset(call)?))
}

fn offset(call: &Context<'_>) -> Computed<i64> {
    let offset = interval(call, 0)?;
    if offset.months != 0 || offset.days != 0 || offset.micros.abs() > DAY || offset.micros % SECOND != 0 {
        return Err("the offset of a time zone is an interval such as INTERVAL '+09:00'".into());
    }
    Ok(offset.micros)
}

/// The zone or offset at the end of a time's text.
pub(super) fn written_zone(name: &str) -> Computed<Option<SqlZone>> {
    if AMBIGUOUS.iter().any(|known| known.eq_ignore_ascii_case(name)) {
        let name = excerpt(name);
        return Err(format!(
            "{name} can mean a zone with or without summer time; name a place, such as 'Europe/Berlin'"
        )
        .into());
    }
    match FIXED.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)) {
        Some((_, offset)) => Ok(SqlZone::named(offset)),
        None => Ok(SqlZone::named(name)),
    }
}

/// The zone that an argument of one of PostgreSQL's functions names.
pub(super) fn postgres_zone(name: &str) -> Computed<SqlZone> {
    let Some(zone) = written_zone(name)? else {
        return Err(format!("{} is not a time zone such as 'Europe/Berlin'", excerpt(name)).into());
    };
    if name.starts_with(['+', '-']) && zone.offset(0) != 0 {
        let name = excerpt(name);
        return Err(format!(
            "PostgreSQL reads the zone {name} with the opposite sign; name a place, such as 'Asia/Tokyo', or write \
             AT TIME ZONE INTERVAL {name}"
        )
        .into());
    }
    Ok(zone)
}
