//! Tests for reads of container definitions and rows: types, ordering, paging, reads at older blocks, and errors.

use std::collections::BTreeSet;

use ledger_types::signature::Curve;
use serde_json::{Value as Json, json};
use tests::load::key;
use txfamilies::container::Value::{Blob, Bool, Double, Float, Integer, Text};
use txfamilies::container::{Row, Verb};

use super::node::{RowNode, create, drop_255_times, encoded, put_numbers};

#[test]
fn definitions_are_listed_until_they_are_dropped() {
    let site = RowNode::start(&[]);
    site.commit("ETL_input", [create("ts TIMESTAMP, v DOUBLE", 1, Some(60_000))]);
    let expected = json!({
        "address": format!("{:0<70}", "55621a6e5e37583b1a51a1"),
        "columns": [
            {"indexed": false, "name": "ts", "not_null": true, "type": "TIMESTAMP"},
            {"indexed": false, "name": "v", "not_null": false, "type": "DOUBLE"},
        ],
        "id": site.client().get("/transactions?limit=1")["data"][0]["header_signature"],
        "insert_only": false, "keep_ms": 60_000, "key": ["ts"], "kind": "TIME_SERIES", "name": "ETL_input",
        "owner": key(Curve::Ed25519, "owner").public_key().to_string(), "writers": [],
    });
    assert_eq!(site.get("/containers/etl_INPUT")["data"], expected);
    for name in ["a", "b", "c"] {
        site.commit(name, [create("id LONG", 1, None), put_numbers(0..2)]);
    }
    let before = site.client().head().id;
    site.commit("b", [Verb::Drop]);
    assert_eq!(json!(site.pages("/containers?limit=2", "name")), json!([["c", "ETL_input"], ["a"]]));
    assert_eq!(site.pages(&format!("/containers?head={before}"), "name"), [["c", "b", "ETL_input", "a"]]);
    assert_eq!(site.rows("b", &format!("head={before}")), json!([[0], [1]]));

    site.commit("reused", drop_255_times().chain([create("id LONG", 1, None), put_numbers([2, 4])]));
    assert_eq!(site.rows("reused", "limit=1"), json!([[2], [4]]));
    assert_eq!(site.rows("reused", "key=1"), json!([]));
}

#[test]
fn values_keep_their_types_and_bad_requests_name_the_cause() {
    let site = RowNode::start(&[]);
    site.commit(
        "t",
        [create("ts TIMESTAMP, id LONG, a BOOL, b FLOAT, c DOUBLE, d STRING, e BLOB, f BYTE", 2, None)],
    );
    site.put(
        "t",
        &[vec![
            Integer(-1),
            Integer(i64::MAX),
            Bool(true),
            Float(0.1),
            Double(2.5),
            Text("é".into()),
            Blob(vec![0, 255]),
        ]],
    );
    let row = json!(["1969-12-31T23:59:59.999Z", "9223372036854775807", true, 0.1, 2.5, "é", "00ff", null]);
    for key in [json!([row[0], row[1]]), json!(["1970-01-01 00:59:59.999+01:00", i64::MAX])] {
        assert_eq!(site.rows("t", &format!("key={}", encoded(&key.to_string()))), json!([row]));
    }
    for (path, code, words) in [
        ("/u/rows", 121, "this name: u"),
        ("/1t", 122, "begin with a letter"),
        ("/t/rows?key=2024-01-01", 123, "expected a JSON array with the values of ts, id"),
        ("/t/rows?key=%5B1%5D&proof=true", 123, "expected a JSON array"),
        ("/t/rows?from=today", 123, "ts: \"today\" is not a TIMESTAMP"),
        ("/t/rows?start=x", 54, "Paging"),
        (&format!("/t/rows?start={:070}", 0), 54, "Paging"),
        ("?start=1", 54, "Paging"),
        (&format!("/t/rows?head={:0128}", 0), 50, "no block"),
    ] {
        let error = &site.client().try_get(&format!("/containers{path}")).unwrap().json()["error"];
        assert!(
            error["code"] == code && error["message"].as_str().unwrap().contains(words),
            "{path}: {error}"
        );
    }
}

#[test]
fn ranges_are_in_key_order_with_any_page_size() {
    let site = RowNode::start(&[]);
    let names = ["", "Z", "a&b=c #+%", "customer", "customer 1", "customer 10", "customer 2", "ü"];
    let keys: Vec<_> =
        names.iter().flat_map(|name| [-300, -1, 0, 256].map(|number| (*name, number))).collect();
    site.commit("t", [create("name STRING, number SHORT", 2, None)]);
    site.put(
        "t",
        &keys.iter().map(|&(name, number)| vec![Text(name.into()), Integer(number)]).collect::<Vec<_>>(),
    );
    for (from, to) in
        [("", "ü"), (names[2], "customer 10"), ("customer 0", "customer 1"), ("b", "c"), ("z", "a")]
    {
        for limit in [1, 3, 100] {
            let mut expected: Vec<_> = keys.iter().filter(|(name, _)| (from..=to).contains(name)).collect();
            let query = format!("from={}&to={}&limit={limit}", encoded(from), encoded(to));
            assert_eq!(site.rows("t", &query), json!(expected), "{query}");
            expected.reverse();
            assert_eq!(site.rows("t", &format!("{query}&reverse")), json!(expected), "{query}");
        }
    }
    site.commit("n", [create("id LONG", 1, None), put_numbers([1, i64::MAX, -1, i64::MIN])]);
    assert_eq!(site.rows("n", "limit=3"), json!([[i64::MIN.to_string()], [-1], [1], [i64::MAX.to_string()]]));
}

