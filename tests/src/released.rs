//! The released versions of `dgt`, for testing upgrades and mixed networks. `.ci/release` builds them from the git
//! history.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::{binary, tools, workspace};

/// A release, named by its commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Released(&'static str);

/// The release of protocol 1 and format 4. Only `.ci/long` builds it.
pub const FIRST: Released = Released("a5cff18");
/// The release of protocol 2 and formats 5 and 6. Only `.ci/long` builds it.
pub const SECOND: Released = Released("4a284ffc");
/// Version 0.2.0, the release of protocol 3 and format 7. Only `.ci/long` builds it.
pub const THIRD: Released = Released("2ccdc383");
/// Version 0.3.0, the release of protocol 4.
pub const PREVIOUS: Released = Released("69ff6575");

impl Released {
    pub fn commit(self) -> &'static str {
        self.0
    }

    pub fn dgt(self) -> PathBuf {
        tools::installed(&format!("dgt-{}", self.0))
    }

    /// Writes these paths of the release's sources into a folder.
    pub fn unpack(self, paths: &str, folder: &Path) {
        tools::require("git");
        let script = format!("mkdir -p \"$0\"; git archive {} {paths} | tar -xmC \"$0\"", self.0);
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
pub(crate) fn instead(program: &Path) -> Vec<OsString> {
    let script = "shift; exec \"$0\" \"$@\"";
    ["sh", "-c", script].map(OsString::from).into_iter().chain([program.into()]).collect()
}
