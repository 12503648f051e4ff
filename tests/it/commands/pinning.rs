//! `--network-id` and `DGT_NETWORK_ID`: a pinned command uses no other network, whatever its URLs lead to. Without
//! a pin, a command signs only on loopback, and only for the network that its key knows there.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};
use tests::epochs::network_id;
use tests::front::serve;
use tests::gateway::Gateway;
use tests::load::batch;
use tests::node::{Home, Node, Start};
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

/// This short form of 127.0.0.1 is not recognized as loopback.
fn remote_url(node: &Node) -> String {
    node.client().url().replace("127.0.0.1", "127.1")
}

#[test]
fn signing_beyond_loopback_needs_the_networks_id_which_a_folder_and_a_gateway_have() {
    let node = Home::new().start();
    node.operator()
        .ok(&format!("{TABLE}; dgt dec emission --name Credit --total 1000; dgt keygen bob --key-dir ."));
    let (url, id, head) = (remote_url(&node), network_id(node.client()), node.client().head());
    let user = node.user().with("DGT_API_URL", &url);
    let admin = "--key c1/dgt1/keys/admin.priv";
    let writes = [
        "bgt set bob 1".to_owned(),
        "container put t id=1".to_owned(),
        "container put t id=2 --idempotency-key row-2".to_owned(),
        "batch cancel-key row-3".to_owned(),
        "dec send bob.pub 5 --tid a".to_owned(),
        format!("proposal create a.b=c {admin}"),
        format!("member set alpha --no-nodes {admin}"),
    ];
    for write in writes.iter().map(String::as_str).chain(["dec cancel b", "dec cancel b --withdraw"]) {
        let (words, object) = outcome(&user, write);
        assert_eq!(words, "2 refused usage", "{write}: {object}");
        assert_says_all(
            object["message"].as_str().unwrap(),
            &["--network-id", "DGT_NETWORK_ID", "dgt genesis id"],
        );
    }
    user.ok(
        "dgt status; dgt container rows t; dgt dec balance; dgt dec transfer a; dgt batch key-status row-2",
    );
    assert_eq!(node.client().head(), head);

    for write in writes {
        user.ok(&format!("dgt {write} --network-id {id}"));
    }
    user.ok(&format!("DGT_NETWORK_ID={id} dgt bgt inc bob 1; DGT_HOME=c1/dgt1 dgt bgt inc bob 1"));
    user.ok(&format!("dgt bgt inc bob 1 --url {url} --home c1/dgt1"));
    assert_eq!(user.ok("dgt bgt show bob"), "bob 4\n");

    let flags = "--key .dgt/keys/default.priv --container t --network c1/dgt1/etc/network.toml";
    let gateway = Gateway::start(&user, &[&url], flags);
    let body = json!({"steps": [{"put": {"container": "t", "rows": [{"id": 4}]}}]});
    gateway.app().put("/writes?key=row-4", &body);
    assert_eq!(user.ok("dgt query 'SELECT id FROM t ORDER BY id' -F csv"), "id\n1\n2\n4\n");
}

#[test]
fn on_loopback_a_key_signs_only_for_the_network_that_it_knows_at_that_url() {
    let (own, address) = (Home::of_newcomer("own"), format!("127.0.0.1:{}", free_ports(1)));
    let other = own.beside("other");
    let start = |home: &Home| {
        let node =
            Start::as_settled(home, &[]).arg(format!("--api={address}")).arg("--admin=127.0.0.1:0").serve();
        node.client().wait_ready();
        let id = network_id(node.client());
        (node, id)
    };
    let user = own.user().with("DGT_API_URL", &address);
    let is_stopped = |ids: [&str; 2]| {
        let (words, object) = outcome(&user, "bgt set stray 1");
        assert_eq!(words, "1 refused other_network", "{object}");
        assert_says_all(object["message"].as_str().unwrap(), &[ids[0], ids[1], "--network-id"]);
    };

    let (node, _) = start(&own);
    user.ok("dgt bgt set a 1");
    node.stop();
    // A first start takes the place of the network that its folder had, and of no other.
    user.ok("rm -r own");
    let (node, own_id) = start(&own);
    user.ok("dgt bgt set a 1");
    node.stop();
    let (node, other_id) = start(&other);
    is_stopped([&own_id, &other_id]);
    user.refused(&format!("dgt bgt set stray 1 --network-id {}", "1".repeat(64)), "pinned to the network");
    is_stopped([&own_id, &other_id]);
    user.ok("dgt block list");
    assert_eq!(node.client().head().height, 0);

    // Another key knows no network yet, and a home that cannot store the id stops nothing.
    user.ok("dgt keygen bob --key-dir .; dgt bgt set b 1 --key bob.priv");
    let kept = node.client().head();
    user.ok("touch file; HOME=$PWD/file dgt bgt set c 1 --key .dgt/keys/default.priv");
    user.ok(&format!("dgt bgt set d 1 --network-id {other_id}; dgt bgt set e 1"));
    node.stop();

    other.on_folder(&kept.rollback()).ok();
    let (_node, new_id) = start(&other);
    is_stopped([&other_id, &new_id]);
}

