//! The copy of the SDK in a project's folder `sdk`, and `dgt contract update`, which replaces it.

use std::fs;
use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use dgt::text_file::read_text_file;

use super::manifest::Project;
use super::toolchain::{PIN_FILE, pin_of};

/// The SDK requires the same Rust as dgt.
const RUST_VERSION: &str = env!("CARGO_PKG_RUST_VERSION");

#[derive(rust_embed::Embed)]
#[folder = "../txfamilies/contracts/sdk/src"]
struct Sources;

macro_rules! beside_sources {
    ($($path:literal),+) => {
        [$(($path, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../txfamilies/contracts/sdk/", $path)))),+]
    };
}

/// Paths and contents.
pub(super) fn files() -> Vec<(String, Vec<u8>)> {
    let sources = Sources::iter().filter(|path| path.ends_with(".rs"));
    let sources = sources.filter_map(|path| Some((format!("src/{path}"), Sources::get(&path)?.data.into())));
    let others = beside_sources!("Cargo.toml", "derive/Cargo.toml", "derive/src/lib.rs");
    others.into_iter().map(|(path, text)| (path.into(), text.into())).chain(sources).collect()
}

pub(super) fn write_files(folder: &Path, files: Vec<(String, Vec<u8>)>) -> Result<()> {
    files.into_iter().try_for_each(|(path, contents)| {
        let path = folder.join(path);
        let parent = fs::create_dir_all(path.parent().unwrap_or(folder));
        parent
            .and_then(|()| fs::write(&path, contents))
            .with_context(|| format!("writing {}", path.display()))
    })
}

/// Git may have changed the ends of lines.
fn is_current(sdk: &Path) -> bool {
    let lines = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace("\r\n", "\n");
    files().iter().all(|(path, ours)| {
        read_text_file(&sdk.join(path)).is_ok_and(|theirs| lines(theirs.as_bytes()) == lines(ours))
    })
}

/// `None` if the version cannot be read.
fn is_later(sdk: &Path) -> Option<bool> {
    let manifest: toml::Value = toml::from_str(&read_text_file(&sdk.join("Cargo.toml")).ok()?).ok()?;
    let version = manifest.get("package")?.get("version")?.as_str()?;
    Some(numbers(version) > numbers(env!("CARGO_PKG_VERSION")))
}

fn numbers(version: &str) -> Vec<u64> {
    version.split('.').map_while(|number| number.parse().ok()).collect()
}

/// Fails if the project pins a Rust that cannot build this SDK. A channel such as `stable` has no number to compare.
fn check_pinned_rust(project: &Project) -> Result<()> {
    let Some(pin) = pin_of(&project.folder) else { return Ok(()) };
    let pinned = numbers(&pin);
    ensure!(
        pinned.len() < 2 || pinned >= numbers(RUST_VERSION),
        "{PIN_FILE} names Rust {pin}, but the new SDK needs Rust {RUST_VERSION}. Set `channel` there to that version or \
         a later one, and repeat this command. Nothing was changed, and deployed contracts keep working"
    );
    Ok(())
}

pub(super) fn note_difference(project: &Project) {
    let sdk = project.folder.join("sdk");
    if sdk.is_dir() && !is_current(&sdk) {
        match is_later(&sdk) {
            Some(true) => eprintln!("note: the folder sdk is from a later version of dgt"),
            _ => eprintln!(
                "note: the folder sdk is outdated or was changed; `dgt contract update` replaces it"
            ),
        }
    }
}

pub(super) fn update(out: &mut dyn Write, project: &Project) -> Result<()> {
    let (sdk, new) = (project.folder.join("sdk"), project.folder.join("sdk.new"));
    // An update that was interrupted between its two renames has left only the new copy.
    ensure!(
        sdk.is_dir() || new.is_dir(),
        "{} has no sdk folder to update. The project gets the SDK from another location",
        project.folder.display()
    );
    if is_current(&sdk) {
        return Ok(writeln!(out, "The SDK is up to date.")?);
    }
    ensure!(
        is_later(&sdk) != Some(true),
        "the folder sdk is from a later version of dgt; upgrade dgt instead of replacing that folder"
    );
    check_pinned_rust(project)?;
    write_files(&new, files())?;
    if sdk.exists() {
        let mut names = (1..).map(|number| project.folder.join(format!("sdk.old{number}")));
        let kept = names.find(|path| path.symlink_metadata().is_err()).unwrap_or_default();
        fs::rename(&sdk, &kept).with_context(|| format!("renaming {}", sdk.display()))?;
        writeln!(out, "The old SDK is now in {}. Delete it unless you had changed it.", kept.display())?;
    }
    fs::rename(&new, &sdk).with_context(|| format!("renaming {}", new.display()))?;
    Ok(writeln!(
        out,
        "Updated the SDK. That changes the module: run `dgt contract test`, then `dgt contract deploy`."
    )?)
}
