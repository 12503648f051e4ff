//! `dgt member init`, key bundles, addresses in the network file, and the files of `dgt deploy`. `docker::companies`
//! runs those files.

mod addresses;
mod files;
mod keys;
mod member;

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use tests::binary::Ran;
use tests::node::Home;

/// Runs a command in the test's folder.
fn dgt(home: &Home, line: &str) -> Ran {
    home.dgt(line.split(' '))
}

fn text(home: &Home, file: &str) -> String {
    std::fs::read_to_string(home.scratch(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn mode(home: &Home, file: &str) -> u32 {
    home.scratch(file).metadata().unwrap().permissions().mode() & 0o777
}

/// Writes `network.toml` from these members' files, and returns the network's id.
fn found(home: &Home, members: &str) -> String {
    network_id(&dgt(home, &format!("genesis new --name banks --member {members}")).ok())
}

pub(crate) fn network_id(printed: &str) -> String {
    printed.lines().find_map(|line| line.strip_prefix("network ")).unwrap().trim().to_owned()
}

/// The files below a folder, with their text.
pub(crate) fn texts_in(folder: &Path) -> Vec<(PathBuf, String)> {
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
pub(crate) fn secrets_of(bundle: &str) -> Vec<String> {
    let quoted = bundle.lines().filter_map(|line| line.strip_prefix("private = "));
    let secrets: Vec<String> = quoted.map(|key| key.trim_matches('"').to_owned()).collect();
    assert!(secrets.len() >= 2 && secrets.iter().all(|key| key.len() == 64));
    secrets
}
