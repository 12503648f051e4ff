//! Runs the examples in docs/ the way a reader would, and checks the links to and between all pages.

use std::path::{Path, PathBuf};

use ledger_types::proto::client as proto;
use prost::Message as _;
use tests::client::Outcome;
use tests::load::batch;
use tests::node::{Home, folder};
use tests::page::Page;
use tests::user::assert_says_all;
use tests::{tools, workspace};

/// Runs an example against a new node.
fn example(program: &str, name: &str) -> String {
    let node = Home::new().start();
    let script = workspace::root().join("docs/examples").join(name);
    let printed = node.user().ok(&format!("{program} '{}' $DGT_API_URL", script.display()));
    node.stop();
    printed
}

#[test]
fn the_first_examples_print_what_the_pages_show() {
    // Where `dgt start` puts it.
    let node = Home::within(&folder(), "dgt_clust/c1/dgt1").start();
    node.user().follow(&Page::read("README.md").block("example"));
    node.user().follow(&Page::read("docs/start/first-transaction.md").block("transfer"));
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_python_example_commits_and_reads_back() {
    let printed = example(&format!("'{}' -B", tools::python_with_sdk().display()), "first_transaction.py");
    assert!(printed.trim().ends_with(" is 42"));
}

#[test]
#[ignore = "needs curl"]
fn the_curl_command_posts_a_file() {
    tools::require("curl");
    let node = Home::new().start();
    let batch = batch("by curl");
    let id = batch.header_signature.clone();
    let list = proto::BatchList { batches: vec![batch], ..proto::BatchList::default() };
    node.user().save("batches.bin", list.encode_to_vec());
    let page = Page::read("docs/build/clients.md");
    let curl = |name: &str| page.block(name).replace("http://127.0.0.1:8108", node.client().url());
    node.user().ok(&curl("post"));
    assert_eq!(node.client().outcome(&id), Outcome::Committed);
    let printed = node.user().with("KEY", "ab".repeat(32)).ok(&curl("simulate"));
    assert_says_all(&printed, &[r#""rejection": null"#, r#""5b7349""#]);
    node.stop();
}

#[test]
#[ignore = "needs curl"]
fn the_curl_example_reads_a_chain_and_an_error() {
    tools::require("curl");
    let printed = example("sh", "read.sh");
    assert_says_all(&printed, &["\"batches\"", "\"address\": \"000000", "\"endpoint\"", "\"error\""]);
}

/// The files below `folder` with one of the extensions, except hidden ones and those that tools have made.
fn files(folder: &Path, extensions: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let is_made = ["target", "node_modules"].contains(&name.as_str())
            || name.starts_with("released-")
            || ["CACHEDIR.TAG", "pyvenv.cfg"].iter().any(|mark| path.join(mark).exists());
        if name.starts_with('.') || is_made {
            continue;
        }
        if entry.file_type().unwrap().is_dir() {
            found.extend(files(&path, extensions));
        } else if extensions.iter().any(|extension| path.extension().is_some_and(|it| it == *extension)) {
            found.push(path);
        }
    }
    found
}

/// A page's links, except those to other sites.
fn links(page: &Path) -> Vec<String> {
    let text = Page::read(page).prose();
    let links = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    links.filter(|link| !link.contains("://")).map(str::to_owned).collect()
}

/// The anchor of a heading, as GitHub and mdBook generate it.
fn anchor(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    text.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
}

/// Whether the file exists and, unless `wanted` is empty, has a heading with that anchor.
fn exists(file: &Path, wanted: &str) -> bool {
    let is_wanted = |line: &str| line.starts_with('#') && anchor(line) == wanted;
    file.exists() && (wanted.is_empty() || Page::read(file).prose().lines().any(is_wanted))
}

#[test]
fn links_between_the_pages_lead_to_a_file_and_a_heading() {
    let pages = files(workspace::root(), &["md"]);
    let mut dead = Vec::new();
    for page in &pages {
        for link in links(page) {
            let (file, wanted) = link.split_once('#').unwrap_or((&link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            if !exists(&target, wanted) {
                dead.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(pages.len() > 40 && dead.is_empty(), "{dead:#?}");
}

#[test]
fn the_summary_lists_every_page() {
    let docs = workspace::root().join("docs");
    let summary = docs.join("SUMMARY.md");
    let listed: Vec<PathBuf> = links(&summary).iter().map(|link| docs.join(link)).collect();
    let mut missing = files(&docs, &["md"]);
    missing.retain(|page| *page != summary && !listed.contains(page));
    assert!(missing.is_empty(), "docs/SUMMARY.md must list {missing:#?}");
}

/// Messages, alerts and comments cite a page by its path. A comma and a heading may follow.
#[test]
fn the_pages_and_headings_that_the_sources_cite_exist() {
    let mut cited = 0;
    let mut dead = Vec::new();
    for source in files(workspace::root(), &["rs", "js", "json", "py", "service", "sh", "toml", "yml"]) {
        let text = std::fs::read_to_string(&source).unwrap();
        for (at, _) in text.match_indices("docs/") {
            let rest = &text[at..];
            let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"/-_.".contains(c));
            let (page, after) = rest.split_at(end.unwrap_or(rest.len()));
            let page = page.trim_end_matches('.');
            if !page.ends_with(".md") {
                continue;
            }
            let heading = after.strip_prefix(", ").filter(|it| it.starts_with(char::is_uppercase));
            let heading = heading.and_then(|it| it.split(['"', ')', '.', '\n']).next()).unwrap_or("");
            cited += 1;
            if !exists(&workspace::root().join(page), &anchor(heading)) {
                dead.push(format!("{}: {page} {heading}", source.display()));
            }
        }
    }
    assert!(cited > 20 && dead.is_empty(), "{dead:#?}");
}
