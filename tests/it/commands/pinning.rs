//! `--network-id` and `DGT_NETWORK_ID`: a pinned command uses no other network, whatever its URLs lead to.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use serde_json::Value;
use tests::front::serve;
use tests::load::batch;
use tests::node::{Home, Node};
use tests::page::Page;
use tests::relaunched::{Consortium, start_together};
use tests::testnet::free_ports;
use tests::user::{User, assert_says, assert_says_all, suggested};

const TABLE: &str = "dgt container create t 'id LONG PRIMARY KEY'";

/// A network of one node, and a fork that shares its blocks and its coin. Returns a user who has pinned the former, by
/// the manual's command.
fn network_and_fork() -> (Node, Node, User) {
    let home = Home::new();
    let node = home.start();
    node.operator()
        .ok(&format!("{TABLE}; dgt dec emission --name Credit --total 1000; dgt keygen bob --key-dir ."));
    let head = node.client().head();
    node.stop();
    let copy = home.beside("fork");
    home.user().copy(home.path(), copy.path());
    copy.on_folder(&head.rollback()).ok();
    home.user().copy(home.path().join("etc/network.toml"), "network.toml");
    let pin = Page::read("docs/reference/node.md").block("pin");
    let id = home.user().ok(&format!("{pin}echo $DGT_NETWORK_ID"));
    let user = home.user().with("DGT_NETWORK_ID", id.trim());
    user.save("rows.csv", "id\n1\n2\n");
    (home.start(), copy.start(), user)
}

