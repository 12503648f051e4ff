//! What a node refuses until its operator has chosen: open ports, a source's login, and foreign host names.

use std::sync::mpsc::channel;

use tests::admin::exchange;
use tests::front::{response, serve};
use tests::load::batch;
use tests::login::Closed;
use tests::node::{Home, Node, Start};
use tests::replicas::follow;
use tests::testnet::free_ports;
use tests::user::{assert_says, assert_says_all};

const UNSET: &str = "api.login is not set";

fn on_all_addresses(home: &Home) -> Start {
    Start::as_settled(home, &[]).arg("--api=0.0.0.0:0")
}

fn status_under(node: &Node, host: &str, path: &str) -> u16 {
    exchange(node.client().url(), &format!("GET {path}"), &[("Host", host)], "").status().as_u16()
}

#[test]
fn a_rest_port_beyond_loopback_needs_a_choice_of_the_login() {
    let home = Home::new();
    let refusal = on_all_addresses(&home).refusal();
    assert_says_all(&refusal, &[UNSET, "DGT_API_LOGIN", "dgt deploy compose", "docker.md#the-image"]);
    assert!(!refusal.contains("api.published") && !refusal.contains("DGT_API_PUBLISHED"), "{refusal}");
    assert_says(&Start::new(&home).set(&["api.published=0.0.0.0"]).refusal(), UNSET);
    assert!(!home.path().exists());

    let node = on_all_addresses(&home).set(&["api.published=127.0.0.1"]).serve();
    assert_eq!(status_under(&node, "ledger.example", "/blocks"), 403);
    node.stop();
    let node = on_all_addresses(&home).set(&["api.login=false"]).serve();
    assert_eq!(status_under(&node, "ledger.example", "/blocks"), 200);
    // Without the node's flags, the record of its last start shows the choice.
    let report = home.on_folder("doctor --set api.address=0.0.0.0:0").stdout;
    assert!(!(report + &node.stop()).contains("api.login"));
}

#[test]
fn a_component_port_beyond_loopback_needs_its_own_setting() {
    let home = Home::new();
    let start = || Start::new(&home).arg("--component=tcp://*:0").set(&["api.login=false"]);
    assert_says_all(&start().refusal(), &["component.exposed", "DGT_COMPONENT_EXPOSED"]);
    assert!(!home.path().exists());
    let log = start().set(&["component.exposed=true"]).serve().stop();
    assert!(!log.contains("no login"), "{log}");
}

#[test]
fn a_replica_that_logs_in_at_its_source_needs_a_choice_of_its_own_login() {
    let source = Closed::start(&[]);
    let token = source.add("replica", "write");
    let home = source.site.home.beside("replica");
    let with_password = source.url.replace("//", &format!("//replica:{token}@"));
    let refusal = follow(&home, &source.site.home, with_password).refusal();
    assert_says_all(&refusal, &[UNSET, &source.url]);
    assert!(!refusal.contains(&token), "{refusal}");

    source.save(format!("{} {token}\n", source.url));
    let start = || follow(&home, &source.site.home, &source.url);
    assert_says_all(&start().refusal(), &[UNSET, &source.url]);
    assert!(!home.path().exists());
    start().set(&["api.login=false"]).serve().client().wait_ready();
}

#[test]
fn a_replica_without_that_choice_sends_no_token_that_appears_later() {
    let (sender, requests) = channel();
    let source = serve(move |request| {
        let _ = sender.send(request.header("authorization").map(str::to_owned));
        response("401 Unauthorized")
    });
    let validator = Home::new();
    validator.start().stop();
    let home = validator.beside("replica");
    let replica = follow(&home, &validator, &source).serve();
    replica.client().wait_for("/status", UNSET);

    std::fs::write(home.path().join("keys/credentials"), format!("{source} a-long-test-token\n")).unwrap();
    assert!(requests.try_iter().all(|token| token.is_none()));
    // The first of these may have been under way already.
    assert!(requests.iter().take(3).all(|token| token.is_none()));
}

#[test]
fn a_folder_that_was_set_up_with_a_login_needs_the_choice_even_without_the_token() {
    let source = Closed::start(&[]);
    let (user, url, token) = (source.user(), &source.url, source.add("copy", "write"));
    let client = dgt_client::Client::builder(url).token(&token).build().unwrap();
    client.commit(&batch("one"), tests::wait::PATIENCE).unwrap();
    let block = client.blocks().next().unwrap().unwrap().header_signature.to_string();
    let id = client.status().unwrap().node.network_id;
    source.save(format!("{url} {token}\n"));
    for command in [
        format!("join {url} --network-id {id} --name c1-2 --address 127.0.0.1:1 --home joined"),
        format!("snapshot install {url} --network joined/etc/network.toml --block {block} --home copy"),
    ] {
        assert_says(&user.ok(&format!("dgt {command}")), UNSET);
    }

    // A service does not have the user's tokens.
    source.save("");
    let [joined, copy] = ["joined", "copy"].map(|name| source.site.home.beside(name));
    assert_says(&joined.refusal(), UNSET);
    assert_says(&joined.on_folder("doctor").stdout, UNSET);
    let start = || Start::new(&copy).arg("--follow=.");
    assert_says(&start().refusal(), UNSET);
    start().set(&["api.login=false"]).serve().stop();
    assert!(start().serve().client().head().height > 0);
}

#[test]
fn a_saved_token_for_a_source_of_the_join_does_not_stop_a_validator() {
    let source = serve(|_| response("401 Unauthorized"));
    let home = Home::new();
    home.start().stop();
    std::fs::write(home.path().join("keys/credentials"), format!("{source} a-long-test-token\n")).unwrap();
    let address = format!("network.address=127.0.0.1:{}", free_ports(1));
    let joining = |url: &str| Start::new(&home).set(&[address.as_str(), &format!("network.join={url}")]);
    assert_says(&joining(&source.replace("//", "//node:a-long-test-token@")).refusal(), UNSET);
    joining(&source).serve().stop();
}

#[test]
fn a_loopback_port_without_a_login_refuses_foreign_host_names() {
    let home = Home::new();
    let node = home.start();
    for path in ["/blocks", "/legacy/blocks", "/subscriptions", "/dashboard/", "/", "/no/such/route"] {
        let refused =
            exchange(node.client().url(), &format!("GET {path}"), &[("Host", "news.example:8108")], "");
        assert_eq!(refused.status(), 403, "{path}");
        assert_says(refused.body(), "api.hosts");
    }
    assert_eq!(status_under(&node, "news.example", "/healthz"), 200);
    for host in ["localhost:8108", "127.0.0.1", "[::1]:8108"] {
        assert_eq!(status_under(&node, host, "/blocks"), 200, "{host}");
    }
    node.stop();

    let node = Start::new(&home).set(&["api.hosts=dgt, ledger.example"]).serve();
    let statuses =
        ["dgt", "Ledger.example:1", "news.example"].map(|host| status_under(&node, host, "/blocks"));
    assert_eq!(statuses, [200, 200, 403]);
    node.stop();
    assert_says(&Start::new(&home).set(&["api.hosts=ledger.example:8108"]).refusal(), "without ports");

    let closed = Closed::start_in(home, &[]);
    let bearer = format!("Bearer {}", closed.add("reader", "read"));
    let headers = [("Host", "news.example"), ("Authorization", bearer.as_str())];
    assert_eq!(closed.exchange("GET /blocks", &headers).status(), 200);
}
