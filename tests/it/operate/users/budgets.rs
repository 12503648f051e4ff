//! Budgets on real nodes: the 429, what still passes, and what a member cannot do about its debt.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use ledger_types::proto::client::{Batch, BatchList};
use ledger_types::{PrivateKey, budget};
use prost::Message as _;
use serde_json::{Value, json};
use tests::client::Client;
use tests::node::Home;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::{load, wait};
use txfamilies::settings::propose;

use super::common::{ALPHA, closed, closed_with_holders, issue_coin, key_of};

/// One batch of [`heavy`] exceeds the burst, and the debt outlasts every test.
const SMALL: &str = "100kB/day 50kB";
const BETA: &str = "--key beta/admin.priv";

fn setting_of(user: &User, member: &str) -> String {
    budget::key_of(Some(&user.read(&format!("{member}/admin.pub")).trim().parse().unwrap()))
}

/// One proposal, which alpha, gamma and delta accept.
fn set(network: &Testnet, user: &User, setting: &str, value: &str) {
    let nonce = wait::now_ms().to_string();
    let id = txfamilies::settings::proposal_id(setting, value, &nonce);
    network.client(0).commit(&load::fresh(&key_of(user, "alpha/admin"), [propose(setting, value, &nonce)]));
    for member in ["gamma/admin", "delta/admin"] {
        network
            .commit(0, &load::fresh(&key_of(user, member), [txfamilies::settings::vote(setting, &id, true)]));
    }
    network.wait_same_head();
}

fn light(key: &PrivateKey, name: &str) -> Batch {
    load::fresh(key, [load::set(name, 1)])
}

fn heavy(key: &PrivateKey, prefix: &str) -> Batch {
    load::fresh(key, (0..100).map(|number| load::set(&format!("{prefix}{number}"), 1)))
}

/// The error with which a node refuses a batch because of a budget.
#[track_caller]
fn refusal(node: &Client, batch: &Batch) -> Value {
    let response = node.try_submit(std::slice::from_ref(batch)).unwrap();
    assert_eq!(response.status, 429, "{response:?}");
    let error = response.json()["error"].take();
    assert_eq!((&error["code"], &error["cause"]), (&json!(31), &json!("over_budget")));
    error
}

/// The response to a post, with its headers.
fn raw_response(node: &Client, batch: Batch) -> String {
    let list = BatchList { batches: vec![batch], ..Default::default() }.encode_to_vec();
    let host = node.url().trim_start_matches("http://");
    let head = format!(
        "POST /batches HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\ncontent-length: {}\r\n\
         content-type: application/octet-stream\r\n\r\n",
        list.len()
    );
    let (mut stream, mut response) = (TcpStream::connect(host).unwrap(), String::new());
    stream.write_all(&[head.into_bytes(), list].concat()).unwrap();
    stream.read_to_string(&mut response).unwrap();
    response
}

fn budget_of(node: &Client, member: &str) -> Value {
    let mut payers = node.get("/usage")["data"]["payers"].take();
    payers.as_array_mut().unwrap().iter_mut().find(|payer| payer["name"] == member).unwrap()["budget"].take()
}

/// Waits until the node has charged beta's heavy batch, which happens just after the batch counts as committed.
fn debt_at(node: &Client) -> i64 {
    -wait::until(
        "beta's debt",
        || budget_of(node, "beta")["level"].as_i64().unwrap(),
        |level| *level < -10_000,
    )
}

