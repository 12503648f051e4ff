//! Tests that a value at each limit is accepted, and that a value one above it is rejected. The numbers are hard-coded
//! because changing a limit requires a new protocol version.

use serde_json::{Value as Json, json};

use super::tables::{Tables, table};
use crate::public;

#[track_caller]
fn check_limit(tables: &Tables, verb: &str, limit: usize, fields: impl Fn(usize) -> Json, message: &str) {
    tables.clone().accepts(verb, fields(limit));
    tables.clone().rejects(verb, fields(limit + 1), message);
}

/// Checks that the list in the payload field `key` may have at most `limit` items. `fields` supplies the rest of the
/// payload.
#[track_caller]
fn check_list(tables: &Tables, verb: &str, fields: &Json, key: &str, limit: usize, item: fn(usize) -> Json) {
    let with_items = |count| {
        let mut fields = fields.clone();
        fields[key] = list(count, item);
        fields
    };
    check_limit(
        tables,
        verb,
        limit,
        with_items,
        &format!("invalid payload: \"{key}\": more than {limit} items"),
    );
}

fn list(count: usize, item: fn(usize) -> Json) -> Json {
    (0..count).map(item).collect()
}

fn name(number: usize) -> Json {
    format!("c{number}").into()
}

fn column(number: usize) -> Json {
    json!([name(number), "LONG"])
}

#[test]
fn a_definition_has_limits() {
    let empty = &Tables::empty();
    let none = &json!({});
    let wide = &json!({"Columns": list(101, column), "Key": ["c0"]});
    check_list(empty, "create", wide, "Columns", 1_000, column);
    check_list(empty, "create", wide, "Key", 16, name);
    check_list(empty, "create", wide, "Writers", 100, |number| public(number as u8).into());
    check_list(&Tables::with(wide.clone()), "alter", none, "Index", 8, name);
    check_list(&Tables::with(wide.clone()), "alter", none, "Rename", 100, |it| {
        json!([name(it), name(it + 200)])
    });
    let indexed =
        |count| json!({"Columns": list(count, |it| json!([name(it), "LONG", false, true])), "Key": ["c0"]});
    check_limit(empty, "create", 8, indexed, "invalid payload: at most 8 columns can be indexed");
    let add = |count| json!({"Add": list(count, column)});
    check_limit(&Tables::with(json!({})), "alter", 998, add, "a container can have at most 1000 columns");
    let keep = |ms| table(json!({"Columns": [["k", "TIMESTAMP"]], "Keep": ms}));
    let message = "invalid payload: Keep must be from 1 to 315569520000000 ms";
    check_limit(empty, "create", 315_569_520_000_000, keep, message);
    Tables::empty().rejects("create", keep(0), message);
}

#[test]
fn a_transaction_names_at_most_1000_rows() {
    let tables = &Tables::with(json!({}));
    let none = &json!({});
    check_list(tables, "put", none, "Rows", 1_000, |number| json!([number]));
    check_list(tables, "delete", none, "Keys", 1_000, |number| json!([number]));
    check_list(tables, "sweep", none, "Rows", 1_000, |number| json!(format!("#581801{number:046}")));
}

#[test]
fn rows_keys_and_indexed_values_have_limits_in_bytes() {
    let columns = json!([["k", "STRING"], ["n", "BYTE"], ["i", "STRING", false, true], ["v", "STRING"]]);
    let tables = &Tables::with(json!({"Columns": columns, "Key": ["k", "n"]}));
    let text = |bytes: usize| "é".repeat(bytes / 2) + &"e".repeat(bytes % 2);
    for (verb, field) in [("put", "Rows"), ("delete", "Keys")] {
        // An integer of any type counts as 8 bytes toward the key's size.
        let key = |bytes| json!({field: [[text(bytes - 8), 0]]});
        check_limit(tables, verb, 1_024, key, "row 1: a key can have at most 1024 bytes");
    }
    let indexed = |bytes| json!({"Rows": [["", 0, text(bytes)]]});
    check_limit(tables, "put", 1_024, indexed, "row 1, i: an indexed value can have at most 1024 bytes");
    // The array header, the three short values and the text's length prefix take 7 bytes in total.
    let row = |bytes| json!({"Rows": [["", 0, null, text(bytes - 7)]]});
    check_limit(tables, "put", 65_536, row, "row 1: a row can have at most 65536 bytes");

    let mut widest = Tables::with(json!({"Columns": list(1_000, column), "Key": ["c0"]}));
    widest.accepts("put", json!({"Rows": [vec![1; 1_000]]}));
    assert_eq!(widest.rows(), json!([vec![1; 1_000]]));
    widest.rejects(
        "put",
        json!({"Rows": [vec![1; 1_001]]}),
        "invalid payload: \"Rows\": item 1: more than 1000 items",
    );
}

#[test]
fn names_are_safe_in_sqlite_and_postgresql() {
    let mut tables = Tables::empty();
    for name in ["a", "Z9_.-", "sqlite", "xmin", &"a".repeat(63)] {
        tables.accepts("create", table(json!({"Name": name})));
    }
    for name in ["", "1a", "_a", "a b", "a\"", "a\0", "aé", &"a".repeat(64)] {
        let rule = "use up to 63 characters from A-Z a-z 0-9 _ . - and begin with a letter";
        let message =
            format!("invalid payload: \"Name\": invalid name \"{}\": {rule}", name.escape_default());
        tables.rejects("create", table(json!({"Name": name})), &message);
    }
    tables.rejects(
        "create",
        table(json!({"Name": "SQLite_x"})),
        "invalid payload: \"Name\": the name SQLite_x is reserved by SQLite",
    );
    for name in ["xmin", "XMAX", "cmin", "cmax", "ctid", "tableoid"] {
        let message = format!("invalid payload: the column name {name} is reserved by PostgreSQL");
        tables.rejects("create", json!({"Columns": [[name, "LONG"]], "Key": [name]}), &message);
    }
}

#[test]
fn a_key_consists_of_distinct_columns_of_certain_types() {
    let mut tables = Tables::empty();
    for (fields, reason) in [
        (json!({"Key": []}), "a key must have 1 to 16 columns"),
        (json!({"Key": ["k", "K"]}), "column k is in the key twice"),
        (json!({"Columns": []}), "there is no column k"),
        (json!({"Keep": 1}), "Keep needs a key whose first column is a TIMESTAMP"),
    ] {
        tables.rejects("create", table(fields), &format!("invalid payload: {reason}"));
    }
    for kind in ["BOOL", "FLOAT", "DOUBLE", "BLOB"] {
        let message = format!("invalid payload: column k is a {kind}, which cannot be part of a key");
        tables.rejects("create", table(json!({"Columns": [["k", kind]]})), &message);
    }
    for kind in ["byte", "SHORT", "INTEGER", "LONG", "STRING", "TIMESTAMP"] {
        let schema = Tables::with(json!({"Columns": [["k", kind]]})).definition().schema;
        assert_eq!(schema.kind(), if kind == "TIMESTAMP" { "TIME_SERIES" } else { "COLLECTION" });
    }
}
