//! Tests that `dgt verify-proof` verifies row proofs after the node has stopped.

use serde_json::{Value as Json, json};
use tests::binary::Ran;
use tests::node::Home;
use tests::page::Page;
use tests::tools;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::container::Value::{Double, Integer, Text};
use txfamilies::container::{Alteration, Verb, timestamp};

use super::node::{RowNode, create, put_numbers};

fn verify(home: &Home, proof: &Json) -> Ran {
    home.user().save("row.json", proof.to_string());
    home.user().run("dgt verify-proof row.json -F json --network c1/dgt1/etc/network.toml")
}

fn proven(home: &Home, proof: &Json) -> Json {
    let claim: Json = serde_json::from_str(&verify(home, proof).ok()).unwrap();
    json!([claim["status"], claim["row"]])
}

fn changed(proof: &Json, fields: &Json) -> Json {
    let mut proof = proof.clone();
    proof["data"].as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    proof
}

fn shipments(weight: f64) -> RowNode {
    let site = RowNode::start(&[]);
    site.commit("shipments", [create("id STRING, weight DOUBLE", 1, None), shipment(weight)]);
    site
}

fn shipment(weight: f64) -> Verb {
    Verb::Put(vec![vec![Text("S-17".into()), Double(weight)]])
}

#[test]
fn a_row_and_its_older_version_are_proven_offline_and_forgeries_are_not() {
    let site = shipments(10.0);
    let before = format!("key=S-17&head={}", site.client().head().id);
    site.commit("shipments", [shipment(12.5)]);
    assert_eq!(site.rows("shipments", "key=S-17"), json!([["S-17", 12.5]]));
    assert_eq!(site.rows("shipments", &before), json!([["S-17", 10.0]]));
    let [new, old, absent] = ["key=S-17", &before, "key=S-18"]
        .map(|query| site.get(&format!("/containers/shipments/rows?{query}&proof=true")));
    site.node.stop();

    let home = &site.home;
    assert_eq!(proven(home, &new), json!(["PRESENT", {"id": "S-17", "weight": 12.5}]));
    assert_eq!(proven(home, &old), json!(["PRESENT", {"id": "S-17", "weight": 10.0}]));
    assert_eq!(proven(home, &changed(&old, &json!({"values": ["S-17", 10]}))), proven(home, &old));
    assert_eq!(proven(home, &absent), json!(["ABSENT", null]));
    let state = &new["data"]["state"];
    for (fields, words) in [
        (json!({"values": ["S-17", 12.6]}), "`values` does not match"),
        (json!({"values": ["S-17", 12.5, 1]}), "`values` does not match"),
        (json!({"columns": ["id", "price"]}), "`columns` does not match"),
        (json!({"status": "ABSENT", "values": null}), "`status` does not match"),
        (json!({"key": "S-18"}), "another container or key"),
        (json!({"container": "orders"}), "another container or key"),
        (json!({"state": [state[1]]}), "another container or key"),
        (
            json!({"state": absent["data"]["state"], "status": "ABSENT", "values": null}),
            "another container or key",
        ),
        (json!({"state": old["data"]["state"], "values": ["S-17", 10.0]}), "another root"),
        (json!({"block": old["data"]["block"]}), "another root"),
    ] {
        assert_says(&verify(home, &changed(&new, &fields)).failed(1), words);
    }
}

/// The test uses values that a fast but inexact JSON parser would round to an adjacent double.
#[test]
fn doubles_with_17_digits_are_proven() {
    let site = RowNode::start(&[]);
    let columns: Vec<_> = (1..100).map(|number| format!("c{number} DOUBLE")).collect();
    site.commit("t", [create(&format!("id LONG, {}", columns.join(", ")), 1, None)]);
    site.put(
        "t",
        &[[Integer(1)].into_iter().chain((1..100).map(|it| Double(f64::from(it).exp()))).collect()],
    );
    assert_eq!(proven(&site.home, &site.get("/containers/t/rows?key=1&proof=true"))[0], "PRESENT");
}

#[test]
fn expired_and_dropped_rows_are_proven_absent_while_still_in_the_state() {
    let site = RowNode::start(&[]);
    let now = now_ms().cast_signed();
    let proof = || site.get("/containers/t/rows?key=2024-01-01&proof=true");
    site.commit("t", [create("ts TIMESTAMP", 1, None), put_numbers([1_704_067_200_000, now])]);
    let present = proof();
    site.commit("t", [Verb::Alter(Alteration { keep_ms: Some(Some(3_600_000)), ..Alteration::default() })]);
    let expired = proof();
    for query in ["", "reverse", "from=2020-01-01"] {
        assert_eq!(site.rows("t", query), json!([[timestamp::format(now)]]));
    }
    assert_eq!(site.rows("t", "key=2024-01-01"), json!([]));
    site.commit("t", [Verb::Drop]);
    let dropped = proof();
    site.commit("t", [create("ts TIMESTAMP", 1, None)]);
    assert_eq!(site.stored("t"), 2);
    let revived = json!({"columns": ["ts"], "status": "PRESENT", "values": present["data"]["values"]});
    verify(&site.home, &changed(&present, &revived)).ok();
    for (proof, status) in [(expired, "EXPIRED"), (dropped, "NO_CONTAINER"), (proof(), "ABSENT")] {
        assert_eq!(proven(&site.home, &proof), json!([status, null]));
        assert!(verify(&site.home, &changed(&proof, &revived)).failed(1).contains("does not match"));
    }
}

#[test]
#[ignore = "needs curl"]
fn the_recipe_for_auditors_prints_what_the_page_shows() {
    tools::require("curl");
    let site = shipments(12.5);
    let user = site.node.user();
    user.ok("cp c1/dgt1/etc/network.toml .");
    let transcript = Page::read("docs/build/proofs.md").block("prove-row");
    user.follow(&transcript.replace("http://127.0.0.1:8108", site.client().url()));
}
