//! The released versions of `dgt`. Each has stored samples, but only the newest is run, for testing upgrades and mixed
//! networks. `.ci/release` builds it from the git history.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::{binary, tools, workspace};

const LIST: &str = include_str!("../../cli/releases.txt");

/// A release, named by its place in `cli/releases.txt`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Released(usize);

/// The newest release. Only `.ci/long` builds its program, so tests that run it belong in a module named `long`.
pub const PREVIOUS: Released = Released(count_releases() - 1);

/// Counts the lines that are no comments. A constant cannot use iterators.
const fn count_releases() -> usize {
    let bytes = LIST.as_bytes();
    let (mut count, mut at) = (0, 0);
    while at < bytes.len() {
        let begins_line = at == 0 || bytes[at - 1] == b'\n';
        if begins_line && bytes[at] != b'#' {
            count += 1;
        }
        at += 1;
    }
    count
}

impl Released {
    /// All releases, oldest first.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..=PREVIOUS.0).map(Self)
    }

    fn column(self, index: usize) -> &'static str {
        let line = LIST.lines().filter(|line| !line.starts_with('#')).nth(self.0);
        line.and_then(|line| line.split_whitespace().nth(index))
            .expect("each release should have three columns")
    }

    pub fn commit(self) -> &'static str {
        self.column(0)
    }

    pub fn version(self) -> &'static str {
        self.column(1)
    }

    /// The newest protocol that it supports.
    pub fn protocol(self) -> u64 {
        self.column(2).parse().expect("a release's protocol should be a number")
    }

    pub fn dgt(self) -> PathBuf {
        tools::installed(&format!("dgt-{}", self.commit()))
    }

    /// Writes these paths of the release's sources into a folder.
    pub fn unpack(self, paths: &str, folder: &Path) {
        tools::require("git");
        let script = format!("mkdir -p \"$0\"; git archive {} {paths} | tar -xmC \"$0\"", self.commit());
        let mut shell = Command::new("bash");
        binary::run(
            shell.args(["-eo", "pipefail", "-c", &script]).arg(folder).current_dir(workspace::root()),
        )
        .ok();
    }

    /// Returns a wrapper command for [`run_under`](crate::testnet::Testnet::run_under). The wrapper runs the released
    /// `dgt` instead of the current build, with the same arguments.
    pub fn instead(self) -> Vec<OsString> {
        instead(&self.dgt())
    }
}

/// Like [`Released::instead`], for any `dgt`.
pub fn instead(program: &Path) -> Vec<OsString> {
    let script = "shift; exec \"$0\" \"$@\"";
    ["sh", "-c", script].map(OsString::from).into_iter().chain([program.into()]).collect()
}
