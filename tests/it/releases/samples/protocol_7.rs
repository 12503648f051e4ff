//! What 0.6.0 was the first release to store, and the way from an older sample to its protocol.

use serde_json::{Value, json};
use tests::client::Client;
use tests::gateway::Gateway;
use tests::node::{Node, Start};
use tests::testnet::free_ports;
use tests::user::{assert_says, assert_says_all};

use super::read_and_extend_folder;
use super::sample::{ALICE, Sample, vote_for};

#[test]
fn a_sample_on_protocol_4_refuses_a_payment_until_it_has_voted_for_5_6_and_7() {
    for sample in Sample::each(4..=4) {
        sample.take("plain", "*");
        let node = sample.start();
        let user = node.user();
        let payment = format!("dgt dec send test-keys/bob.pub 2 --tid after-the-upgrade --once {ALICE}");
        for next in 5..=7 {
            let head = node.client().head();
            let step = format!("dgt proposal create dgt.protocol={next}");
            assert_says_all(&user.run(&payment).failed(3), &["Upgrade all nodes", &step]);
            assert_eq!(node.client().head(), head);
            vote_for(&node, next);
        }

        let balance = "dgt dec balance test-keys/bob.pub";
        assert_eq!(user.ok(balance), "100.25\n");
        assert_eq!(user.json(&payment)["outcome"], "committed");
        assert_says(&user.run(&format!("{payment} -F json")).stdout, r#""outcome": "already_done""#);
        assert_eq!(user.ok(balance), "102.25\n");
        node.stop();
        sample.home.on_folder("verify").ok();
    }
}

/// Retries what the release has done or has closed, and asserts that nothing takes effect.
fn assert_retries_change_nothing(node: &Node) {
    let user = node.user();
    let books = "dgt dec balance test-keys/alice.pub; dgt dec balance test-keys/bob.pub
        dgt container export deliveries; dgt container export shelf";
    let before = user.ok(books);
    let outcome_of = |command: &str| {
        let printed = user.run(&format!("dgt {command} -F json")).stdout;
        let outcome: Value = serde_json::from_str(&printed).expect(command);
        ["outcome", "code"].map(|field| outcome[field].as_str().unwrap_or_default().to_owned())
    };

    for done in [
        &format!("container put deliveries id=1 crates=7 --idempotency-key delivery-1 {ALICE}"),
        "contract call shop --binary expected/keyed-call.bin --idempotency-key shelf-1 --key test-keys/bob.priv",
        &format!("dec run expected/wages.csv --tid wages {ALICE}"),
        &format!("dec send test-keys/bob.pub 7 --tid wage-1 --once {ALICE}"),
        "dec payout minting 5 --to test-keys/bob.pub --tid grant --once --key test-keys/bank.priv",
    ] {
        assert_eq!(outcome_of(done)[0], "already_done", "{done}");
    }
    for (used, code) in [
        ("crates=1 --idempotency-key delivery-1", "key_used"),
        ("--idempotency-key delivery-2", "key_cancelled"),
    ] {
        assert_eq!(outcome_of(&format!("container put deliveries id=1 {used} {ALICE}")), ["refused", code]);
    }
    for rejected in [
        &format!("dec send test-keys/bob.pub 1 --tid mistake {ALICE}"),
        "dec send test-keys/bob.pub 2 --by test-keys/joint.pub --tid refused --key test-keys/maker.priv",
        "dec payout minting 5 --to test-keys/bob.pub --tid withheld --key test-keys/bank.priv",
    ] {
        assert_eq!(outcome_of(rejected), ["rejected", "transfer_id_used"], "{rejected}");
    }
    // A seal does not say what the id has paid.
    let sealed = outcome_of(&format!("dec send test-keys/bob.pub 1 --tid sealed {ALICE}"));
    assert_eq!(sealed, ["unknown", "sealed"]);
    assert_eq!(user.ok(books), before);
}

#[test]
fn released_keys_runs_rejections_and_seals_still_count() {
    // The installed node has the records, but not the blocks that wrote them.
    for folder in ["plain", "installed"] {
        read_and_extend_folder(7.., folder, |_, node| assert_retries_change_nothing(node));
    }
}

#[test]
fn released_budgets_and_usage_still_count() {
    read_and_extend_folder(7.., "holder", |sample, node| {
        let user = node.user();
        let late = user.run("dgt container create late 'id LONG PRIMARY KEY' --key test-keys/gamma.priv");
        assert_says(&late.failed(3), "suspended");
        assert_says_all(&user.ok("dgt member budget -F csv"), &["10GB/day 1GB,default", "1GB/day 100MB,own"]);
        // The last column says whether the month has ended.
        let sums = |report: &str| -> Vec<String> {
            report.lines().map(|line| line.rsplit_once(',').unwrap().0.to_owned()).collect()
        };
        let usage = user.ok("dgt member usage --month 2024-06 -F csv --strict=false");
        assert_eq!(sums(&usage), sums(&sample.text("expected/usage.csv")));
    });
}

#[test]
fn released_tokens_keep_their_limits_and_expiries() {
    for sample in Sample::each(7..) {
        sample.take("holder", "*");
        let node = Start::new(&sample.home).arg("--trust-vote-store").set(&["api.login=true"]).serve();
        let status = |client: &str, path: &str| {
            let token = sample.user.read(&format!("test-keys/{client}.token"));
            Client::insecure(node.client().url(), Some(&token)).try_get(path).unwrap().status
        };
        assert_eq!(status("reviewer", "/containers/goods/rows"), 200);
        assert_eq!(status("reviewer", "/dec/accounts"), 403);
        assert_eq!(status("dealer", "/dec/accounts"), 200);
        assert_eq!(status("visitor", "/dec/accounts"), 401);
        node.stop();
    }
}

#[test]
fn a_released_gateway_keeps_its_caller_its_rights_and_its_keys() {
    for sample in Sample::each(7..) {
        sample.take("plain", "*");
        let node = sample.start();
        let gateway = Gateway::adopt(&sample.user, "gateway", "test-keys/gateway.token", node.client().url());
        let app = gateway.app();
        let write = sample.json("expected/gateway-write.json");
        assert_eq!(app.put("/writes?key=delivery-3", &write).json()["outcome"], "already_done");
        assert_eq!(app.put("/writes?key=delivery-4", &write).json()["outcome"], "committed");
        let elsewhere = json!({"steps": [{"put": {"container": "goods", "rows": [{"id": 8}]}}]});
        assert_eq!(app.put("/writes?key=goods-8", &elsewhere).status, 403);
        node.stop();
    }
}

/// Starts the validator of a test network, whose own ports may be in use.
fn start_on_free_ports(start: Start) -> Node {
    let port = free_ports(2);
    let network = format!("network.address=127.0.0.1:{port}");
    let node = start.set(&[&network, &format!("admin.address=127.0.0.1:{}", port + 1)]).serve();
    node.client().wait_ready();
    node
}

#[test]
fn a_relaunched_folder_is_read_in_full_and_extended() {
    for sample in Sample::each(7..) {
        sample.take("relaunched", "*");
        sample.assert_digests("relaunched", &[]);
        sample.home.on_relaunched_folder("verify").ok();
        let node = start_on_free_ports(Start::new(&sample.home).arg("--trust-vote-store"));
        let user = node.user();
        sample.ask_again(&node, &user, "relaunched");
        let id = user.ok("dgt genesis id relaunched/etc/network.toml");
        assert_eq!(node.client().status()["network_id"], id.trim());
        assert_ne!(id, user.ok("dgt genesis id expected/before-relaunch.toml"));
        user.refused("dgt proposal create a.setting=1 --key test-keys/admin2.priv", "is not authorized");

        let retry = user.json(&format!("dgt container put notes id=1 --idempotency-key note-1 {ALICE}"));
        assert_eq!(retry["outcome"], "already_done");
        user.ok(&format!("dgt container put notes id=3 {ALICE}"));
        assert_eq!(user.ok("dgt container export notes"), "id\n1\n2\n3\n");
        node.stop();
        sample.home.on_relaunched_folder("verify").ok();
    }
}

#[test]
fn a_test_network_returns_to_its_released_states() {
    for sample in Sample::each(7..) {
        assert_says_all(&sample.user.ok("dgt testnet states testnet"), &["one-row", "two-rows"]);
        let home = sample.home.beside("testnet/dgt_clust/c1/dgt1");
        for (state, rows) in [("one-row", "id\n1\n3\n"), ("two-rows", "id\n1\n2\n3\n")] {
            sample.user.ok(&format!("dgt testnet restore testnet {state} --discard"));
            let node = start_on_free_ports(Start::new(&home));
            node.user().ok(&format!("dgt container put notes id=3 {ALICE}"));
            assert_eq!(node.user().ok("dgt container export notes"), rows);
            node.stop();
        }
    }
}
