//! Preloads `shim.c`, which makes functions of the C library misbehave on request.

use std::ffi::OsString;
use std::process::Command;

use tests::binary::run;
use tests::node::Home;
use tests::workspace;

/// Returns a command prefix for [`tests::node::Start`] that preloads the shim and sets these environment variables.
pub(crate) fn with(home: &Home, variables: &[(&str, &str)]) -> Vec<OsString> {
    let source = workspace::root().join("tests/it/faults/process/shim.c");
    let library = home.scratch("shim.so");
    run(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&library).arg(source).arg("-ldl")).ok();
    let variables = variables.iter().map(|(name, value)| format!("{name}={value}").into());
    let preload = format!("LD_PRELOAD={}", library.display()).into();
    [OsString::from("env"), preload].into_iter().chain(variables).collect()
}
