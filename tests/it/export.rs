//! Checks that `dgt export` prints the same lines whether it reads a node's files or its REST API.

use std::collections::BTreeSet;
use std::ffi::OsStr;

use serde_json::Value;
use tests::node::Home;
use tests::stopped;

fn export(home: &Home, words: &[&dyn AsRef<OsStr>]) -> String {
    home.dgt([OsStr::new("export")].into_iter().chain(words.iter().map(AsRef::as_ref))).ok()
}

fn documents(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn string(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}")).to_owned()
}

/// Removes the fields that the export has but the REST responses lack.
fn remove_added(item: &mut Value) {
    let members = item.as_object_mut().unwrap();
    members.retain(|name, _| name != "time" && name != "summary");
    for parts in ["batches", "transactions"] {
        members.get_mut(parts).and_then(Value::as_array_mut).into_iter().flatten().for_each(remove_added);
    }
}

const ALL: [&str; 5] = ["blocks", "batches", "transactions", "state", "receipts"];

#[test]
#[ignore = "slow"]
fn files_and_rest_export_the_same_lines_in_the_format_of_rest() {
    let (home, head) = stopped::node();
    let path = home.path();
    let middle = (head.height / 2).to_string();
    let ranges: [&[&str]; 2] = [&[], &["--from", "2", "--to", &middle]];
    let formats = ["jsonl", "csv"];
    let collect = |source: &[&dyn AsRef<OsStr>]| {
        let mut printed = Vec::new();
        for what in &ALL {
            for (range, format) in
                ranges.iter().flat_map(|range| formats.iter().map(move |format| (range, format)))
            {
                let mut words: Vec<&dyn AsRef<OsStr>> = vec![what, &"--format", format];
                words.extend(range.iter().map(|word| word as &dyn AsRef<OsStr>));
                words.extend(source);
                printed.push((format!("{what} {format} {range:?}"), export(&home, &words)));
            }
        }
        printed
    };
    let stopped = collect(&[&"--home", &path]);
    let node = home.start();
    assert_eq!(node.client().head(), head);
    let url = node.client().url().to_owned();
    let running = collect(&[&"--url", &url]);
    for ((name, files), (_, rest)) in stopped.iter().zip(&running) {
        assert!(files == rest, "{name} differs:\n{files}\n{rest}");
        assert!(files.lines().count() > 1, "{name}: {files}");
    }
    // Compare the exports with the REST responses.
    let of = |what: &str| &stopped.iter().find(|(name, _)| *name == format!("{what} jsonl []")).unwrap().1;
    let listed = |path: &str| {
        let mut listed = node.client().get(path)["data"].as_array().unwrap().clone();
        listed.reverse();
        listed
    };
    let mut blocks = documents(of("blocks"));
    assert_eq!(blocks.len() as u64, head.height + 1);
    let times: Vec<String> = blocks.iter().map(|block| string(&block["time"])).collect();
    let shown = home.dgt(["block", "list", "-r", "-F", "csv", "--url", &url]).ok();
    assert!(shown.lines().skip(1).map(|row| row.rsplit(',').next().unwrap()).eq(&times), "{shown}");
    blocks.iter_mut().for_each(remove_added);
    assert_eq!(blocks, listed("/blocks?limit=1000"), "exported blocks must equal the REST response");
    let ids = |items: &[Value]| {
        items.iter().map(|item| item["header_signature"].to_string()).collect::<BTreeSet<_>>()
    };
    for what in ["batches", "transactions"] {
        let exported = documents(of(what));
        let listed = listed(&format!("/{what}?limit=1000"));
        assert_eq!(exported.len(), listed.len());
        assert_eq!(ids(&exported), ids(&listed), "{what}");
    }
    let mut state = listed("/state?limit=1000");
    state.reverse();
    let mut exported = documents(of("state"));
    exported.iter_mut().for_each(remove_added);
    assert_eq!(exported, state);
    for transaction in documents(of("transactions")) {
        let height: usize = string(&transaction["block_num"]).parse().unwrap();
        assert_eq!(string(&transaction["time"]), times[height]);
    }
    let csv = &stopped.iter().find(|(name, _)| name == "transactions csv []").unwrap().1;
    let mut rows = csv.lines().map(|line| line.split(',').collect::<Vec<_>>());
    assert!(rows.next().unwrap().ends_with(&["payload", "time", "summary", "outcome"]));
    assert!(rows.any(|row| row[7] == times[1] && row[8] == "intkey: set 0-0 to 1"), "{csv}");
    assert_eq!(documents(of("receipts")).len(), documents(of("transactions")).len());
    node.stop();
}

#[test]
fn exports_to_files_are_atomic_and_invalid_ranges_are_refused() {
    let (home, head) = stopped::node();
    let path = home.path();
    let file = home.scratch("blocks.jsonl");
    export(&home, &[&"blocks", &"--home", &path, &"-o", &file]);
    assert!(std::fs::read_to_string(&file).unwrap() == export(&home, &[&"blocks", &home.data()]));
    let beyond = (head.height + 1).to_string();
    for (words, expected) in [
        (["--to", &beyond], format!("there is no block {beyond}; the newest is {}", head.height)),
        (["--from", &beyond], format!("--from {beyond} is greater than --to {}", head.height)),
    ] {
        let all =
            [&["export", "blocks", "-o", "none", "--home", path.to_str().unwrap()][..], &words].concat();
        let error = home.dgt(all).failed(1);
        assert!(error.contains(&expected), "the error should contain {expected}: {error}");
        assert!(!home.scratch("none").exists() && !home.scratch("none.tmp").exists());
    }
    let node = home.start();
    let refusal = home.dgt(["export", "state", "--home", path.to_str().unwrap()]).failed(1);
    assert!(
        refusal.contains(&format!("held by process {}", node.pid())) && refusal.contains("--url http"),
        "{refusal}"
    );
    node.stop();
}
