//! Tests what each verb does, and who may use it.

use ledger_types::setting::CONTAINER_ADMINS;
use serde_json::json;
use txfamilies::MemoryContext;
use txfamilies::settings::propose;

use super::tables::{OTHER, OWNER, Tables, suffixes, table, transaction};
use crate::{apply, public};

#[test]
fn the_family_is_unknown_under_protocol_1() {
    let create = transaction("create", table(json!({})));
    assert_eq!(
        apply(&mut MemoryContext::new(0), OWNER, &create).unwrap_err(),
        "unknown family container 1.0"
    );
}

#[test]
fn a_name_must_be_created_once_in_any_letter_case() {
    let mut tables = Tables::empty();
    for (verb, fields) in [
        ("put", json!({"Rows": []})),
        ("delete", json!({"Keys": []})),
        ("alter", json!({})),
        ("drop", json!({})),
        ("sweep", json!({"Rows": []})),
    ] {
        tables.rejects(verb, fields, "there is no container t");
    }
    tables.at(7).accepts("create", table(json!({"Name": "T", "Key": ["K"]})));
    let created = tables.definition();
    assert_eq!(
        (created.name.as_str(), created.created_ms, created.owner.to_string()),
        ("T", 7, public(OWNER))
    );
    tables.by(OTHER).rejects("create", table(json!({})), "container t already exists");
}

#[test]
fn put_replaces_whole_rows_and_delete_removes_them() {
    let mut tables = Tables::with(json!({}));
    tables.accepts("put", json!({"Rows": [[3, 3.5], [-1, null], [2, 2.5]]}));
    tables.accepts("put", json!({"Rows": [[2]]}));
    assert_eq!(tables.rows(), json!([[-1], [2], [3, 3.5]]));
    tables.accepts("delete", json!({"Keys": [[2], [99]]}));
    assert_eq!(tables.rows(), json!([[-1], [3, 3.5]]));
    for (rows, message) in [
        (json!([[1], [2], [1]]), "row 3: an earlier row has the same key"),
        (json!([[1], [null]]), "row 2, k: NULL is not allowed"),
        (json!([["1"]]), "row 1, k: \"1\" is not a LONG"),
    ] {
        tables.rejects("put", json!({"Rows": rows}), message);
        tables.rejects("delete", json!({"Keys": rows}), message);
    }
    tables.rejects(
        "put",
        json!({"Rows": [[1, 2, null]]}),
        "row 1: too many values: got 3, expected at most 2",
    );
}

#[test]
fn a_key_has_its_own_order_of_columns() {
    let mut tables = Tables::with(
        json!({"Columns": [["a", "STRING"], ["b", "BYTE"], ["c", "BOOL", true]], "Key": ["b", "a"]}),
    );
    tables.accepts("put", json!({"Rows": [["x", 2, true], ["y", 1, true], ["z", 1, true]]}));
    tables.accepts("delete", json!({"Keys": [[1, "y"]]}));
    assert_eq!(tables.rows(), json!([["z", 1, true], ["x", 2, true]]));
    tables.rejects(
        "delete",
        json!({"Keys": [[1, "z", true]]}),
        "row 1: wrong number of key values: got 3, expected 2",
    );
    tables.rejects("put", json!({"Rows": [["x", 2]]}), "row 1, c: NULL is not allowed");
}

#[test]
fn writers_change_rows_and_only_the_owner_changes_the_container() {
    let mut tables = Tables::with(json!({"Writers": [public(OTHER)]}));
    let is_not = |signer, role| format!("{} is not {role} of t", public(signer));
    for (verb, fields) in [("put", json!({"Rows": [[1]]})), ("delete", json!({"Keys": [[1]]}))] {
        tables.by(OTHER).accepts(verb, fields.clone());
        tables.by(9).rejects(verb, fields, &is_not(9, "a writer"));
    }
    tables.by(OWNER).accepts("alter", json!({"Writers": ["*"]}));
    tables.by(9).accepts("put", json!({"Rows": [[1]]}));
    for verb in ["alter", "drop"] {
        tables.by(OTHER).rejects(verb, json!({}), &is_not(OTHER, "the owner"));
    }
    tables.by(OWNER).accepts("alter", json!({"Owner": public(OTHER), "Writers": []}));
    tables.rejects("put", json!({"Rows": [[1]]}), &is_not(OWNER, "a writer"));
    tables.rejects("drop", json!({}), &is_not(OWNER, "the owner"));
    tables.by(OTHER).accepts("drop", json!({}));
}

