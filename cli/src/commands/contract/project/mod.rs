//! `dgt contract new`, `build`, `test` and `update`, which work on a Rust project and need no node.

mod build;
mod manifest;
mod new;
mod record;
mod replay;
mod sdk;
mod test;
mod toolchain;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;

pub(super) use self::manifest::Project;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Write the Rust project of a contract into a new folder: a small token, with tests and the SDK.
    New {
        /// The name of the contract and of the folder.
        name: String,
    },
    /// Build a project's module, check it, and print its SHA-256. The same source and compiler give the same module.
    Build {
        /// The project's folder.
        #[arg(default_value = ".")]
        path: PathBuf,
        /// Where to write the module [default: NAME.wasm in cargo's target folder].
        #[arg(long, short, value_name = "FILE")]
        output: Option<PathBuf>,
    },
    /// Run a project's tests, replay their transactions on the compiled WebAssembly module, and print the fuel used.
    Test {
        /// The project's folder.
        #[arg(default_value = ".")]
        path: PathBuf,
        /// Arguments for `cargo test`, such as a part of a test's name.
        #[arg(last = true)]
        arguments: Vec<String>,
    },
    /// Replace a project's copy of the SDK with the one in this dgt. The old copy is kept beside it.
    Update {
        /// The project's folder.
        #[arg(default_value = ".")]
        path: PathBuf,
    },
}

pub(super) fn run(command: Command, out: &mut dyn Write) -> Result<()> {
    match command {
        Command::New { name } => new::run(out, &name),
        Command::Build { path, output } => build::run(out, &Project::find(&path)?, output),
        Command::Test { path, arguments } => test::run(out, &Project::find(&path)?, &arguments),
        Command::Update { path } => sdk::update(out, &Project::find(&path)?),
    }
}
