//! Tests for server-sent events.

use std::time::Duration;

use api::ApiLimits;
use serde_json::{Value, json};

use crate::client::Stream;
use crate::node::Node;
use crate::signing::{address, batch};

/// Parses the two events of one block. Returns the `block-commit` data, the `state-delta` data and the event id.
fn block(events: &str) -> (Value, Value, String) {
    let (commit, changes) = events.split_once("\n\n").unwrap();
    let commit = commit.strip_prefix("event: block-commit\ndata: ").unwrap_or_else(|| panic!("{events:?}"));
    let (id, changes) = changes.split_once('\n').unwrap();
    let changes = changes.strip_prefix("event: state-delta\ndata: ").unwrap_or_else(|| panic!("{events:?}"));
    let changes = changes.strip_suffix("\n\n").unwrap();
    let json = |text: &str| serde_json::from_str(text).unwrap();
    (json(commit), json(changes), id.strip_prefix("id: ").unwrap().to_owned())
}

#[tokio::test]
async fn every_block_gives_a_commit_event_and_a_delta_event() {
    let node = Node::start().await;
    let genesis = node.ledger.head().id;
    let path = format!("/events?address={},ff", &address(1)[..8]);
    let (answer, mut stream) = Stream::open(node.address, &path, "").await;
    assert_eq!(answer.status, 200);
    assert!(answer.head.contains("content-type: text/event-stream; charset=utf-8\r\n"), "{}", answer.head);
    assert!(answer.head.contains("cache-control: no-store\r\n"), "{}", answer.head);
    let (commit, changes, id) = block(&stream.next().await.unwrap());
    assert_eq!(
        (&commit["block_id"], &changes["state_changes"], id.as_str()),
        (&json!(genesis), &json!([]), "0")
    );

    node.commit_all(&[&batch(1, &[format!("{} x", address(1)), format!("{} y", address(2))])]).await;
    let head = node.ledger.head();
    let (commit, changes, id) = block(&stream.next().await.unwrap());
    let expected = json!({
        "block_id": head.id, "block_num": "1", "previous_block_id": genesis, "state_root_hash": head.state_root,
    });
    assert_eq!((commit, id.as_str()), (expected, "1"));
    assert_eq!(changes["state_changes"], json!([{"address": address(1), "type": "SET", "value": "eA=="}]));
}

#[tokio::test]
async fn every_stream_tells_nginx_not_to_hold_it_back() {
    let node = Node::start().await;
    let mut paths = node.get("/openapi.json").await.json()["paths"].take();
    let streams = paths.as_object_mut().unwrap();
    streams.retain(|_, it| it["get"]["responses"]["200"]["content"]["text/event-stream"].is_object());
    assert!(streams.contains_key("/events") && streams.contains_key("/live"));
    for path in streams.keys() {
        let (answer, _) = Stream::open(node.address, path, "").await;
        assert!(answer.head.contains("x-accel-buffering: no\r\n"), "{path}: {}", answer.head);
    }
}

#[tokio::test]
async fn a_client_that_reconnects_misses_no_block() {
    let node = Node::start().await;
    (0..4).for_each(|_| node.commit());
    let (_, mut stream) = Stream::open(node.address, "/events", "last-event-id: 1\r\n").await;
    for expected in ["2", "3", "4"] {
        assert_eq!(block(&stream.next().await.unwrap()).2, expected);
    }
    node.commit();
    assert_eq!(block(&stream.next().await.unwrap()).2, "5");
    let (_, mut stream) = Stream::open(node.address, "/events", "last-event-id: 5\r\n").await;
    node.commit();
    assert_eq!(block(&stream.next().await.unwrap()).2, "6", "the stream should resume at the next new block");
    // The last event id is higher than this node's head. This happens when a client switches over from a node that is
    // further ahead.
    let (answer, mut stream) = Stream::open(node.address, "/events", "last-event-id: 8\r\n").await;
    assert_eq!(answer.status, 200);
    (0..3).for_each(|_| node.commit());
    assert_eq!(block(&stream.next().await.unwrap()).2, "9");
    for bad in ["2000", "-1", "x", ""] {
        let headers = format!("last-event-id: {bad}\r\n");
        let answer = crate::client::send(node.address, "GET", "/events", &headers, b"").await;
        assert_eq!(answer.error(), (400, 107), "{bad:?}");
    }
}