#[test]
fn insert_only_binds_the_owner_but_not_an_admin() {
    let mut tables = Tables::with(
        json!({"Columns": [["k", "TIMESTAMP"], ["v", "DOUBLE"]], "InsertOnly": true, "Keep": 10}),
    );
    tables.accepts("put", json!({"Rows": [[1, 2.0], [2], [3, 0.0]]}));
    tables.accepts("put", json!({"Rows": [[1, 2], [2, null], [3, -0.0]]}));
    tables.rejects(
        "put",
        json!({"Rows": [[1]]}),
        "row 1: a different row with this key exists, and t is insert-only",
    );
    tables.rejects("delete", json!({"Keys": [[1]]}), "t is insert-only, so its rows cannot be deleted");
    tables.rejects("drop", json!({}), "t is insert-only, so it cannot be dropped");
    for (keep, shorter) in [(json!(10), 9), (json!(11), 10), (json!(null), 1_000_000)] {
        tables.accepts("alter", json!({"Keep": keep}));
        tables.rejects(
            "alter",
            json!({"Keep": shorter}),
            "t is insert-only, so its retention (Keep) can only be increased",
        );
    }
    apply(&mut tables.context, 1, &propose(CONTAINER_ADMINS, &format!("{},{}", public(8), public(9)), ""))
        .unwrap();
    tables.by(9).rejects("drop", json!({}), &format!("{} is not the owner of t", public(9)));
    tables.at(1).accepts("alter", json!({"Keep": 5}));
    tables.rejects("put", json!({"Rows": []}), &format!("{} is not a writer of t", public(9)));
    tables.accepts("drop", json!({}));
}

#[test]
fn alter_renames_adds_and_indexes_columns() {
    let mut tables = Tables::with(json!({}));
    tables.accepts("put", json!({"Rows": [[1, 1.5]]}));
    tables.accepts("alter", json!({"Index": ["v"]}));
    tables.accepts(
        "alter",
        json!({"Rename": [["k", "v"], ["V", "k"]], "Add": [["w", "STRING"]], "Index": ["W"]}),
    );
    let expected = Tables::with(
        json!({"Columns": [["v", "LONG"], ["k", "DOUBLE"], ["w", "STRING", false, true]], "Key": ["v"]}),
    );
    assert_eq!(tables.definition().schema, expected.definition().schema);
    tables.accepts("put", json!({"Rows": [[2, null, "x"]]}));
    assert_eq!(tables.rows(), json!([[1, 1.5], [2, null, "x"]]));
    for (fields, message) in [
        (json!({"Add": [["x", "BOOL", true]]}), "the new column x cannot be NOT NULL"),
        (json!({"Add": [["W", "BOOL"]]}), "two columns are named W"),
        (json!({"Rename": [["w", "k"]]}), "two columns are named k"),
        (json!({"Rename": [["w", "ctid"]]}), "the column name ctid is reserved by PostgreSQL"),
        (json!({"Rename": [["x", "y"]]}), "there is no column x"),
        (json!({"Index": ["x"]}), "there is no column x"),
        (json!({"Keep": 1}), "Keep needs a key whose first column is a TIMESTAMP"),
    ] {
        tables.rejects("alter", fields, message);
    }
}

#[test]
fn dropped_rows_stay_absent_even_when_their_addresses_are_reused() {
    let mut tables = Tables::with(json!({}));
    tables.accepts("put", json!({"Rows": [[1, 1.5], [2, 2.5], [3, 3.5]]}));
    let old = tables.addresses();
    tables.accepts("drop", json!({}));
    tables.rejects("put", json!({"Rows": []}), "there is no container t");
    tables.by(OTHER).accepts("sweep", suffixes(&old[2..]));
    for part in 2..=255 {
        tables.accepts("create", table(json!({})));
        assert_eq!(tables.definition().rows_prefix().as_bytes()[11..], [part]);
        tables.accepts("drop", json!({}));
    }
    tables.accepts("create", table(json!({"InsertOnly": true})));
    tables.accepts("put", json!({"Rows": [[1, 9.5]]}));
    assert_eq!((tables.rows(), &tables.addresses()[..]), (json!([[1, 9.5]]), &old[..2]));
    tables.rejects("sweep", suffixes(&old), "row 1 has not expired");
    tables.accepts("sweep", suffixes(&old[1..]));
    assert_eq!(tables.addresses(), old[..1]);
}

#[test]
fn an_old_signature_is_valid_neither_later_nor_for_another_container() {
    let mut tables = Tables::with(json!({}));
    let of = tables.definition().id.to_string();
    let put = json!({"Rows": [[1]], "Of": of, "Until": 1_000});
    tables.at(1_000).accepts("put", put.clone());
    tables.at(1_001).rejects("put", put, "the transaction was valid only until 1970-01-01T00:00:01.000Z");
    tables.accepts("drop", json!({"Of": of, "Until": u64::MAX}));
    tables.accepts("create", table(json!({"Until": 1_001})));
    for (verb, mut fields) in [
        ("put", json!({"Rows": []})),
        ("delete", json!({"Keys": []})),
        ("alter", json!({})),
        ("drop", json!({})),
    ] {
        fields["Of"] = json!(of);
        tables.rejects(verb, fields, "the transaction was signed for another container named t");
    }
}