#[test]
fn a_member_over_budget_gets_429_at_every_node_but_still_pays_and_votes() {
    let (network, user) = closed(4);
    issue_coin(&user);
    user.ok("dgt dec payout sale 100 --to beta/admin.pub --tid funding --key gamma/admin.priv");
    user.ok(&format!("dgt keygen job --key-dir . && dgt member enrol job.priv {BETA}"));
    set(&network, &user, &setting_of(&user, "beta"), SMALL);
    let (job, beta) = (key_of(&user, "job"), user.read("beta/admin.pub").trim().to_owned());
    let committed = heavy(&job, "a");
    network.commit(1, &committed);
    let replica = follow(&Home::new(), network.home(0), network.client(2).url()).serve();
    replica.client().wait_same_head(network.client(0));
    replica.client().wait_ready();

    for node in (0..4).map(|index| network.client(index)).chain([replica.client()]) {
        let debt = debt_at(node);
        let error = refusal(node, &light(&job, "b"));
        let (details, wait_ms) = (&error["over_budget"], error["over_budget"]["wait_ms"].as_i64().unwrap());
        assert_eq!([&details["member"], &details["name"], &details["budget"]], [&beta, "beta", SMALL]);
        assert!((wait_ms / 864).abs_diff(debt) < 20_000, "{wait_ms} ms for {debt} bytes");
        assert_says(
            error["message"].as_str().unwrap(),
            "Reason: member beta is over its budget of 100kB/day 50kB",
        );
        node.submit(std::slice::from_ref(&committed));
    }
    assert_says(&raw_response(replica.client(), light(&job, "b")), "retry-after: 10\r");
    let labels = format!(r#"{{member="{beta}",name="beta"}}"#);
    let metric = |name: &str| network.client(0).metric(&format!("dgt_budget_{name}{labels}"));
    assert_eq!(
        ["refusals_total", "bytes_per_day", "burst_bytes", "overdraft_bytes"].map(metric),
        [1.0, 1e5, 5e4, 0.0]
    );
    assert!(metric("level_bytes") < 0.0);

    user.ok(&format!("dgt dec send alpha/admin.pub 1 --tid invoice {BETA}"));
    user.ok(&format!("dgt proposal create app.flag=1 {BETA}"));
    user.ok(&format!("dgt member remove job.pub {BETA}"));
    network.commit(3, &heavy(&key_of(&user, "alpha/admin"), "c"));
    assert_eq!(budget_of(network.client(0), "alpha"), Value::Null);
}

#[test]
fn only_a_vote_on_its_own_budget_ends_a_members_debt() {
    let (mut network, user) = closed(1);
    set(&network, &user, "dgt.budget", "100kB/day 100kB");
    let old_key = key_of(&user, "beta/admin");
    user.ok(&format!("dgt member set beta2 --no-nodes {BETA}; dgt member set beta --no-nodes {BETA}"));
    network.commit(0, &heavy(&old_key, "a"));
    let debt = debt_at(network.client(0));

    let setting = setting_of(&user, "beta");
    user.ok(&format!("dgt keygen new --key-dir . && dgt member replace-key new.priv {BETA}"));
    set(&network, &user, &setting_of(&user, "gamma"), "1GB/day 1GB");
    set(&network, &user, &setting, "100kB/day 100kB");
    set(&network, &user, "dgt.budget", "1GB/day 1GB");
    network.stop(0);
    network.start_node(0);
    network.wait_ready();
    let new_key = key_of(&user, "new");
    assert_eq!(refusal(network.client(0), &light(&new_key, "b"))["over_budget"]["name"], "beta");
    assert!(debt_at(network.client(0)) > debt - 1_000);

    set(&network, &user, &setting, "");
    network.commit(0, &light(&new_key, "b"));
}

#[test]
fn one_proposal_suspends_a_member_and_bounds_its_votes() {
    let (network, user) = closed(1);
    let (node, beta) = (network.client(0), key_of(&user, "beta/admin"));
    set(&network, &user, &setting_of(&user, "beta"), "0");
    let began_ms = wait::now_ms();
    let is_admitted = |number: &u64| {
        let proposal = load::fresh(&beta, [propose("app.flag", &number.to_string(), "")]);
        node.try_submit(&[proposal]).unwrap().status == 202
    };
    let admitted = (0..130).filter(is_admitted).count() as u64;
    assert!((100..=100 + (wait::now_ms() - began_ms) / 60_000).contains(&admitted), "{admitted} proposals");

    for batch in [light(&beta, "a"), load::fresh(&beta, [load::raw("dec", "1.0", "payment")])] {
        let error = refusal(node, &batch);
        assert_eq!(
            (&error["over_budget"]["budget"], &error["over_budget"]["wait_ms"]),
            (&json!("0"), &Value::Null)
        );
        assert_says(error["message"].as_str().unwrap(), "member beta is suspended");
    }
    user.ok(&format!("dgt bgt set till 1 {ALPHA}"));
    set(&network, &user, &setting_of(&user, "beta"), "");
    node.commit(&light(&beta, "a"));
}

#[test]
fn a_suspended_members_private_values_are_not_stored() {
    let (network, user) = closed_with_holders(1, &["alpha"]);
    let user = user.with("DGT_HOME", network.home(0).path());
    let columns = "'id STRING PRIMARY KEY, note STRING PRIVATE' --holder alpha/admin.pub";
    user.ok(&format!("dgt container create deals {columns} {BETA}"));
    let is_stored = |note: &str| {
        let store = std::fs::read(network.home(0).data().join("private-01.lmdb")).unwrap();
        store.windows(note.len()).any(|bytes| bytes == note.as_bytes())
    };
    user.ok(&format!("dgt container put deals id=1 note=before-the-vote --copies 1 {BETA}"));
    set(&network, &user, &setting_of(&user, "beta"), "0");
    let refused = user.run(&format!("dgt container put deals id=2 note=after-the-vote {BETA}"));
    assert_says(&refused.failed(3), "beta is suspended");
    assert_eq!((is_stored("before-the-vote"), is_stored("after-the-vote")), (true, false));
}
