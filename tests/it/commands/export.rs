//! Checks that `dgt export` prints the same lines whether it reads a node's files or its REST API.

use std::collections::BTreeSet;

use serde_json::Value;
use tests::stopped;
use tests::user::{assert_says, assert_says_all};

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
fn exports_to_files_are_atomic_and_invalid_ranges_are_refused() {
    let (home, head) = stopped::node();
    home.on_folder("export blocks -o blocks.jsonl").ok();
    home.user().ok(&format!("dgt export blocks '{}' | cmp - blocks.jsonl", home.data().display()));
    let beyond = head.height + 1;
    for (flag, expected) in [
        ("--to", format!("there is no block {beyond}; the newest is {}", head.height)),
        ("--from", format!("--from {beyond} is greater than --to {}", head.height)),
    ] {
        assert_says(&home.on_folder(&format!("export blocks -o none {flag} {beyond}")).failed(1), &expected);
        assert!(!home.scratch("none").exists() && !home.scratch("none.tmp").exists());
    }
    let node = home.start();
    home.on_folder("export state").ok();
    let refusal = home.user().fails("dgt export state c1/dgt1/data");
    assert_says_all(&refusal, &[&format!("held by process {}", node.pid()), "--home"]);
    node.stop();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn files_and_rest_export_the_same_lines_in_the_format_of_rest() {
        let (home, head) = stopped::node();
        let ranges = [String::new(), format!("--from 2 --to {}", head.height / 2)];
        let collect = |source: &str| {
            let mut printed = Vec::new();
            for what in ALL {
                for (range, format) in ranges.iter().flat_map(|range| [(range, "jsonl"), (range, "csv")]) {
                    let words = format!("{what} --format {format} {range}");
                    printed.push((
                        words.trim().to_owned(),
                        home.user().ok(&format!("dgt export {words} {source}")),
                    ));
                }
            }
            printed
        };
        let stopped = collect(&format!("--home '{}'", home.path().display()));
        let node = home.start();
        assert_eq!(node.client().head(), head);
        let running = collect(&format!("--url {}", node.client().url()));
        for ((name, files), (_, rest)) in stopped.iter().zip(&running) {
            assert!(files == rest, "{name} differs:\n{files}\n{rest}");
            assert!(files.lines().count() > 1, "{name}: {files}");
        }
        // Compare the exports with the REST responses.
        let of = |what: &str| {
            &stopped.iter().find(|(name, _)| *name == format!("{what} --format jsonl")).unwrap().1
        };
        let listed = |path: &str| {
            let mut listed = node.client().get(path)["data"].as_array().unwrap().clone();
            listed.reverse();
            listed
        };
        let mut blocks = documents(of("blocks"));
        assert_eq!(blocks.len() as u64, head.height + 1);
        let times: Vec<String> = blocks.iter().map(|block| string(&block["time"])).collect();
        let shown = node.user().ok("dgt block list -r -F csv");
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
        let csv = &stopped.iter().find(|(name, _)| name == "transactions --format csv").unwrap().1;
        let mut rows = csv.lines().map(|line| line.split(',').collect::<Vec<_>>());
        assert!(rows.next().unwrap().ends_with(&["payload", "time", "summary", "outcome"]));
        assert!(rows.any(|row| row[7] == times[1] && row[8] == "intkey: set 0-0 to 1"), "{csv}");
        assert_eq!(documents(of("receipts")).len(), documents(of("transactions")).len());
        node.stop();
    }
}
