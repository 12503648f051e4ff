//! Checks that the dashboard's source files stay within their size limits, type-checks the files, and runs their unit
//! tests.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use flate2::Compression;
use flate2::write::GzEncoder;
use tests::binary::run;
use tests::testnet::Testnet;
use tests::{tools, workspace};

/// The folders that the page loads.
const SERVED: [&str; 2] = ["dashboard/web", "api/javascript/src/core"];

fn files(path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(path) else { return vec![path.to_owned()] };
    let mut all: Vec<_> = entries.flat_map(|entry| files(&entry.unwrap().path())).collect();
    all.sort();
    all
}

fn gzipped(text: &str) -> usize {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap().len()
}

#[test]
fn the_files_keep_their_budgets() {
    let network = Testnet::start(1, 1);
    let served = |path: &str| {
        let answer = network.client(0).try_get(&format!("/dashboard/{path}")).unwrap();
        assert_eq!(answer.status, 200, "{path}");
        answer.text
    };
    let index = served("");
    let version = index.split('"').find_map(|link| link.strip_suffix("/dashboard/web/main.js")).unwrap();
    let mut all = String::new();
    let mut one_by_one = 0;
    for path in SERVED.iter().flat_map(|folder| files(&workspace::root().join(folder))) {
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.lines().count() <= 150, "{} has more than 150 lines", path.display());
        let name = path.strip_prefix(workspace::root()).unwrap().display();
        let text = if path.ends_with("index.html") { text } else { served(&format!("{version}/{name}")) };
        one_by_one += gzipped(&text);
        all += &text;
    }
    println!("all files: {} bytes; gzipped together {}, separately {one_by_one}", all.len(), gzipped(&all));
    assert!(all.len() <= 250_000 && gzipped(&all) <= 73_000);
}

#[test]
#[ignore = "needs Node.js and TypeScript"]
fn the_types_are_right_and_the_unit_tests_pass() {
    tools::require("node");
    tools::require("tsc");
    let folder = workspace::root().join("dashboard");
    assert_eq!(run(Command::new("tsc").arg("-p").arg(&folder)).ok(), "");
    run(Command::new("node").arg("--test").args(files(&folder.join("test"))).env("LC_ALL", "en_US")).ok();
}
