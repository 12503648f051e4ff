//! Who may use which route: invariants L1, L2, L4 and L5.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use data_encoding::BASE64;
use serde_json::{Value, json};
use tests::admin::Administered;
use tests::binary::run;
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::testnet::Testnet;
use tests::tls::certificate;
use tests::user::assert_says;
use tests::wait::until;
use tests::{tools, workspace};

/// All described routes, and requests for which there is no route.
fn routes() -> Vec<String> {
    let description = std::fs::read(workspace::root().join("api/tests/golden/openapi.json")).unwrap();
    let description: Value = serde_json::from_slice(&description).unwrap();
    let mut routes = Vec::new();
    for (path, methods) in description["paths"].as_object().unwrap() {
        let path = path.replace(['{', '}'], "");
        for method in methods.as_object().unwrap().keys().map(|method| method.to_uppercase()) {
            routes.extend([format!("{method} {path}"), format!("{method} /legacy{path}")]);
        }
    }
    let others = "GET /,GET /dashboard/,GET /docs,HEAD /blocks,GET /new,GET /healthz/,GET /healthz/../blocks,\
                  POST /healthz,POST /new,PUT /query,DELETE /blocks,OPTIONS /blocks";
    routes.extend(others.split(',').map(str::to_owned));
    routes
}

#[test]
fn every_route_is_closed_unless_the_token_has_its_role() {
    let node = Closed::start(&[]);
    let (reader, writer) = (node.add("reader", "read"), node.add("writer", "write"));
    let writes = "POST /batches,POST /legacy/batches,POST /legacy/private/batches,POST /healthz,\
                  POST /legacy/dec/accounts/account/run-plan,POST /legacy/dec/accounts/account/verdict,\
                  POST /new,PUT /query,DELETE /blocks,OPTIONS /blocks";
    for route in routes() {
        let anonymous = node.exchange(&route, &[]);
        if ["GET /healthz", "GET /readyz"].contains(&&*route) {
            assert_eq!(anonymous.status(), 200, "{route}");
            continue;
        }
        assert_eq!(anonymous.status(), 401, "{route}");
        assert_says(anonymous.headers()["www-authenticate"].to_str().unwrap(), "Basic realm=");
        let [read, written] = [&reader, &writer].map(|token| node.send(&route, token).status);
        if route.contains(" /private/") {
            assert_eq!([read, written], [403; 2], "{route} needs the right to private values");
            continue;
        }
        assert_eq!(read == 403, writes.split(',').any(|write| write == route), "{route}: {read}");
        assert!(read != 401 && ![401, 403].contains(&written), "{route}: {read}, {written}");
    }
}

#[test]
fn only_a_clients_token_is_accepted_and_none_is_logged() {
    let node = Closed::start(&["log.level=trace,audit=debug"]);
    let (token, operator) = (node.add("teller", "read"), node.site.add("root", "admin"));
    let basic = |text: &str| format!("Basic {}", BASE64.encode(text.as_bytes()));
    let status = |header: &str| node.exchange("GET /status", &[("Authorization", header)]).status();
    for header in
        [format!("bearer  {token}"), basic(&format!("anybody:{token}")), basic(&format!(":{token}"))]
    {
        assert_eq!(status(&header), 200, "{header}");
    }
    let file = std::fs::read_to_string(node.site.home.path().join("etc/clients.toml")).unwrap();
    let hash = file.rsplit('"').nth(1).unwrap();
    let wrong = [&operator, hash, "", &token[1..], &"x".repeat(20_000)].map(|it| format!("Bearer {it}"));
    for header in wrong.into_iter().chain([token.clone(), basic(&token), basic("teller:"), "Basic !".into()])
    {
        assert_eq!(status(&header), 401, "{header:.100}");
    }
    assert_eq!(node.site.send("GET /log", &[("Authorization", &format!("Bearer {token}"))], "").status, 401);
    node.site.audited(&json!({"category": "QUERY", "path": "/status", "status": 200, "client": "teller"}));
    node.site.audited(&json!({"category": "CONNECT", "path": "/status", "status": 401}));
    let texts = [file, node.site.audit_text(), node.site.node.stop()];
    assert!(texts.iter().all(|text| !text.contains(&token[4..]) && !text.contains(&operator[4..])));
}

#[test]
fn refused_requests_are_audited_as_connections() {
    let node = Closed::start(&["log.level=info,audit::connect=debug"]);
    assert_eq!(node.send("GET /blocks", &node.add("teller", "read")).status, 200);
    for (method, path) in [("POST", "/batches"), ("GET", "/metrics")] {
        assert_eq!(node.send(&format!("{method} {path}"), "wrong").status, 401);
        node.site.audited(&json!({"category": "CONNECT", "path": path}));
    }
    assert!(!node.site.audit_text().contains("/blocks"));
}

#[test]
fn a_probe_without_a_token_does_not_learn_why_the_node_is_not_ready() {
    let network = Testnet::create(1, 4);
    let node = Closed::start_in(network.home(0).beside("net/dgt_clust/c1/dgt1"), &[]);
    let probe = node.exchange("GET /readyz", &[]);
    assert_eq!(probe.status(), 503);
    assert_says(probe.body(), ": run `dgt status` for the reason\"");
    assert_says(&node.site.send("GET /readyz", &[], "").text, "quorum");
}

