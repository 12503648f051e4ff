//! Rows and constants. Both come from the same few values, so that comparisons often find equal ones.

use serde_json::{Value as Json, json};
use tests::random::Random;
use tests::tables::{act, columns, create, index};
use txfamilies::UnsignedTransaction;
use txfamilies::container::{ColumnType, Value, Verb};

pub(super) const COLUMNS: &str = "id LONG, flag BOOL, tiny BYTE, small SHORT, qty INTEGER, big LONG, weight FLOAT, \
    rate DOUBLE, price DECIMAL(12,2), total DECIMAL(18,4), name STRING, code STRING, data BLOB, ts TIMESTAMP, \
    due TIMESTAMP";

const INTEGERS: &[&str] = &["0", "1", "2", "3", "7", "10", "12", "100", "-1", "-5", "-128", "127"];
const LARGE: &[&str] = &["0", "7", "-5", "1000", "4294967296", "9007199254740993", "-9007199254740992"];
const FLOATS: &[&str] = &["0", "0.1", "0.25", "1", "2.5", "7", "10.5", "-0.75", "-5", "99.99", "1234.5"];
const AMOUNTS: &[&str] =
    &["0", "0.10", "0.20", "0.30", "1", "2.50", "7", "9.99", "10.50", "100.00", "-0.10", "-5", "250000.01"];
const TOTALS: &[&str] =
    &["0", "0.1", "0.3", "2.5", "10.5", "-0.0050", "7.0001", "99999999999999.9999", "99999999999999.9998"];
const NAMES: &[&str] =
    &["", " a ", "Bolt", "bolt", "Nut", "O'Hara", "Größe", "東京", "007", "10.50", "2024-03-05"];
const CODES: &[&str] = &["007", "7", "10", "-5", "0"];
const BLOBS: &[&str] = &["", "00", "00ff", "41", "ff"];
/// Midnights, the ends of months, and the hours in which Berlin and New York change their clocks.
const TIMES: &[&str] = &[
    "1969-12-31T23:59:59.999Z",
    "2023-12-31T23:30:00.000Z",
    "2024-01-31T00:00:00.000Z",
    "2024-02-29T12:00:00.000Z",
    "2024-03-01T00:00:00.000Z",
    "2024-03-01T00:00:00.123Z",
    "2024-03-05T08:15:00.000Z",
    "2024-03-10T07:30:00.000Z",
    "2024-03-30T23:00:00.000Z",
    "2024-03-31T01:30:00.000Z",
    "2024-10-27T00:30:00.000Z",
    "2024-10-27T22:59:59.999Z",
];
/// Times as people and programs write them.
const SPELLED_TIMES: &[&str] = &[
    "2024-03-01",
    "2024/03/01",
    "2024-03-05",
    "2024-01-31 00:00",
    "2024-03-05 08:15",
    "2024-03-05 12:00:00",
    "2024-03-01T01:00:00+01:00",
    "2024-02-29T21:00:00+09:00",
    "2024-03-01T00:00:00.123456+00:00",
    "2024-03-01T00:00:00.123000+00:00",
    "2024-10-27 22:59:59.9991",
];

pub(super) fn pick<T: Copy>(random: &mut Random, items: &[T]) -> T {
    items[random.index(items.len())]
}

pub(super) fn tables(random: &mut Random) -> Vec<UnsignedTransaction> {
    let columns = columns(COLUMNS);
    let mut transactions = Vec::new();
    for (table, count) in [("items", 40), ("groups", 8)] {
        let row = |id| {
            let values = columns[1..].iter().map(|column| value(random, column.name.as_str(), column.kind));
            [Value::Integer(id)].into_iter().chain(values).collect()
        };
        transactions.extend([create(table, COLUMNS), act(table, Verb::Put((1..=count).map(row).collect()))]);
    }
    transactions.push(index("items", &["ts", "price", "name"]));
    transactions
}

fn value(random: &mut Random, name: &str, kind: ColumnType) -> Value {
    let texts = match name {
        _ if random.once_in(8) => return Value::Null,
        "flag" => &["true", "false"],
        "tiny" | "small" | "qty" => INTEGERS,
        "big" => LARGE,
        "weight" | "rate" => FLOATS,
        "price" => AMOUNTS,
        "total" => TOTALS,
        "name" => NAMES,
        "code" => CODES,
        "data" => BLOBS,
        _ => TIMES,
    };
    kind.parse(pick(random, texts)).unwrap()
}

/// A constant as a literal, as a parameter, and for PostgreSQL.
pub(super) struct Constant {
    pub(super) literal: String,
    pub(super) parameter: Option<Json>,
    pub(super) postgresql: String,
}

/// `kind` is a capital letter of the [grammar](super::grammar).
pub(super) fn constant(random: &mut Random, kind: char) -> Constant {
    let (texts, cast) = match kind {
        'I' => (INTEGERS, "bigint"),
        'F' => (FLOATS, "float8"),
        'D' => (pick(random, &[AMOUNTS, AMOUNTS, TOTALS]), "numeric"),
        'A' => (AMOUNTS, "numeric"),
        'S' => (NAMES, "text"),
        'C' => (CODES, "text"),
        'T' => (pick(random, &[TIMES, SPELLED_TIMES]), "timestamptz"),
        'W' => (TIMES, "timestamptz"),
        _ => (BLOBS, "bytea"),
    };
    let text = pick(random, texts);
    let quoted = |prefix: &str| format!("'{prefix}{}'", text.replace('\'', "''"));
    let (literal, parameter) = match kind {
        'I' => (text.to_owned(), Some(text.parse::<i64>().unwrap().into())),
        'F' => (format!("{:?}", text.parse::<f64>().unwrap()), Some(text.parse::<f64>().unwrap().into())),
        // `dgt query -p 10.50` sends text, because a JSON number would not keep the digits.
        'D' | 'A' => (text.to_owned(), Some(json!(text))),
        'X' => (format!("x'{text}'"), None),
        _ => (quoted(""), Some(json!(text))),
    };
    let postgresql = format!("{}::{cast}", quoted(if kind == 'X' { "\\x" } else { "" }));
    Constant { literal, parameter, postgresql }
}
