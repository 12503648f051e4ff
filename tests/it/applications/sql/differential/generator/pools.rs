//! Meaningful values for the parameters that do not take just any value of their type.
//!
//! A value needs no parentheses, and `@.` stands for a table's alias. Each pool has a value without one.

use query::SqlType::{
    self, Blob, Clock, Date, Double, Interval, Json, Long, PlainTime, Quotient, Text, Time,
};
use query::{Signature, SignatureKind};

use super::properties::is_named;
use super::values::Pool;

pub(super) const SMALL_INTEGERS: Pool = &["0", "1", "1", "2", "3", "5", "12", "-1", "-2", "@.place"];
const ZONES: Pool = &["'UTC'", "'Europe/Berlin'", "'America/New_York'", "'Asia/Kolkata'"];
const TIMES: Pool = &["'2024-01-31'", "'2024-02-29 23:30'", "'2024-03-01T01:00:00.250+01:00'"];
const OBJECTS: Pool = &[
    r#"'{"n": 10, "bb": [1, {"c": null}], "a": "é\n", "ok": true}'::json"#,
    r#"'{"p":1.10,"none":null}'::json"#,
    "'{}'::json",
];
const ARRAYS: Pool =
    &["'[]'::json", r#"'[1, 2.50, "é", null, {"b": 1,"a":2}, [0]]'::json"#, "(@.doc::json -> 'tags')"];

/// Whole lists, for functions whose arguments must fit each other.
pub(super) fn argument_lists(signature: &Signature) -> Option<Pool> {
    Some(match (signature.name, signature.parameters) {
        ("format", _) => &[
            "'%s of %s', @.qty, @.name",
            "'%I = %L', coalesce(@.name, 'x'), @.price",
            "'%2$s|%1$5s|%1$-5s|%%', @.name, @.ts",
            "'%s %L', true, NULL",
        ],
        ("printf", _) => {
            &["'%d pieces', @.qty", "'%05d', @.place", "'%.2f', @.price", "'<%s>', @.name", "'%d pieces', 7"]
        }
        ("to_date" | "to_timestamp", [Text, Text]) => &[
            "'2024-02-29', 'YYYY-MM-DD'",
            "'05 Mar 2024 14:05', 'DD Mon YYYY HH24:MI'",
            "'31.04.2024', 'DD.MM.YYYY'",
            "to_char(@.ts, 'YYYYMMDD HH24:MI:SS'), 'YYYYMMDD HH24:MI:SS'",
        ],
        ("decode", _) => &["'00fF', 'hex'", "'R3LDtsOfZQ==', 'base64'", "encode(@.data, 'base64'), 'base64'"],
        ("json_build_object" | "jsonb_build_object", _) => &[
            "'name', @.name, 'at', @.ts, 'a', @.price",
            "@.id, @.doc::json, 'rate', @.rate",
            "'b', true, 'a', NULL, 'b', 1.50",
        ],
        ("json_object", _) => &["'a', @.name", "'é', @.price", "'ok', true"],
        _ => return None,
    })
}

pub(super) fn pool(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    let pools = [of_numbers, of_text, of_times, of_time_extensions, of_json];
    pools.into_iter().find_map(|pool| pool(signature, index, parameter))
}

fn of_numbers(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    let is = |names| is_named(signature, names);
    Some(match (index, parameter) {
        (1, _) if is("percentile_cont percentile_disc") => &["0", "0.25", "0.5", "0.875", "1"],
        // Sums of these do not depend on the order.
        (_, Double) if signature.kind == SignatureKind::Aggregate => {
            &["@.weight", "@.weight", "(@.weight * 2)", "@.place::float8", "2.5::float8"]
        }
        (1, _) if is("nth_value") => &["1", "2", "5"],
        (0, _) if is("ntile") => &["1", "2", "5", "50"],
        (1, _) if is("round trunc") => &["0", "1", "2", "2", "3", "6", "-1", "-2", "@.place"],
        (1, _) if is("<< >>") => &["0", "1", "3", "@.place"],
        (1, _) if is("decimal") => &["6", "14", "24"],
        (2, _) if is("decimal") => &["0", "1", "2", "5"],
        (_, Double) if is("asin acos atanh asind acosd") => {
            &["0.5::float8", "(-0.3)::float8", "0::float8", "(@.weight / 8)"]
        }
        (0, Double) if is("exp sinh cosh") => &["@.weight", "0.1::float8", "(-20)::float8"],
        (0, Long) if is("exp") => SMALL_INTEGERS,
        (_, Double) if is("mod") => &["@.weight", "1.5::float8", "(-7)::float8"],
        (1, Long) if is("width_bucket") => &["0", "-5"],
        (2, Long) if is("width_bucket") => &["10", "100", "-10"],
        (1, Quotient) if is("width_bucket") => &["0.0", "-2.5"],
        (2, Quotient) if is("width_bucket") => &["10.5", "100", "-10"],
        (3, _) if is("width_bucket") => &["1", "4", "10"],
        (0, _) if is("exp") => &["(1.0 / 4)", "(@.place / 8.0)"],
        (1, Double) if is("power pow ^") => &["2::float8", "0.5::float8", "(-1)::float8", "@.place::float8"],
        (1, Quotient) if is("power pow ^") => &["2.0", "3.0", "0.5", "1.25", "-1.0", "(1.0 / 2)"],
        (1, _) if is("power pow ^") => &["0", "2", "3", "-1"],
        _ => return None,
    })
}

fn of_text(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    let is = |names| is_named(signature, names);
    Some(match (index, parameter) {
        (1, _) if is("like ilike") => &[
            "'%'", "'b%'", "'B%'", "'%o%'", "'_olt'", "'%ß_'", "'éc%'", "'__'", r"'%\%'", r"'a\_b'",
            "'a#_%'", "'%[a]*'", "'0%7'", "''", "@.name",
        ],
        (2, _) if is("like ilike") => &["'#'", "''", r"'\'"],
        (1, _) if is("glob") => &["'*'", "'B*'", "'?olt'", "'[0-9]*'", "'*[^a-z]'", "'??'"],
        (1, Text) if is("strpos instr starts_with split_part replace translate trim btrim ltrim rtrim") => {
            &["''", "'o'", "','", "'B'", "'a '", "'öß'", "'0'", "'東'", "@.name"]
        }
        (2, Long) if is("split_part") => &["1", "2", "3", "9", "-1"],
        (2, Long) if is("substr substring") => &["0", "1", "2", "2", "3", "40", "-1", "@.place"],
        (1, _) if is("text") => &["1", "3", "10"],
        (_, _) if is("chr char") => &["65", "10", "223", "26481", "128512"],
        (1, _) if is("encode") => &["'hex'", "'base64'", "'escape'"],
        (0, Blob) if is("convert_from") => &["convert_to(@.name, 'UTF8')", "decode('c3a9', 'hex')"],
        (1, _) if is("convert_from convert_to") => &["'UTF8'"],
        (0, _) if is("unhex") => &["''", "'00fF'", "encode(@.data, 'hex')"],
        _ => return None,
    })
}

fn of_times(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    let is = |names| is_named(signature, names);
    let first = signature.parameters[0];
    Some(match (index, parameter) {
        (0, _) if is("extract date_part") => fields(signature.parameters[1]),
        (0, _) if is("date_trunc") && signature.result == Interval => {
            &["'year'", "'day'", "'hour'", "'second'"]
        }
        (0, _) if is("date_trunc") => &[
            "'decade'",
            "'year'",
            "'quarter'",
            "'MONTH'",
            "'week'",
            "'day'",
            "'hour'",
            "'minute'",
            "'second'",
        ],
        (0, Text) if is("timezone") => ZONES,
        (0, _) if is("timezone") => &["INTERVAL '2 hours'", "INTERVAL '-05:30'"],
        (2 | 6, Text) if is("date_trunc make_timestamptz") => ZONES,
        (0, _) if is("date_bin") => &["INTERVAL '15 minutes'", "INTERVAL '7 days'", "INTERVAL '1.5 seconds'"],
        (1, Long) if is("timestamp timestamptz time") => &["0", "1", "3"],
        (1, _) if is("to_char") && matches!(first, Interval | Clock) => &["'HH24:MI:SS'", "'HH24:MI:SS.MS'"],
        (1, _) if is("to_char") && matches!(first, Date | PlainTime | Time) => &[
            "'YYYY-MM-DD HH24:MI:SS.US'",
            "'DD.MM.YY'",
            "'IYYY-\"W\"IW-ID'",
            "'FMDay, FMDD FMMonth YYYY'",
            "'Dy MON DDD Q'",
            "'HH12:MI AM'",
        ],
        (1, _) if is("to_char") => &["'FM999G999D00'", "'99990.99'", "'0000'"],
        (0, _) if is("to_timestamp") => &["0::float8", "1709251200.25::float8", "@.rate"],
        (0, _) if is("make_date make_timestamp make_timestamptz") => &["1999", "2023", "2024"],
        (1, _) if is("make_date make_timestamp make_timestamptz") => &["2", "3", "10", "(@.place + 1)"],
        (2, _) if is("make_date make_timestamp make_timestamptz") => &["1", "10", "27", "29"],
        (_, Long) if is("make_time make_timestamp make_timestamptz") => &["0", "2", "23", "@.place"],
        (_, Double) if is("make_time make_timestamp make_timestamptz") => &["0", "7.5", "59.999999"],
        _ if is("generate_series") => bounds_of_series(index, parameter),
        _ => return None,
    })
}

fn fields(of: SqlType) -> Pool {
    match of {
        Date => {
            &["'year'", "'quarter'", "'month'", "'week'", "'day'", "'dow'", "'isodow'", "'doy'", "'epoch'"]
        }
        Clock => &["'hour'", "'minute'", "'second'", "'milliseconds'", "'epoch'"],
        Interval => &["'year'", "'month'", "'day'", "'hour'", "'minute'", "'second'", "'epoch'"],
        _ => &[
            "'century'",
            "'year'",
            "'isoyear'",
            "'quarter'",
            "'month'",
            "'week'",
            "'day'",
            "'dow'",
            "'isodow'",
            "'doy'",
            "'hour'",
            "'minute'",
            "'second'",
            "'microseconds'",
            "'epoch'",
        ],
    }
}

fn bounds_of_series(index: usize, parameter: SqlType) -> Pool {
    match (index, parameter) {
        (0, Date) => &["DATE '2024-01-31'"],
        (0, PlainTime) => &["TIMESTAMP '2024-01-31 12:00'"],
        (0, Time) => &["TIMESTAMPTZ '2024-01-31 12:00+01'"],
        (_, Date) => &["DATE '2024-04-30'"],
        (_, PlainTime) => &["TIMESTAMP '2024-04-29 12:00'"],
        (_, Time) => &["TIMESTAMPTZ '2024-05-01'"],
        (_, Interval) => &["INTERVAL '1 month'", "INTERVAL '300 hours'", "INTERVAL '-1 day'"],
        (2, _) => &["1", "2", "-1"],
        (0, Long) => &["(-2)::bigint", "@.id"],
        (0, _) => &["-2", "@.place"],
        _ => &["2", "5", "@.place"],
    }
}

/// GridDB's and SQLite's functions. `extensions.sql` defines them for these values.
fn of_time_extensions(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    if !signature.is_extension {
        return None;
    }
    let is = |names| is_named(signature, names);
    let is_last = index + 1 == signature.parameters.len();
    // The position of the time in SQLite's functions.
    let time = usize::from(is("strftime"));
    Some(match (index, parameter) {
        (0, _) if is("timestamp_diff") => &["'DAY'", "'HOUR'", "'MINUTE'", "'SECOND'", "'MILLISECOND'"],
        (0, _) if is("timestamp_add timestamp_trunc") => {
            &["'YEAR'", "'MONTH'", "'DAY'", "'HOUR'", "'SECOND'"]
        }
        (2, _) if is("timestamp_trunc") => ZONES,
        // PostgreSQL reads a local time that is skipped or repeated differently.
        (1 | 3, Text) if is_last && is("timestamp timestamp_add timestamp_diff") => {
            &["'UTC'", "'Asia/Kolkata'"]
        }
        (_, Text) if is("timestamp timestamp_add timestamp_diff timestamp_trunc to_epoch_ms") => TIMES,
        (_, _) if is("to_timestamp_ms") => &["0", "-1", "1709251200123", "@.id"],
        (_, Text) if is("timediff") => &["'2024-03-05'", "'2024-03-17 08:15:07.5'"],
        (_, _) if is("timediff") => &["TIMESTAMPTZ '2024-03-05'", "TIMESTAMPTZ '2024-03-17 08:15:07.5'"],
        _ if !is("date time datetime julianday unixepoch strftime") => return None,
        (0, _) if is("strftime") => &["'%Y-%m'", "'%d.%m.%Y %H:%M:%S'", "'%j %w'", "'%s'"],
        (_, Double) => &["0::float8", "1709251200.25::float8"],
        (_, Text) if index == time => TIMES,
        (_, Text) if index == time + 1 && signature.parameters[time] == Double => &["'unixepoch'"],
        (_, Text) => &["'+1 month'", "'-3 days'", "'+90 minutes'", "'start of month'", "'Europe/Berlin'"],
        _ => return None,
    })
}

fn of_json(signature: &Signature, index: usize, parameter: SqlType) -> Option<Pool> {
    let is = |names| is_named(signature, names);
    let name = signature.name.trim_start_matches("jsonb_").trim_start_matches("json_");
    Some(match (index, parameter) {
        (1, Text) if is("json_array_length json_each") => &["'$.tags'", "'$.inner.list'"],
        (1, Text) if is("json_extract json_type") => {
            &["'$.n'", "'$.ok'", "'$.name'", "'$.p'", "'$.inner.n'", "'$.tags[0]'", "'$[1]'"]
        }
        (0, Json) if signature.parameters.len() > 1 => return None,
        (0, Json) if name.starts_with("array_") => ARRAYS,
        (0, Json) if name.starts_with("each") || name == "object_keys" => OBJECTS,
        (1.., Text) if is("-> ->>") || name.starts_with("extract_path") => {
            &["'n'", "'ok'", "'tags'", "'name'", "'inner'", "'p'", "'a.b'", "'0'"]
        }
        (1, _) if is("#> #>>") => &["'{}'", "'{n}'", "'{tags,1}'", "'{inner,list,-1}'", "'{3,n}'"],
        (0, _) if is("json_valid") => &["@.doc", "@.code", "'{\"a\": 1'", "'[]'"],
        (0, _) if name == "object_agg" || name == "group_object" => {
            &["('k' || @.place)", "coalesce(@.name, 'none')", "'k'::text"]
        }
        _ => return None,
    })
}
