//! One token cannot take a node's capacity for requests from another.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use dgt_client::api::EventSelector;
use dgt_client::{Client, Wallet};
use serde_json::{Value, json};
use tests::load::fresh;
use tests::money::{Payer, emission, payout};
use tests::tables::{batch, create, put_texts};
use tests::testnet::Testnet;
use tests::wait::{PATIENCE, until, wait};
use tokio_tungstenite::tungstenite::{self, ClientRequestBuilder, Message, WebSocket};

const COLUMNS: &str = "id LONG, body STRING";
/// No timeout frees what a client holds.
const NO_TIMEOUTS: [(&str, usize); 2] = [("write_timeout_ms", 3_600_000), ("body_timeout_ms", 3_600_000)];

/// A node with a login and a coin, and the tokens of a reporting tool and of a payment service.
struct Neighbours {
    network: Testnet,
    reporter: String,
    payer: String,
    /// The payer's.
    client: tests::client::Client,
    wallet: Wallet,
}

impl Neighbours {
    fn start(limits: &[(&str, usize)]) -> Self {
        let mut network = Testnet::create(1, 1);
        let home = network.home(0).clone();
        home.configure("api.login", true);
        limits.iter().for_each(|(name, value)| home.configure(&format!("api.limits.{name}"), value));
        network.start_node(0);
        let add = |name| home.on_folder(&format!("client add {name} --role write")).ok().trim().to_owned();
        let (reporter, payer, url) = (add("reporter"), add("payer"), network.client(0).url());
        let client = tests::client::Client::insecure(url, Some(&payer));
        client.wait_ready();
        let (admin, owner) = (Payer::voter_of(&network), Payer::numbered(1));
        let money = [emission(admin.account), payout(owner.account, 1_000)];
        client.commit(&fresh(&admin.key, money.map(|command| admin.gives(command).1)));
        client.commit(&batch(&[create("documents", COLUMNS)]));
        let wallet = Wallet::new(library(url, &payer).signer(&owner.key).unwrap());
        Self { network, reporter, payer, client, wallet }
    }

    fn pay(&self, number: usize) {
        self.wallet.pay(Payer::numbered(2).account, 1.into(), &format!("invoice-{number}")).unwrap();
    }

    fn put_rows(&self, ids: std::ops::Range<usize>, bytes: usize) {
        let rows = Vec::from_iter(ids.map(|id| format!("{id},{}", "x".repeat(bytes))));
        let rows = Vec::from_iter(rows.iter().map(String::as_str));
        self.client.commit(&batch(&[put_texts("documents", COLUMNS, &rows)]));
    }

    fn url(&self) -> &str {
        self.network.client(0).url()
    }

    fn send(&self, token: &str, route: &str, headers: &str) -> (u16, TcpStream) {
        send(self.url(), token, route, headers)
    }

    fn stream(&self, token: &str, path: &str) -> TcpStream {
        let (status, stream) = self.send(token, &format!("GET {path}"), "");
        assert_eq!(status, 200, "{path}");
        stream
    }

    /// Opens a WebSocket of the reporter, as soon as there is a slot.
    fn socket(&self) -> WebSocket<TcpStream> {
        let url = format!("{}/subscriptions", self.url().replace("http", "ws")).parse().unwrap();
        let request =
            ClientRequestBuilder::new(url).with_header("Authorization", format!("Bearer {}", self.reporter));
        let open =
            || tungstenite::client(request.clone(), connect(self.url())).map_err(|error| error.to_string());
        wait("a slot for a WebSocket", open).0
    }
}

fn library(url: &str, token: &str) -> Client {
    Client::builder(url).token(token).no_proxy().timeout(PATIENCE).build().unwrap()
}

