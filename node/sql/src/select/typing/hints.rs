//! Refusals, each with the way to write what was meant.

use super::list;
use super::overloads::rows_named;
use super::term::{Clocks, Term};
use crate::select::SqlType::{self, Bool, Json, Text, Untyped};
use crate::select::error::{SelectError, invalid};
use crate::select::{Signature, SignatureKind};

pub(super) const LOCAL_TIME: &str = "a local time cannot be compared with an instant: give both sides the same zone, \
                                     or compare the time itself with TIMESTAMP(text, zone)";
pub(super) const QUOTIENT_AS_TEXT: &str =
    "a quotient has no fixed number of decimals to show as text; round it first, as in round(x, 2)";
pub(super) const SUBSTRING_BY_PATTERN: &str = "substring takes a text for a regular expression, and there are none; \
                                               for a position, write a number, or use substr";
pub(super) const NUMBER_BESIDE_JSON_TEXT: &str = "->> gives text, and as text '9' is greater than '10'. To compare \
    numbers, write CAST(doc ->> 'key' AS DECIMAL); to compare texts, write CAST(? AS STRING)";
pub(super) const ORDER_OF_JSON: &str =
    "a value from JSON can be ordered as a number or as a text; say which, as in CAST(x AS DECIMAL)";

/// Functions of other databases, and what to use instead.
const MISSING_FUNCTIONS: &[(&[&str], &str)] = &[
    (&["isnull", "nvl"], "use coalesce"),
    (&["typeof", "pg_typeof"], "the field `types` of a JSON response has the types of the columns"),
    (&["len"], "use length"),
    (&["average"], "use avg"),
    (&["stdev", "std"], "use stddev or stddev_pop"),
    (&["countif", "count_if", "sumif", "sumifs", "countifs"], "use FILTER, as in sum(x) FILTER (WHERE ...)"),
    (&["truncate", "rounddown"], "use trunc"),
    (&["rand"], "use random()"),
    (&["convert"], "use CAST(x AS type)"),
    (&["concatenate"], "use concat"),
    (&["str_to_date"], "use to_date(text, 'DD.MM.YYYY')"),
    (&["charindex", "locate"], "use strpos"),
    (&["mid", "overlay"], "use substr"),
    (&["lcase", "ucase"], "use lower or upper"),
    (&["quote", "quote_ident", "quote_literal"], "use format with %L or %I"),
    (&["md5", "sha1", "sha512"], "use sha256"),
    (&["string_to_array", "substring_index"], "use split_part"),
    (&["array_agg", "array_to_string", "listagg"], "use string_agg or json_agg"),
    (&["json_array", "row_to_json"], "use json_build_array or json_build_object"),
    (&["json_insert", "json_patch", "json_remove", "json_set", "jsonb_set"], "use json_build_object"),
    (&["json_query", "json_unquote", "json_value", "jsonb_path_query"], "use ->>, #>> or json_extract"),
    (&["json_object_keys", "jsonb_object_keys"], "use the column key of json_each_text"),
    (&["clock_timestamp", "curdate", "getdate", "sysdate", "today"], "use NOW() or CURRENT_DATE"),
    (
        &["day", "dayofweek", "hour", "minute", "month", "quarter", "week", "year"],
        "use EXTRACT(YEAR FROM time)",
    ),
    (&["date_format", "dayname", "monthname"], "use to_char(time, 'YYYY-MM-DD')"),
    (
        &["add_months", "date_add", "date_sub", "dateadd", "make_interval"],
        "use time + n * INTERVAL '1 month'",
    ),
    (
        &["date_diff", "datediff", "timestampdiff"],
        "subtract the dates, or use TIMESTAMP_DIFF(DAY, later, earlier)",
    ),
    (&["from_unixtime", "unix_timestamp"], "use to_timestamp(seconds) or EXTRACT(EPOCH FROM time)"),
    (&["convert_tz"], "use time AT TIME ZONE 'Europe/Berlin'"),
    (&["time_bucket"], "use date_bin(interval, time, origin)"),
];

pub(super) fn is_foreign_function(name: &str) -> bool {
    MISSING_FUNCTIONS.iter().any(|(names, _)| names.contains(&name))
}

pub(super) fn no_function(name: &str) -> SelectError {
    let hint = match MISSING_FUNCTIONS.iter().find(|(names, _)| names.contains(&name)) {
        Some((_, hint)) => hint,
        None if name.starts_with("regexp") => "use LIKE, GLOB, replace or split_part",
        None if !rows_named(name, |kind| matches!(kind, SignatureKind::Table { .. })).is_empty() => {
            "it gives rows, so it belongs in FROM"
        }
        None => "docs/reference/sql-functions.md lists the functions",
    };
    invalid(format!("no such function: {name}; {hint}"))
}

pub(super) fn no_table_function(name: &str) -> SelectError {
    invalid(format!("no such table function: {name}; use json_each, json_array_elements or generate_series"))
}

