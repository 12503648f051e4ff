//! The rules for containers with private columns.

use ledger_types::setting::{CONTAINER_ADMINS, PROTOCOL};
use serde_json::{Value as Json, json};
use txfamilies::container::{BodyStatus, Slip, Value};
use txfamilies::settings::propose;

use super::tables::{OTHER, OWNER, Tables, table};
use crate::{apply, public};

const ADMIN: u8 = 4;

fn under_protocol_3() -> Tables {
    let mut tables = Tables::empty();
    for (key, value) in [(PROTOCOL, "3"), (CONTAINER_ADMINS, &public(ADMIN))] {
        apply(&mut tables.context, 1, &propose(key, value, "")).unwrap();
    }
    tables.at(0);
    tables
}

fn private(insert_only: bool) -> Json {
    table(json!({"Private": [["price", "LONG"]], "Holders": [public(OTHER)], "InsertOnly": insert_only}))
}

fn created(insert_only: bool) -> Tables {
    let mut tables = under_protocol_3();
    tables.accepts("create", private(insert_only));
    tables
}

#[test]
fn protocol_2_knows_none_of_the_fields() {
    for field in ["Private", "Holders", "Was"] {
        let mut unknown = Tables::empty();
        let reason = |tables: &mut Tables, field: &str| {
            let create = super::tables::transaction("create", table(json!({field: []})));
            apply(&mut tables.context, OWNER, &create).unwrap_err().replace(field, "FIELD")
        };
        assert_eq!(reason(&mut Tables::empty(), field), reason(&mut unknown, "Nonsense"));
    }
}

#[test]
fn each_row_needs_a_commitment_of_32_bytes() {
    let mut tables = created(false);
    tables.accepts("put", json!({"Rows": [[1, 1.5, format!("#5820{}", "ab".repeat(32))]]}));
    tables.rejects("put", json!({"Rows": [[2, 1.5, "#41ab"]]}), "row 1: a commitment must have 32 bytes");
    let rename = json!({"Rename": [["commitment", "c"]]});
    tables.rejects("alter", rename, "the column commitment cannot be renamed");
}

#[test]
fn an_admin_can_drop_it_but_neither_hold_it_nor_use_its_name_again() {
    let mut tables = created(false);
    for signer in [ADMIN, OTHER] {
        let refusal = format!("{} is not the owner of t", public(signer));
        tables.by(signer).rejects("alter", json!({"Holders": [public(ADMIN)]}), &refusal);
        tables.rejects("alter", json!({"Owner": public(signer)}), &refusal);
    }
    tables.by(ADMIN).accepts("drop", json!({}));
    tables.rejects("create", table(json!({})), "t had private columns, so its name cannot be used again");
}

#[test]
fn an_insert_only_container_gains_holders_but_loses_none() {
    let mut tables = created(true);
    for change in [json!({"Holders": []}), json!({"Owner": public(OTHER)})] {
        tables.rejects("alter", change, "t is insert-only, so it cannot lose a holder");
    }
    tables.accepts("alter", json!({"Holders": [public(OTHER), public(ADMIN)]}));
    assert_eq!(tables.definition().holders().len(), 3);
}

#[test]
fn an_alteration_of_an_outdated_definition_brings_no_holder_back() {
    let mut tables = created(false);
    let was = tables.definition().digest().to_string();
    tables.accepts("alter", json!({"Was": was, "Holders": []}));
    let outdated = json!({"Was": was, "Holders": [public(OTHER), public(ADMIN)]});
    tables.rejects("alter", outdated, "t was altered since its definition was read; try again");
}

#[test]
fn an_outdated_alteration_stays_rejected_after_the_change_is_undone() {
    let mut tables = created(false);
    let was = tables.definition().digest().to_string();
    let adding = json!({"Was": was, "Holders": [public(OTHER), public(ADMIN)]});
    tables.accepts("alter", adding.clone());
    tables.accepts("alter", json!({"Holders": [public(OTHER)]}));
    tables.rejects("alter", adding, "t was altered since its definition was read; try again");
}

#[test]
fn a_public_container_gets_no_holders() {
    let mut tables = under_protocol_3();
    tables.accepts("create", table(json!({})));
    tables.rejects("alter", json!({"Holders": []}), "t has no private columns, so it has no holders");
}

#[test]
fn a_body_opens_only_its_own_row_even_after_a_column_was_added() {
    let mut tables = created(false);
    tables.accepts("alter", json!({"Add": [["later", "LONG"]]}));
    let definition = tables.definition();
    let whole = |key| vec![Value::Integer(key), Value::Double(1.5), Value::Integer(8), Value::Integer(950)];
    let (row, body) = definition.seal(whole(1), [7; 32]).unwrap();
    assert_eq!(definition.unseal(&row, &body), Some(whole(1)));
    assert_ne!(definition.seal(whole(1), [8; 32]).unwrap().0, row);
    let (other, same_body) = definition.seal(whole(2), [7; 32]).unwrap();
    assert_eq!(same_body, body);
    assert_ne!(definition.commitment_in(&other), definition.commitment_in(&row));

    let privacy = definition.options.private.unwrap();
    let status = |values: &[u8]| privacy.open(Some(&[&[0; 32], values].concat())).1;
    assert_eq!(status(b"\x81\x07"), BodyStatus::Ok);
    for wrong in [&b""[..], b"\x81\x61x", b"\x82\x07\x07", b"\x81\x07\x00"] {
        assert_eq!(status(wrong), BodyStatus::Invalid);
    }
}

#[test]
fn slips_are_those_of_the_vectors() {
    let vectors: Json = serde_json::from_str(include_str!("../../../../tests/vectors/slips.json")).unwrap();
    for (key, kind) in [("id", "STRING"), ("row_no", "LONG")] {
        let mut tables = under_protocol_3();
        let private = json!([["price", "STRING"], ["v", "STRING"]]);
        tables.accepts(
            "create",
            json!({"Columns": [[key, kind], ["name", "STRING"]], "Key": [key], "Private": private}),
        );
        let definition = tables.definition();
        for case in vectors[key].as_array().unwrap() {
            let value = |cell: &Json| {
                cell.as_str().map(|it| Value::Text(it.to_owned())).or(cell.as_i64().map(Value::Integer))
            };
            let row = Vec::from_iter(
                case[0].as_array().unwrap().iter().map(|cell| value(cell).unwrap_or(Value::Null)),
            );
            let (verdict, reason) = match definition.slip_in(&row, key == "row_no") {
                Some(Slip::Certain(slip)) => ("refuse", slip.reason),
                Some(Slip::Possible(slip)) => ("warn", slip.reason),
                None => ("accept", String::new()),
            };
            assert!(case[1] == verdict && reason.contains(case[2].as_str().unwrap()), "{case}: {reason}");
            assert_eq!(definition.check_for_slips(&row, key == "row_no").is_ok(), verdict == "accept");
        }
    }
}
