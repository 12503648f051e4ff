//! Queries on a real SQL file, which is written without a ledger.

use ledger_types::{BlockId, TransactionId};
use rusqlite::{Connection, OpenFlags};
use serde_json::Value as Json;
use tempfile::NamedTempFile;
use txfamilies::container::{Column, Definition, TableOptions, TableSchema};

use super::{AnswerLimits, ContainerLimit, ResultSet, SelectError, Statement, select, select_with};
use crate::catalog::{FilePosition, SCHEMA};
use crate::sqlite::{bind_row, connect, declared_type};

const OWNER: &str = "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798";
const ORDERS: &str =
    "id LONG;name STRING;code STRING;qty INTEGER;price DOUBLE;ts TIMESTAMP;amount DECIMAL(12,2);paid BOOL
    1;Bolt;007;3;19.99;2024-03-05T08:15Z;19.99;true
    2;Pipe;1.10;12;1250.50;2024-02-14T17:40Z;1250.50;false
    3;Seal;A7;2;0.75;2024-11-30T23:59:59Z;-0.75;
    4;Bolt;7;15;0.30;2024-01-02;9.00;true";
/// As doubles, the first two amounts are equal.
const LARGE: &str = "id LONG;amount DECIMAL(18,2);rate DECIMAL(6,4)
    1;9999999999999999.99;9.0000
    2;9999999999999999.98;0.1900
    3;;-0.7500";
/// In Berlin, the clocks went back at 01:00 UTC on October 27.
const AUTUMN: &str = "ts TIMESTAMP
    2024-10-26T21:59Z
    2024-10-26T22:00Z
    2024-10-27T00:30Z
    2024-10-27T01:30Z
    2024-10-27T22:59Z
    2024-10-27T23:00Z";

struct Sample(NamedTempFile);

impl Sample {
    fn new() -> Self {
        let file = NamedTempFile::new().unwrap();
        let db = connect(file.path(), OpenFlags::SQLITE_OPEN_READ_WRITE).unwrap();
        db.execute_batch(&format!("PRAGMA synchronous = OFF; {SCHEMA}")).unwrap();
        FilePosition { height: 1, head: BlockId([0; 64]), time_ms: 0, scan_from: None }.write(&db).unwrap();
        for (number, (name, table)) in (1..).zip([("o", ORDERS), ("large", LARGE), ("autumn", AUTUMN)]) {
            add_container(&db, number, name, table);
        }
        Self(file)
    }

    fn select(&self, sql: &str, parameters: &[Json]) -> Result<ResultSet, SelectError> {
        select(self.0.path(), sql, parameters, AnswerLimits { rows: 1000, bytes: 1 << 20 })
    }

    fn select_in(
        &self,
        containers: &[&str],
        sql: &str,
        parameters: &[Json],
    ) -> Result<ResultSet, SelectError> {
        let public = Some(containers.iter().map(|&name| (name.to_owned(), 0)).collect());
        let limits = AnswerLimits { rows: 1000, bytes: 1 << 20 };
        let statement = Statement { sql, parameters, types: &[] };
        select_with(self.0.path(), &statement, limits, None, &ContainerLimit { public, private: None })
    }
}

/// The first column is the key.
fn add_container(db: &Connection, number: i64, name: &str, table: &str) {
    let mut lines = table.lines().map(|line| line.trim().split(';'));
    let column = |(name, kind): (&str, &str)| Column::new(name.parse().unwrap(), kind.parse().unwrap());
    let columns: Vec<Column> = lines.next().unwrap().map(|it| column(it.split_once(' ').unwrap())).collect();
    let definition = Definition {
        name: name.parse().unwrap(),
        id: TransactionId([0; 64]),
        created_ms: 0,
        drops: 0,
        owner: OWNER.parse().unwrap(),
        schema: TableSchema::new(columns.clone(), &[columns[0].name.clone()]).unwrap(),
        options: TableOptions::default(),
        expired_until: None,
        alterations: 0,
        contract: None,
        groups: Default::default(),
    };
    db.execute("INSERT INTO _containers VALUES (?, 0, ?, ?)", (name, number, definition.encode())).unwrap();
    let declared: Vec<_> =
        (0..).zip(&columns).map(|(at, it)| format!("c{at} {}", declared_type(it.kind))).collect();
    db.execute_batch(&format!(
        "CREATE TABLE _{number} ({}, PRIMARY KEY (c0)) WITHOUT ROWID",
        declared.join(",")
    ))
    .unwrap();
    let places = vec!["?"; columns.len()].join(",");
    let mut insert = db.prepare(&format!("INSERT INTO _{number} VALUES ({places})")).unwrap();
    for line in lines {
        let value = |(text, column): (&str, &Column)| match text {
            "" => txfamilies::container::Value::Null,
            _ => column.kind.parse(text).unwrap(),
        };
        bind_row(&mut insert, columns.iter(), &line.zip(&columns).map(value).collect::<Vec<_>>()).unwrap();
        insert.raw_execute().unwrap();
    }
}

