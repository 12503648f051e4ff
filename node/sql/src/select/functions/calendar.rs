//! SQLite's date functions, which here take named time zones and fail instead of returning NULL. A replaced function
//! cannot be called any more, so the originals run on a second connection.

use std::sync::{Arc, Mutex};

use jiff::Timestamp;
use rusqlite::functions::Context;
use rusqlite::types::Value;
use rusqlite::{Connection, params_from_iter};
use txfamilies::container::timestamp;

use super::{Computed, define, shown};
use crate::sqlite::excerpt;
use crate::time::{PreciseTime, SqlZone};

const FUNCTIONS: [&str; 7] = ["date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff"];

/// SQLite's modifiers that consist of one word.
const MODIFIERS: [&str; 9] =
    ["auto", "ceiling", "floor", "julianday", "localtime", "subsec", "subsecond", "unixepoch", "utc"];

struct Originals {
    db: Connection,
    /// The value of `'now'`, which must not change during a query.
    now: String,
}

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    let now = timestamp::format(Timestamp::now().as_millisecond());
    let originals = Arc::new(Mutex::new(Originals { db: Connection::open_in_memory()?, now }));
    FUNCTIONS.into_iter().try_for_each(|name| {
        let originals = Arc::clone(&originals);
        let count = if name == "timediff" { 2 } else { -1 };
        define(db, name, count..=count, move |call| {
            originals.lock().map_err(|error| error.to_string())?.answer(name, call)
        })
    })
}

impl Originals {
    fn answer(&self, name: &str, call: &Context<'_>) -> Computed<Value> {
        let time = usize::from(name == "strftime");
        let mut arguments: Vec<Value> = Vec::new();
        for index in 0..call.len() {
            let argument = match call.get(index)? {
                Value::Text(text) if index == time || name == "timediff" => self.time(text)?.into(),
                Value::Text(text) if index > time => self.modifier(text, &arguments[time..])?.into(),
                Value::Text(format) if !format.contains('%') => {
                    return Err(format!("{} is not a format such as '%Y-%m-%d'", excerpt(&format)).into());
                }
                other => other,
            };
            arguments.push(argument);
        }
        if arguments.len() == time {
            arguments.push(self.now.clone().into());
        }
        match self.call(name, &arguments)? {
            Value::Null => {
                let given: Vec<String> = (0..call.len()).map(|index| shown(call.get_raw(index))).collect();
                Err(format!("invalid time, modifier, time zone or format in ({})", given.join(", ")).into())
            }
            result => Ok(result),
        }
    }

    fn call(&self, name: &str, arguments: &[Value]) -> rusqlite::Result<Value> {
        let sql = format!("SELECT {name}({})", vec!["?"; arguments.len()].join(","));
        self.db.prepare_cached(&sql)?.query_row(params_from_iter(arguments), |row| row.get(0))
    }

    fn time(&self, text: String) -> Computed<String> {
        if text.eq_ignore_ascii_case("now") {
            return Ok(self.now.clone());
        }
        match PreciseTime::parse(&text, None) {
            // The modifier 'utc' must see that a time has no zone.
            Ok(time)
                if text.len() <= 19 && timestamp::format(time.ms).starts_with(&text.replace(' ', "T")) =>
            {
                Ok(text)
            }
            Ok(time) => Ok(timestamp::format(time.ms)),
            // SQLite would take February 30 for a day in March.
            Err(reason) if text.matches(['-', '/']).count() >= 2 => {
                Err(format!("{} {reason}", excerpt(&text)).into())
            }
            // It may be a time of day or a Julian day.
            Err(_) => Ok(text),
        }
    }

    /// Replaces the name of a zone with its offset at the time that the preceding arguments give.
    fn modifier(&self, text: String, preceding: &[Value]) -> Computed<String> {
        let is_name = text.starts_with(|first: char| first.is_ascii_alphabetic())
            && !text.contains(' ')
            && !MODIFIERS.iter().any(|known| known.eq_ignore_ascii_case(&text));
        if is_name
            && let Some(zone) = SqlZone::named(&text)
            && let Value::Integer(seconds) = self.call("unixepoch", preceding)?
        {
            return Ok(format!("{:+} seconds", zone.offset(seconds * 1000) / 1000));
        }
        Ok(text)
    }
}
