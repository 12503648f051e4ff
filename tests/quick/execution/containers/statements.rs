//! Tests the SQL dialect, including which statements are refused.

use query::{TableLimits, parse_columns};
use serde_json::json;
use txfamilies::container::{Value, Verb, timestamp};

use super::{SqlChain, create, put_keys};

fn tables() -> SqlChain {
    let mut tables = SqlChain::new(TableLimits::default());
    tables.commit("etl_input", create("ts TIMESTAMP PRIMARY KEY, value INTEGER"));
    let times = (timestamp::parse("2024-01-01").unwrap()..).step_by(10_000);
    let rows =
        times.zip([10, 30, 30, 50, 50, 70]).map(|row| <[i64; 2]>::from(row).map(Value::Integer).to_vec());
    tables.commit("etl_input", Verb::Put(rows.collect()));
    for name in ["reference.level", "json_each"] {
        tables.commit(name, create("value INTEGER PRIMARY KEY"));
        tables.commit(name, put_keys(30..32));
    }
    tables
}

#[test]
fn ranges_are_labelled_with_their_start() {
    let mut tables = tables();
    let at = |second: u8| format!("2024-01-01T00:00:{second:02}.000Z");
    let every = "GROUP BY RANGE(ts) EVERY (20,SECOND)";
    for (sql, expected) in [
        (
            format!("SELECT ts, max(value) FROM etl_input {every};"),
            json!([[at(0), 30], [at(20), 50], [at(40), 70]]),
        ),
        (
            format!("SELECT ts, count(*) FROM etl_input WHERE ts > '2024-01-01' {every} LIMIT 1"),
            json!([[at(0), 1]]),
        ),
        (
            format!("SELECT e.ts FROM etl_input e {every} HAVING ts > '2024-01-01 00:00:20' -- end"),
            json!([[at(40)]]),
        ),
        (format!("SELECT min(value) FROM etl_input {every} ORDER BY ts DESC"), json!([[50], [30], [10]])),
        (format!("SELECT sum(top) FROM (SELECT max(value) top FROM etl_input {every})"), json!([[150]])),
        (format!("SELECT count(*) FROM etl_input {every} UNION SELECT 9"), json!([[2], [9]])),
        (format!("SELECT 9 UNION SELECT count(*) FROM etl_input {every}"), json!([[2], [9]])),
        (
            format!("SELECT ts FROM (SELECT ts FROM etl_input NATURAL JOIN reference.level) {every}"),
            json!([[at(0)], [at(20)]]),
        ),
        (format!("SELECT '{every}' /* {every} */"), json!([[every]])),
        (
            "select ts from etl_input group by range (etl_input.ts) every (60, second, -15)".to_owned(),
            json!([["2023-12-31T23:59:45.000Z"], [at(45)]]),
        ),
    ] {
        assert_eq!(tables.rows(&sql), expected, "{sql}");
    }
}

#[test]
fn names_joins_windows_and_functions_work() {
    let mut tables = tables();
    let now_ms = tables.chain.header().time_ms;
    for (sql, expected) in [
        ("max(level.value) FROM reference.level", json!(31)),
        ("count(*) FROM etl_input e, Reference.Level l WHERE e.value IS NOT DISTINCT FROM l.value", json!(2)),
        ("count(*) FROM \"reference.level\" LEFT JOIN etl_input USING (value)", json!(3)),
        ("value - lag(value) OVER (ORDER BY ts) FROM etl_input ORDER BY ts DESC LIMIT 1", json!(20)),
        ("value FROM etl_input WHERE ts = '2024-01-01 01:00:50+01:00'", json!(70)),
        ("sum(value) FROM json_each('[1, 2]')", json!(3)),
        ("TO_EPOCH_MS(BLOCK_TIME())", json!(now_ms)),
        ("TIMESTAMP(NULL)", json!(null)),
        ("TO_TIMESTAMP_MS(-1)", json!("1969-12-31T23:59:59.999Z")),
        ("TIMESTAMP_ADD(MONTH, '2024-01-31 12:00', 1)", json!("2024-02-29T12:00:00.000Z")),
        ("timestamp_add(hour, '2024-01-01', -1)", json!("2023-12-31T23:00:00.000Z")),
        ("TIMESTAMP_TRUNC(YEAR, '1969-07-20')", json!("1969-01-01T00:00:00.000Z")),
        ("TIMESTAMP_TRUNC(MONTH, '9999-12-31 23:59')", json!("9999-12-01T00:00:00.000Z")),
        ("TIMESTAMP_DIFF(YEAR, '2024-03-01', '2020-03-02')", json!(3)),
        ("TIMESTAMP_DIFF(DAY, '2024-02-01', '2024-03-01')", json!(-29)),
        ("9007199254740993", json!("9007199254740993")),
        ("'it''s; fine'", json!("it's; fine")),
    ] {
        assert_eq!(tables.rows(&format!("SELECT {sql}")), json!([[expected]]), "{sql}");
    }
    let plan =
        tables.rows("EXPLAIN QUERY PLAN SELECT * FROM etl_input WHERE ts > TIMESTAMP_ADD(DAY, NOW(), -1)");
    assert!(plan.to_string().contains("USING PRIMARY KEY"), "{plan}");
}

