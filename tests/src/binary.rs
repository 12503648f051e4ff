//! The `dgt` binary. It is built once per test process, with the same features and profile as the tests. Set
//! `DGT_BINARY` to use a different binary, for example to test a release.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::OnceLock;

use crate::workspace;

/// The path of `dgt`, built from the current sources.
pub fn dgt() -> &'static Path {
    static DGT: OnceLock<PathBuf> = OnceLock::new();
    DGT.get_or_init(|| std::env::var_os("DGT_BINARY").map_or_else(build, PathBuf::from))
}

fn build() -> PathBuf {
    let _lock = workspace::lock("build");
    let profile_dir = workspace::profile_dir();
    let profile = match profile_dir.file_name().and_then(OsStr::to_str) {
        Some("debug") | None => "dev",
        Some(other) => other,
    };
    let built = cargo()
        .current_dir(workspace::root())
        // Building the whole workspace gives dependencies the same features as `cargo test --workspace`. A test target
        // is included to pull in the dev-dependencies; without them, most crates would be compiled again.
        .args([
            "build",
            "--workspace",
            "--bins",
            "--test=house",
            "--quiet",
            "--profile",
            profile,
            "--target-dir",
        ])
        .arg(workspace::target_dir())
        .output()
        .expect("running cargo");
    assert!(built.status.success(), "dgt does not build:\n{}", String::from_utf8_lossy(&built.stderr));
    profile_dir.join("dgt")
}

/// Creates a cargo command with the environment that it would have if it were run from a shell.
pub(crate) fn cargo() -> Command {
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Cargo sets these variables to describe the package under test. Some build scripts, such as ring's, depend on
    // them. Inheriting them would trigger a rebuild of half the crates, both now and at the next `cargo test`.
    for (name, _) in std::env::vars_os() {
        if ["CARGO_PKG_", "CARGO_MANIFEST_"]
            .iter()
            .any(|prefix| name.as_encoded_bytes().starts_with(prefix.as_bytes()))
        {
            cargo.env_remove(name);
        }
    }
    cargo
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
    pub fn ok(self) -> String {
        assert_eq!(self.code, Some(0), "{self:?}");
        self.stdout
    }

    /// Asserts that the command failed with exit code `code`, and returns its standard error.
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
