//! One request submits and waits.

use std::time::Duration;

use dgt_client::{Client, Error, Request};
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::{Value, json};
use tests::load::{inc, set, signed};
use tests::node::{Home, Start};
use tests::replicas::follow;
use tests::wait::until;

const PATIENCE: Duration = Duration::from_secs(30);

fn post(client: &Client, batches: &[proto::Batch], query: &[(&str, &str)]) -> Value {
    let request =
        query.iter().fold(Request::batches(batches), |request, (name, value)| request.query(name, value));
    let answer = client.send(&request).unwrap();
    assert_eq!(answer.status, 202);
    serde_json::from_slice(&answer.body).unwrap()
}

#[test]
fn the_answer_to_a_post_has_the_verdicts_and_the_receipts_if_it_asks_for_them() {
    let node = Home::new().start();
    let client = Client::builder(node.client().url()).build().unwrap();
    let (good, bad) = (signed(&[set("a", 1), set("b", 2)]), signed(&[inc("missing", 1)]));
    let waiting = signed(&[set("c", 1).after("ab".repeat(64))]);

    let answer = post(&client, &[bad.clone(), good.clone()], &[("verdict", "30"), ("receipts", "true")]);
    let [rejected, committed] = &answer["data"].as_array().unwrap()[..] else { panic!("{answer}") };
    assert_eq!((&rejected["status"], rejected.get("receipts")), (&json!("INVALID"), None));
    let ids = Vec::from_iter(good.transactions.iter().map(|it| it.header_signature.as_str())).join(",");
    assert_eq!(committed["receipts"], node.client().get(&format!("/receipts?id={ids}"))["data"]);
    assert_eq!(committed["block_num"], node.client().head().height.to_string());
    let status = |more: &str| {
        node.client().get(&format!("/batch_statuses?id={}{more}", good.header_signature))["data"][0].take()
    };
    assert_eq!(status("&receipts=true"), *committed);

    // Released requests keep their answers.
    assert_eq!(
        status(""),
        json!({"id": good.header_signature, "invalid_transactions": [], "status": "COMMITTED"})
    );
    let plain = post(&client, std::slice::from_ref(&good), &[("wait", "30")]);
    assert_eq!(Vec::from_iter(plain.as_object().unwrap().keys()), ["link"]);

    let answer = post(&client, &[good, waiting], &[("verdict", "0")]);
    assert_eq!([0, 1].map(|at| &answer["data"][at]["status"]), ["COMMITTED", "PENDING"]);
    assert_eq!(answer["data"][0].get("receipts"), None);
}

#[test]
fn receipts_that_exceed_the_limits_are_left_out_and_the_client_fetches_them() {
    let home = Home::new();
    let node = Start::new(&home).set(&["api.limits.ids=2"]).serve();
    let client = Client::builder(node.client().url()).build().unwrap();
    let batch = signed(&[set("a", 1), set("b", 2), set("c", 3)]);
    assert_eq!(client.commit_for_receipts(&batch, PATIENCE).unwrap().len(), 3);
    let status = post(&client, &[batch], &[("verdict", "30"), ("receipts", "true")])["data"][0].take();
    assert_eq!((&status["status"], status.get("receipts")), (&json!("COMMITTED"), None));
}

#[test]
#[ignore = "needs curl"]
fn a_list_with_private_values_is_refused_where_they_would_be_lost() {
    let node = Home::new().start();
    let list = proto::BatchList { batches: vec![signed(&[set("a", 1)])], ..Default::default() };
    std::fs::write(node.user().file("list"), [list.encode_to_vec(), vec![15 * 8 + 2, 1, 0]].concat())
        .unwrap();
    let post = "curl -s --data-binary @list -H 'Content-Type: application/octet-stream'";
    let said = node.user().ok(&format!("{post} {}/batches?verdict=30", node.client().url()));
    assert!(said.contains("post it to /private/batches"), "{said}");
    assert_eq!(node.client().head().height, 0);
}

#[test]
fn the_client_needs_one_request_also_at_a_replica() {
    let home = Home::new();
    let node = home.start();
    let replica = follow(&home.beside("replica"), &home, node.client().url()).serve();
    until(
        "the replica is ready",
        || replica.client().try_get("/readyz").unwrap().status,
        |status| *status == 200,
    );
    for (at, name) in [(node.client(), "a"), (replica.client(), "b")] {
        let client = Client::builder(at.url()).build().unwrap();
        let receipts = client.commit_for_receipts(&signed(&[set(name, 1)]), PATIENCE).unwrap();
        assert_eq!(receipts[0].state_changes.len(), 1);
        assert!(matches!(client.commit(&signed(&[set(name, 2)]), PATIENCE), Err(Error::Rejected { .. })));
        let metrics = at.metrics();
        assert!(metrics.contains("\"/batches\"") && !metrics.contains("\"/receipts\""), "{metrics}");
    }
    assert!(!replica.client().metrics().contains("\"/batch_statuses\""));
}
