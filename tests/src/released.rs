//! The first release of `dgt`, for testing upgrades and mixed-version networks. It is built once from the git history
//! and cached next to the build folder.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::binary::{cargo, run};
use crate::workspace;

/// The Git commit of the released version.
const COMMIT: &str = "a5cff18";

/// Returns the path of the released `dgt`.
///
/// # Panics
/// If the program has to be built and this git clone lacks the release commit.
pub fn dgt() -> &'static Path {
    static DGT: OnceLock<PathBuf> = OnceLock::new();
    DGT.get_or_init(|| {
        let _lock = workspace::lock("released");
        let target = workspace::target_dir();
        let beside = target.parent().expect("invariant: the build folder has a parent");
        let program = beside.join(format!("released-{COMMIT}")).join("dgt");
        if !program.exists() {
            build(&program);
        }
        program
    })
}

/// Builds the release, which takes a few minutes but happens only once. The release needs its own build folder, because
/// its crates have the same names as the current ones.
fn build(program: &Path) {
    let folder = program.parent().expect("invariant: the program's path has a parent folder");
    let source = folder.join("source");
    let target = folder.join("target");
    std::fs::create_dir_all(&source).unwrap_or_else(|error| panic!("{}: {error}", source.display()));
    let archive = folder.join("source.tar");
    let mut git = Command::new("git");
    git.current_dir(workspace::root())
        .args(["archive", "--format=tar", "--output"])
        .arg(&archive)
        .arg(COMMIT);
    let archived = run(&mut git);
    assert_eq!(
        archived.code,
        Some(0),
        "\n\nThe released program is built from commit {COMMIT}, which this clone does not have. \
         Run `git fetch --unshallow` to get it.\n\n{}",
        archived.stderr
    );
    run(Command::new("tar").arg("-xf").arg(&archive).arg("-C").arg(&source)).ok();
    let mut cargo = cargo();
    cargo.current_dir(&source).args(["build", "--locked", "--quiet", "--package", "node", "--bin", "dgt"]);
    run(cargo.arg("--target-dir").arg(&target)).ok();
    std::fs::rename(target.join("debug/dgt"), program).expect("failed to move the built program");
    for made in [&source, &target] {
        std::fs::remove_dir_all(made).expect("removing the build files");
    }
    std::fs::remove_file(&archive).expect("removing the archive");
}

/// Returns a wrapper command for [`run_under`](crate::testnet::Testnet::run_under). The wrapper runs the released `dgt`
/// instead of the current build, with the same arguments.
pub fn instead() -> Vec<OsString> {
    let script = "shift; exec \"$0\" \"$@\"";
    ["sh", "-c", script].map(OsString::from).into_iter().chain([dgt().into()]).collect()
}