/// Each line is `query => rows` or `query <= parameters => rows`. Rows are JSON values, with `;` between rows. Instead
/// of them, `! text` expects an error with that text, and `~ text` a result with it. Each case must also hold for a
/// token that is limited to all the sample's containers.
fn check(cases: &str) {
    let sample = Sample::new();
    check_by(cases, |sql, parameters| sample.select(sql, parameters));
    check_by(cases, |sql, parameters| sample.select_in(&["o", "large", "autumn"], sql, parameters));
}

fn check_by(cases: &str, select: impl Fn(&str, &[Json]) -> Result<ResultSet, SelectError>) {
    let mut failures = Vec::new();
    for case in cases.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (query, expected) = case.split_once(" => ").unwrap();
        let (sql, parameters) = query.split_once(" <= [").unwrap_or((query, "]"));
        let parameters: Vec<Json> = serde_json::from_str(&format!("[{parameters}")).unwrap();
        let row = |row: &Vec<Json>| row.iter().map(Json::to_string).collect::<Vec<_>>().join(", ");
        let answer =
            select(sql, &parameters).map(|it| it.rows.iter().map(row).collect::<Vec<_>>().join("; "));
        let is_right = match (&answer, expected.split_at(1)) {
            (Err(SelectError::Invalid(text)), ("!", part)) | (Ok(text), ("~", part)) => {
                text.contains(part.trim())
            }
            (answer, _) => answer.as_deref() == Ok(expected),
        };
        if !is_right {
            failures.push(format!("{case}\n    {answer:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_limited_query_sees_only_its_containers() {
    let sample = Sample::new();
    check_by(include_str!("cases/limited.txt"), |sql, parameters| {
        sample.select_in(&["O", "absent"], sql, parameters)
    });
}

#[test]
fn casts_convert_or_refuse() {
    check(include_str!("cases/casts.txt"));
}

#[test]
fn times_are_compared_as_instants() {
    check(include_str!("cases/times.txt"));
}

#[test]
fn time_zones_follow_the_clocks() {
    check(include_str!("cases/zones.txt"));
}

#[test]
fn text_is_a_number_where_a_number_is_expected() {
    check(include_str!("cases/parameters.txt"));
}

#[test]
fn the_usual_functions_exist() {
    check(include_str!("cases/functions.txt"));
}

#[test]
fn decimals_are_exact() {
    check(include_str!("cases/decimals.txt"));
    let csv = Sample::new().select("SELECT amount, code FROM o WHERE id = 4", &[]).unwrap().to_csv();
    assert_eq!(csv, "\"amount\",\"code\"\n9.00,\"7\"\n");
}

#[test]
fn other_statements_work_or_name_the_next_step() {
    check(
        r#"SHOW TABLES; => "autumn"; "large"; "o"
        describe "Large" => "id", "LONG", true, true; "amount", "DECIMAL(18,2)", false, false; "rate", "DECIMAL(6,4)", false, false
        DESCRIBE a.b => ! 'a.b'; SHOW TABLES
        SHOW COLUMNS FROM o => ! DESCRIBE name
        SELEC 1 => ! near "SELEC"
        SELECT order FROM o => ! double quotes
        SELECT from, order FROM o => ! double quotes
        SELECT 1 + => ! incomplete input
        WITH x AS (SELECT 1) DELETE FROM o => ! signed transaction"#,
    );
}

#[test]
fn the_grammar_is_that_of_postgresql() {
    check(include_str!("cases/syntax.txt"));
}

#[test]
fn a_query_that_has_no_single_meaning_is_refused() {
    check(include_str!("cases/guesses.txt"));
}

#[test]
fn a_pasted_query_is_refused_with_advice_that_works() {
    check(include_str!("cases/pasted.txt"));
}

#[test]
fn a_quotient_beyond_the_range_of_a_double_keeps_its_value() {
    let result = Sample::new().select("SELECT 1e308 * 10, -1e308 * 10, 1e-300 / 1e25", &[]).unwrap();
    let large = format!("1{}", "0".repeat(309));
    let expected = [large.clone(), format!("-{large}"), format!("0.{}1", "0".repeat(324))];
    assert_eq!(result.rows, [expected.map(Json::from)]);
}

#[test]
fn the_rewriting_of_a_query_keeps_its_meaning() {
    check(include_str!("cases/rewrites.txt"));
}

#[test]
fn numbers_follow_postgresql() {
    check(include_str!("cases/numbers_rules.txt"));
    check(include_str!("cases/aggregates_rules.txt"));
}

#[test]
fn texts_follow_postgresql() {
    check(include_str!("cases/text_rules.txt"));
}

#[test]
fn json_follows_postgresql() {
    check(include_str!("cases/json_rules.txt"));
}

#[test]
fn times_follow_postgresql() {
    check(include_str!("cases/times_rules.txt"));
}

#[test]
fn columns_are_named_as_they_are_written() {
    let sql = "SELECT ID, o.code, (name), `qty` x, id AS \"a\"\"b\", count( * ) /* all */ , max(id) -1 FROM o GROUP BY id";
    let columns = Sample::new().select(sql, &[]).unwrap().columns;
    assert_eq!(columns, ["id", "code", "name", "x", "a\"b", "count( * )", "max(id) -1"]);
}

#[test]
fn a_result_names_the_types_of_its_columns() {
    let sql = "SELECT paid, id > 1, sum(id), avg(id), 1.5, price, ts, date(ts), NULL FROM o GROUP BY id";
    let types = Sample::new().select(sql, &[]).unwrap().types;
    let names: Vec<&str> = types.iter().map(|name| name.unwrap_or("null")).collect();
    assert_eq!(names.join(" "), "BOOL BOOL LONG QUOTIENT DECIMAL DOUBLE TIMESTAMP STRING null");
}

#[test]
fn nesting_and_growth_are_bounded() {
    let sample = Sample::new();
    let nested =
        |before: &str, after: &str, count| format!("SELECT {}1{}", before.repeat(count), after.repeat(count));
    for (before, after) in [
        ("(", ")"),
        ("- ", ""),
        ("abs(", ")"),
        ("CASE WHEN true THEN ", " END"),
        ("(1 IN (SELECT ", "))::INTEGER"),
        ("* FROM (SELECT ", ")"),
        ("(WITH t AS (SELECT ", ") SELECT * FROM t)"),
        ("sum(1) OVER (ORDER BY (SELECT ", "))"),
    ] {
        assert_eq!(sample.select(&nested(before, after, 10), &[]).expect(before).rows, [[1]]);
        let error = sample.select(&nested(before, after, 5000), &[]).unwrap_err();
        assert!(error.to_string().contains("nested more than"), "{before}: {error}");
    }
    assert_eq!(sample.select(&nested("1 + ", "", 900), &[]).unwrap().rows, [[901]]);
    let doubling = nested("((", ") BETWEEN 0 AND 1.5)::INTEGER", 60);
    assert!(sample.select(&doubling, &[]).unwrap_err().to_string().contains("too complex"));
    for clause in ["ORDER BY", "GROUP BY"] {
        let keys = format!("SELECT id FROM o {clause} id{}", ", id".repeat(2000));
        assert!(sample.select(&keys, &[]).unwrap_err().to_string().contains("at most 2000 keys"));
    }
    let widening = nested("*, * FROM (SELECT ", ")", 60);
    assert!(sample.select(&widening, &[]).unwrap_err().to_string().contains("too many columns"));
}
