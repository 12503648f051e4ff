//! A URL leads to the pinned network for every check, but to a fork for the request that matters.

use std::path::Path;
use std::process::Command;

use tests::binary::run;
use tests::client::Client;
use tests::epochs::network_id;
use tests::front::serve_at;
use tests::load::batch;
use tests::node::{Home, Node};
use tests::page::Page;
use tests::relaunched::{Consortium, start_together};
use tests::user::assert_says;
use tests::wait::until;
use tests::{replicas, tools, workspace};

/// A load balancer that sends batches and subscriptions to `fork`, and all other requests to `own`.
fn balancer(own: &Client, fork: &Client) -> String {
    let [own, fork] = [own, fork].map(|node| node.url().to_owned());
    serve_at("127.0.0.1:0", move |request, client| {
        let is_diverted =
            ["POST /batches", "GET /events"].iter().any(|start| request.head.starts_with(start));
        request.pipe(if is_diverted { &fork } else { &own }, client)
    })
}

/// A network of one node with a coin, and a copy of that node which was rolled back to its newest block.
fn network_and_fork() -> (Home, Node, Node) {
    let home = Home::new();
    let node = home.start();
    node.operator().ok(
        "dgt dec emission --name Credit --total 1000; dgt keygen payer --key-dir .; dgt dec send payer.pub 9 --tid funding",
    );
    let head = node.client().head();
    node.stop();
    let copy = home.beside("fork");
    home.user().copy(home.path(), copy.path());
    copy.on_folder(&head.rollback()).ok();
    let (own, fork) = (home.start(), copy.start());
    (home, own, fork)
}

fn check_libraries(own: &Client, fork: &Client, payer: &Path) {
    tools::require("node");
    let outcomes = |url: &str| {
        let mut python = Command::new(tools::installed("python-client/bin/python"));
        python
            .env("PYTHONPATH", workspace::root().join("api/python/src"))
            .env("PYTHONPYCACHEPREFIX", tools::python_cache());
        [(python, "client.py"), (Command::new("node"), "client.mjs")].map(|(mut interpreter, script)| {
            interpreter.arg(workspace::root().join("tests/it/clients/pinned").join(script));
            run(interpreter.args([url, &network_id(own)]).arg(payer)).ok()
        })
    };
    let fork_head = fork.head();
    assert_eq!(outcomes(&balancer(own, fork)), ["pay pinned\npost pinned\nsubscribe pinned\n"; 2]);
    assert_eq!(fork.head(), fork_head);
    assert_eq!(outcomes(own.url()), ["pay done\npost done\nsubscribe done\n"; 2]);
}

#[test]
fn a_replica_forwards_no_batch_to_a_fork() {
    let (home, own, fork) = network_and_fork();
    let replica =
        replicas::follow(&home.beside("replica"), &home, balancer(own.client(), fork.client())).serve();
    until(
        "the replica is ready",
        || replica.client().try_get("/readyz").unwrap().status,
        |status| *status == 200,
    );
    let fork_head = fork.client().head();
    let answer = replica.client().try_submit(&[batch("for the replica's own network")]).unwrap();
    assert_says(&answer.text, &network_id(fork.client()));
    assert_eq!(fork.client().head(), fork_head);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Node.js and the Python client's dependencies"]
    fn pinned_libraries_neither_write_to_nor_follow_one_members_relaunch() {
        let mut consortium = Consortium::start();
        let Consortium { alpha, beta, gamma, .. } = &consortium;
        alpha.user().save("coin.toml", Page::read("docs/operate/four-companies.md").block("terms"));
        for partner in [alpha, beta, gamma] {
            consortium.wait_same_head();
            partner.as_admin("dgt dec emission coin.toml");
        }
        consortium.wait_same_head();
        alpha.as_admin("dgt dec payout sale 100 --to member:alpha --tid funding");
        alpha.as_admin("dgt keygen payer --key-dir .; dgt dec send payer.pub 9 --tid funding");
        let agreed = consortium.wait_same_head();
        consortium.alpha.stop();
        consortium.alpha.relaunch_from(&agreed, "--validators a1 --members alpha --threshold 1");
        start_together([&mut consortium.alpha]);
        let Consortium { alpha, beta, .. } = &consortium;
        check_libraries(beta.client(), alpha.client(), &alpha.home.scratch("payer.priv"));
    }

    #[test]
    #[ignore = "needs Node.js and the Python client's dependencies"]
    fn pinned_libraries_neither_write_to_nor_follow_a_rolled_back_node() {
        let (home, own, fork) = network_and_fork();
        check_libraries(own.client(), fork.client(), &home.scratch("payer.priv"));
    }
}