#[test]
fn a_large_group_is_in_key_order_at_every_block() {
    let site = RowNode::start(&[]);
    let key = |number: i64| vec![Text(format!("invoice-{}", number / 2)), Integer(number % 2 - 1)];
    let mut keys = BTreeSet::new();
    let mut change = |put: Vec<Row>, deleted: Vec<Row>| {
        site.put("t", &put);
        deleted.chunks(1_000).for_each(|keys| site.commit("t", [Verb::Delete(keys.to_vec())]));
        let plain = |row: &Row| match &row[..] {
            [Text(name), Integer(number)] => (name.clone(), *number),
            _ => panic!("a key"),
        };
        keys.extend(put.iter().map(plain));
        deleted.iter().for_each(|row| _ = keys.remove(&plain(row)));
        (site.client().head().id, keys.clone())
    };
    let check = |(head, keys): &(String, BTreeSet<(String, i64)>)| {
        for (from, to, limit) in [("", "z", 1_000), ("invoice-10", "invoice-11", 70), ("invoice-99", "z", 9)]
        {
            let mut expected =
                Vec::from_iter(keys.iter().filter(|(name, _)| (from..=to).contains(&name.as_str())));
            let query = format!("head={head}&from={from}&to={to}&limit={limit}");
            assert!(site.rows("t", &query) == json!(expected), "{query}");
            expected.reverse();
            assert!(site.rows("t", &format!("{query}&reverse")) == json!(expected), "{query}");
        }
    };
    site.commit("t", [create("name STRING, number LONG", 2, None)]);
    let others = ["a", "invoice", "j"].map(|name| vec![Text(name.into()), Integer(0)]);
    let first = change((0..1_500).map(key).chain(others).collect(), Vec::new());
    // The index begins when some of the first rows are gone.
    let second = change((1_500..1_900).map(key).collect(), (0..1_500).step_by(5).map(key).collect());
    check(&second);
    let third = change((1_900..2_300).map(key).collect(), Vec::new());
    let fourth = change(vec![key(0)], (1_900..2_100).map(key).collect());
    [fourth, third, first].iter().for_each(check);
    assert_eq!(
        site.home
            .data()
            .read_dir()
            .unwrap()
            .filter(|it| it.as_ref().unwrap().file_name().to_string_lossy().contains("keys"))
            .count(),
        0
    );
}

#[test]
#[ignore = "slow"]
fn a_request_examines_10_000_keys_and_paging_loses_none() {
    let site = RowNode::start(&["api.limits.page_max=6000"]);
    let names = Vec::from_iter((0..12_000).map(|it| vec![Text(format!("customer {it:05}"))]));
    site.commit("t", [create("name STRING", 1, None)]);
    site.put("t", &names);
    let expected =
        |numbers: &[i32]| json!(Vec::from_iter(numbers.iter().map(|it| [format!("customer {it:05}")])));
    assert_eq!(site.rows("t", "from=customer%2000010&to=customer%2000012"), expected(&[10, 11, 12]));
    assert!(site.rows("t", "limit=6000") == expected(&Vec::from_iter(0..12_000)));
    names[1..11_999].chunks(1_000).for_each(|keys| site.commit("t", [Verb::Delete(keys.to_vec())]));
    assert_eq!(site.rows("t", ""), expected(&[0, 11_999]));
    assert_eq!(site.rows("t", "reverse"), expected(&[11_999, 0]));
}

#[test]
fn the_size_limit_of_a_page_counts_nulls_and_escapes() {
    let site = RowNode::start(&["api.limits.page_bytes=200000"]);
    let columns: Vec<_> = (1..1_000).map(|number| format!("c{number} STRING")).collect();
    site.commit("t", [create(&format!("id LONG, {}", columns.join(", ")), 1, None), put_numbers(0..20)]);
    site.put("t", &[20, 21, 22].map(|id| vec![Integer(id), Text("\u{1}".repeat(20_000))]));
    for from in [0, 20] {
        let answer = site.client().try_get(&format!("/containers/t/rows?from={from}")).unwrap();
        assert!((20_000..200_000).contains(&answer.text.len()), "{}", answer.text.len());
    }
    let rows = site.rows("t", "");
    assert!(rows.as_array().unwrap().iter().map(|row| row[0].clone()).eq((0..23).map(Json::from)));
}
