//! Tests of batch submission and batch statuses.

use std::time::Duration;

use api::ApiLimits;
use ledger_types::signature::Curve;
use ledger_types::{Batch, PrivateKey};
use serde_json::json;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::Instant;
use txfamilies::dec::{AccountId, Order, Payload};

use crate::client;
use crate::node::Node;
use crate::signing::{address, batch, batch_after};

#[tokio::test]
async fn a_batch_is_pending_after_202_and_then_committed_or_invalid() {
    let node = Node::start().await;
    let good = batch(1, &[format!("{} x", address(1))]);
    let bad = batch(2, &[format!("{} y", address(2)), "no \"such\" thing".into()]);
    let answer = node.submit(&[&good, &bad]).await;
    let link = format!("http://node:8108/batch_statuses?id={},{}", good.id, bad.id);
    assert_eq!((answer.status, answer.body), (202, format!("{{\n  \"link\": \"{link}\"\n}}")));

    let unknown = "0".repeat(128);
    let path = format!("/batch_statuses?id={},{},{unknown}", bad.id, good.id);
    let status = |id: &dyn ToString, status: &str| json!({"id": id.to_string(), "invalid_transactions": [], "status": status});
    let expected = json!({
        "data": [status(&bad.id, "PENDING"), status(&good.id, "PENDING"), status(&unknown, "UNKNOWN")],
        "link": format!("http://node:8108{path}"),
    });
    assert_eq!(node.get(&path).await.json(), expected);

    node.commit();
    let invalid = json!({
        "id": bad.id,
        "invalid_transactions": [{"id": bad.transactions[1].id, "message": "no \"such\" thing"}],
        "rejection_code": "rule",
        "status": "INVALID",
    });
    let expected = json!([invalid, status(&good.id, "COMMITTED"), status(&unknown, "UNKNOWN")]);
    let by_query = node.get(&path).await;
    assert_eq!((by_query.status, &by_query.json()["data"]), (200, &expected));
    let ids = json!([bad.id, good.id, unknown]).to_string();
    let by_body = node.post("/batch_statuses", "application/json", ids.as_bytes()).await;
    assert_eq!(by_body.json(), json!({"data": expected}));
}

#[tokio::test]
async fn a_batch_that_is_submitted_again_is_pending_again() {
    let node = Node::start().await;
    let bad = batch(1, &["no".into()]);
    let path = format!("/batch_statuses?id={}", bad.id);
    for expected in ["INVALID", "INVALID"] {
        assert_eq!(node.submit(&[&bad]).await.status, 202);
        assert_eq!(node.get(&path).await.json()["data"][0]["status"], "PENDING");
        node.commit();
        assert_eq!(node.get(&path).await.json()["data"][0]["status"], expected);
    }
}

#[tokio::test]
async fn a_wait_ends_when_the_last_batch_is_decided() {
    let node = Node::start().await;
    let good = batch(1, &[format!("{} x", address(1))]);
    let bad = batch(2, &["no".into()]);
    node.submit(&[&good, &bad]).await;
    let address = node.address;
    let path = format!("/batch_statuses?id={},{}&wait=200", good.id, bad.id);
    let waiting = tokio::spawn(async move { client::send(address, "GET", &path, "", b"").await });
    node.until_waiting(1).await;
    node.commit();
    let statuses = waiting.await.unwrap().json();
    assert_eq!(statuses["data"][0]["status"], "COMMITTED");
    assert_eq!(statuses["data"][1]["status"], "INVALID");
}

#[tokio::test]
async fn a_wait_ends_at_its_limit_if_nothing_is_decided() {
    let limits = ApiLimits { wait_max: Duration::from_millis(30), ..ApiLimits::default() };
    let node = Node::with_limits(limits).await;
    let batch = batch(1, &["no".into()]);
    node.submit(&[&batch]).await;
    for wait in ["wait", "wait=0", "wait=100000", "wait=false", "wait=soon"] {
        let answer = node.get(&format!("/batch_statuses?id={}&{wait}", batch.id)).await;
        assert_eq!(answer.json()["data"][0]["status"], "PENDING", "{wait}");
    }
    let unknown = node.get(&format!("/batch_statuses?id={}&wait=100000", "0".repeat(128))).await;
    assert_eq!(unknown.json()["data"][0]["status"], "UNKNOWN");
}

#[tokio::test]
async fn a_wait_includes_batches_that_arrive_from_another_node() {
    let node = Node::start().await;
    let batch = batch(1, &[format!("{} x", address(1))]);
    let address = node.address;
    let path = format!("/batch_statuses?id={}&wait=200", batch.id);
    let waiting = tokio::spawn(async move { client::send(address, "GET", &path, "", b"").await });
    node.until_waiting(1).await;
    node.commit_all(&[&batch]).await;
    assert_eq!(waiting.await.unwrap().json()["data"][0]["status"], "COMMITTED");
}

#[tokio::test]
#[ignore = "slow"]
async fn an_unknown_batch_is_reported_after_three_seconds() {
    let node = Node::start().await;
    let begun = Instant::now();
    let answer = node.get(&format!("/batch_statuses?id={}&wait=200", "0".repeat(128))).await;
    assert_eq!(answer.json()["data"][0]["status"], "UNKNOWN");
    assert!((3..100).contains(&begun.elapsed().as_secs()), "{:?}", begun.elapsed());
}

