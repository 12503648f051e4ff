//! The table `[addresses]` of the network file.

use tests::load::batch;
use tests::node::{Home, Node, Start};
use tests::page::Page;
use tests::sites::{network_id, texts_in};
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::wait::until;

use super::{found, text};

/// Creates a network of `a1` and `a2` with these ports in its file, and returns its id.
fn pair(home: &Home, ports: [u16; 2]) -> String {
    home.user()
        .ok(&format!("dgt member init alpha --node a1=127.0.0.1:{} a2=127.0.0.1:{}", ports[0], ports[1]));
    for node in ["a1", "a2"] {
        home.user().ok(&format!("dgt keys import alpha/{node}.keys --home {node}"));
    }
    found_open(home)
}

/// Writes the file of a network of alpha's nodes in which any key may write, and returns the network's id.
fn found_open(home: &Home) -> String {
    network_id(&home.user().ok("dgt genesis new --open --member alpha.pub"))
}

fn start(home: &Home, node: &str, port: u16, peers: &str) -> Node {
    let start = Start::new(&home.beside(node)).arg("--network").arg("network.toml");
    let start = start.arg(format!("--set=network.address=127.0.0.1:{port}"));
    start.arg(format!("--set=network.peers={peers}")).serve()
}

#[test]
fn nodes_dial_the_files_addresses_unless_their_settings_have_others() {
    let home = Home::new();
    let base = free_ports(4);
    // Nothing listens at either address in the file.
    let id = pair(&home, [base + 2, base + 3]);
    let second = start(&home, "a2", base + 1, "");
    let first = start(&home, "a1", base, &format!("c1-2=127.0.0.1:{}", base + 1));
    first.client().wait_votes_in(0);
    first.client().commit(&batch("by the setting"));
    first.stop();

    let file = text(&home, "network.toml").replace(&format!(":{}", base + 3), &format!(":{}", base + 1));
    std::fs::write(home.scratch("network.toml"), file).unwrap();
    assert_eq!(network_id(&home.user().ok("dgt genesis show network.toml")), id);
    let first = start(&home, "a1", base, "");
    first.client().wait_votes_in(0);
    first.client().commit(&batch("by the new file"));
    let served = first.client().get("/network").to_string();
    assert!(served.contains("time_ms") && !served.contains("[addresses]"), "{served}");
    first.stop();

    let doctor = format!("dgt doctor --home a1 --api 127.0.0.1:0 --set network.address=127.0.0.1:{base}");
    let report = home.user().run(&doctor).stdout;
    assert!(report.contains("network.peers") && !report.contains("cannot reach"), "{report}");
    second.stop();
    let stored = format!("at 127.0.0.1:{}", base + 1);
    until("doctor dials the stored address", || home.user().run(&doctor).stdout, |it| it.contains(&stored));
}

#[test]
fn the_recipe_for_moving_leaves_no_old_address_in_the_site() {
    let home = Home::new();
    let user = home.user();
    user.ok(
        "dgt member init alpha --node a1=old.example:8101; dgt member init beta --node b1=b.example:8101",
    );
    let id = found(&home, "alpha.pub beta.pub");
    user.ok(&format!("dgt deploy compose alpha --network network.toml --network-id {id} --out site"));
    let recipe = Page::read("docs/operate/runbook.md").block("readdress");
    let recipe =
        recipe.replace("OLD", "old.example:8101").replace("NEW", "new.example:8201").replace("ID", &id);
    let ran = user.run(&format!("cd site\n{recipe}"));
    assert_eq!((ran.code, ran.stderr.as_str()), (Some(0), ""));
    for (path, text) in texts_in(&home.scratch("site")) {
        assert!(!text.contains("old.example"), "{}", path.display());
    }
    assert_says(&text(&home, "site/docker-compose.yml"), "8201:8101");
}

#[test]
fn invalid_addresses_are_named() {
    let home = Home::new();
    pair(&home, [1, 2]);
    let good = text(&home, "network.toml");
    for (from, to, words) in [("a2 = ", "a3 = ", "\"a3\" is not the name"), (":2\"", "\"", "not HOST:PORT")] {
        std::fs::write(home.scratch("bad.toml"), good.replace(from, to)).unwrap();
        home.user().refused("dgt genesis show bad.toml", words);
    }
}

#[test]
fn a_host_may_end_with_a_dot_but_on_the_ledger_only_from_protocol_4_on() {
    let home = Home::new();
    home.user()
        .ok("dgt member init alpha --node a1=a.example.:8101; dgt keys import alpha/a1.keys --home a1");
    found_open(&home);
    assert_says(&text(&home, "network.toml"), "a.example.:8101");
    let file = home.scratch("network.toml");
    tests::network_file::begin_with(&file, 3);
    let start = Start::new(&home.beside("a1")).arg("--network").arg(&file);
    let node = start.set(&["network.advertise=a.example.:8101"]).serve();
    let (user, declare) = (node.user(), "dgt topology address b.example.:8101 --home a1");
    user.refused(declare, "only in dgt.protocol 4 or later");
    user.ok("dgt proposal create dgt.protocol=4 --key alpha/admin.priv");
    user.ok(declare);
    assert_eq!(node.client().get("/network")["data"]["addresses"]["a1"], "b.example.:8101");
}