#[test]
fn nothing_but_reading_is_allowed() {
    let mut tables = tables();
    tables.catch_up();
    let other = tables.folder.path().join("other");
    for (sql, reason) in [
        ("DELETE FROM etl_input", "only SELECT"),
        (&format!("ATTACH '{}' AS other", other.display()), "only SELECT"),
        (&format!("VACUUM INTO '{}'", other.display()), "only SELECT"),
        ("PRAGMA journal_mode = OFF", "only SELECT"),
        ("EXPLAIN PRAGMA hard_heap_limit = 1", "only SELECT"),
        ("WITH x AS (SELECT 1) DELETE FROM _1", "only SELECT"),
        ("SELECT * FROM pragma_database_list", "no such table"),
        ("SELECT LOAD_EXTENSION('none')", "no such function"),
        ("SELECT 1; DROP TABLE _1", "only one statement"),
        (" -- nothing", "empty"),
        ("SELECT \"valeu\" FROM etl_input", "no such column"),
        ("SELECT b.ts FROM etl_input a, etl_input b GROUP BY RANGE(a.ts) EVERY (1, DAY)", "several values"),
        ("SELECT ?", "expected 1, got 0"),
        ("SELECT repeat('0', 2000000)", "query.answer_mib"),
        ("SELECT repeat('0', 200000) FROM etl_input", "query.answer_mib"),
        ("WITH n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT i FROM n", "more than 1000 rows"),
        ("SELECT TIMESTAMP_ADD(YEAR, NOW(), 9223372036854775807)", "outside the years"),
        ("SELECT ts FROM etl_input GROUP BY RANGE(ts) EVERY (0, DAY)", "must be positive"),
        ("SELECT ts FROM etl_input GROUP BY RANGE(ts) EVERY (1, WEEK)", "unit must be one of"),
        ("SELECT ts FROM etl_input GROUP BY RANGE(ts) EVERY (1, DAY) FILL (NULL)", "FILL is not supported"),
        ("SELECT ts FROM etl_input GROUP BY RANGE(ts)", "expected GROUP BY RANGE"),
    ] {
        let error = tables.select(sql).expect_err(sql).to_string();
        assert!(error.contains(reason), "{sql}: {error}");
    }
    assert!(!other.exists());
    assert_eq!(tables.rows("SELECT count(*) FROM etl_input"), json!([[6]]));
}

#[test]
fn column_lists_keep_the_order_of_the_key_and_refuse_other_constraints() {
    let schema =
        parse_columns("a string, \"b-c\" LONG, d BOOL NOT NULL, e BLOB, PRIMARY KEY (\"b-c\", A)").unwrap();
    assert_eq!(schema.key(), [1, 0]);
    assert!(schema.columns().iter().map(|column| column.not_null).eq([true, true, true, false]));
    for (text, reason) in [
        ("a LONG", "needs a PRIMARY KEY"),
        ("a POINT PRIMARY KEY", "column a: unknown type"),
        ("a LONG PRIMARY KEY, b LONG DEFAULT 1", "DEFAULT is not supported"),
        ("a LONG PRIMARY KEY); CREATE TABLE b (c", "no matching"),
    ] {
        assert!(parse_columns(text).unwrap_err().contains(reason), "{text}");
    }
}