#[tokio::test]
async fn a_quiet_stream_is_kept_alive_until_its_time_limit() {
    let limits = ApiLimits {
        ping_every: Duration::from_millis(5),
        wait_max: Duration::from_millis(100),
        ..ApiLimits::default()
    };
    let node = Node::with_limits(limits).await;
    let (_, mut stream) = Stream::open(node.address, "/events", "last-event-id: 0\r\n").await;
    assert_eq!(stream.next().await.as_deref(), Some(":\n\n"));
    let end = async { while stream.next().await.is_some() {} };
    tokio::time::timeout(Duration::from_secs(20), end).await.expect("the stream should end");
}

#[tokio::test]
async fn streams_have_limits_on_their_number_and_their_prefixes() {
    let node = Node::with_limits(ApiLimits { streams: 1, ids: 2, ..ApiLimits::default() }).await;
    for (path, expected) in [("/events?address=a", (400, 62)), ("/events?address=aa,bb,cc", (400, 102))] {
        assert_eq!(node.get(path).await.error(), expected, "{path}");
    }
    let (answer, stream) = Stream::open(node.address, "/events", "").await;
    assert_eq!(answer.status, 200);
    assert_eq!(node.get("/events").await.error(), (503, 109));
    drop(stream);
    let freed = async {
        loop {
            let (answer, _) = Stream::open(node.address, "/events", "").await;
            if answer.status == 200 {
                break;
            }
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), freed).await.expect("the slot should be freed");
}

#[tokio::test]
async fn messages_to_subscribers_share_a_memory_budget() {
    let node = Node::with_limits(ApiLimits { stream_bytes: 1, ..ApiLimits::default() }).await;
    let (_, stuck) = Stream::open(node.address, "/events", "").await;
    // Commit more data than the kernel and the connection can buffer for a client that is not reading.
    for n in 0..24 {
        let value = "x".repeat(1_000_000);
        node.commit_all(&[&batch(n, &[format!("{} {value}", address(n))])]).await;
    }
    let mut waiting = async {
        loop {
            let (_, mut stream) = Stream::open(node.address, "/events?address=ff", "").await;
            // Open streams until one has to wait for memory. That happens only after the `stuck` stream has stalled.
            if tokio::time::timeout(Duration::from_millis(300), stream.next()).await.is_err() {
                return stream;
            }
        }
    }
    .await;
    drop(stuck);
    assert_eq!(block(&waiting.next().await.unwrap()).2, "24", "the stream should resume once memory is free");
    drop(waiting);
    let (_, mut stream) = Stream::open(node.address, "/events", "").await;
    assert!(stream.next().await.unwrap().len() > 1_000_000, "a message over the budget should still be sent");
}

#[tokio::test]
async fn streams_end_when_the_node_stops() {
    let mut node = Node::start().await;
    let (_, mut stream) = Stream::open(node.address, "/events", "").await;
    block(&stream.next().await.unwrap());
    drop(node.stop.take());
    assert_eq!(stream.next().await, None);
    let served = tokio::time::timeout(Duration::from_secs(4), node.served.take().unwrap());
    served.await.expect("the server should stop before the grace period ends").unwrap().unwrap();
}

#[tokio::test]
async fn an_event_source_gets_a_temporary_refusal_as_a_stream_that_ends() {
    const ACCEPT: &str = "accept: text/event-stream\r\n";
    let node = Node::with_limits(ApiLimits { streams: 1, ..ApiLimits::default() }).await;
    let (_, _only) = Stream::open(node.address, "/events", "").await;
    let event_source = format!("{ACCEPT}cache-control: no-cache\r\n");
    let browser = format!("{event_source}accept-encoding: gzip\r\n");
    for path in ["/events", "/events/json?select=*", "/live"] {
        let answer = crate::client::send(node.address, "GET", path, &browser, b"").await;
        assert_eq!(answer.status, 200, "{answer:?}");
        assert!(answer.head.contains("content-type: text/event-stream; charset=utf-8"), "{answer:?}");
        assert!(answer.body.lines().all(|line| line.starts_with(':')), "{answer:?}");
        assert!(answer.body.contains("\"code\": 109"), "{answer:?}");
    }
    let gateway = format!("{event_source}dgt-network: {}\r\n", "09".repeat(32));
    for (path, headers, expected) in [
        ("/events", ACCEPT, (503, 109)),
        ("/events", gateway.as_str(), (503, 109)),
        ("/events?address=a", event_source.as_str(), (400, 62)),
    ] {
        let answer = crate::client::send(node.address, "GET", path, headers, b"").await;
        assert_eq!(answer.error(), expected, "{headers}");
    }
}
