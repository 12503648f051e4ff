//! The programs that log in: replicas, archives, feeds and newcomers, and the page's commands.

use dgt_client::api::Status;
use serde_json::json;
use tests::binary::{self, run};
use tests::feed::feed_command;
use tests::postgres::Postgres;
use tests::testnet::{free_ports, wait};
use tests::{tools, workspace};

use crate::login::common::Closed;
use crate::operations::common::{assert_says, on_folder};
use crate::replicas::common::{batch, follow, wait_for_words};

fn status(node: &Closed, token: &str) -> Status {
    dgt_client::Client::builder(&node.url).token(token).build().unwrap().status().unwrap()
}

#[test]
fn a_replica_follows_and_forwards_with_tokens_that_change_while_it_runs() {
    let node = Closed::start(&[]);
    let home = node.site.home.beside("replica");
    let replica = follow(&home, &node.site.home, &node.url).serve();
    let file = home.path().join("keys/credentials");
    wait_for_words(replica.client(), "/status", &format!("TOKEN` to {}", file.display()));
    std::fs::write(&file, format!("{} {}", node.url, node.add("copy", "read"))).unwrap();
    wait("the source refuses only the batch", || {
        match replica.client().try_submit(&[batch("a")]).unwrap().text {
            text if text.contains("requires the role write") => Ok(()),
            text => Err(text),
        }
    });
    std::fs::write(&file, format!("{} {}", node.url, node.add("front", "write"))).unwrap();
    replica.client().commit(&batch("a"));
    assert!(!replica.stop().contains("dgt_"));
}

#[test]
fn an_archive_and_a_newcomer_copy_the_chain() {
    let node = Closed::start(&[&format!("network.address=127.0.0.1:{}", free_ports(1))]);
    let (url, token) = (&node.url, node.add("copy", "write"));
    node.save(format!("{url} {token}"));
    node.dgt("bgt set wallet 1").ok();
    node.dgt(&format!("archive runs --from {url} --network c1/dgt1/etc/network.toml")).ok();
    assert!(node.site.home.scratch("runs").read_dir().unwrap().count() > 0);

    let (id, port) = (status(&node, &token).node.network_id, free_ports(1));
    let home = node.site.home.beside("newcomer");
    on_folder(&home, &format!("join {url} --network-id {id} --name c1-2 --address 127.0.0.1:{port}")).ok();
    let newcomer = home.start();
    wait("the newcomer has the block", || {
        (newcomer.client().head().height > 0).then_some(()).ok_or_else(String::new)
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_feed_mirrors_the_chain() {
    let (node, postgres) = (Closed::start(&["log.level=audit=debug"]), Postgres::start());
    postgres.create_database("mirror");
    node.save(format!("{} {}", node.url, node.add("feed", "write")));
    node.dgt("bgt set wallet 1").ok();
    run(feed_command(&node.site.home, &node.url, &postgres.url("mirror")).arg("--once")).ok();
    assert_eq!(postgres.psql("mirror", "SELECT height FROM ledger.cursor"), "1");
    node.site.audited(&json!({"path": "/runs/1", "client": "feed"}));
}

#[test]
#[ignore = "needs curl"]
fn the_commands_of_the_page_work() {
    tools::require("curl");
    let node = Closed::start(&["log.level=audit=debug"]);
    let page = std::fs::read_to_string(workspace::root().join("docs/operate/login.md")).unwrap();
    let script: String = page.split("```").filter_map(|block| block.strip_prefix("sh\n")).collect();
    let script =
        format!("dgt() {{ \"$0\" \"$@\"; }}\n{}", script.replace("http://127.0.0.1:8108", &node.url));
    let mut shell = node.site.home.at_home("sh");
    shell.env("DGT_HOME", node.site.home.path()).env("no_proxy", "*");
    assert_says(&run(shell.args(["-ec", &script]).arg(binary::dgt())).ok(), "auditor: removed");
    node.site.audited(&json!({"path": "/batches", "status": 202, "client": "teller"}));
}
