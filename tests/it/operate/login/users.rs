//! The programs that log in: replicas, archives, feeds and newcomers, and the page's commands.

use dgt_client::api::Status;
use serde_json::json;
use tests::binary::run;
use tests::feed::feed_command;
use tests::load::batch;
use tests::login::Closed;
use tests::page::Page;
use tests::postgres::Postgres;
use tests::replicas::follow;
use tests::testnet::free_ports;
use tests::tools;
use tests::user::assert_says;
use tests::wait::until;

/// A node sends a token to its source only if its own `api.login` is set.
const OPEN: &[&str] = &["api.login=false"];

fn status(node: &Closed, token: &str) -> Status {
    dgt_client::Client::builder(&node.url).token(token).build().unwrap().status().unwrap()
}

#[test]
fn a_replica_follows_and_forwards_with_tokens_that_change_while_it_runs() {
    let node = Closed::start(&[]);
    let home = node.site.home.beside("replica");
    let replica = follow(&home, &node.site.home, &node.url).set(OPEN).serve();
    let file = home.path().join("keys/credentials");
    replica.client().wait_for("/status", &format!("TOKEN` to {}", file.display()));
    std::fs::write(&file, format!("{} {}", node.url, node.add("copy", "read"))).unwrap();
    let submit = || replica.client().try_submit(&[batch("a")]).unwrap().text;
    until("the source refuses only the batch", submit, |text| text.contains("requires the role write"));
    std::fs::write(&file, format!("{} {}", node.url, node.add("front", "write"))).unwrap();
    replica.client().commit(&batch("a"));
    assert!(!replica.stop().contains("dgt_"));
}

#[test]
fn an_archive_and_a_newcomer_copy_the_chain() {
    let node = Closed::start(&[&format!("network.address=127.0.0.1:{}", free_ports(1))]);
    let (url, token) = (&node.url, node.add("copy", "write"));
    node.save(format!("{url} {token}"));
    node.user().ok("dgt bgt set wallet 1");
    node.user().ok(&format!("dgt archive runs --from {url} --network c1/dgt1/etc/network.toml"));
    assert!(node.site.home.scratch("runs").read_dir().unwrap().count() > 0);

    let (id, port) = (status(&node, &token).node.network_id, free_ports(1));
    let home = node.site.home.beside("newcomer");
    home.on_folder(&format!("join {url} --network-id {id} --name c1-2 --address 127.0.0.1:{port}")).ok();
    home.configure("api.login", false);
    let newcomer = home.start();
    until("the newcomer has the block", || newcomer.client().head(), |head| head.height > 0);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_feed_mirrors_the_chain() {
    let (node, postgres) = (Closed::start(&["log.level=audit=debug"]), Postgres::start());
    postgres.create_database("mirror");
    node.save(format!("{} {}", node.url, node.add("feed", "write")));
    node.user().ok("dgt bgt set wallet 1");
    run(feed_command(&node.site.home, &node.url, &postgres.url("mirror")).arg("--once")).ok();
    assert_eq!(postgres.psql("mirror", "SELECT height FROM ledger.cursor"), "1");
    node.site.audited(&json!({"path": "/runs/1", "client": "feed"}));
}

#[test]
#[ignore = "needs curl"]
fn the_commands_of_the_page_work() {
    tools::require("curl");
    let node = Closed::start(&["log.level=audit=debug"]);
    let script = Page::read("docs/operate/login.md").all("sh").replace("http://127.0.0.1:8108", &node.url);
    let printed = node.site.home.user().with("DGT_HOME", node.site.home.path()).ok(&script);
    assert_says(&printed, "auditor: removed");
    node.site.audited(&json!({"path": "/batches", "status": 202, "client": "teller"}));
    node.site.audited(&json!({"path": "/query", "status": 200, "client": "reviewer"}));
}

#[test]
fn a_replica_is_not_ready_while_its_source_refuses_its_token() {
    const WORDS: &str = "none of this replica's sources works";
    let node = Closed::start(&[]);
    let token = node.add("copy", "write");
    node.save(format!("{} {token}", node.url));
    // The replica then has a recent block, so it does not count as behind.
    node.user().ok("dgt bgt set wallet 1");
    let home = node.site.home.beside("replica");
    let replica = follow(&home, &node.site.home, &node.url).set(OPEN).serve();
    replica.client().wait_ready();
    node.site.home.on_folder("client remove copy").ok();
    assert_says(&replica.client().wait_refusal(WORDS), &node.url);
    assert_eq!(replica.client().status()["obstacle"]["kind"], "cut_off");

    node.save(format!("{} {}", node.url, node.add("new", "write")));
    replica.client().wait_ready();
    replica.client().commit(&batch("a"));
    replica.stop();
    let replica = follow(&home, &node.site.home, format!("{}/mistyped", node.url)).set(OPEN).serve();
    replica.client().wait_refusal(WORDS);
}