#[test]
fn a_request_is_refused_before_its_body_is_read() {
    let node = Closed::start(&[]);
    let mut stream = TcpStream::connect(node.url.strip_prefix("http://").unwrap()).unwrap();
    let head = "POST /batches HTTP/1.1\r\nHost: node\r\nContent-Type: application/octet-stream\r\n\
                Content-Length: 1000000\r\nExpect: 100-continue\r\n\r\n";
    stream.write_all(head.as_bytes()).unwrap();
    assert_eq!(BufReader::new(stream).lines().next().unwrap().unwrap(), "HTTP/1.1 401 Unauthorized");
}

#[test]
fn a_missing_or_invalid_list_of_clients_never_opens_the_port() {
    let node = Closed::start(&[]);
    let token = node.add("teller", "write");
    let file = node.site.home.path().join("etc/clients.toml");
    let valid = std::fs::read_to_string(&file).unwrap();
    let becomes = |status| {
        until("the node has read the file", || node.send("GET /status", &token), |it| it.status == status);
        assert_eq!(node.exchange("GET /status", &[]).status(), 401);
    };
    std::fs::remove_file(&file).unwrap();
    becomes(401);
    let windows = format!("\u{feff}{}", valid.replace('\n', "\r\n"));
    for (text, status) in [
        (&*format!("client = [{token:?}]"), 503),
        ("", 401),
        (&windows, 200),
        (&valid[..valid.len() - 9], 503),
    ] {
        std::fs::write(&file, text).unwrap();
        becomes(status);
    }
    let Administered { node, home, .. } = node.site;
    let log = node.stop();
    assert!(log.matches("clients.toml, line").count() == 2 && !log.contains(&token), "{log}");
    assert_says(&Start::new(&home).arg("--set=api.login=true").refusal(), "clients.toml, line 6");
    // Without a login, the file is not read.
    Start::new(&home).set(&["api.login=false"]).serve().client().get("/status");
    assert!(!home.path().join("keys/own-token").exists());
}

#[test]
fn pages_of_other_sites_must_be_named() {
    let wallet = "https://wallet.example";
    for (cors, expected) in [("off", 403), ("any", 403), (wallet, 200)] {
        let node = Closed::start(&[&format!("api.cors={cors}")]);
        let header = format!("Bearer {}", node.add("page", "read"));
        let from =
            |origin| node.exchange("GET /status", &[("Authorization", &header), ("Origin", origin)]).status();
        assert_eq!(
            [from(wallet), from(&node.url), from("https://b.example"), from("null")],
            [expected, 200, 403, 403]
        );
        if cors == wallet {
            let asking = [("Origin", wallet), ("Access-Control-Request-Method", "POST")];
            let preflight = node.exchange("OPTIONS /batches", &asking);
            assert_says(
                preflight.headers()["access-control-allow-headers"].to_str().unwrap(),
                "authorization",
            );
        }
    }
}

/// The node runs in a network namespace, where it has an address that is not loopback.
#[test]
#[ignore = "needs root, ip, curl and openssl"]
fn other_machines_need_tls_and_cannot_change_the_log_filter() {
    tools::require_root();
    ["ip", "curl"].into_iter().for_each(tools::require);
    let home = Home::new();
    home.on_folder("init").ok();
    let token = home.on_folder("client add teller --role read").ok();
    let script = "ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec \"$@\"";
    let wrapper = ["unshare", "--net", "sh", "-c", script, "sh"].map(Into::into);
    let (chain, key) = certificate(&home, "node");
    let login = "api.login=true".to_owned();
    let tls = [format!("api.tls_certificate={}", chain.display()), format!("api.tls_key={}", key.display())];
    for (settings, scheme, expected, warning) in [
        (vec!["api.login=false".to_owned()], "http", ["200", "401"], Some("but api.login is off")),
        (vec![login.clone()], "http", ["403", "401"], Some("without TLS, the login refuses")),
        ([&[login], &tls[..]].concat(), "https", ["200", "401"], None),
    ] {
        let flags = ["--api=0.0.0.0:8108".to_owned(), "--admin=0.0.0.0:8115".to_owned()];
        let flags = Vec::from_iter(settings.iter().map(|it| format!("--set={it}")).chain(flags));
        let node = flags.iter().fold(Start::as_settled(&home, &wrapper), Start::arg).serve();
        let inside = |program: &std::path::Path| {
            let mut command = home.at_home("nsenter");
            command.arg(format!("--net=/proc/{}/ns/net", node.pid())).arg(program);
            command
        };
        let status = |arguments: &[&str]| {
            let mut curl = inside("curl".as_ref());
            run(curl.args(["-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}"]).args(arguments))
                .ok()
        };
        let read = status(&["--oauth2-bearer", token.trim(), &format!("{scheme}://192.0.2.1:8108/status")]);
        assert_eq!(
            [read, status(&["-XPUT", "-dinfo", "http://192.0.2.1:8115/log"])],
            expected,
            "{settings:?}"
        );
        let doctor =
            run(inside(tests::binary::dgt()).arg("doctor").arg("--home").arg(home.path()).args(&flags));
        for said in [doctor.stdout, node.stop()] {
            assert_eq!(said.contains("api.address is"), warning.is_some(), "{said}");
            assert_says(&said, warning.unwrap_or_default());
        }
    }
}
