//! Runs the examples in docs/build/containers.md and docs/build/import.md. Each `sh` block is a script. If a `text` block follows,
//! the script's output must end with that text.

use tests::node::Home;
use tests::{tools, workspace};

use crate::containers::common::{User, assert_says, four_nodes};

const ANY_NODE: &str = "http://127.0.0.1:8111";

#[test]
#[ignore = "needs rsync"]
fn every_recipe_prints_what_the_page_says() {
    tools::require("rsync");
    let page = std::fs::read_to_string(workspace::root().join("docs/build/containers.md")).unwrap();
    let mut blocks = page.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap());
    // Skip the first code block, which starts a network. Instead, the harness creates the same network on free ports,
    // and stops it even if the test fails.
    assert_eq!(
        blocks.next().unwrap().1,
        "dgt testnet create --clusters 1 --nodes 4 --out net\ndgt testnet up net\n"
    );
    let mut network = four_nodes();
    let user = User::of(&network, 0);
    let mut script = "";
    let mut outputs = Vec::<String>::new();
    for (language, block) in blocks {
        if language == "text" {
            assert!(outputs.iter().all(|output| output.ends_with(block)), "{script}printed {outputs:#?}");
            continue;
        }
        script = block;
        network.wait_same_head();
        let nodes = if script.contains(ANY_NODE) { 0..4 } else { 0..1 };
        outputs =
            nodes.map(|node| user.run(&script.replace(ANY_NODE, network.client(node).url())).ok()).collect();
    }

    assert_says(&outputs[0], ": OK");
    user.run("echo forged | tee -a blobs/*").ok();
    assert_says(&user.run(script).failed(1), "did NOT match");

    network.stop_all();
    assert_says(&user.run("dgt verify-proof row.json --network net/network.toml").ok(), "20.5");
    user.run(r"sed 's/20\.5/30.5/' row.json | dgt verify-proof --network net/network.toml").failed(1);
}

#[test]
#[ignore = "slow"]
fn every_import_prints_what_the_page_says() {
    let page = std::fs::read_to_string(workspace::root().join("docs/build/import.md")).unwrap();
    let home = Home::new();
    let node = home.start();
    let user = User::new(&home, node.client());
    user.save_griddb_export();
    let mut output = String::new();
    for block in page.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("text", text) => assert!(output.ends_with(text), "expected {text}printed {output}"),
            (_, script) => output = user.run(script).ok(),
        }
    }
}
