//! `dgt contract build`. Members review a proposal by building its source, so nothing of this machine may get into the
//! module: no path, and no flag or profile from the environment or from cargo's configuration.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use contracts::{CompiledModule, NEEDS_SECTION, Refusal, limits};
use ledger_types::hash::sha256;
use serde::Deserialize;

use super::manifest::Project;
use super::record::{SCHEMA_VARIABLE, TABLES_VARIABLE};
use super::sdk;
use super::toolchain::{TARGET, Toolchain, stdout_of};
use crate::ask::{NoDoubt, warn};
use crate::families::Needs;
use crate::local::files::write_output;
use crate::output::printable;

const PROFILE: [&str; 10] = [
    "opt-level=3",
    "lto=true",
    "codegen-units=1",
    "panic='abort'",
    "overflow-checks=true",
    "debug=false",
    "debug-assertions=false",
    "incremental=false",
    "strip='symbols'",
    "rpath=false",
];
/// Every call pays for the memory of the stack, for which Rust's default is 1 MiB.
const STACK: &str = "-Clink-arg=-zstack-size=32768";

/// The output of `cargo metadata`.
#[derive(Deserialize)]
struct Workspace {
    packages: Vec<Package>,
    target_directory: PathBuf,
}

#[derive(Deserialize)]
struct Package {
    /// `None` for a dependency by path.
    source: Option<String>,
    manifest_path: PathBuf,
}

/// The message of `cargo build` that lists a crate's files.
#[derive(Deserialize)]
struct Artifact {
    manifest_path: PathBuf,
    filenames: Vec<PathBuf>,
}

pub(super) struct Builder<'a> {
    project: &'a Project,
    pub(super) toolchain: Toolchain,
    workspace: Workspace,
}

pub(super) fn run(out: &mut dyn Write, project: &Project, output: Option<PathBuf>) -> Result<()> {
    let builder = Builder::new(project)?;
    let module = builder.finish()?;
    let path =
        output.unwrap_or_else(|| builder.workspace.target_directory.join(format!("{}.wasm", project.name())));
    write_output(&path, |file| Ok(file.write_all(&module)?))?;
    writeln!(out, "module:   {}, {} bytes", path.display(), module.len())?;
    writeln!(
        out,
        "compiler: Rust {} on {}",
        builder.toolchain.fact("release"),
        builder.toolchain.fact("host")
    )?;
    Ok(writeln!(out, "sha256:   {}", sha256(&[&module]))?)
}

impl Project {
    /// The valid module with its schema, as it is deployed.
    pub(crate) fn build(&self) -> Result<Vec<u8>> {
        Builder::new(self)?.finish()
    }
}

impl<'a> Builder<'a> {
    pub(super) fn new(project: &'a Project) -> Result<Self> {
        sdk::note_difference(project);
        let toolchain = Toolchain::of(&project.folder)?;
        let mut cargo = toolchain.cargo();
        cargo.args(["metadata", "--format-version=1", "--filter-platform", TARGET]);
        let workspace = stdout_of(&mut cargo, "cargo cannot read the project or fetch its dependencies")?;
        let workspace = serde_json::from_str(&workspace).context("reading the output of cargo metadata")?;
        Ok(Self { project, toolchain, workspace })
    }

    fn finish(&self) -> Result<Vec<u8>> {
        let (module, _) = self.compile()?;
        let module = self.described(&module)?;
        ensure!(module.len() <= limits::MODULE_BYTES, "with its schema, the module is larger than 4 MiB");
        Ok(module)
    }

    /// The valid module, without a schema.
    pub(super) fn compile(&self) -> Result<(Vec<u8>, CompiledModule)> {
        let mut cargo = self.toolchain.cargo();
        cargo.args([
            "build",
            "--lib",
            "--release",
            "--target",
            TARGET,
            "--message-format=json-render-diagnostics",
        ]);
        cargo.args(PROFILE.map(|setting| format!("--config=profile.release.{setting}")));
        // This variable overrides all other sources of flags.
        cargo.env("CARGO_ENCODED_RUSTFLAGS", self.flags().join("\x1f"));
        let messages = stdout_of(&mut cargo, "the contract does not compile")?;

        let manifest = self.project.folder.join("Cargo.toml");
        let artifacts = messages.lines().filter_map(|line| serde_json::from_str::<Artifact>(line).ok());
        let mut files = artifacts.filter(|it| it.manifest_path == manifest).flat_map(|it| it.filenames);
        let path = files.find(|file| file.extension().is_some_and(|it| it == "wasm"));
        let path =
            path.context("cargo built no module. In Cargo.toml, [lib] needs crate-type = [\"cdylib\"]")?;
        let module = fs::read(&path).with_context(|| format!("reading {}", path.display()))?;
        let module = contracts::strip(&module, None)?;
        let compiled = CompiledModule::new(&module).map_err(|refusal| {
            let refusal = printable(&refusal.to_string());
            anyhow!("nodes would refuse the module: {refusal}\n{}", advice(&refusal))
        })?;
        Ok((module, compiled))
    }