/// The exit code, the outcome and its code.
fn outcome(user: &User, command: &str) -> (String, Value) {
    let ran = user.run(&format!("dgt {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
    (format!("{} {} {}", ran.code.unwrap(), object["outcome"], object["code"]).replace('"', ""), object)
}

/// Forwards to `before`, and from the request for which `is_switch` holds on to `after`.
fn switching(
    before: &Node,
    after: &Node,
    is_switch: impl Fn(&tests::front::Request) -> bool + Send + Sync + 'static,
) -> String {
    let [before, after] = [before, after].map(|node| node.client().url().to_owned());
    let has_switched = AtomicBool::new(false);
    serve(move |request| {
        has_switched.fetch_or(is_switch(&request), Ordering::SeqCst);
        request.pass_to(if has_switched.load(Ordering::SeqCst) { &after } else { &before })
    })
}

fn is_post(request: &tests::front::Request) -> bool {
    request.target().starts_with("/batches") && !request.body.is_empty()
}

#[test]
fn a_pinned_command_reads_nothing_from_a_fork_and_posts_nothing_to_it() {
    let (own, fork, user) = network_and_fork();
    let posts = Arc::new(Mutex::new(Vec::new()));
    let (seen, fork_url) = (Arc::clone(&posts), fork.client().url().to_owned());
    let watched = serve(move |request| {
        seen.lock().unwrap().extend(is_post(&request).then(|| request.target().to_owned()));
        request.pass_to(&fork_url)
    });
    let (lost, own_url) = (user.clone().with("DGT_API_URL", &watched), own.client().url());

    for write in ["dec send bob.pub 5 --tid a --once", "container put t id=7", "bgt set bob 1"] {
        let (words, object) = outcome(&lost, write);
        assert_eq!(words, "1 refused other_network", "{write}: {object}");
    }
    for read in ["status", "dec balance bob.pub", "query 'SELECT * FROM t'", "block list", "export state"] {
        let ran = lost.run(&format!("dgt {read}"));
        assert_eq!((ran.code, &*ran.stdout), (Some(1), ""), "{read}: {ran:?}");
        assert_says_all(&ran.stderr, &["pinned to the network", "the pinned id comes from DGT_NETWORK_ID"]);
    }
    let down = format!("http://127.0.0.1:{}", free_ports(1));
    let (words, _) = outcome(&lost, &format!("container import t rows.csv --fallback {down}"));
    assert_eq!(words, "1 unreachable null", "the node that is down may be the right one");
    let (words, _) = outcome(&lost, &format!("container import t rows.csv --fallback {own_url}"));
    assert_eq!(words, "0 committed null");
    assert_eq!(user.ok(&format!("dgt query 'SELECT count(*) AS n FROM t' -F csv --url {own_url}")), "n\n2\n");
    assert_eq!(*posts.lock().unwrap(), [""; 0]);

    // The flag overrides the variable, at any place of the command line.
    let fork_id = lost.ok("dgt genesis id fork/etc/network.toml");
    let flag = format!("--network-id {}", fork_id.trim());
    lost.ok(&format!("dgt block {flag} list; dgt block list {flag}"));
    user.refused(&format!("dgt block list {flag} --url {own_url}"), "the pinned id comes from --network-id");
    // That is what the manual's command leaves behind if the file is missing.
    assert_says(&lost.run("DGT_NETWORK_ID= dgt block list").failed(2), "--network-id");
}

#[test]
fn a_url_that_changes_its_network_during_a_command_gets_a_truthful_outcome() {
    let (own, fork, user) = network_and_fork();
    let fork_head = fork.client().head();
    let pay = "dec send bob.pub 5 --once --wait 1 --tid";

    // The node has passed every check when the post goes to the fork, which refuses it.
    let url = switching(&own, &fork, is_post);
    assert_eq!(outcome(&user, &format!("{pay} a --url {url}")).0, "1 refused other_network");
    let url = switching(&own, &fork, is_post);
    assert_eq!(outcome(&user, &format!("bgt set bob 1 --url {url}")).0, "1 refused other_network");
    assert_eq!(fork.client().head(), fork_head);

    // The right network has the batch, and only the fork is left to report its status.
    let has_posted = AtomicBool::new(false);
    let url = switching(&own, &fork, move |request| has_posted.fetch_or(is_post(request), Ordering::SeqCst));
    let id = user.ok("dgt genesis id network.toml");
    let (words, object) = outcome(&user, &format!("{pay} b --url {url} --network-id {}", id.trim()));
    assert_eq!(words, "1 unknown other_network", "{object}");
    assert_says(suggested(object["message"].as_str().unwrap(), "dgt batch status"), id.trim());
    user.asking(own.client()).wait_for("dgt dec balance bob.pub", "5");
    assert_eq!(fork.client().head(), fork_head);
}

#[test]
fn commands_that_verify_blocks_need_the_pinned_networks_file() {
    let (own, fork, user) = network_and_fork();
    let (own_url, fork_url) = (own.client().url(), fork.client().url().to_owned());
    let (file, block) = ("--network fork/etc/network.toml", fork.client().head().id);
    for command in [
        format!("archive blocks --from {fork_url} {file}"),
        format!("snapshot save state --from {fork_url} --block {block} {file}"),
        format!("feed postgresql://127.0.0.1:{}/mirror --from {fork_url} {file}", free_ports(1)),
    ] {
        user.refused(&format!("dgt {command}"), "but DGT_NETWORK_ID pins the network");
    }
    user.ok(&format!("dgt archive blocks --from {own_url} --network network.toml"));
    user.refused(&format!("dgt gateway init gateway --url {fork_url}"), "not the network that you trust");

    let join =
        format!("dgt join {fork_url},{own_url} --name c1-2 --address 127.0.0.1:{} --home new", free_ports(1));
    assert_says(suggested(&user.ok(&join), "dgt topology"), own_url);
    fork.stop();
    user.refused("dgt export state --home fork", "but DGT_NETWORK_ID pins the network");
}

#[test]
#[ignore = "slow"]
fn every_command_that_takes_a_nodes_url_can_be_pinned() {
    let user = Home::new().user();
    // The script has a case such as `'dgt;block;list' {` for each command, and then that command's flags.
    let script = user.ok("dgt completions powershell");
    let mut unpinned = Vec::new();
    for case in script.split("\n        'dgt;").skip(1) {
        let (command, flags) = case.split_once("' {").unwrap();
        let has = |flag: &str| flags.contains(&format!("::new('--{flag}',"));
        if (has("url") || has("fallback") || has("checkpoint") || has("block")) && !has("network-id") {
            unpinned.push(command.replace(';', " "));
        }
    }
    unpinned.sort();
    // A gateway is pinned by its settings. The others use the admin port, or examine one node.
    let expected = "backup create, backup delete, backup list, gateway start, healthcheck, log, operator add, \
                    operator list, operator remove, private accept, private purge, query reindex";
    assert_eq!(unpinned.join(", "), expected);
}

#[test]
#[ignore = "slow"]
fn one_members_relaunch_does_not_take_over_pinned_commands() {
    let mut consortium = Consortium::start();
    let user = consortium.beta.user();
    user.ok(TABLE);
    user.save("rows.csv", "id\n1\n2\n");
    let agreed = consortium.wait_same_head();
    consortium.alpha.stop();
    consortium.alpha.relaunch_from(&agreed, "--validators a1 --members alpha --threshold 1");
    start_together([&mut consortium.alpha]);
    let (fork, own) = (consortium.alpha.client(), consortium.beta.client());
    fork.commit(&batch("the fork is alive"));
    let fork_head = fork.head();

    let pinned =
        user.clone().with("DGT_NETWORK_ID", user.ok("dgt genesis id network.toml").trim()).asking(fork);
    assert_eq!(outcome(&pinned, "container put t id=7").0, "1 refused other_network");
    let import = format!("container import t rows.csv --fallback {}", own.url());
    assert_eq!(outcome(&pinned, &import).0, "0 committed null");
    assert_eq!(user.ok("dgt query 'SELECT count(*) AS n FROM t' -F csv"), "n\n2\n");
    assert_eq!(fork.head(), fork_head);
}
