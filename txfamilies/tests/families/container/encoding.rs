//! Tests for state addresses, the stored encoding, and the rejection of malformed payloads.

use data_encoding::HEXLOWER;
use ledger_types::family::Context as _;
use serde_json::json;
use txfamilies::container::{Definition, Payload};

use super::tables::{OWNER, Tables, cbor, table, transaction};
use crate::public;

#[test]
fn a_row_has_the_known_address() {
    let mut tables =
        Tables::with(json!({"Name": "ETL_input", "Columns": [["k", "TIMESTAMP"], ["v", "INTEGER"]]}));
    let put = json!({"Name": "etl_input", "Rows": [[1_704_067_200_000_i64, 10]]});
    tables.accepts("put", put.clone());
    let (address, value) = tables.context.state().last_key_value().unwrap();
    assert_eq!(address.to_string(), "55621a6e5e37583b1a51a1018000018cc251f40032b19db2fbf3e561b7fc67000ee279");
    assert_eq!(HEXLOWER.encode(value), "83001b0000018cc251f4000a");
    let declared = transaction("put", put);
    assert_eq!([declared.inputs, declared.outputs], [["55621a6e5e37583b1a51a1"]; 2]);
}

#[test]
fn a_string_is_ordered_by_its_first_8_bytes() {
    let mut tables = Tables::with(json!({"Columns": [["k", "STRING"]]}));
    tables.accepts("put", json!({"Rows": [["b"], ["aaaaaaaé"], [""]]}));
    let orders: Vec<_> =
        tables.addresses().iter().map(|address| HEXLOWER.encode(&address.0[12..20])).collect();
    assert_eq!(orders, ["0000000000000000", "61616161616161c3", "6200000000000000"]);
}

#[test]
fn a_definition_is_stored_as_a_map_with_sorted_keys() {
    let tables = Tables::with(json!({"Columns": [["k", "timestamp"]], "Keep": 5, "Writers": ["*"]}));
    let Definition { name, id, .. } = tables.definition();
    let expected = json!({
        "Columns": [["k", "TIMESTAMP", true, false]], "Created": 0, "Drops": 0, "Id": id.to_string(),
        "InsertOnly": false, "Keep": 5, "Key": ["k"], "Name": "t", "Owner": public(OWNER), "Writers": ["*"],
    });
    assert_eq!(tables.context.state()[&name.address()], bytes::Bytes::from(cbor(&expected)));
}

/// Finding a real hash collision would take too long, so the test fakes two: it writes a row at another key's address,
/// and a definition at another name's address.
#[test]
fn another_key_or_name_at_the_same_address_is_left_alone() {
    let mut tables = Tables::with(json!({}));
    tables.accepts("put", json!({"Rows": [[1]]}));
    tables.context.set(tables.addresses()[0], cbor(&json!([0, 2])).into()).unwrap();
    tables.rejects("put", json!({"Rows": [[1]]}), "row 1: another key has the same address");
    tables.rejects("delete", json!({"Keys": [[1]]}), "row 1: another key has the same address");
    let other = Definition { name: "u".parse().unwrap(), ..tables.definition() };
    tables.context.set(tables.definition().name.address(), other.encode().into()).unwrap();
    tables.rejects("create", table(json!({})), "container u has the same address as t");
    tables.rejects("drop", json!({}), "there is no container t");
}

#[test]
#[rustfmt::skip]
fn a_malformed_field_is_named() {
    let no_value = r#""Rows": item 1: item 1: expected null, a boolean, a number, text or a byte string"#;
    let no_type = "\"Add\": item 1: unknown type \"GEOMETRY\": \
                   use one of BOOL, BYTE, SHORT, INTEGER, LONG, FLOAT, DOUBLE, STRING, BLOB, TIMESTAMP";
    for (verb, fields, reason) in [
        ("PUT", json!({}), r#"unknown verb "PUT""#),
        ("create", json!({}), r#""Columns" is missing"#),
        ("create", json!({"Columns": []}), r#""Key" is missing"#),
        ("create", json!({"InsertOnly": 1}), r#""InsertOnly": expected true or false"#),
        ("put", json!({}), r#""Rows" is missing"#),
        ("put", json!({"rows": []}), r#""rows": unknown key"#),
        ("put", json!({"Rows": 1}), r#""Rows": expected an array"#),
        ("put", json!({"Rows": [[[]]]}), no_value),
        ("put", json!({"Rows": [["#c100"]]}), no_value),
        ("put", json!({"Rows": [["#61ff"]]}), r#""Rows": item 1: item 1: expected text"#),
        ("put", json!({"Rows": [format!("#5818{:048}", 0)]}), "put takes rows as arrays of values"),
        ("delete", json!({"Rows": []}), r#""Keys" is missing"#),
        ("alter", json!({"InsertOnly": false}), r#"alter does not take "InsertOnly""#),
        ("alter", json!({"Keep": -1}), r#""Keep": expected a non-negative integer"#),
        ("alter", json!({"Owner": "*"}), r#""Owner": "*" is not a public key"#),
        ("alter", json!({"Writers": ["*", "x"]}), r#""Writers": "x" is not a public key"#),
        ("alter", json!({"Rename": [["k"]]}), r#""Rename": item 1: expected [old name, new name]"#),
        ("alter", json!({"Add": [["x"]]}), r#""Add": item 1: expected [name, type, not null, indexed]"#),
        ("alter", json!({"Add": [["x", "GEOMETRY"]]}), no_type),
        ("drop", json!({"Of": "ab"}), r#""Of": expected a transaction id"#),
        ("sweep", json!({"Rows": [[1]]}), "sweep takes the last 24 bytes of addresses"),
        ("sweep", json!({"Rows": ["#4100"]}), r#""Rows": item 1: expected an array for put, or 24 bytes for sweep"#),
    ] {
        Tables::empty().rejects(verb, fields, &format!("invalid payload: {reason}"));
    }
}

#[test]
fn a_payload_is_exactly_one_map_of_definite_or_indefinite_length() {
    let payload = transaction("put", json!({"Rows": [[1, "#f93e00", "a"]]})).payload;
    let entries = &transaction("put", json!({"Rows": "#9f9f01f93e006161ffff"})).payload[1..];
    assert_eq!(
        Payload::decode(&[&[0xbf], entries, &[0xff]].concat()).unwrap(),
        Payload::decode(&payload).unwrap()
    );
    assert!((0..payload.len()).all(|len| Payload::decode(&payload[..len]).is_err()));
    for (bytes, reason) in [
        (vec![0x80], "expected a CBOR map"),
        (vec![0xa0], "\"Verb\" is missing"),
        (cbor(&json!({"Verb": "drop"})), "\"Name\" is missing"),
        ([&[0xa6], entries, entries].concat(), "\"Name\" appears twice"),
        ([&[0xa3], entries, &[0]].concat(), "unexpected bytes after the CBOR"),
    ] {
        assert_eq!(Payload::decode(&bytes).unwrap_err(), reason);
    }
}
