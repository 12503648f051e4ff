//! Lists of queries, none of which dgt may refuse unless PostgreSQL does.
//!
//! In a list, a query begins at the start of a line and continues in indented lines. `PARAMETERS` and a JSON array may
//! follow it, and then `POSTGRESQL` and the spelling for PostgreSQL. An outermost `ORDER BY` must be a total order.

use serde_json::Value as Json;

use super::answers::{Answer, Case, Engines, Trial, ask, literal};
use super::tables::Table;

/// The files whose queries [`check_manual`] needs.
pub(crate) const MANUAL: &[&str] = &[
    "README.md",
    "docs/build/sql.md",
    "docs/reference/sql.md",
    "docs/build/containers.md",
    "docs/start/first-table.md",
    "docs/start/first-contract.md",
    "api/javascript/example/main.js",
];

/// The tables of the manual, of GridDB's examples, and of `pitfalls.sql`.
pub(crate) fn tables() -> Vec<Table> {
    let readings = || {
        let values = [10, 30, 30, 50, 50, 70].into_iter().enumerate();
        values.map(|(index, value)| format!("2024-01-01T00:00:{index}0Z|{value}"))
    };
    let debts = ["1|Acme|120.50", "2|Birch|80.00", "3|Acme|0.25"];
    let growers = [
        "1|Åkesson|Malmö|00420|true|4",
        "2|berg|malmö|420|false|",
        "3|Çelik|Évora|7000||9",
        "4|Dunn||12|true|1",
        "5|Ωmega|Łódź|9|false|10",
    ];
    let crates = [
        r#"1|1|x_1|sold|9|14.99|4.5|2024-01-31T09:00:00Z|8000000000000000001|{"n":20,"ripe":true,"tags":["a"]}"#,
        r#"2|1|X-1|SOLD|0|2.50|0.5|2024-02-29T23:45:00Z|8000000000000000005|{"n":3,"ripe":false,"p":1.50}"#,
        r#"3|2|xy1|held|5|60.00||2024-03-01T00:00:00Z|6|{"n":"20","ripe":true,"id":98765432109876543210}"#,
        r#"4|3|5%|sold|11||2.5|2023-08-31T12:00:00Z|3|{"n":100,"ripe":null,"tags":[]}"#,
        "5|3|042|unsold||7.45|8.75||2|",
    ];
    vec![
        Table::new("etl_input", "ts TIMESTAMP, value INTEGER", readings()),
        Table::new("readings", "ts TIMESTAMP, value DOUBLE", readings()),
        Table::new("invoices", "id LONG, customer STRING, total DECIMAL(12,2)", debts),
        Table::new("payables", "id LONG, supplier STRING, total DECIMAL(12,2)", debts),
        Table::new("files", "sha256 STRING", ["00ff", "a1b2"]),
        Table::new("token_wallets", "owner STRING, balance LONG, payments LONG", ["02ab|70|1", "03cd|30|0"]),
        Table::new("growers", "id INTEGER, name STRING, town STRING, zip STRING, organic BOOL, stars INTEGER", growers)
            .indexed(&["name", "stars"]),
        Table::new(
            "crates",
            "id INTEGER, grower INTEGER, label STRING, state STRING, qty INTEGER, price DECIMAL(10,2), kg DOUBLE, \
             packed TIMESTAMP, serial LONG, doc STRING",
            crates,
        )
        .indexed(&["label", "price", "packed"]),
    ]
}

/// Checks the queries in the texts of [`MANUAL`], and GridDB's examples.
pub(crate) fn check_manual(engines: &impl Engines, texts: &[String]) {
    let mut cases = parse(include_str!("manual.sql"));
    for (path, text) in MANUAL.iter().zip(texts) {
        let shown = queries_in(text);
        assert!(!shown.is_empty(), "{path} has no query");
        for case in shown {
            if !cases.iter().any(|listed| listed.sql == case.sql) {
                cases.push(case);
            }
        }
    }
    check_answered(engines, &cases, "if a query uses an extension, add its spelling to manual.sql");
}

