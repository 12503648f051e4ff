//! What a node tells the caches, gateways and libraries between it and a program.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use tests::load::{set, signed};
use tests::login::Closed;
use tests::node::Home;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::wait::until;

/// The routes whose items never change, and which a client may therefore revalidate.
const BY_ID: [&str; 3] = ["/batches/{id}", "/blocks/{id}", "/transactions/{id}"];

/// The status, and all values of a header. The body is not read: it may be binary or endless.
fn header(url: &str, route: &str, headers: &[(&str, &str)], name: &str) -> (u16, String) {
    let (method, path) = route.split_once(' ').unwrap();
    let request = ureq::http::Request::builder().method(method).uri(format!("{url}{path}"));
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let agent = ureq::Agent::config_builder().http_status_as_error(false).proxy(None).build().new_agent();
    let answer = agent.run(request.body("").unwrap()).unwrap();
    let values = Vec::from_iter(answer.headers().get_all(name).iter().map(|it| it.to_str().unwrap()));
    (answer.status().as_u16(), values.join("; "))
}

#[test]
fn no_cache_may_keep_an_answer_unless_its_route_allows_that() {
    let node = Closed::start(&["api.cors=https://a.example"]);
    let token = node.add("writer", "write");
    let bearer = format!("Bearer {token}");
    let login = [("Authorization", bearer.as_str())];
    let client = dgt_client::Client::builder(&node.url).token(&token).build().unwrap();
    let batch = signed(&[set("a", 1)]);
    client.commit(&batch, Duration::from_secs(60)).unwrap();
    let head = node.send("GET /blocks", &token).json()["head"].take();
    let caching = |route: &str, headers: &[(&str, &str)]| header(&node.url, route, headers, "cache-control");

    let paths = node.send("GET /openapi.json", &token).json()["paths"].take();
    let mut successes = 0;
    for pattern in paths.as_object().unwrap().keys() {
        let id = match pattern.split('/').nth(1) {
            Some("batches") => &batch.header_signature,
            Some("transactions") => &batch.transactions[0].header_signature,
            _ => head.as_str().unwrap(),
        };
        let path = pattern.replace("{id}", id).replace("{height}", "1").replace(['{', '}'], "");
        for path in [format!("/legacy{path}"), format!("{path}?fresh=true"), path] {
            for method in ["GET", "HEAD", "POST", "DELETE"] {
                let route = format!("{method} {path}");
                let (status, directives) = caching(&route, &login);
                let is_allowed = (BY_ID.contains(&pattern.as_str()) || pattern == "/docs") && status == 200;
                assert_eq!(directives, if is_allowed { "private, no-cache" } else { "no-store" }, "{route}");
                assert_eq!(caching(&route, &[]).1, "no-store", "{route} without a token");
                successes += usize::from(status == 200);
            }
        }
    }
    assert!(successes > 100, "only {successes} requests have succeeded");

    let preflight = [("Origin", "https://a.example"), ("Access-Control-Request-Method", "POST")];
    assert_eq!(caching("OPTIONS /batches", &preflight), (200, "no-store".into()));
    assert_eq!(caching("GET /dashboard/nothing", &login), (404, "no-store".into()));
    let index = node.send("GET /dashboard/", &token).text;
    for file in ["", index.split('"').find(|text| text.ends_with("/main.js")).unwrap()] {
        let (status, directives) = caching(&format!("GET /dashboard/{file}"), &login);
        assert!(status == 200 && directives.starts_with("private, "), "{file}: {status} {directives}");
    }

    let admin_routes = [
        "GET /backup_progress",
        "GET /backups",
        "POST /backups",
        "DELETE /backups/name",
        "GET /backups/name/file",
        "GET /healthz",
        "GET /log",
        "PUT /log",
        "GET /metrics",
        "GET /operators",
        "POST /operators",
        "DELETE /operators/name",
        "PUT /private/accepted",
        "POST /private/purge",
        "POST /query/reindex",
        "GET /readyz",
        "GET /spare",
        "HEAD /healthz",
        "GET /nothing",
    ];
    for route in admin_routes {
        assert_eq!(header(&node.site.admin, route, &[], "cache-control").1, "no-store", "{route}");
    }
}

#[test]
#[ignore = "timed; mostly idle"]
fn a_quiet_stream_begins_at_once_and_has_a_comment_within_ten_seconds() {
    let node = Home::new().start();
    let mut stream = TcpStream::connect(node.client().url().strip_prefix("http://").unwrap()).unwrap();
    // An answer to HTTP/1.0 is not chunked.
    stream.write_all(b"GET /events HTTP/1.0\r\nLast-Event-ID: 0\r\n\r\n").unwrap();
    let begun = Instant::now();
    let mut body =
        BufReader::new(stream).split(b'\n').map(Result::unwrap).skip_while(|line| line != b"\r").skip(1);
    for (line, seconds) in [("", 2), (":", 10)] {
        assert_eq!(body.next().unwrap(), line.as_bytes());
        assert!(begun.elapsed() < Duration::from_secs(seconds), "{line:?} after {:?}", begun.elapsed());
    }
}

#[test]
#[ignore = "slow"]
fn a_node_without_a_quorum_serves_its_newest_state_only_on_request() {
    let mut network = Testnet::create(1, 2);
    network.start_node(0);
    let url = network.client(0).url().to_owned();
    let status = |route: &str| header(&url, route, &[], "dgt-ready").0;
    until("the node is not ready", || status("GET /readyz"), |status| *status == 503);
    assert_eq!(status("GET /containers"), 503);
    for served in ["/containers?stale=true", "/containers?head=0", "/state", "/blocks", "/network"] {
        assert_eq!(status(&format!("GET {served}")), 200, "{served}");
    }

    let client = dgt_client::Client::builder(&url).no_proxy().build().unwrap();
    let request = dgt_client::Request::get("/containers");
    let refusal = client.call::<serde_json::Value>(&request).unwrap_err();
    assert!(refusal.is_temporary(), "{refusal}");
    assert_eq!(client.lenient().call::<serde_json::Value>(&request).unwrap()["data"], serde_json::json!([]));
    let user = network.user();
    user.refused("dgt container list", "add --strict=false");
    std::thread::scope(|scope| {
        for read in ["export blocks", "settings list", "identity role list"] {
            let (user, url) = (&user, &url);
            scope.spawn(move || user.refused(&format!("dgt {read} --url {url}"), "add --strict=false"));
        }
    });
    user.ok(&format!("dgt container list --strict=false; dgt export blocks --to 0 --url {url}"));

    network.start_node(1);
    network.wait_ready();
    assert_eq!(status("GET /containers"), 200);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_validator_and_a_replica_mark_their_answers_while_they_are_not_ready() {
        let mut network = Testnet::create(1, 2);
        network.start_node(0);
        let await_mark = |url: &str, mark: &str| {
            let expected = (200, mark.to_owned());
            let is_ready = || header(url, "GET /readyz", &[], "dgt-ready").0 == 200;
            until("/readyz changes", is_ready, |is_ready| *is_ready == mark.is_empty());
            assert_eq!(header(url, "GET /blocks", &[], "dgt-ready"), expected, "{url}");
        };
        let validator = network.client(0).url().to_owned();
        await_mark(&validator, "false");
        network.start_node(1);
        await_mark(&validator, "");
        let replica = follow(&Home::new(), network.home(0), &validator).serve();
        await_mark(replica.client().url(), "");
        network.stop_all();
        await_mark(replica.client().url(), "false");
    }
}
