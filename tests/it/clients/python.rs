//! The Python client in `api/python`: installed from a wheel and from a git URL, it passes its tests and runs its
//! examples against this build's node.

use std::process::Command;

use tests::binary::{dgt, run};
use tests::{tools, workspace};

#[test]
#[ignore = "needs Python, git and the wheels of the Python client's dependencies"]
fn the_python_client_installs_and_passes_its_tests() {
    tools::require("git");
    let mut script = Command::new(workspace::root().join("api/python/tests/installed"));
    script.arg(tools::installed("python-client/bin/python")).arg(tools::installed("python-client/wheels"));
    let ran = run(script.env("DGT_BINARY", dgt()));
    assert_eq!(ran.code, Some(0), "{}\n{}", ran.stdout, ran.stderr);
}
