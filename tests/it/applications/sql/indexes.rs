//! Queries read no more rows than they need.

use serde_json::{Value as Json, json};
use tests::node::{Home, Start};

use super::differential::Table;
use super::engines::{load, rows_of};
use super::start;

/// Each column has many distinct values, and the indexed ones have some NULLs.
fn parts() -> Table {
    let rows = (1..=2_000).map(|id| {
        if id % 100 == 0 {
            return format!("{id}|||||");
        }
        let time = format!("2024-01-01T00:{:02}:{:02}Z", id / 60, id % 60);
        format!("{id}|{}|ab{id}|{time}|{id}.50|{id}.25", id * 3)
    });
    let columns = "id LONG, stock LONG, name STRING, ts TIMESTAMP, price DECIMAL(12,2), kg DOUBLE";
    Table::new("parts", columns, rows).indexed(&["stock", "name", "ts", "price", "kg"])
}

#[test]
fn indexes_serve_equality_ranges_and_order() {
    let home = Home::new();
    let node = start(&home, &[]);
    load(&node, &[parts()]);
    let plan_of = |clauses: &str, parameters: &[Json]| {
        let plan = rows_of(&node, &format!("EXPLAIN QUERY PLAN SELECT * FROM parts {clauses}"), parameters);
        Json::from(plan).to_string()
    };

    let mut conditions = Vec::new();
    for (column, low, high, parameter) in [
        ("id", "5", "9", json!(5)),
        ("stock", "6", "30", json!(6)),
        ("name", "'ab10'", "'ab11'", json!("ab10")),
        ("ts", "'2024-01-01 00:00:05'", "'2024-01-01 00:00:09'", json!("2024-01-01T00:00:05Z")),
        ("price", "5.5", "9", json!("5.50")),
        ("kg", "5.25", "9", json!(5.25)),
    ] {
        conditions.extend([
            (format!("{column} = {low}"), vec![]),
            (format!("{column} IN ({low}, {high})"), vec![]),
            (format!("{column} BETWEEN {low} AND {high}"), vec![]),
            (format!("{column} = ?"), vec![parameter.clone()]),
            (format!("{column} > ? AND {high} > {column}"), vec![parameter]),
        ]);
    }
    let others = [
        "id > 2.5",
        "stock > 2.5 AND stock < 9.5",
        "id = '5'",
        "name LIKE 'ab%'",
        "ts >= DATE '2024-01-01' AND ts < DATE '2024-01-01' + INTERVAL '10 seconds'",
        "ts BETWEEN now() - INTERVAL '1 day' AND now()",
    ];
    conditions.extend(others.map(|condition| (condition.to_owned(), vec![])));

    let mut wrong = Vec::new();
    for (condition, parameters) in conditions {
        let plan = plan_of(&format!("WHERE {condition}"), &parameters);
        if !plan.contains("SEARCH") || plan.contains("SCAN") {
            wrong.push(format!("{condition}: {plan}"));
        }
    }
    for column in ["id", "stock", "name", "ts", "price", "kg"] {
        for direction in ["ASC", "DESC"] {
            let order = format!("ORDER BY {column} {direction} LIMIT 3");
            let plan = plan_of(&order, &[]);
            if plan.contains("TEMP B-TREE") {
                wrong.push(format!("{order}: {plan}"));
            }
        }
    }
    assert!(wrong.is_empty(), "these scan or sort the table:\n{}", wrong.join("\n"));

    // An index has its NULLs first, and a result has them last.
    let first =
        |order: &str| rows_of(&node, &format!("SELECT stock FROM parts ORDER BY {order} LIMIT 1"), &[]);
    assert_eq!(first("stock"), [[json!(3)]]);
    assert_eq!(first("stock DESC"), [[Json::Null]]);
    node.stop();
}

/// A scan of the sales for each customer would take far longer than the default time limit.
#[test]
#[ignore = "timed"]
fn correlated_subqueries_without_an_index_answer_within_the_default_time_limit() {
    let home = Home::new();
    let node = Start::new(&home).set(&["query.wait_ms=60000"]).serve();
    // The first 1,000 customers have 60 sales each, and the others have none.
    let customers = (0..4_000).map(|id| format!("{id}|c{id}"));
    let sales = (0..60_000).map(|id| format!("{id}|{0}|c{0}|2.50", id / 60));
    let tables = [
        Table::new("customers", "id LONG, code STRING", customers),
        Table::new("sales", "id LONG, customer LONG, code STRING, amount DECIMAL(12,2)", sales),
    ];
    load(&node, &tables);
    for (condition, count) in [
        ("NOT EXISTS (SELECT 1 FROM sales s WHERE s.customer = c.id)", 3_000),
        ("NOT EXISTS (SELECT * FROM sales s WHERE c.code = s.code AND s.amount > 1)", 3_000),
        ("EXISTS (SELECT 1 FROM sales s WHERE s.customer = c.id)", 1_000),
        ("c.id = 3999 OR EXISTS (SELECT 1 FROM sales s WHERE s.code = c.code)", 1_001),
        ("(SELECT sum(amount) FROM sales s WHERE s.customer = c.id) = 150", 1_000),
        ("(SELECT count(*) FROM sales s WHERE s.code = c.code) = 0", 3_000),
    ] {
        let sql = format!("SELECT count(*) FROM customers c WHERE {condition}");
        assert_eq!(rows_of(&node, &sql, &[]), [[json!(count)]], "{sql}");
    }
    node.stop();
}
