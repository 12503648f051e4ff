//! Runs the commands that download a snapshot.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tests::binary::{Ran, run};
use tests::client::Client;
use tests::node::Home;
use tests::testnet::Testnet;
use tests::workspace;

use crate::epochs::common::network_file;
pub(super) use crate::epochs::common::{assert_says, batch, on_folder};
pub(super) use crate::pruning::common::{Past, base_of};

/// An operator who has the network file of the node in `member`, and trusts `block`. Folders are beside that node's.
pub(super) struct Operator<'a> {
    pub(super) member: &'a Home,
    pub(super) block: String,
}

impl<'a> Operator<'a> {
    /// Trusts the head of a running node.
    pub(super) fn of(member: &'a Home, node: &Client) -> Self {
        Self { member, block: node.head().id }
    }

    /// `dgt snapshot` with these words.
    pub(super) fn command(&self, words: &str) -> Command {
        let mut command = self.member.command();
        command.arg("snapshot").args(words.split(' ')).args(["--block", &self.block]);
        command.arg("--network").arg(network_file(self.member));
        command
    }

    pub(super) fn save(&self, folder: &str, sources: &str) -> Ran {
        run(&mut self.command(&format!("save {folder} --from {sources}")))
    }

    /// `words` are the sources, and any flags.
    pub(super) fn install(&self, home: &Home, words: &str) -> Ran {
        run(self.command(&format!("install {words}")).arg("--home").arg(home.path()))
    }
}

/// The commands under a heading of docs/operate/snapshots.md, with the URL and the ids of a network's first node.
pub(super) fn recipe<const N: usize>(heading: &str, network: &Testnet) -> [String; N] {
    let page = std::fs::read_to_string(workspace::root().join("docs/operate/snapshots.md")).unwrap();
    let mut sections = page.split("\n##").map(|section| section.trim_start_matches(['#', ' ']));
    let section = sections.find(|section| section.starts_with(heading)).unwrap();
    let lines = section.split("```").skip(1).step_by(2).flat_map(|block| block.trim().lines());
    let (node, id) = (network.client(0), network.lineage(0).current().to_string());
    let block = node.head().id;
    let fill = |line: &str| {
        line.replace("http://127.0.0.1:8108", node.url()).replace("NETWORK", &id).replace("BLOCK", &block)
    };
    lines.map(fill).collect::<Vec<_>>().try_into().unwrap()
}

/// Runs a command of the manual in the parent of the network's folder.
pub(super) fn typed(network: &Testnet, line: &str) -> Ran {
    network.home(0).dgt(line.split(' ').skip(1))
}

pub(super) fn copy(from: &Path, to: &Path) {
    let _ = std::fs::remove_dir_all(to);
    run(Command::new("cp").arg("-a").args([from, to])).ok();
}

/// The files in a folder, sorted.
pub(super) fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::from_iter(std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()));
    files.sort();
    files
}

pub(super) fn flip_last_byte(file: &Path) {
    let mut bytes = std::fs::read(file).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    std::fs::write(file, bytes).unwrap();
}

pub(super) fn read_proof(folder: &Path) -> Value {
    serde_json::from_slice(&std::fs::read(folder.join("snapshot.json")).unwrap()).unwrap()
}

/// Asserts that stopped nodes have the same addresses and values, and that the first one's files are sound.
pub(super) fn assert_same_state(installed: &Home, source: &Home) {
    on_folder(installed, "verify").ok();
    let digest = |home: &Home| {
        let printed = run(home.command().args(["digest", "--state"]).arg(home.data())).ok();
        printed.split(' ').next().unwrap().to_owned()
    };
    assert_eq!(digest(installed), digest(source));
}
