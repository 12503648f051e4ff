//! A node whose head is its base: it has installed a snapshot, and the network has been idle since.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use serde_json::{Value, json};
use tests::client::{Client, Outcome};
use tests::epochs::check_offline;
use tests::load::batch;
use tests::node::Home;
use tests::pruning::{Past, base_of, installed, text};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tokio_tungstenite::tungstenite;
use txfamilies::intkey;

fn connect(client: &Client) -> TcpStream {
    let stream = TcpStream::connect(client.url().strip_prefix("http://").unwrap()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream
}

/// The lines of a stream of events, once the node has accepted the request.
fn events(client: &Client, path: &str) -> impl Iterator<Item = String> + use<> {
    let mut stream = connect(client);
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
    let mut lines = BufReader::new(stream).lines().map(Result::unwrap);
    assert_eq!(lines.next().unwrap(), "HTTP/1.1 200 OK");
    lines
}

#[test]
fn a_node_without_any_block_serves_its_state_and_streams_the_next_block() {
    let network = Testnet::start(1, 1);
    let source = network.client(0);
    let past = Past::commit(source);
    let head = source.head();
    let home = Home::new();
    let node = installed(&home, &network);
    let client = node.client();
    assert_eq!((client.head(), base_of(client)), (head.clone(), Some(head.height)));
    for list in ["/blocks", "/blocks?reverse", "/batches", "/transactions"] {
        let page = client.get(list);
        assert_eq!((&page["data"], text(&page["head"])), (&json!([]), &head.id[..]), "{list}");
    }
    assert_eq!(client.get("/state")["data"], source.get("/state")["data"]);
    let value = format!("/state/{}", intkey::address("old"));
    check_offline(&home, "verify-proof", &client.get(&format!("{value}?proof=true"))).ok();
    assert_eq!(client.get(&format!("{value}/history"))["data"], json!([]));
    assert_eq!(client.get(&format!("/find?id={}", &head.id[..8]))["data"][0]["block_id"], head.id);
    assert_eq!(client.outcome(&past.batch.header_signature), Outcome::Committed);
    assert_eq!(client.try_get(&format!("/runs/{}", head.height)).unwrap().status, 410);
    for line in [
        "status",
        "block list",
        "state list",
        "export blocks --strict=false",
        "export state",
        "settings list",
        "query 'VALUES(1)'",
    ] {
        node.user().ok(&format!("dgt {line} --url {}", client.url()));
    }
    let live = events(client, "/live").find(|line| line.contains("finality_ms")).unwrap();
    assert_says(&live, &head.id);

    let mut stream = events(client, "/events");
    let url = format!("{}/subscriptions", client.url().replace("http", "ws"));
    let mut socket = tungstenite::client(url, connect(client)).unwrap().0;
    // The answer to the second request shows that the first one is handled.
    for action in ["subscribe", "get_block_deltas"] {
        socket.send(json!({"action": action, "block_id": head.id}).to_string().into()).unwrap();
    }
    assert_says(&socket.read().unwrap().to_string(), "no longer stores its oldest blocks");
    source.commit(&batch("next"));
    let next = (head.height + 1).to_string();
    let delta: Value = serde_json::from_str(&socket.read().unwrap().to_string()).unwrap();
    assert_eq!(delta["block_num"], next);
    assert_eq!(stream.find(|line| line.starts_with("id: ")).unwrap(), format!("id: {next}"));
    client.wait_same_head(source);
    let log = node.stop();
    assert!(!log.contains("ERROR"), "{log}");
}
