//! Runs the examples in docs/ the way a reader would.

use std::path::Path;
use std::process::Command;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use prost::Message as _;
use tests::binary::{Ran, run};
use tests::client::Outcome;
use tests::load::{key, set};
use tests::node::Home;
use tests::{tools, workspace};
use txfamilies::sign_batch;

/// Runs an example against a new node.
fn example(program: &mut Command, name: &str) -> Ran {
    let home = Home::new();
    let node = home.start();
    let script = workspace::root().join("docs/examples").join(name);
    let ran = run(program.arg(script).arg(node.client().url()).env("no_proxy", "*"));
    node.stop();
    ran
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_python_example_commits_and_reads_back() {
    let ran = example(Command::new(tools::python_with_sdk()).arg("-B"), "first_transaction.py");
    assert!(ran.ok().trim().ends_with(" is 42"));
}

#[test]
#[ignore = "needs curl"]
fn the_curl_command_posts_a_file() {
    tools::require("curl");
    let home = Home::new();
    let node = home.start();
    let batch = sign_batch(&key(Curve::Ed25519, "alice"), &[set("by curl", 1)]);
    let id = batch.header_signature.clone();
    let list = proto::BatchList { batches: vec![batch], ..proto::BatchList::default() };
    std::fs::write(home.scratch("batches.bin"), list.encode_to_vec()).unwrap();
    let page = std::fs::read_to_string(workspace::root().join("docs/build/clients.md")).unwrap();
    let line = page
        .lines()
        .find(|line| line.starts_with("curl --data-binary"))
        .expect("docs/build/clients.md has no curl command");
    let line = line.replace("http://127.0.0.1:8108", node.client().url());
    let mut shell = Command::new("sh");
    run(shell.args(["-c", &line]).current_dir(home.scratch("")).env("no_proxy", "*")).ok();
    assert_eq!(node.client().outcome(&id), Outcome::Committed);
    node.stop();
}

#[test]
#[ignore = "needs curl"]
fn the_curl_example_reads_a_chain_and_an_error() {
    tools::require("curl");
    let printed = example(&mut Command::new("sh"), "read.sh").ok();
    for part in ["\"batches\"", "\"address\": \"000000", "\"endpoint\"", "\"error\""] {
        assert!(printed.contains(part), "{part} is missing from {printed}");
    }
}

/// The anchors of a page's headings, as GitHub generates them.
fn anchors(page: &str) -> Vec<String> {
    let headings = page.lines().filter(|line| line.starts_with('#'));
    let anchor = |heading: &str| -> String {
        let text = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        text.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
    };
    headings.map(anchor).collect()
}

/// Returns `PAGE: LINK` if the link is broken, or `None` if it works. Links to other sites are not checked.
fn dead_link(page: &Path, link: &str) -> Option<String> {
    if link.contains("://") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    let is_dead = match anchor {
        "" => !target.exists(),
        anchor => {
            !std::fs::read_to_string(&target).is_ok_and(|text| anchors(&text).contains(&anchor.to_owned()))
        }
    };
    is_dead.then(|| format!("{}: {link}", page.display()))
}

#[test]
fn links_between_the_pages_lead_to_a_file_and_a_heading() {
    let pages = std::fs::read_dir(workspace::root().join("docs")).unwrap().map(|entry| entry.unwrap().path());
    let pages: Vec<_> = pages.filter(|path| path.extension().is_some_and(|end| end == "md")).collect();
    let dead: Vec<String> = pages
        .iter()
        .flat_map(|path| {
            let page = std::fs::read_to_string(path).unwrap();
            let links = page.split("](").skip(1).filter_map(|rest| rest.split_once(')'));
            links.filter_map(|(link, _)| dead_link(path, link)).collect::<Vec<_>>()
        })
        .collect();
    assert!(pages.len() > 5 && dead.is_empty(), "{dead:#?}");
}