/// Checks queries that are easily answered wrongly. PostgreSQL refuses many of them, and then dgt must, too.
pub(crate) fn check_pitfalls(engines: &impl Engines) {
    for (list, is_refused) in [(include_str!("pitfalls.sql"), false), (include_str!("refusals.sql"), true)] {
        let is_right = |trial: &Trial<'_>| match (&trial.dgt, &trial.postgresql) {
            (Answer::Refusal(_), Answer::Refusal(_)) => is_refused,
            (Answer::Rows(_), Answer::Rows(_)) => !is_refused && trial.difference().is_none(),
            _ => false,
        };
        let expectation = if is_refused { "both must refuse" } else { "both must give the same rows" };
        check(engines, &parse(list), is_right, expectation);
    }
}

/// Asserts that both engines give the same rows, and that these have values.
pub(super) fn check_answered(engines: &impl Engines, cases: &[Case], advice: &str) {
    let is_right = |trial: &Trial<'_>| match (&trial.dgt, &trial.postgresql) {
        (Answer::Rows(found), Answer::Rows(_)) => {
            found.rows.iter().flatten().any(|value| !value.is_null()) && trial.difference().is_none()
        }
        _ => false,
    };
    check(engines, cases, is_right, advice);
}

fn check(engines: &impl Engines, cases: &[Case], is_right: impl Fn(&Trial<'_>) -> bool, advice: &str) {
    let trials = ask(engines, &cases.iter().collect::<Vec<_>>());
    let wrong: Vec<_> = trials.iter().filter(|trial| !is_right(trial)).map(Trial::to_string).collect();
    assert!(
        wrong.is_empty(),
        "{} of {} queries failed; {advice}:\n\n{}",
        wrong.len(),
        cases.len(),
        wrong.join("\n")
    );
}

pub(super) fn parse(list: &str) -> Vec<Case> {
    let mut entries = Vec::<String>::new();
    for line in list.lines().filter(|line| !line.is_empty() && !line.starts_with("--")) {
        if line.starts_with(' ') {
            entries.last_mut().unwrap().extend([" ", line.trim()]);
        } else {
            entries.push(line.to_owned());
        }
    }
    entries.iter().map(String::as_str).map(parse_entry).collect()
}

fn parse_entry(entry: &str) -> Case {
    let (entry, spelling) = entry.split_once(" POSTGRESQL ").unwrap_or((entry, ""));
    let (sql, parameters) = entry.split_once(" PARAMETERS ").unwrap_or((entry, "[]"));
    let parameters: Json = serde_json::from_str(parameters).unwrap();
    case(sql, parameters.as_array().unwrap().clone(), if spelling.is_empty() { sql } else { spelling })
}

/// The queries that stand in quotes, each with the texts of the options `-p` that follow it.
fn queries_in(text: &str) -> Vec<Case> {
    let mut cases = Vec::new();
    for opening in ["\"SELECT ", "\"WITH ", "'SELECT "] {
        let quote = &opening[..1];
        for (start, _) in text.match_indices(opening) {
            let (sql, rest) = text[start + 1..].split_once(quote).unwrap();
            let sql = sql.lines().map(str::trim).collect::<Vec<_>>().join(" ");
            let options = rest.lines().next().unwrap().split(" -p ").skip(1);
            let parameters = options.map(|option| Json::from(option.split(' ').next().unwrap()));
            cases.push(case(&sql, parameters.collect(), &sql));
        }
    }
    cases
}

fn case(sql: &str, parameters: Vec<Json>, spelling: &str) -> Case {
    let mut postgresql = spelling.to_owned();
    for parameter in &parameters {
        postgresql = postgresql.replacen('?', &literal(parameter), 1);
    }
    let is_ordered = postgresql.match_indices(" ORDER BY ").any(|(start, _)| {
        let before = &postgresql[..start];
        before.matches('(').count() == before.matches(')').count()
    });
    Case { sql: sql.to_owned(), parameters, postgresql, is_ordered }
}