#[tokio::test]
async fn a_wait_ends_when_its_client_disconnects() {
    let node = Node::start().await;
    let batch = batch(1, &["no".into()]);
    node.submit(&[&batch]).await;
    for path in [format!("/batch_statuses?id={}&wait=200", batch.id), format!("/blocks?after={}", batch.id)] {
        let mut client = TcpStream::connect(node.address).await.unwrap();
        client.write_all(format!("GET {path} HTTP/1.1\r\nhost: n\r\n\r\n").as_bytes()).await.unwrap();
        node.until_waiting(1).await;
        drop(client);
        node.until_nobody_waits().await;
    }
}

#[tokio::test]
async fn the_status_of_a_pending_batch_names_its_missing_dependency() {
    let node = Node::start().await;
    let dependency = "ab".repeat(64);
    let batch = batch_after(1, &["x".into()], std::slice::from_ref(&dependency));
    node.submit(&[&batch]).await;
    let expected = json!({
        "id": batch.id, "invalid_transactions": [], "status": "PENDING",
        "reason": format!("The dependency {dependency} is not committed yet"), "waiting_code": "dependency",
    });
    assert_eq!(node.get(&format!("/batch_statuses?id={}", batch.id)).await.json()["data"][0], expected);
}

#[tokio::test]
async fn a_read_with_after_waits_until_the_batch_is_committed() {
    let limits = ApiLimits { wait_max: Duration::from_millis(500), ..ApiLimits::default() };
    let node = Node::with_limits(limits).await;
    let batch = batch(1, &[format!("{} x", address(1))]);
    let path = format!("/state/{}?after={}", address(1), batch.id);
    assert_eq!(node.get(&path).await.error(), (404, 71), "the wait for an uncommitted batch must time out");
    assert_eq!(node.get("/blocks?after=x").await.error(), (400, 60));
    let query = node.post(&format!("/query?after={}", batch.id), "text/plain", b"SELECT 1").await;
    assert_eq!(query.error(), (404, 71));

    let node = Node::start().await;
    let address = node.address;
    let waiting = tokio::spawn(async move { client::send(address, "GET", &path, "", b"").await });
    node.until_waiting(1).await;
    node.commit();
    node.commit_all(&[&batch]).await;
    assert_eq!(waiting.await.unwrap().json()["data"], "eA==");
}

#[tokio::test]
async fn statuses_are_in_the_order_of_the_request() {
    let node = Node::start().await;
    let batches: Vec<_> = (0..40).map(|n| batch(n, &[format!("{} x", address(n))])).collect();
    node.commit_all(&batches.iter().collect::<Vec<_>>()).await;
    let ids: Vec<_> = batches.iter().rev().map(|batch| batch.id).chain([batches[7].id]).collect();
    let body = serde_json::to_vec(&ids).unwrap();
    let answer = node.post("/batch_statuses?wait=10", "application/json", &body).await.json();
    let found: Vec<_> = answer["data"].as_array().unwrap().iter().map(|status| &status["id"]).collect();
    assert_eq!(json!(found), json!(ids));
}

#[tokio::test]
async fn the_link_of_a_submission_keeps_its_query() {
    let node = Node::start().await;
    let batch = batch(1, &["no".into()]);
    let body = crate::signing::list(&[&batch]);
    let headers = "content-type: application/octet-stream\r\nx-forwarded-path: /api\r\n";
    let answer = client::send(node.address, "POST", "/batches?wait=5&a", headers, &body).await;
    let link = format!("http://node:8108/api/batch_statuses?a&id={}&wait=5", batch.id);
    assert_eq!(answer.json(), json!({"link": link}));
}

/// A payment whose `tid` is misspelt.
fn with_ignored_field(seed: u8) -> Batch {
    let key = PrivateKey::from_bytes(Curve::Ed25519, [seed; 32]).unwrap();
    let account = AccountId::of_key(&key.public_key());
    let order = Order::Pay { to: account, amount: 1.into(), purchase: None };
    let mut transaction = Payload { tid: "T".parse().ok(), ..Payload::new(order, 0) }.transaction(account);
    let mut payload = transaction.payload.to_vec();
    let at = payload.windows(3).position(|name| name == b"tid").unwrap();
    payload[at + 1] = b'l';
    transaction.payload = payload.into();
    Batch::from_proto(txfamilies::sign_batch(&key, &[transaction])).unwrap()
}

#[tokio::test]
async fn a_batch_with_an_ignored_field_is_refused_unless_the_node_knows_it() {
    let node = Node::start().await;
    let (good, misspelt) = (batch(1, &[format!("{} x", address(1))]), with_ignored_field(2));
    let refusal = node.submit(&[&good, &misspelt]).await;
    assert_eq!(refusal.error(), (400, 30));
    let reason = "batch 1: transaction 0: dec would ignore these fields of the payload: val.Value.send.tld.";
    assert!(refusal.body.contains(reason), "{refusal:?}");
    assert!(!node.api_state.intake.is_pending(&good.id));

    // A peer's batch does not pass through REST.
    node.api_state.intake.submit(vec![misspelt.clone()]).await.unwrap();
    node.fill_pool();
    let pool_is_full = node.submit(&[&good]).await.error();
    assert_eq!(node.submit(&[&misspelt]).await.error(), pool_is_full, "a pending batch reaches the pool");
    node.commit();
    let status = node.get(&format!("/batch_statuses?id={}", misspelt.id)).await;
    assert_eq!(status.json()["data"][0]["status"], "INVALID");
    assert_eq!(node.submit(&[&misspelt]).await.error(), pool_is_full, "so does a rejected one");

    node.fail("the disk is broken");
    assert_eq!(node.submit(&[&with_ignored_field(3)]).await.error(), (503, 15));
}
