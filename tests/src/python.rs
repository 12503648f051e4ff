//! Sawtooth's unmodified Python SDK, installed in its own virtual environment.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::binary::run;
use crate::{packages, workspace};

/// The packages that a Sawtooth client installs. This SDK does not work with a newer protobuf.
const REQUIREMENTS: [&str; 3] = ["sawtooth-sdk==1.2.5", "protobuf==3.20.3", "cbor==1.0.0"];
/// The Debian packages that pip needs if PyPI has no wheel for this machine.
const BUILD_PACKAGES: [&str; 4] = ["build-essential", "libffi-dev", "libsecp256k1-dev", "pkg-config"];

/// Returns the Python interpreter of a virtual environment that has the SDK. The environment is created once and then
/// reused.
///
/// # Panics
/// If there is no Python 3.11, or if the SDK cannot be installed.
pub fn with_sdk() -> PathBuf {
    let _lock = workspace::lock("python");
    let environment = workspace::cache_dir().join("sawtooth-sdk-1.2.5");
    let python = environment.join("bin/python");
    let stamp = environment.join("complete");
    if !stamp.exists() {
        // The stamp file is written last, so an environment without it is left over from an interrupted run.
        let _ = std::fs::remove_dir_all(&environment);
        run(Command::new(python_311()).args(["-m", "venv"]).arg(&environment)).ok();
        install_sdk(&python);
        std::fs::write(&stamp, REQUIREMENTS.join("\n")).expect("writing the stamp file");
    }
    python
}

fn install_sdk(python: &Path) {
    let pip = || run(Command::new(python).args(["-m", "pip", "install", "--quiet"]).args(REQUIREMENTS));
    if pip().code != Some(0) {
        packages::install(&BUILD_PACKAGES);
        pip().ok();
    }
}

fn python_311() -> &'static str {
    let find = || ["python3.11", "python3"].into_iter().find(|python| is_311_with_venv(python));
    find().unwrap_or_else(|| {
        packages::install(&["python3.11", "python3.11-venv"]);
        find().expect("packages python3.11 and python3.11-venv are installed, but do not work")
    })
}

fn is_311_with_venv(python: &str) -> bool {
    let check = "import ensurepip, sys, venv; sys.exit(sys.version_info[:2] != (3, 11))";
    Command::new(python).args(["-c", check]).output().is_ok_and(|output| output.status.success())
}