fn connect(url: &str) -> TcpStream {
    let stream = TcpStream::connect(url.strip_prefix("http://").unwrap()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    stream
}

/// Sends a request's header. Returns the response's status, and the connection with the rest.
fn send(url: &str, token: &str, route: &str, headers: &str) -> (u16, TcpStream) {
    let mut stream = connect(url);
    let request = format!("{route} HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer {token}\r\n{headers}\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut status = [0; 12];
    stream.read_exact(&mut status).unwrap();
    (str::from_utf8(&status[9..]).unwrap().parse().unwrap(), stream)
}

fn receive(socket: &mut WebSocket<TcpStream>) -> Value {
    loop {
        match socket.read().unwrap() {
            Message::Ping(_) => {}
            message => return serde_json::from_str(message.to_text().unwrap()).unwrap(),
        }
    }
}

fn call(socket: &mut WebSocket<TcpStream>, request: &Value) -> Value {
    socket.send(request.to_string().into()).unwrap();
    receive(socket)
}

/// Ends the report when it is dropped, also if the test fails.
struct Running<'a>(&'a AtomicBool);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

#[test]
fn a_token_with_all_streams_gives_way_and_its_subscribers_resume_without_a_gap() {
    const STREAMS: usize = 128;
    let node = Neighbours::start(&[]);
    let start = node.client.head().height;
    let reporter = library(node.url(), &node.reporter);
    let (mut blocks, mut events) = (reporter.subscribe(), reporter.events([EventSelector::new("dec/*")]));
    assert_eq!(blocks.next().unwrap().unwrap().block.block_num.0, start);
    assert_eq!(events.next().unwrap().unwrap().block_num.0, start);
    let (mut of_events, mut of_deltas) = (node.socket(), node.socket());
    let mut subscription = json!({"action": "subscribe_events", "select": [{"event_type": "dec/*"}]});
    subscription["position"] = call(&mut of_events, &subscription)["position"].clone();
    let last_delta = call(&mut of_deltas, &json!({"action": "subscribe"}));
    let live = node.stream(&node.reporter, "/live");
    let _leaked = Vec::from_iter((5..STREAMS).map(|_| node.socket()));
    assert_eq!(node.send(&node.reporter, "GET /events", "").0, 503, "a token does not displace itself");

    let mut taken = Vec::from_iter((0..5).map(|_| node.stream(&node.payer, "/events?select=dec/*")));
    assert!(BufReader::new(live).lines().any(|line| line.unwrap() == "0"), "the last chunk ends the stream");
    for socket in [&mut of_events, &mut of_deltas] {
        while !socket.read().unwrap().is_close() {}
    }
    taken.extend((5..STREAMS / 2).map(|_| node.stream(&node.payer, "/events?select=dec/*")));
    for token in [&node.payer, &node.reporter] {
        assert_eq!(node.send(token, "GET /events", "").0, 503, "equals do not displace each other");
    }

    (0..2).for_each(|number| node.pay(number));
    let missed = [start + 1, start + 2];
    drop(taken);
    let resumed = |error: dgt_client::Error| assert!(error.is_temporary(), "{error}");
    let heights = blocks.filter_map(|block| block.map_err(resumed).ok()).map(|event| event.block.block_num.0);
    assert_eq!(Vec::from_iter(heights.take(2)), missed);
    let paid =
        events.filter_map(|block| block.map_err(resumed).ok()).filter(|block| !block.events.is_empty());
    assert_eq!(Vec::from_iter(paid.map(|block| block.block_num.0).take(2)), missed);

    let mut socket = node.socket();
    assert_eq!(call(&mut socket, &subscription)["position"], subscription["position"]);
    assert_eq!(
        missed.map(|_| receive(&mut socket)["block_num"].clone()),
        missed.map(|height| height.to_string())
    );
    let newest = call(&mut socket, &json!({"action": "subscribe"}));
    let between =
        call(&mut socket, &json!({"action": "get_block_deltas", "block_id": newest["previous_block_id"]}));
    assert_eq!(between["previous_block_id"], last_delta["block_id"]);
}

#[test]
fn a_stalled_upload_gives_its_memory_to_another_token() {
    const BYTES: usize = 1 << 20;
    let node =
        Neighbours::start(&[&NO_TIMEOUTS[..], &[("body_bytes", BYTES), ("bodies_bytes", BYTES)]].concat());
    let headers = format!(
        "Content-Type: application/octet-stream\r\nContent-Length: {BYTES}\r\nExpect: 100-continue\r\n"
    );
    let (status, stalled) = node.send(&node.reporter, "POST /batches", &headers);
    assert_eq!(status, 100, "the node has reserved the memory");
    node.pay(0);
    assert!(BufReader::new(stalled).lines().any(|line| line.unwrap().starts_with("HTTP/1.1 503")));
}

/// Commits eight blocks, which together are more than the buffers of a socket hold.
fn commit_large_blocks(node: &Neighbours, mut after_each: impl FnMut()) {
    for block in 0..8 {
        node.put_rows(block * 15..(block + 1) * 15, 60_000);
        after_each();
    }
}

#[test]
#[ignore = "slow"]
fn an_unread_response_gives_its_memory_to_another_token() {
    let node = Neighbours::start(&[&NO_TIMEOUTS[..], &[("answers_bytes", 8_000_000)]].concat());
    commit_large_blocks(&node, || {});
    let mut unread = node.stream(&node.reporter, "/batches");
    assert_eq!(node.send(&node.reporter, "GET /batches?limit=1", "").0, 503);
    node.stream(&node.payer, "/batches?limit=1");
    assert!(unread.read_to_end(&mut Vec::new()).unwrap() < 8_000_000, "the connection was cut");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_payment_does_not_queue_behind_the_report_of_another_token() {
        const CONNECTIONS: usize = 64;
        let node = Neighbours::start(&[]);
        node.put_rows(0..1_000, 900);
        node.pay(0);
        let (pages, is_running) = (AtomicUsize::new(0), AtomicBool::new(true));
        let served = || pages.load(Ordering::Relaxed);
        let (url, reporter) = (node.url(), &node.reporter);
        let report = || {
            while is_running.load(Ordering::Relaxed) {
                let route = "GET /containers/documents/rows?limit=1000";
                let (status, mut page) = send(url, reporter, route, "Connection: close\r\n");
                assert_eq!(status, 200);
                pages.fetch_add(1, Ordering::Relaxed);
                page.read_to_end(&mut Vec::new()).unwrap();
            }
        };
        // Each connection waits for its page, so one request of the report lasts as long as 64 pages take.
        let mut pages_per_payment = std::thread::scope(|scope| {
            let _running = Running(&is_running);
            (0..CONNECTIONS).for_each(|_| drop(scope.spawn(report)));
            until("the report is under way", served, |pages| *pages >= 8);
            [1, 2, 3].map(|number| {
                let before = served();
                node.pay(number);
                node.wallet.balance().unwrap();
                served() - before
            })
        });
        pages_per_payment.sort_unstable();
        println!("pages during each payment: {pages_per_payment:?}");
        assert!(pages_per_payment[1] < CONNECTIONS * 3 / 4, "{pages_per_payment:?}");
    }

    #[test]
    #[ignore = "slow"]
    fn unread_messages_give_their_memory_to_another_token() {
        let node = Neighbours::start(&[&NO_TIMEOUTS[..], &[("stream_bytes", 3_000_000)]].concat());
        let _unread = [(); 3].map(|()| node.stream(&node.reporter, "/events"));
        let mut lines = BufReader::new(node.stream(&node.payer, "/events")).lines();
        commit_large_blocks(&node, || {
            let id = format!("id: {}", node.client.head().height);
            // A quiet stream gets a comment every 9 s.
            let awaited = lines.by_ref().map(Result::unwrap).filter(|line| line == ":" || *line == id);
            assert!(awaited.take(4).any(|line| line == id), "no message with {id}");
        });
    }
}
