//! The Rust toolchain that builds contracts. A test that uses it has `#[ignore = "needs the WebAssembly target"]`.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

use crate::user::User;
use crate::{tools, workspace};

pub const TARGET: &str = "wasm32-unknown-unknown";

/// The environment in which `cargo`, also as a child of `dgt contract`, builds for [`TARGET`] in [`target_dir`].
/// This cargo is not rustup's proxy, so it ignores a project's `rust-toolchain.toml`.
pub fn environment() -> [(&'static str, OsString); 4] {
    tools::installed(&format!("wasm-toolchain/lib/rustlib/{TARGET}"));
    let programs = tools::installed("wasm-toolchain/bin");
    let cargo = programs.join("cargo");
    let inherited = std::env::var_os("PATH").unwrap_or_default();
    let path = std::env::join_paths([programs].into_iter().chain(std::env::split_paths(&inherited))).unwrap();
    // A test's `dgt` has a `HOME` of its own, where cargo would download everything again.
    let home =
        std::env::var_os("CARGO_HOME").unwrap_or_else(|| std::env::home_dir().unwrap().join(".cargo").into());
    [("PATH", path), ("CARGO", cargo.into()), ("CARGO_HOME", home), ("CARGO_TARGET_DIR", target_dir().into())]
}

/// `cargo` with that [`environment`].
pub fn cargo() -> Command {
    let mut cargo = Command::new("cargo");
    cargo.envs(environment());
    cargo
}

/// Gives a user that [`environment`].
pub fn equip(user: User) -> User {
    user.with_variables_of(&cargo()).with_programs(tools::installed("wasm-toolchain/bin"))
}

/// Makes the project `name` in the user's folder, from the SDK's test of that name.
pub fn project_of_sdk_test(user: &User, name: &str) {
    let source = workspace::root().join(format!("txfamilies/contracts/sdk/tests/{name}.rs"));
    user.ok(&format!("dgt contract new {name}"));
    user.save(&format!("{name}/src/lib.rs"), std::fs::read(source).unwrap());
}

/// All contracts are built in one folder, so that their dependencies are compiled once.
pub fn target_dir() -> PathBuf {
    workspace::target_dir().join("tools/contracts")
}