    /// The messages of panics name source files. Those of the project have relative paths already.
    fn flags(&self) -> Vec<String> {
        let Workspace { packages, target_directory, .. } = &self.workspace;
        let fetched = packages.iter().filter(|it| it.source.is_some());
        let stores: BTreeSet<_> = fetched.filter_map(|it| it.manifest_path.parent()?.parent()).collect();
        let mut paths = Vec::from_iter(stores.iter().map(|store| format!("{}=/crates", store.display())));
        paths.push(format!("{}=/target", target_directory.display()));
        // Where the component rust-src is installed, the compiler puts its path in place of this usual one.
        let library = self.toolchain.sysroot.join("lib/rustlib/src/rust");
        paths.push(format!("{}=/rustc/{}", library.display(), self.toolchain.fact("commit-hash")));
        paths.iter().map(|pair| format!("--remap-path-prefix={pair}")).chain([STACK.into()]).collect()
    }

    /// The module with its schema and its needs, from the test that `contract!` adds.
    pub(super) fn described(&self, module: &[u8]) -> Result<Vec<u8>> {
        let folder = tempfile::tempdir().context("creating a temporary folder")?;
        let files =
            [SCHEMA_VARIABLE, TABLES_VARIABLE].map(|variable| (variable, folder.path().join(variable)));
        let mut cargo = self.toolchain.cargo();
        cargo.args(["test", "--lib", "dgt_contract_schema"]).envs(files.clone());
        stdout_of(
            &mut cargo,
            "the tests do not compile or run, and the build needs one of them to generate the payload's \
             schema",
        )?;
        // A contract need not use the macro.
        let [schema, tables] = files.map(|(_, path)| match fs::read_to_string(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some).with_context(|| format!("reading {}", path.display())),
        });
        let (schema, tables) = (schema?.unwrap_or_default(), tables?);
        if schema.len() > limits::SCHEMA_BYTES {
            warn(
                NoDoubt::Certain,
                format_args!(
                    "the schema is left out, because it has more than {} bytes",
                    limits::SCHEMA_BYTES
                ),
            );
        }
        let schema = (1..=limits::SCHEMA_BYTES).contains(&schema.len()).then_some(&schema[..]);
        let mut module = contracts::strip(module, schema)?;
        // A project whose SDK has no tables must give the module that is stored in the ledger, which has no such section.
        if tables.is_some() || self.project.deadline.is_some() {
            let is_free = contracts::custom_section(&module, NEEDS_SECTION).is_none();
            ensure!(
                is_free,
                "the contract's source or a dependency writes the section {NEEDS_SECTION}, which would override \
                 Cargo.toml"
            );
            let tables: Vec<Vec<u8>> = serde_json::from_str(tables.as_deref().unwrap_or("[]"))?;
            if let Some(name) = unlisted_table(&module, &tables) {
                bail!(
                    "the contract uses the table {name:?}, so add its struct to contract!(apply, tables = [...])"
                );
            }
            module.extend(Needs::section(self.project.calls(), self.project.deadline, &tables)?);
            Needs::of(&module).context("nodes would refuse the contract's tables")?;
        }
        Ok(module)
    }
}

/// Every call that uses such a table would be rejected. The linker keeps only the declarations that are used, and the SDK
/// begins them all alike.
fn unlisted_table(module: &[u8], listed: &[Vec<u8>]) -> Option<String> {
    const BEGINNING: &[u8] = b"\xa5\x64Verb\x66create\x64Name";
    let mut declarations =
        (0..module.len()).map(|at| &module[at..]).filter(|rest| rest.starts_with(BEGINNING));
    let unlisted = declarations.find(|rest| !listed.iter().any(|it| rest.starts_with(it)))?;
    let name = match unlisted[BEGINNING.len()..] {
        [0x79, _, length, ref rest @ ..] => rest.get(..length.into()),
        [head, ref rest @ ..] => rest.get(..(head & 31).into()),
        [] => None,
    };
    Some(String::from_utf8_lossy(name?).into_owned())
}

/// What in a Rust project leads to a refusal.
fn advice(refusal: &str) -> &'static str {
    let has = |words: &[&str]| words.iter().any(|word| refusal.contains(word));
    if refusal == Refusal::NoEntry.to_string() {
        "Name the contract's function once in src/lib.rs: contract!(apply);"
    } else if has(&["wbindgen", "wasi"]) {
        "A dependency requires a browser or an operating system, usually for the time or for random \
         numbers. Find it with `cargo tree --target wasm32-unknown-unknown`, and turn off its default \
         features. For the time, use host.time_ms()."
    } else if has(&["it imports"]) {
        "The contract or a dependency declares this function in an `extern` block. A contract can call only its Host."
    } else if has(&["pages"]) {
        "A static array or an included file is too large. Keep large data in the state."
    } else if has(&["frame", "body", "nested", "parameters"]) {
        "One function is too large, perhaps after inlining. Split it, and mark the parts #[inline(never)]."
    } else if has(&["more than"]) {
        "The contract is too large. Remove dependencies or their features, and files that it includes."
    } else {
        "Look for #[target_feature], core::arch, assembly or a C library in the contract and its dependencies."
    }
}
