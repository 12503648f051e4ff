//! The routes that the dashboard uses: searches, histories, views, the live stream and static files.

use std::time::{Duration, Instant};

use api::{ApiLimits, ViewRecord};
use ledger_types::ValidatorId;
use ledger_types::certificate::VoteKind;
use serde_json::{Value, json};

use crate::client::{Stream, send};
use crate::node::Node;
use crate::schema::check;
use crate::signing::{address, batch};

/// Fetches the list at `path` and returns the given field of each item.
async fn column(node: &Node, path: &str, field: &str) -> Value {
    let list = node.get(path).await.json();
    list["data"].as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

fn put(value: &str) -> String {
    format!("{} {value}", address(1))
}

#[tokio::test]
async fn ids_are_found_by_any_prefix_in_memory_and_in_the_file() {
    let node = Node::start().await;
    let good = batch(1, &[put("x")]);
    let bad = batch(2, &["no".into()]);
    node.commit_all(&[&good, &bad]).await;
    let block = node.ledger.head().id.to_string();
    let rejections = node.get(&format!("/blocks/{block}/rejections")).await.json();
    let rejection = json!({
        "batch_id": bad.id, "message": "no", "reason": 1, "rejection_code": "rule", "transaction_id": bad.transactions[0].id,
    });
    assert_eq!(rejections["data"], json!([rejection]));
    let items = [
        ("block", block.clone()),
        ("batch", good.id.to_string()),
        ("transaction", good.transactions[0].id.to_string()),
        ("rejected", bad.id.to_string()),
    ];
    // Ids stay in memory for at most 128 blocks, so the second iteration has to find them in the file.
    for blocks in [0, 130] {
        (0..blocks).for_each(|_| node.commit());
        for (kind, id) in &items {
            for digits in [8, 9, 127, 128] {
                let found = node.get(&format!("/find?id={}", &id[..digits])).await.json();
                assert_eq!(
                    found["data"],
                    json!([{"block_id": block, "block_num": "1", "id": id, "kind": kind}])
                );
            }
            let other = if &id[8..9] == "0" { 1 } else { 0 };
            assert_eq!(column(&node, &format!("/find?id={}{other}", &id[..8]), "id").await, json!([]));
        }
    }
    node.submit(&[&bad]).await;
    assert_eq!(column(&node, &format!("/find?id={}", &items[3].1[..8]), "kind").await, json!(["pending"]));
    for invalid in ["", "1234567", "1234567G", "ABCDEF12", &"0".repeat(129)] {
        assert_eq!(node.get(&format!("/find?id={invalid}")).await.error(), (400, 116));
    }
}

#[tokio::test]
async fn a_history_has_every_write_and_deletion_with_its_transactions() {
    let node = Node::start().await;
    let other = format!("{} other", address(2));
    let first = batch(1, &[put("a"), other.clone(), put("b")]);
    for batch in [&first, &batch(2, &[other]), &batch(3, &[address(1)]), &batch(4, &[put("c")])] {
        node.commit_all(&[batch]).await;
    }
    let path = format!("/state/{}/history", address(1));
    assert_eq!(column(&node, &path, "block_num").await, json!(["4", "3", "1"]));
    assert_eq!(column(&node, &path, "value").await, json!(["Yw==", null, "Yg=="]));
    let page = node.get(&format!("{path}?limit=2")).await.json();
    assert_eq!(page["paging"]["next_position"], "0x0000000000000001");
    let writers = json!([[first.transactions[0].id, first.transactions[2].id]]);
    assert_eq!(column(&node, &format!("{path}?start=0x2"), "transactions").await, writers);
    assert_eq!(column(&node, &format!("/state/{}/history", address(0)), "value").await, json!([]));
    assert_eq!(node.get(&format!("{path}?start=0x5")).await.error(), (400, 54));
    assert_eq!(node.get("/state/aabbcc/history").await.error(), (400, 62));
}

#[tokio::test]
async fn transactions_are_filtered_by_signer_and_family() {
    let node = Node::start().await;
    let wanted = batch(1, &[put("a")]);
    node.commit_all(&[&wanted, &batch(2, &[put("b")])]).await;
    for (family, ids) in [("put", json!([wanted.transactions[0].id])), ("bgt", json!([]))] {
        let path = format!("/transactions?signer={}&family={family}", wanted.signer);
        assert_eq!(column(&node, &path, "header_signature").await, ids);
    }
    assert_eq!(node.get("/transactions?signer=anna").await.error(), (400, 117));
}

fn record_view(node: &Node, view: u64) {
    let validators = [0, 1].map(|node| ValidatorId { cluster: 0, node });
    let began = Instant::now();
    let new = || ViewRecord::new(0, view, validators[0], validators.into_iter());
    node.api_state.metrics.pipeline().views().update(0, view, new, |record| {
        (record.proposed, record.finalized) = (Some(began), Some(began + Duration::from_millis(7)));
        record.vote(validators[1], VoteKind::Finalize, began + Duration::from_micros(2_500));
    });
}

#[tokio::test]
async fn the_newest_256_views_are_kept() {
    let node = Node::start().await;
    (1..=300).for_each(|view| record_view(&node, view));
    let newest = |count| (1..=300).rev().take(count).map(|view: u64| view.to_string()).collect::<Value>();
    assert_eq!(column(&node, "/views", "view").await, newest(32));
    assert_eq!(column(&node, "/views?limit=999", "view").await, newest(256));
    let votes = json!([{"c1-1": [null, null, null], "c1-2": [null, 2.5, null]}]);
    assert_eq!(column(&node, "/views?limit=1", "votes").await, votes);
}

/// Returns the data of the next `name` event that has `value` at the JSON pointer `pointer`. Skips other events.
async fn event_with(stream: &mut Stream, name: &str, pointer: &str, value: &str) -> Value {
    for _ in 0..10 {
        let event = stream.next().await.unwrap();
        let Some(data) = event.strip_prefix(&format!("event: {name}\ndata: ")) else { continue };
        let data: Value = serde_json::from_str(data).unwrap();
        if data.pointer(pointer).unwrap() == value {
            return data;
        }
    }
    panic!("no event {name} with {value} at {pointer}");
}

#[tokio::test]
async fn the_live_stream_reports_changes_as_described_and_ends_with_the_node() {
    let mut node = Node::with_limits(ApiLimits { streams: 2, ..ApiLimits::default() }).await;
    let (_, mut first) = Stream::open(node.address, "/live", "").await;
    let status = event_with(&mut first, "status", "/node/network_state", "STABLE").await;
    node.commit();
    let blocks = event_with(&mut first, "blocks", "/blocks/0/block_num", "1").await;
    let (_, mut late) = Stream::open(node.address, "/live", "").await;
    assert_eq!(event_with(&mut late, "blocks", "/blocks/0/block_num", "1").await, blocks);
    assert_eq!(node.get("/live").await.error(), (503, 109));
    record_view(&node, 9);
    let view = event_with(&mut first, "view", "/outcome", "FINAL").await;
    let document = node.get("/openapi.json").await.json();
    for (schema, data) in [("Node", status), ("LiveBlocks", blocks), ("View", view)] {
        check(&document, &document["components"]["schemas"][schema], &data, schema);
    }
    node.lose_quorum("too few");
    event_with(&mut first, "status", "/node/network_state", "INIT_WAIT").await;
    node.api_state.metrics.pipeline().quorum_heard();
    assert_eq!(node.get("/status").await.json()["data"]["node"]["network_state"], "WAIT");
    node.stop.take();
    assert!(first.next().await.is_none() || first.next().await.is_none());
}

#[tokio::test]
async fn pages_have_a_strict_policy_and_the_dashboard_can_be_turned_off() {
    let node = Node::start().await;
    let index = node.get("/dashboard/").await.body;
    let main = index.split('"').find(|text| text.ends_with("/main.js")).unwrap();
    for path in ["/dashboard/", &format!("/dashboard/{main}"), "/docs", "/docs/page.js"] {
        let head = node.get(path).await.head;
        assert!(
            head.contains("default-src 'none'") && head.contains("nosniff") && !head.contains("unsafe-"),
            "{head}"
        );
    }
    for path in ["0/main.js", &main.replace("main.js", "../../api/src/handlers/docs/page.js")] {
        assert_eq!(node.get(&format!("/dashboard/{path}")).await.status, 404, "{path}");
    }
    let without = Node::with_limits(ApiLimits { dashboard: false, ..ApiLimits::default() }).await;
    assert_eq!(without.get("/dashboard/").await.body, "404: Not Found");
    assert!(
        send(without.address, "GET", "/", "accept: text/html\r\n", b"").await.head.contains("location: docs")
    );
}
