//! The `dgt` binary. Cargo builds it before `tests/quick` and the benchmarks, because they belong to its package. Set
//! `DGT_BINARY` to use a different binary, for example to test a release.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

use ledger_types::hash::sha256;

use crate::workspace;

/// The path of `dgt`, built from the current sources.
pub fn dgt() -> &'static Path {
    static DGT: OnceLock<PathBuf> = OnceLock::new();
    let built = || workspace::profile_dir().join("dgt");
    DGT.get_or_init(|| std::env::var_os("DGT_BINARY").map_or_else(built, PathBuf::from))
}

/// Copies `dgt`, in another process. A child that this one forks meanwhile would inherit the open file, and the copy
/// could then not be started.
pub fn copy_to(path: &Path) {
    run(Command::new("cp").arg(dgt()).arg(path)).ok();
}

/// A folder in which `program` has the name `dgt`.
pub(crate) fn folder_with(program: &Path) -> PathBuf {
    if program.ends_with("dgt") {
        return program.parent().unwrap().to_owned();
    }
    let folder = workspace::cache_dir().join(sha256(&[program.as_os_str().as_encoded_bytes()]).to_string());
    std::fs::create_dir_all(&folder).unwrap();
    // Another test may have made the link.
    let _ = std::os::unix::fs::symlink(program, folder.join("dgt"));
    assert!(folder.join("dgt").exists(), "{} is missing", program.display());
    folder
}

/// The result of a finished command.
#[derive(Clone, Debug)]
pub struct Ran {
    /// `None` if a signal ended the command.
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Ran {
    /// Asserts success and returns the standard output.
    #[track_caller]
    pub fn ok(self) -> String {
        assert_eq!(self.code, Some(0), "{self:?}");
        self.stdout
    }

    /// Asserts that the command failed with exit code `code`, and returns its standard error.
    #[track_caller]
    pub fn failed(self, code: i32) -> String {
        assert_eq!(self.code, Some(code), "{self:?}");
        self.stderr
    }
}

impl From<Output> for Ran {
    fn from(output: Output) -> Self {
        Self {
            code: output.status.code(),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }
}

pub fn run(command: &mut Command) -> Ran {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    output.into()
}
