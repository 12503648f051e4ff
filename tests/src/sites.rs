//! Reads what the founding of a network prints, and what `dgt deploy` writes.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::node::{Home, Start};

pub fn network_id(printed: &str) -> String {
    printed.lines().find_map(|line| line.strip_prefix("network ")).unwrap().trim().to_owned()
}

/// The files below a folder, with their text.
pub fn texts_in(folder: &Path) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        match path.is_dir() {
            true => found.extend(texts_in(&path)),
            false => {
                found.push((path.clone(), String::from_utf8_lossy(&std::fs::read(path).unwrap()).into()));
            }
        }
    }
    found.sort();
    found
}

/// The private keys in a bundle.
pub fn secrets_of(bundle: &str) -> Vec<String> {
    let quoted = bundle.lines().filter_map(|line| line.strip_prefix("private = "));
    let secrets: Vec<String> = quoted.map(|key| key.trim_matches('"').to_owned()).collect();
    assert!(secrets.len() >= 2 && secrets.iter().all(|key| key.len() == 64));
    secrets
}

/// Starts a node on all addresses, with the variables for the REST interface that a Compose file of one node sets if
/// `DGT_BIND` is `bind`.
pub fn start_as_in_compose(home: &Home, compose_file: &str, bind: &str) -> Start {
    let mut wrapper = vec![OsString::from("env")];
    for line in compose_file.replace("${DGT_BIND:-127.0.0.1}", bind).lines() {
        if let Some((name, value)) = line.trim().split_once(": ")
            && name.starts_with("DGT_API_")
        {
            wrapper.push(format!("{name}={}", value.trim_matches('"')).into());
        }
    }
    Start::as_settled(home, &wrapper).arg("--api=0.0.0.0:0")
}
