//! Runs the examples in docs/build/containers.md and docs/build/import.md.

use tests::page::Page;
use tests::tools;
use tests::user::{User, assert_says};

use crate::applications::containers::common::{four_nodes, lone, save_griddb_export};

const ANY_NODE: &str = "http://127.0.0.1:8111";

/// Runs a block, and returns a script's output. Apart from notes, a command's output must end exactly as a
/// transcript shows.
fn run_block(user: &User, language: &str, block: &str) -> String {
    if language != "console" {
        return user.ok(block);
    }
    for example in user.follow(block) {
        let lines = example.printed.split_inclusive('\n').filter(|line| !line.starts_with("note: "));
        assert!(String::from_iter(lines).ends_with(&example.shown), "{example:#?}");
    }
    String::new()
}

#[test]
#[ignore = "needs rsync"]
fn every_recipe_prints_what_the_page_says() {
    tools::require("rsync");
    let page = Page::read("docs/build/containers.md");
    let (start, check) = (page.block("start"), page.block("check-copy"));
    // Skip the code block that starts a network. Instead, the harness creates the same network on free ports,
    // and stops it even if the test fails.
    assert_eq!(start, "dgt testnet create --clusters 1 --nodes 4 --out net\ndgt testnet up net\n");
    let mut network = four_nodes();
    let user = network.user_of(0);
    let mut checked = String::new();
    for (language, block) in page.blocks().filter(|(_, block)| *block != start) {
        network.wait_same_head();
        for node in if block.contains(ANY_NODE) { 0..4 } else { 0..1 } {
            let output = run_block(&user, language, &block.replace(ANY_NODE, network.client(node).url()));
            if block == check {
                checked = output;
            }
        }
    }

    assert_says(&checked, ": OK");
    user.ok("echo forged | tee -a blobs/*");
    user.refused(&check, "did NOT match");

    network.stop_all();
    assert_says(&user.ok("dgt verify-proof row.json --network net/network.toml"), "20.5");
    user.fails(r"sed 's/20\.5/30.5/' row.json | dgt verify-proof --network net/network.toml");
}

#[test]
#[ignore = "slow"]
fn every_import_prints_what_the_page_says() {
    let (user, _node) = lone();
    save_griddb_export(&user);
    for (language, block) in Page::read("docs/build/import.md").blocks() {
        run_block(&user, language, block);
    }
}
