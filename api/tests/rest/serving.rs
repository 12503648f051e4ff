//! Tests the connection limits, and how connections are closed.

use std::time::Duration;

use api::ApiLimits;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::Instant;

use crate::client;
use crate::node::Node;
use crate::signing::{batch, list};

#[tokio::test]
async fn a_connection_beyond_the_limit_waits_for_a_slot() {
    let node = Node::with_limits(ApiLimits { connections: 1, ..ApiLimits::default() }).await;
    let held = TcpStream::connect(node.address).await.unwrap();
    let address = node.address;
    let mut waiting = tokio::spawn(async move { client::send(address, "GET", "/status", "", b"").await });
    let early = tokio::time::timeout(Duration::from_millis(100), &mut waiting).await;
    assert!(early.is_err(), "the request must wait while another connection has the only slot");
    drop(held);
    assert_eq!(waiting.await.unwrap().status, 200);
}

#[tokio::test]
async fn answers_say_that_the_node_is_not_ready_without_waiting_for_its_status() {
    let node = Node::start().await;
    let is_marked = async |path: &str| node.get(path).await.head.contains("dgt-ready: false\r\n");
    assert!(!node.get("/blocks").await.head.contains("dgt-ready"));
    node.lose_quorum("too few");
    let marked = async { while !is_marked("/blocks").await {} };
    tokio::time::timeout(Duration::from_secs(20), marked).await.expect("answers should get the header");
    assert!(is_marked("/nothing").await && is_marked("/readyz").await);

    // Consensus holds its lock for longer than a sample lasts.
    let (engine, (release, released)) = (node.engine.clone(), std::sync::mpsc::channel::<()>());
    let holder = std::thread::spawn(move || {
        let _status = engine.status.lock();
        released.recv_timeout(Duration::from_secs(20))
    });
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_millis(600) {
        assert!(is_marked("/healthz").await);
    }
    release.send(()).expect("the answers should not wait for the lock");
    holder.join().unwrap().unwrap();

    node.engine.status.lock().obstacle = None;
    assert_eq!(node.get("/readyz").await.status, 200);
    assert!(!is_marked("/blocks").await, "answers should agree with /readyz at once");
}

#[tokio::test]
async fn a_connection_that_sends_nothing_is_dropped() {
    let limits =
        ApiLimits { connections: 1, header_timeout: Duration::from_millis(20), ..ApiLimits::default() };
    let node = Node::with_limits(limits).await;
    let _silent = TcpStream::connect(node.address).await.unwrap();
    assert_eq!(node.get("/status").await.status, 200);
}

/// Sends a request on an open connection and reads the whole response.
async fn ask(stream: &mut TcpStream) {
    stream.write_all(b"GET /healthz HTTP/1.1\r\nhost: n\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    while !answer.ends_with(b"}") {
        assert_ne!(stream.read_buf(&mut answer).await.unwrap(), 0, "closed after {answer:?}");
    }
}

#[tokio::test]
async fn the_time_limit_between_requests_is_separate_from_the_one_for_headers() {
    let head = Duration::from_millis(300);
    let idle = Duration::from_millis(1_500);
    let limits = ApiLimits { header_timeout: head, idle_timeout: idle, ..ApiLimits::default() };
    let node = Node::with_limits(limits).await;
    let mut stream = TcpStream::connect(node.address).await.unwrap();
    ask(&mut stream).await;
    tokio::time::sleep(2 * head).await;
    ask(&mut stream).await;
    // The header timeout starts when the first byte of a request arrives.
    let begun = Instant::now();
    stream.write_all(b"GET /").await.unwrap();
    assert_eq!(stream.read(&mut [0; 100]).await.unwrap_or(0), 0);
    assert!(begun.elapsed() >= head, "{:?}", begun.elapsed());

    let mut stream = TcpStream::connect(node.address).await.unwrap();
    // The node's timer starts before the client has read the answer.
    let begun = Instant::now();
    ask(&mut stream).await;
    assert_eq!(stream.read(&mut [0; 100]).await.unwrap(), 0);
    assert!(begun.elapsed() >= idle, "{:?}", begun.elapsed());
}

#[tokio::test]
async fn a_client_may_send_its_whole_body_before_it_reads_the_error() {
    let node = Node::with_limits(ApiLimits { body_bytes: 1_000, ..ApiLimits::default() }).await;
    for (content_type, expected) in [("application/octet-stream", (413, 100)), ("text/plain", (400, 42))] {
        // The body is larger than the client's and server's socket buffers combined.
        assert_eq!(node.post("/batches", content_type, &vec![0; 32 << 20]).await.error(), expected);
    }
}

#[tokio::test]
async fn a_request_that_panics_gets_an_error_and_does_not_affect_others() {
    let node = Node::start().await;
    node.panic_on_submit(true);
    let batch = batch(1, &["no".into()]);
    let answer = node.submit(&[&batch]).await;
    assert_eq!((answer.status, &answer.json()["error"]["code"]), (500, &10.into()));
    assert!(answer.head.contains("cache-control: no-store\r\n"), "{}", answer.head);
    node.panic_on_submit(false);
    assert_eq!(node.submit(&[&batch]).await.status, 202);
}

#[tokio::test]
async fn a_shutdown_drops_waiting_requests_after_the_grace_period() {
    let limits = ApiLimits { shutdown_grace: Duration::from_millis(50), ..ApiLimits::default() };
    let mut node = Node::with_limits(limits).await;
    let batch = batch(1, &["no".into()]);
    node.submit(&[&batch]).await;
    let address = node.address;
    let path = format!("/batch_statuses?id={}&wait=200", batch.id);
    let waiting = tokio::spawn(async move { client::send(address, "GET", &path, "", b"").await });
    node.until_waiting(1).await;
    drop(node.stop.take());
    node.served.take().unwrap().await.unwrap().unwrap();
    assert!(TcpStream::connect(address).await.is_err(), "the server should refuse connections");
    waiting.abort();
}

#[tokio::test]
async fn unread_responses_share_a_memory_budget() {
    let node = Node::with_limits(ApiLimits { answers_bytes: 10 << 20, ..ApiLimits::default() }).await;
    // Commit enough data that the response will not fit in the socket buffers. The unread part then stays in the node's
    // memory.
    let large = |number| batch(number, &[format!("aabbcc{} {}", "0".repeat(64), "x".repeat(900_000))]);
    for number in 0..8 {
        node.commit_all(&[&large(number)]).await;
    }
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4_096).unwrap();
    let mut idle = socket.connect(node.address).await.unwrap();
    idle.write_all(b"GET /batches HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
    idle.readable().await.unwrap();
    assert_eq!(
        node.get("/batches").await.error(),
        (503, 105),
        "a second large response should exceed the budget"
    );
    assert_eq!(node.get("/status").await.status, 200, "small responses should still be served");
    let posted =
        node.post("/batches?verdict=0&receipts=true", "application/octet-stream", &list(&[&large(0)])).await;
    assert_eq!((posted.status, posted.json().get("data")), (202, None), "an admitted batch is never refused");
    drop(idle);
    let mut answer = node.get("/batches").await;
    while answer.status == 503 {
        tokio::task::yield_now().await;
        answer = node.get("/batches").await;
    }
    assert_eq!(answer.json()["data"].as_array().unwrap().len(), 8);
}
