//! Programs in Java and Go: the manual's examples on the gateway, generated clients, and signers of their own. Python
//! joins them where only standard libraries are used.

mod generated;
mod registry;
mod standard_libraries;
mod token_client;
mod vectors;

use std::path::{Path, PathBuf};

use tests::user::User;
use tests::{tools, workspace};

const GSON: &str = "/usr/share/java/gson.jar";
/// These programs end before the optimizing compiler would pay off.
const JAVA: &str = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

fn with_java(user: User) -> User {
    tools::require("javac");
    assert!(Path::new(GSON).exists(), "this test needs {GSON}, which .ci/setup installs");
    user
}

/// Compiling Go's standard library takes a minute of CPU, so the tests share a cache and are all in modules `long`.
fn with_go(user: User) -> User {
    let user = user.with_programs(tools::installed("go/bin"));
    user.with("GOCACHE", workspace::target_dir().join("tools/go-cache"))
}

/// The contract of the tutorial, which is committed so that no test has to build it.
fn token_module() -> PathBuf {
    workspace::root().join("tests/vectors/modules/token-0.6.0.wasm")
}

/// The path of a file in this folder.
fn source(name: &str) -> PathBuf {
    workspace::root().join("tests/it/clients/java_and_go").join(name)
}
