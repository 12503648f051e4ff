//! Invariant L3: what a token has opened ends with the token.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use tests::load::batch;
use tests::login::Closed;
use tokio_tungstenite::tungstenite::{self, ClientRequestBuilder, WebSocket};

pub(super) const LIMIT: Duration = Duration::from_secs(5);

/// Sends a request. Reading the answer fails if the node is silent for much longer than the limit.
pub(super) fn open(node: &Closed, path: &str, token: &str) -> TcpStream {
    let mut stream = connect(node);
    write!(stream, "GET {path} HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer {token}\r\n\r\n").unwrap();
    stream
}

/// Reads a response up to its status code.
fn status_line(stream: &mut TcpStream) -> String {
    let mut line = [0; 12];
    stream.read_exact(&mut line).unwrap();
    String::from_utf8_lossy(&line).into_owned()
}

fn connect(node: &Closed) -> TcpStream {
    let stream = TcpStream::connect(node.url.strip_prefix("http://").unwrap()).unwrap();
    stream.set_read_timeout(Some(3 * LIMIT)).unwrap();
    stream
}

fn subscribe(node: &Closed, token: &str) -> WebSocket<TcpStream> {
    let url = format!("{}/subscriptions", node.url.replace("http", "ws")).parse().unwrap();
    let request = ClientRequestBuilder::new(url).with_header("Authorization", format!("Bearer {token}"));
    let mut socket = tungstenite::client(request, connect(node)).unwrap().0;
    socket.send(r#"{"action": "subscribe"}"#.into()).unwrap();
    assert!(socket.read().unwrap().to_text().unwrap().contains("block_id"));
    socket
}

#[test]
fn the_streams_of_a_removed_client_end_and_those_of_others_go_on() {
    let node = Closed::start(&["log.level=info,audit=debug"]);
    let (removed, kept) = (node.add("removed", "read"), node.add("kept", "write"));
    let mut waiting = open(&node, "/runs/2?wait=60", &removed);
    let mut delayed = open(&node, &format!("/containers?after={}", "a".repeat(128)), &removed);
    let mut streams = ["/events", "/live"].map(|path| open(&node, path, &removed));
    for stream in &mut streams {
        assert_eq!(status_line(stream), "HTTP/1.1 200");
    }
    let (mut socket, mut other) = (subscribe(&node, &removed), subscribe(&node, &kept));

    node.site.home.on_folder("client remove removed").ok();
    let since = Instant::now();
    assert!(socket.read().is_err());
    for stream in &mut streams {
        stream.read_to_end(&mut Vec::new()).unwrap();
    }
    assert_eq!(status_line(&mut waiting), "HTTP/1.1 204");
    assert_eq!(status_line(&mut delayed), "HTTP/1.1 503");
    assert!(since.elapsed() < LIMIT, "{:?}", since.elapsed());
    assert_eq!(node.send("GET /status", &removed).status, 401);
    node.site.audited(&serde_json::json!({"path": "/runs/2", "status": 204, "client": "removed"}));

    let client = dgt_client::Client::builder(&node.url).token(&kept).build().unwrap();
    client.commit(&batch("a"), 6 * LIMIT).unwrap();
    assert!(other.read().unwrap().to_text().unwrap().contains("state_changes"));
}