#[test]
fn a_new_test_network_takes_the_place_only_of_the_one_that_its_folder_had() {
    let (home, base) = (Home::of_newcomer("unused"), free_ports(3));
    let create = |folder: &str| {
        home.user()
            .ok(&format!("rm -rf {folder}; dgt testnet create --nodes 1 --port-base {base} --out {folder}"));
        let node = Start::as_settled(&home.beside(&format!("{folder}/dgt_clust/c1/dgt1")), &[]).serve();
        node.client().wait_ready();
        let (words, _) = outcome(&node.user(), "bgt set a 1");
        node.stop();
        words
    };
    let outcomes = ["net", "net", "trial"].map(create);
    assert_eq!(outcomes, ["0 committed null", "0 committed null", "1 refused other_network"]);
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

    // The status of the transfer id was not read.
    for (write, code) in
        [("dec send bob.pub 5 --tid a", 3), ("container put t id=7", 1), ("bgt set bob 1", 1)]
    {
        let (words, object) = outcome(&lost, write);
        assert_eq!(words, format!("{code} refused other_network"), "{write}: {object}");
    }
    for read in ["status", "dec balance bob.pub", "query 'SELECT * FROM t'", "block list", "export state"] {
        let ran = lost.run(&format!("dgt {read}"));
        assert_eq!((ran.code, &*ran.stdout), (Some(1), ""), "{read}: {ran:?}");
        assert_says_all(&ran.stderr, &["pinned to the network", "the pinned id comes from DGT_NETWORK_ID"]);
    }
    let down = format!("http://127.0.0.1:{}", free_ports(1));
    let (words, _) = outcome(&lost, &format!("container import t rows.csv --fallback {down}"));
    assert_eq!(words, "3 unreachable null", "the node that is down may be the right one");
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
    let pay = "dec send bob.pub 5 --wait 1 --tid";

    // The node has passed every check when the post goes to the fork, which refuses it.
    let url = switching(&own, &fork, is_post);
    assert_eq!(outcome(&user, &format!("{pay} a --url {url}")).0, "3 refused other_network");
    let url = switching(&own, &fork, is_post);
    assert_eq!(outcome(&user, &format!("bgt set bob 1 --url {url}")).0, "1 refused other_network");
    assert_eq!(fork.client().head(), fork_head);

    // The right network has the batch, and only the fork is left to report its status.
    let id = user.ok("dgt genesis id network.toml");
    let unknown = |command: &str| {
        let has_posted = AtomicBool::new(false);
        let url =
            switching(&own, &fork, move |request| has_posted.fetch_or(is_post(request), Ordering::SeqCst));
        let (words, object) = outcome(&user, &format!("{command} --url {url} --network-id {}", id.trim()));
        assert_eq!(words, "3 unknown other_network", "{object}");
        object["message"].as_str().unwrap().to_owned()
    };
    assert_says(&unknown(&format!("{pay} b")), "Run the same command again");
    assert_says(suggested(&unknown("bgt set bob 1 --wait 1"), "dgt batch status"), id.trim());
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
