//! Streams and long polls through a gateway, while their node or their token goes away.

use std::io::{BufRead as _, BufReader, Lines, Read as _, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::{Value, json};
use tests::front;
use tests::gateway::{Caller, Gateway};
use tests::node::{Home, Node, Start};
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::wait::until;

const ACCEPT: (&str, &str) = ("accept", "text/event-stream");
const CHANGES: &str = "/containers/notes/changes";

type StreamLines = Lines<BufReader<ureq::BodyReader<'static>>>;

fn create_notes(node: &Node) {
    node.user().ok("dgt keygen own --key-dir .
        dgt container create notes 'id LONG PRIMARY KEY, message STRING' --key own.priv");
}

fn start_gateway(node: &Node, url: &str) -> Gateway {
    Gateway::start(&node.user(), &[url], "--key own.priv --container notes")
}

fn put_note(app: &Caller, id: u64, message: &str) {
    let steps = json!({"steps": [{"put": {"container": "notes", "rows": [{"id": id, "message": message}]}}]});
    let put = || app.put(&format!("/writes?key={id}"), &steps);
    until("the note is written", put, |response| response.status == 200);
}

fn follow(app: &Caller, path: &str) -> StreamLines {
    let response = app.open("GET", path, &[ACCEPT], "").unwrap();
    assert_eq!(response.headers()["content-type"], "text/event-stream; charset=utf-8");
    BufReader::new(response.into_body().into_reader()).lines()
}

fn next_data(stream: &mut StreamLines) -> Value {
    let line =
        stream.map(Result::unwrap).find(|line| line.starts_with("data: ")).expect("the stream has ended");
    serde_json::from_str(&line["data: ".len()..]).unwrap()
}

/// The messages of the notes that a stream of changes brings, up to this one.
fn notes_until(stream: &mut StreamLines, last: &str) -> Vec<String> {
    let mut notes: Vec<String> = Vec::new();
    while !notes.iter().any(|note| note == last) {
        let page = next_data(stream);
        let rows = page["data"].as_array().unwrap().iter();
        notes.extend(rows.filter_map(|change| change["row"]["message"].as_str()).map(str::to_owned));
    }
    notes
}

#[test]
fn a_stream_outlives_its_nodes_restarts_and_an_event_source_is_not_refused_meanwhile() {
    let (home, address) = (Home::new(), format!("127.0.0.1:{}", free_ports(1)));
    let start = || Start::as_settled(&home, &[]).arg("--api").arg(&address).serve();
    let mut node = start();
    create_notes(&node);
    let gateway = start_gateway(&node, node.client().url());
    let app = gateway.app();
    let mut stream = follow(&app, CHANGES);
    put_note(&app, 0, "Müller\u{2028}0");
    assert_eq!(notes_until(&mut stream, "Müller\u{2028}0"), ["Müller\u{2028}0"]);

    let ways_to_end: [fn(Node) -> String; 2] = [Node::stop, Node::kill];
    for (id, end) in (1..).zip(ways_to_end) {
        end(node);
        assert!(stream.any(|line| line.unwrap().starts_with(": waiting for a node")));
        assert_eq!(app.open("GET", CHANGES, &[ACCEPT], "").unwrap().status(), 503);
        let mut refusal = app.open("GET", CHANGES, &[ACCEPT, ("cache-control", "no-cache")], "").unwrap();
        assert_eq!(refusal.status(), 200);
        assert_says(&refusal.body_mut().read_to_string().unwrap(), "No node has served the request");

        node = start();
        let note = id.to_string();
        put_note(&app, id, &note);
        assert_eq!(notes_until(&mut stream, &note), [note.as_str()]);
    }
    node.stop();
}

#[test]
fn a_stream_that_breaks_inside_a_message_loses_and_repeats_nothing() {
    let node = Home::new().start();
    create_notes(&node);
    // Each of the first two streams breaks in the second `state-delta`, after that block's `block-commit`.
    let streams = Arc::new(AtomicUsize::new(0));
    let (counter, node_url) = (Arc::clone(&streams), node.client().url().to_owned());
    let breaking = front::serve_at("127.0.0.1:0", move |request, mut client| {
        if !request.target().starts_with("/events") || counter.fetch_add(1, Ordering::SeqCst) >= 2 {
            return request.pipe(&node_url, client);
        }
        let (mut response, mut begun) = (request.send_to(&node_url)?, Vec::<u8>::new());
        let mut deltas = 0;
        while deltas < 2 {
            let mut byte = [0];
            response.read_exact(&mut byte)?;
            begun.extend(byte);
            deltas += usize::from(begun.ends_with(b"event: state-delta\ndata: {"));
        }
        client.write_all(&begun)
    });
    let gateway = start_gateway(&node, &breaking);
    let app = gateway.app();
    for id in 0..3 {
        put_note(&app, id, "note");
    }
    let response = app.open("GET", "/events", &[("last-event-id", "0")], "").unwrap();
    let mut stream = BufReader::new(response.into_body().into_reader()).lines();
    for height in 1..=4 {
        let (commit, delta) = (next_data(&mut stream), next_data(&mut stream));
        assert_eq!([&commit["block_num"], &delta["block_num"]], [&json!(height.to_string()); 2]);
        assert!(commit["state_root_hash"].is_string() && delta["state_changes"].is_array());
    }
    assert_eq!(streams.load(Ordering::SeqCst), 3);
}

#[test]
fn a_stream_that_breaks_before_its_first_position_ends_instead_of_skipping_blocks() {
    let node = Home::new().start();
    create_notes(&node);
    let streams = Arc::new(AtomicUsize::new(0));
    let (counter, node_url) = (Arc::clone(&streams), node.client().url().to_owned());
    let breaking = front::serve_at("127.0.0.1:0", move |request, mut client| {
        if !request.target().starts_with(CHANGES) || counter.fetch_add(1, Ordering::SeqCst) > 0 {
            return request.pipe(&node_url, client);
        }
        let (mut response, mut head) = (request.send_to(&node_url)?, Vec::<u8>::new());
        while !head.ends_with(b"\r\n\r\n") {
            let mut byte = [0];
            response.read_exact(&mut byte)?;
            head.extend(byte);
        }
        client.write_all(&head)
    });
    let gateway = start_gateway(&node, &breaking);
    let first_line = follow(&gateway.app(), CHANGES).next();
    assert!(first_line.is_none(), "{first_line:?}");
    assert_eq!(streams.load(Ordering::SeqCst), 1);
}

#[test]
fn a_long_poll_is_refused_with_the_cause_when_its_caller_is_removed() {
    let node = Home::new().start();
    create_notes(&node);
    let (polls, polled) = std::sync::mpsc::channel();
    let node_url = node.client().url().to_owned();
    let watching = front::serve_at("127.0.0.1:0", move |request, client| {
        if request.target().starts_with(CHANGES) {
            polls.send(()).unwrap();
        }
        request.pipe(&node_url, client)
    });
    let gateway = start_gateway(&node, &watching);
    let leaver = gateway.add("leaver", "");
    let poll = std::thread::spawn(move || leaver.get(&format!("{CHANGES}?wait=60")));
    polled.recv_timeout(tests::wait::PATIENCE).unwrap();
    node.user().ok(&format!("dgt gateway caller remove {} leaver", gateway.folder().display()));
    let response = poll.join().unwrap();
    assert_eq!(response.status, 401);
    assert_says(&response.text, "needs a valid token");
}
