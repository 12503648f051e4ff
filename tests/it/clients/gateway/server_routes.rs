//! A gateway's routes other than the writes: relayed reads, failover, proofs, limits, metrics and its description.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};
use tests::front;
use tests::gateway::{Caller, Gateway};
use tests::node::{Home, Node};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;
use txfamilies::dec::AccountId;

const WRITER: &str = "--key own.priv --container notes";
const EVENT_STREAM: [(&str, &str); 1] = [("accept", "text/event-stream")];

fn node_with_notes() -> Node {
    let node = Home::new().start();
    node.user().ok("dgt keygen own --key-dir .
        dgt container create notes 'id LONG PRIMARY KEY, message STRING' --key own.priv");
    node
}

#[track_caller]
fn put_notes(caller: &Caller, ids: std::ops::Range<u64>, message: &str) {
    let rows = Vec::from_iter(ids.clone().map(|id| json!({"id": id, "message": message})));
    let answer = caller.put(
        &format!("/writes?key={}", ids.start),
        &json!({"steps": [{"put": {"container": "notes", "rows": rows}}]}),
    );
    assert_eq!(answer.status, 200, "{answer:?}");
}

#[test]
fn a_full_audit_log_refuses_writes_and_private_reads_but_not_stops() {
    let node = node_with_notes();
    let mut gateway = Gateway::init(&node.user(), &[node.client().url()], WRITER);
    let looping = gateway.add("looping", WRITER);
    // The gateway's standard error is a pipe that nothing reads. Each end opens only while the other is open.
    let log = gateway.folder().with_extension("log");
    node.user().ok(&format!("mkfifo '{}'", log.display()));
    let both_ends = File::options().read(true).write(true).open(&log).unwrap();
    let reader = File::open(&log).unwrap();
    gateway.restart();
    drop(both_ends);
    let app = gateway.app();

    // The audit line of an invalid key has over a kilobyte.
    let invalid = format!("/writes?key={}", "x".repeat(1_000));
    let mut responses = (0..2_000).map(|_| app.put(&invalid, &json!({})));
    assert!(responses.any(|response| response.status == 503), "the gateway has dropped audit lines");
    let steps = json!({"steps": [{"put": {"container": "notes", "rows": [{"id": 1, "message": "late"}]}}]});
    let refused = app.put("/writes?key=late", &steps);
    assert_eq!((refused.status, &refused.json()["code"]), (503, &json!("not_ready")));
    assert_says(&app.get("/containers/notes/rows?private=true").text, "its audit log is full");
    let passing = ["/containers/notes/rows", "/healthz", "/writes?key=late"];
    assert_eq!(passing.map(|path| app.get(path).status), [200, 200, 404]);
    let mut stops = (0..2_000).map(|_| looping.delete(&invalid));
    assert!(stops.any(|response| response.status == 503), "one caller's stops have filled the log");
    assert_eq!(app.delete("/writes?key=stopped").json()["outcome"], "cancelled");

    let read = std::thread::spawn(move || std::io::read_to_string(reader).unwrap());
    until("the log has room again", || app.put("/writes?key=late", &steps).status, |status| *status == 200);
    // Unlike a kill, this signal lets the gateway write the lines that still wait.
    node.user().ok(&format!("kill {}", gateway.pid()));
    assert_says(&read.join().unwrap(), r#"stopped\": cancelled"#);
}

#[test]
fn reads_are_relayed_as_described_and_nothing_else_is() {
    let node = node_with_notes();
    let gateway = Gateway::start(&node.user(), &[node.client().url()], WRITER);
    let (app, url) = (gateway.app(), gateway.url());
    put_notes(&app, 0..200, &"long ".repeat(100));

    // This response is larger than a part.
    let path = "/containers/notes/rows?limit=150";
    let direct = node.client().try_get(path).unwrap().text;
    assert!(direct.len() > 64 << 10);
    assert_eq!(app.get(path).text, direct.replace(node.client().url(), &url));
    let next = app.get(path).json()["paging"]["next"].take();
    assert_eq!(
        app.get(next.as_str().unwrap().strip_prefix(&url).unwrap()).json()["data"].as_array().unwrap().len(),
        50
    );
    let proxied =
        app.open("GET", "/dag", &[("x-forwarded-host", "pay.example"), ("x-forwarded-path", "/dgt")], "");
    assert_says(&proxied.unwrap().body_mut().read_to_string().unwrap(), "\"http://pay.example/dgt/dag?");
    let mut csv = app
        .open("POST", "/query", &[("accept", "text/csv")], r#"{"sql": "SELECT count(*) AS n FROM notes"}"#)
        .unwrap();
    assert_eq!(Vec::from_iter(csv.body_mut().read_to_string().unwrap().lines()), ["\"n\"", "200"]);
    let account = AccountId::of_key(&node.user().read("own.pub").trim().parse().unwrap());
    let statuses = [
        format!("/dec/accounts/{account}/transfer?id=a"),
        format!("/dec/accounts/{account}/run?id=a"),
        format!("/idempotency_key?signer={}&key=a", node.user().read("own.pub").trim()),
    ];
    for path in &statuses {
        let is_fresh = |choice: &str| {
            let response = app.open("GET", &format!("{path}{choice}"), &[], "").unwrap();
            assert_eq!(response.status().as_u16(), 200, "{path}{choice}");
            response.headers().contains_key("dgt-fresh")
        };
        assert_eq!(["", "&head=1", "&fresh=false"].map(is_fresh), [true, false, false], "{path}");
    }
    for path in ["/containers/notes?fresh=true", "/containers/missing?fresh=true"] {
        let response = app.open("GET", path, &[], "").unwrap();
        assert!(
            response.headers().contains_key("dgt-position") && response.headers()["dgt-fresh"] == "true",
            "{path}"
        );
    }

    let document = app.get("/openapi.json").json();
    let proof = app.get("/containers/notes/rows?key=7&proof=true").text;
    let foreign = format!("/dag?seen=1:{}:{}", "0".repeat(128), "0".repeat(64));
    for (method, route, path, body, status) in [
        ("get", "/me", "/me", "", 200),
        ("get", "/me", "/me?name=other", "", 400),
        ("get", "/usage", "/usage?head=0", "", 400),
        ("post", "/verify", "/verify?network_id=0", &proof, 400),
        ("get", "/healthz", "/healthz", "", 200),
        ("get", "/writes", "/writes?key=0", "", 200),
        ("get", "/writes", "/writes?key=unused", "", 404),
        ("get", "/writes", "/writes", "", 400),
        ("get", "/writes", "/writes?key=0&key=1", "", 400),
        ("get", "/writes", "/writes?key=%FF", "", 400),
        ("delete", "/writes", "/writes?key=unused&reason=none", "", 400),
        ("get", "/containers/{name}", "/containers/notes", "", 200),
        ("get", "/containers/{name}", "/containers/missing", "", 404),
        ("get", "/containers/{name}", "/containers/..%2Fsnapshot", "", 400),
        ("get", "/containers/{name}/changes", "/containers/notes/changes?from=0&limit=2", "", 200),
        ("get", "/dag", "/dag?seen=nonsense", "", 400),
        ("get", "/containers/{name}/rows", "/containers/notes/rows?kye=7", "", 400),
        ("get", "/events", "/events?select=dgt/block-commit&postion=1", "", 400),
        ("post", "/verify", "/verify", &proof, 200),
        ("post", "/verify", "/verify", &proof.replace("long ", "short "), 422),
        ("post", "/verify", "/verify", &proof.replace("\"block_num\": \"", "\"block_num\": \"1"), 422),
        ("post", "/verify", "/verify", "[]", 400),
        ("post", "/verify", "/verify", &"[".repeat(100_000), 400),
    ] {
        let answer = app.send(&method.to_uppercase(), path, body);
        assert_eq!(answer.status, status, "{method} {path}: {answer:?}");
        let schema = &document["paths"][route][method]["responses"][status.to_string()]["content"]["application/json"]
            ["schema"];
        assert!(schema.is_object(), "{method} {route} does not describe {status}");
        if (route, status) != ("/verify", 200) {
            tests::schema::check(&document, schema, &answer.json(), path);
        }
    }
    assert_eq!([app.get(&foreign).status, app.get("/dag").status], [409, 200]);
    node.user().save("proof.json", &proof);
    let verified = node.operator().json("dgt verify-proof proof.json");
    assert_eq!(
        (&verified["row"]["id"], &app.send("POST", "/verify", &proof).json()["data"]),
        (&json!(7), &verified)
    );

    let operations = |document: &Value| -> BTreeSet<String> {
        let paths = document["paths"].as_object().unwrap().iter();
        paths
            .flat_map(|(path, methods)| {
                methods.as_object().unwrap().keys().map(move |method| format!("{method} {path}"))
            })
            .collect()
    };
    let (of_node, own) = (operations(&node.client().get("/openapi.json")), operations(&document));
    let withheld = "get /docs, get /ids/{height}, get /legacy/gates, get /openapi.json, get /runs/{height}, get /snapshot, \
        get /snapshot/{height}/{path}, get /subscriptions, post /batches, post /private/batches";
    assert_eq!(Vec::from_iter(of_node.difference(&own).cloned()).join(", "), withheld);
    for route in
        ["GET /snapshot", "GET /runs/1", "GET /legacy/blocks", "GET /dashboard/", "POST /private/batches"]
    {
        let (method, path) = route.split_once(' ').unwrap();
        assert_eq!(app.send(method, path, "").json()["error"]["code"], 301, "{route}");
    }
    for (method, path, allowed) in
        [("POST", "/batches", "GET,HEAD"), ("POST", "/writes", "GET,HEAD,PUT,DELETE")]
    {
        let response = app.open(method, path, &[], "{}").unwrap();
        assert_eq!(
            (response.status().as_u16(), response.headers()["allow"].to_str().unwrap()),
            (405, allowed)
        );
    }
}

#[test]
fn a_proof_that_omits_a_change_of_the_committee_is_verified_with_the_networks_history() {
    let node = node_with_notes();
    let (operator, gateway) = (node.operator(), Gateway::start(&node.user(), &[node.client().url()], WRITER));
    operator.ok("dgt rotate");
    let app = gateway.app();
    put_notes(&app, 1..2, "later");
    let proof = app.get("/containers/notes/rows?key=1&proof=true&from_epoch=9").text;
    operator.save("proof.json", &proof);
    operator.refused("dgt verify-proof proof.json", "the proof of epoch 1 is missing");
    assert_eq!(app.send("POST", "/verify", &proof).json()["data"]["epoch"], 1);
}

/// I4: the first node belongs to another network.
#[test]
fn reads_and_writes_fail_over_and_never_use_another_network() {
    let (node, foreign) = (node_with_notes(), node_with_notes());
    let is_cut = Arc::new(AtomicBool::new(false));
    let (cut, node_url) = (Arc::clone(&is_cut), node.client().url().to_owned());
    let unreliable =
        front::serve(
            move |request| if cut.load(Ordering::Relaxed) { Vec::new() } else { request.pass_to(&node_url) },
        );
    let nowhere = format!("http://127.0.0.1:{}", free_ports(1));
    let urls = [foreign.client().url(), &nowhere, &unreliable, node.client().url()];
    let mut gateway =
        Gateway::start(&node.user(), &urls, &format!("{WRITER} --network c1/dgt1/etc/network.toml"));
    let (app, foreign_head) = (gateway.app(), foreign.client().head());
    assert_eq!(app.get("/status").json()["data"]["node"]["network_id"], node.client().status()["network_id"]);
    put_notes(&app, 1..2, "first");
    is_cut.store(true, Ordering::Relaxed);
    assert_says(&app.get("/containers/notes/rows").text, "first");
    put_notes(&app, 2..3, "second");
    let gauges = Vec::from_iter(
        urls.iter().zip([0, 0, 0, 1]).map(|(url, ready)| format!("node_ready{{node=\"{url}\"}} {ready}")),
    );
    until(
        "only the last node is ready",
        || app.get("/metrics").text,
        |text| gauges.iter().all(|gauge| text.contains(gauge)),
    );
    assert_eq!(app.get("/readyz").status, 200);

    // A valid proof of the other network proves nothing here.
    let proof = foreign.client().get("/containers/notes/rows?key=1&proof=true");
    assert_says(&app.post("/verify", &proof).text, "belongs to another network");

    gateway.restart_with(&format!("--url {}", urls[0]));
    let app = gateway.app();
    let write =
        app.put("/writes?key=3", &json!({"steps": [{"put": {"container": "notes", "rows": [{"id": 3}]}}]}));
    assert_eq!([app.get("/blocks").status, write.status, app.get("/readyz").status], [503; 3], "{write:?}");
    assert_eq!(foreign.client().head(), foreign_head);
}

#[test]
fn one_callers_streams_and_bodies_delay_nobody_and_a_signal_ends_them() {
    let node = node_with_notes();
    let mut gateway = Gateway::start(&node.user(), &[node.client().url()], WRITER);
    let (app, greedy) = (gateway.app(), gateway.add("greedy", WRITER));
    let follow =
        |caller: &Caller| caller.open("GET", "/containers/notes/changes", &EVENT_STREAM, "").unwrap();
    let mut streams = Vec::from_iter((0..64).map(|_| follow(&greedy)));
    assert!(streams.iter().all(|stream| stream.status() == 200));
    let refused = follow(&greedy);
    assert_eq!((refused.status().as_u16(), refused.headers()["retry-after"].to_str().unwrap()), (429, "1"));
    assert_eq!(greedy.get("/containers/notes/changes?wait=60").status, 429);

    // These announce bodies, and never send them.
    let announce = |bytes: usize| {
        let mut socket = TcpStream::connect(gateway.url().replace("http://", "")).unwrap();
        let token = greedy.token();
        write!(socket, "PUT /writes?key=a HTTP/1.1\r\nhost: a\r\nauthorization: Bearer {token}\r\ncontent-length: {bytes}\r\n\r\n").unwrap();
        socket
    };
    let mut oversized = String::new();
    announce((4 << 20) + 1).read_to_string(&mut oversized).unwrap();
    assert_says_all(&oversized, &["HTTP/1.1 413", "body_too_large", "connection: close"]);
    let stalled = Vec::from_iter((0..32).map(|_| announce(4 << 20)));

    let position = app.get("/containers/notes/changes").json()["position"].take();
    let polled = std::thread::scope(|scope| {
        let poll = scope.spawn(|| {
            app.get(&format!("/containers/notes/changes?wait=100&position={}", position.as_str().unwrap()))
        });
        put_notes(&app, 0..200, &"large ".repeat(100));
        poll.join().unwrap()
    });
    assert_says(&polled.text, "large");
    put_notes(&greedy, 200..201, "small");
    let mut lines = BufReader::new(streams.pop().unwrap().into_body().into_reader()).lines();
    assert!(lines.any(|line| line.unwrap().contains("small")));

    drop((streams, stalled));
    let last =
        until("abandoned streams free their slots", || follow(&greedy), |stream| stream.status() == 200);
    let log = gateway.stop();
    assert!(log.contains("SIGTERM: stopping") && !log.contains("dropping the requests"), "{log}");
    last.into_body().read_to_string().expect("the stream should end cleanly");
}

#[test]
#[ignore = "needs curl"]
fn the_examples_of_the_docs_page_run_and_the_metrics_are_documented() {
    let node = node_with_notes();
    let gateway = Gateway::start(&node.user(), &[node.client().url()], WRITER);
    let app = gateway.app();
    let page = app.get("/docs").text;
    let examples = page
        .split("<pre data-example=")
        .skip(1)
        .map(|rest| rest.split_once('>').unwrap().1.split("</pre>").next().unwrap());
    let script = Vec::from_iter(examples).join("\n").replace("NODE", &gateway.url());
    let printed = node.user().with("TOKEN", app.token()).ok(&script);
    assert_says_all(&printed, &["\"name\": \"app\"", "\"outcome\": \"committed\"", "\"message\": \"hello\""]);
    assert_eq!(app.get("/docs/page.js").status, 200);

    let metrics = app.get("/metrics").text;
    assert_says_all(
        &metrics,
        &[
            r#"dgt_gateway_outcomes_total{caller="app",route="/writes",outcome="committed"} 1"#,
            r#"dgt_gateway_http_requests_total{route="/containers/{name}/rows",code="200"} 1"#,
        ],
    );
    let manual = Page::read("docs/reference/gateway.md").text;
    for name in metrics.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split(' ').next()) {
        assert_says(&manual, name);
    }
}
