//! The Python client in `api/python`: installed from a wheel and from a git URL, it passes its tests and runs its
//! examples against this build's node.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use tests::binary::{dgt, run};
use tests::node::Home;
use tests::{tools, workspace};

fn tests_folder() -> PathBuf {
    workspace::root().join("api/python/tests")
}

fn passes_installed(source: &str, files: impl IntoIterator<Item = PathBuf>) {
    let mut script = Command::new(tests_folder().join("installed"));
    script.arg(tools::installed("python-client/bin/python")).arg(tools::installed("python-client/wheels"));
    let ran = run(script.arg(source).args(files).env("DGT_BINARY", dgt()));
    assert_eq!(ran.code, Some(0), "{}\n{}", ran.stdout, ran.stderr);
}

/// Runs every third file, because the whole suite takes longer than one test may on a busy machine.
fn a_third_passes(first: usize) {
    ["openssl", "ssh-agent", "softhsm2-util", "pkcs11-tool"].into_iter().for_each(tools::require);
    let paths = tests_folder().read_dir().unwrap().map(|entry| entry.unwrap().path());
    let is_test = |path: &PathBuf| path.file_name().unwrap().as_encoded_bytes().starts_with(b"test_");
    let files: BTreeSet<PathBuf> = paths.filter(is_test).collect();
    passes_installed("wheel", files.into_iter().skip(first).step_by(3));
}

#[test]
#[ignore = "needs Python, the wheels of its client's dependencies, OpenSSL, OpenSSH and SoftHSM"]
fn the_wheel_passes_the_first_third_of_its_tests() {
    a_third_passes(0);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Python, the wheels of its client's dependencies, and git"]
    fn the_examples_run_after_installing_from_a_git_url() {
        tools::require("git");
        passes_installed("git", [tests_folder().join("test_examples.py")]);
    }

    #[test]
    #[ignore = "needs Python with a mock of AWS, Node.js and OpenSSL"]
    fn the_page_on_key_services_works() {
        ["node", "openssl"].into_iter().for_each(tools::require);
        let package = workspace::root().join("api/python");
        let user = Home::new().user().with("DGT_BINARY", dgt()).with("PYTHONPATH", package.join("src"));
        user.with("PYTHONPYCACHEPREFIX", tools::python_cache())
            .with("PYTHON", tools::installed("aws-mock/bin/python"))
            .with("TESTS", package.join("tests/key_services_page.py"))
            .ok(r#""$PYTHON" -m pytest --quiet -p no:cacheprovider --basetemp "$PWD/tests" "$TESTS" >&2"#);
    }

    #[test]
    #[ignore = "needs Python, the wheels of its client's dependencies, OpenSSL, OpenSSH and SoftHSM"]
    fn the_wheel_passes_the_last_third_of_its_tests() {
        a_third_passes(2);
    }

    #[test]
    #[ignore = "needs Python, the wheels of its client's dependencies, OpenSSL, OpenSSH and SoftHSM"]
    fn the_wheel_passes_the_second_third_of_its_tests() {
        a_third_passes(1);
    }
}