/// `rows` are those of the function or operator that the arguments do not fit.
pub(super) fn no_row(rows: &[&'static Signature], arguments: &[Term]) -> SelectError {
    let Some(first) = rows.first() else { return invalid("no such operator") };
    let has_local = arguments.iter().any(|argument| argument.clocks == Clocks::Local);
    if has_local && arguments.iter().any(|argument| argument.kind == SqlType::Time) {
        return invalid(LOCAL_TIME);
    }
    let kinds: Vec<SqlType> = arguments.iter().map(|argument| argument.kind).collect();
    let given = written(first, &kinds);
    let mut forms: Vec<String> = Vec::new();
    for form in rows.iter().map(|row| written(row, row.parameters)) {
        if !forms.contains(&form) {
            forms.push(form);
        }
    }
    let has = |test: fn(SqlType) -> bool| kinds.iter().copied().any(test);
    let hint = match first.name {
        "like" | "ilike" | "glob" | "substr" | "substring" | "left" if has(SqlType::is_time) => {
            "compare a time with a range, or make a text of it with to_char(time, 'YYYY-MM')".to_owned()
        }
        "to_char" | "format" if has(SqlType::is_number) => {
            "format a number with round(x, 2) or printf('%.2f', x)".to_owned()
        }
        "%" if has(|kind| kind == SqlType::Double) => {
            "cast the DOUBLE to DECIMAL; for a random whole number below 10, write floor(random() * 10)"
                .to_owned()
        }
        "date" if kinds.len() == 3 && kinds.iter().all(|kind| kind.is_number()) => {
            "use make_date(year, month, day)".to_owned()
        }
        "strftime" if matches!(kinds[..], [time, ..] if time.is_time()) => {
            "the format comes first, as in strftime('%Y-%m', ts)".to_owned()
        }
        "sha256" | "encode" if kinds.first() == Some(&Text) => {
            "convert_to(x, 'UTF8') gives the bytes of a text".to_owned()
        }
        "+" | "&" if has(|kind| kind == Text) && !has(SqlType::is_number) && !has(SqlType::is_time) => {
            "join texts with ||, or convert them to numbers with CAST(x AS DECIMAL)".to_owned()
        }
        name if !rows.iter().any(|row| row.takes(kinds.len())) => {
            format!("{name} cannot have {} arguments; use one of {}", kinds.len(), forms.join(", "))
        }
        _ if first.kind != SignatureKind::Operator => {
            format!("use CAST to give it one of these types: {}", forms.join(", "))
        }
        "+" | "-" if has(SqlType::is_time) => {
            "add an interval to a time, as in ts + INTERVAL '1 day' or ts + n * INTERVAL '1 day'".to_owned()
        }
        _ if has(|kind| kind == Bool) => "turn a condition into a number with CAST(x AS INTEGER)".to_owned(),
        _ => "use CAST to give the operands types that fit".to_owned(),
    };
    invalid(format!("there is no {given}; {hint}"))
}

fn written(row: &Signature, kinds: &[SqlType]) -> String {
    let name = row.name;
    match (row.kind, kinds) {
        (SignatureKind::Operator, [operand]) => format!("{name} {operand}"),
        (SignatureKind::Operator, [left, right, ..]) => {
            format!("{left} {} {right}", name.to_ascii_uppercase())
        }
        _ => format!("{name}({})", list(kinds.iter().map(SqlType::to_string))),
    }
}

pub(super) fn no_cast(source: SqlType, name: &str) -> SelectError {
    let hint = match name {
        "date" | "timestamp" | "timestamptz" if source.is_number() => {
            "TO_TIMESTAMP_MS converts milliseconds since 1970"
        }
        "time" if source == SqlType::Date => "a date has no time of day",
        _ if source.is_time() => "TO_EPOCH_MS gives the milliseconds since 1970",
        _ if source == Bool => "cast it to INTEGER first",
        _ if source == Json => "read a text from it with ->>",
        _ => "cast it to STRING first",
    };
    invalid(format!("cannot cast {source} to {}; {hint}", name.to_ascii_uppercase()))
}

/// The error for two types that have no common one. `place` is where they meet.
pub(super) fn mismatch(place: &str, first: SqlType, second: SqlType) -> SelectError {
    let has = |test: fn(SqlType) -> bool| test(first) || test(second);
    let has_text = has(|kind| matches!(kind, Text | Untyped));
    let hint = if has(|kind| kind == Json) {
        "read a text from JSON with ->>, and for a list write IN (SELECT value FROM json_each(?))"
    } else if has(SqlType::is_time) && has(SqlType::is_number) {
        "put a time in quotes, as in '2024-12-31', or convert milliseconds since 1970 with TO_TIMESTAMP_MS. To \
         subtract a parameter's days from a date, write ?::INTEGER"
    } else if has(SqlType::is_time) && has(|kind| kind == SqlType::Interval) {
        "beside a minus sign, a parameter or a quoted value needs its type, as in ?::TIMESTAMPTZ or ?::INTERVAL"
    } else if has_text && has(SqlType::is_time) {
        "convert the text, as in CAST(x AS TIMESTAMPTZ)"
    } else if has_text && has(SqlType::is_number) {
        "for numbers, convert the text with CAST(x AS DECIMAL), because as a text '9' is greater than '10'. For a \
         code, put a constant in quotes, as in '007', and send a parameter as a string"
    } else {
        "use CAST to give them the same type"
    };
    invalid(format!("{first} and {second} do not fit together in {place}; {hint}"))
}
