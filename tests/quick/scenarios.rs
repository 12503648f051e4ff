//! One short scenario for each thing that the product is for. `crash` has another.

use tests::binary::run;
use tests::lmdb::{self, FILES};
use tests::load::batch;
use tests::node::{Home, Start, folder, names};
use tests::page::Page;
use tests::released::PREVIOUS;
use tests::testnet::{Testnet, check_stopped};
use tests::user::assert_says;
use tests::{stopped, workspace};

#[test]
fn the_first_examples_print_what_the_pages_show() {
    // Where `dgt start` puts it.
    let node = Home::of_newcomer("dgt_clust/c1/dgt1").start();
    node.user().follow(&Page::read("README.md").block("example"));
    node.user().follow(&Page::read("docs/start/first-table.md").all("console"));
    node.user().follow(&Page::read("docs/start/first-payment.md").all("console"));
}

#[test]
fn four_nodes_go_on_without_their_killed_leader_which_then_catches_up() {
    let mut network = Testnet::start(1, 4);
    network.commit(0, &batch("before"));
    let leader = network.leader(0);
    network.kill(leader);
    let without = batch("without");
    network.commit(network.running()[0], &without);
    network.start_node(leader);
    network.wait_committed(&[without.header_signature]);
    network.commit_until_all_vote("after");
    check_stopped(network);
}

#[test]
fn a_node_continues_on_files_that_were_dumped_and_loaded_again() {
    let (home, head) = stopped::node();
    let digests = home.digests();
    for name in FILES {
        home.user().ok(&format!("dgt dump {} -o {name}", home.file(name).display()));
        lmdb::remove(&home.file(name));
        home.user().ok(&format!("dgt load -f {name} {}", home.file(name).display()));
    }
    assert_eq!(home.digests(), digests);
    let node = home.start();
    assert_eq!(node.client().head(), head);
    stopped::fill(&node, "loaded");
    node.stop();
}

#[test]
fn a_folder_of_the_newest_release_is_verified_read_and_extended() {
    let home = Home::within(&folder(), "plain");
    let tarball = workspace::root().join(format!("tests/vectors/release-{}.tar.gz", PREVIOUS.commit()));
    run(home.at_home("tar").arg("-xzf").arg(tarball)).ok();
    home.on_folder("verify").ok();
    let node = Start::new(&home).arg("--trust-vote-store").serve();
    node.client().wait_ready();
    let user = node.user();
    user.ok("dgt container put goods id=9 name=honey --key test-keys/alice.priv");
    assert_eq!(user.ok("dgt query -F csv 'SELECT name FROM goods ORDER BY id'"), "name\nKäse\nrye\nhoney\n");
    node.stop();
}

/// A deployed module is data. Each of these is the project of `dgt contract new token`, built with a release's SDK.
#[test]
fn the_modules_that_releases_built_are_deployed_and_called() {
    let modules = workspace::root().join("tests/vectors/modules");
    let names = names(&modules);
    assert!(names.contains(&format!("token-{}.wasm", PREVIOUS.version())), "{names:?}");
    for name in names {
        let node = Home::new().start();
        let user = node.user().with("DGT_HOME", node.home().path()).with("module", modules.join(&name));
        user.ok(r#"dgt contract deploy "$module" --name token"#);
        let payee = "1".repeat(64);
        user.ok(&format!(
            r#"dgt contract call token '{{"transfer": {{"to": "{payee}", "amount": 25}}}}' --no-key"#
        ));
        assert_says(&user.ok(r#"dgt contract call token '{"balance": {}}' --dry-run"#), "999975");
    }
}
