//! Finds the Rust toolchain for a project, which may be rustup's or any other on the `PATH`.

use std::env;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::SystemTime;

use anyhow::{Context as _, Result, bail, ensure};
use dgt::text_file::read_text_file;

use crate::ask::tell;

pub(super) const TARGET: &str = "wasm32-unknown-unknown";
pub(super) const PIN_FILE: &str = "rust-toolchain.toml";

pub(super) struct Toolchain {
    folder: PathBuf,
    /// The channel in the project's `rust-toolchain.toml`.
    pin: Option<String>,
    /// What `rustc -vV` prints.
    version: String,
    began: SystemTime,
    pub(super) sysroot: PathBuf,
}

impl Toolchain {
    /// Fails unless cargo and the target are installed.
    pub(super) fn of(folder: &Path) -> Result<Self> {
        let mut tools = Self {
            folder: folder.into(),
            pin: pin_of(folder),
            version: String::new(),
            began: SystemTime::now(),
            sysroot: PathBuf::new(),
        };
        let rustc = env::var("RUSTC").unwrap_or_else(|_| "rustc".into());
        tools.ask("cargo", &["--version"])?;
        tools.version = tools.ask(&rustc, &["-vV"])?;
        tools.sysroot = tools.ask(&rustc, &["--print", "sysroot"])?.into();

        let (release, libraries) = (tools.fact("release"), tools.sysroot.join("lib/rustlib"));
        if !libraries.join(TARGET).join("lib").is_dir() {
            let advice = match tools.sysroot.file_name().filter(|_| tools.is_from_rustup()) {
                Some(name) => format!("`rustup target add {TARGET} --toolchain {}`", name.display()),
                None => format!(
                    "the package manager that installed this Rust, as in `micromamba install -c conda-forge \
                     rust-std-{TARGET}={release}`. Or get rustup from https://rustup.rs, and run `rustup target add \
                     {TARGET}`"
                ),
            };
            bail!(
                "Rust {release} is missing the target {TARGET}, which is needed to build contracts. Install the \
                 target with {advice}"
            );
        }
        let is_other = |pin: &&String| pin.split('.').count() == 3 && !pin.starts_with(release);
        if let Some(pin) = tools.pin.as_ref().filter(is_other) {
            tell(format_args!(
                "note: {PIN_FILE} names Rust {pin:?}, but this is {release}, so the module will have a different hash \
                     than a build with the pinned version"
            ));
        }
        Ok(tools)
    }

    /// A line of `rustc -vV`, such as `release`.
    pub(super) fn fact(&self, name: &str) -> &str {
        self.version.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).unwrap_or_default()
    }

    /// Cargo in the project's folder, without the variables that would change the module.
    pub(super) fn cargo(&self) -> Command {
        let mut cargo = self.command("cargo");
        let names = env::vars_os().filter_map(|(name, _)| name.into_string().ok());
        let exact = ["CARGO_BUILD_TARGET", "CARGO_INCREMENTAL", "RUSTC_BOOTSTRAP", "RUSTC_WORKSPACE_WRAPPER"];
        for name in names {
            if name.starts_with("CARGO_PROFILE_") || name.ends_with("RUSTFLAGS") || exact.contains(&&*name) {
                cargo.env_remove(name);
            }
        }
        // The SDK's lib.rs says why.
        cargo.env("DGT_CONTRACT_BUILD", format!("{:?} {}", self.began, std::process::id()));
        cargo
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.folder).stdin(Stdio::null()).stderr(Stdio::inherit());
        if self.pin.is_some() {
            // It would override the pin, and `cargo run` sets it.
            command.env_remove("RUSTUP_TOOLCHAIN");
        }
        command
    }

    fn ask(&self, program: &str, arguments: &[&str]) -> Result<String> {
        let failure = format!("{program} does not work in {}", self.folder.display());
        stdout_of(self.command(program).args(arguments), &failure).map(|text| text.trim_end().into())
    }

    fn is_from_rustup(&self) -> bool {
        self.sysroot.parent().is_some_and(|parent| parent.ends_with("toolchains"))
    }
}

/// The channel in the `rust-toolchain.toml` that applies to a project.
pub(super) fn pin_of(folder: &Path) -> Option<String> {
    let text = folder.ancestors().find_map(|folder| read_text_file(&folder.join(PIN_FILE)).ok())?;
    let file: toml::Value = toml::from_str(&text).ok()?;
    Some(file.get("toolchain")?.get("channel")?.as_str()?.to_owned())
}

/// Runs a command of a [`Toolchain`]. The user sees its own messages, and then `failure`.
pub(super) fn stdout_of(command: &mut Command, failure: &str) -> Result<String> {
    let program = command.get_program().display().to_string();
    let Output { status, stdout, .. } = match command.output() {
        Err(error) if error.kind() == ErrorKind::NotFound => bail!(
            "{program} is not on the PATH, and contracts are built with Rust. Install Rust with `curl --proto \
             '=https' -sSf https://sh.rustup.rs | sh`, then open a new terminal"
        ),
        output => output.with_context(|| format!("running {program}"))?,
    };
    ensure!(status.success(), "{failure}");
    Ok(String::from_utf8_lossy(&stdout).into_owned())
}
