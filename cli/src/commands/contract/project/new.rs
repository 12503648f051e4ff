//! `dgt contract new`: copies txfamilies/contracts/template, with the SDK in its folder `sdk`.

use std::fs;
use std::io::{ErrorKind, Write};
use std::path::Path;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use ledger_types::contract::default_prefix;
use ledger_types::external::{check_name, parse_writes};
use serde_json::json;
use txfamilies::container::Identifier;

use super::sdk::{self, write_files};

/// A file of txfamilies/contracts.
macro_rules! source {
    ($path:literal) => {
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../txfamilies/contracts/", $path))
    };
}

const LOCK: &str = source!("template/Cargo.lock");
/// A package with one of these names would hide a part of Rust.
const RUST_NAMES: [&str; 7] = ["alloc", "core", "crate", "proc_macro", "self", "std", "super"];

pub(super) fn run(out: &mut dyn Write, name: &str) -> Result<()> {
    check(name).with_context(|| format!("a contract cannot be named {name:?}"))?;
    create(Path::new(name), name)?;
    writeln!(out, "Created the contract {name} in the folder {name}. Its rules are in src/lib.rs.")?;
    Ok(writeln!(out, "In that folder, run `dgt contract test`, then `dgt contract deploy`.")?)
}

fn check(name: &str) -> Result<()> {
    check_name(name)?;
    ensure!(name.starts_with(|first: char| first.is_ascii_lowercase()), "the name must begin with a letter");
    let libraries = LOCK.split("\n\n").filter_map(package_name).filter(|library| *library != "token");
    let is_taken = libraries.chain(RUST_NAMES).any(|taken| taken.replace('-', "_") == name.replace('-', "_"));
    ensure!(!is_taken, "that name is taken by Rust or by one of the project's dependencies");
    let prefix = default_prefix(name).to_string();
    parse_writes(&json!([prefix]))
        .with_context(|| format!("the address prefix derived from the name is {prefix}"))?;
    table(name).parse::<Identifier>().map_err(|reason| anyhow!("its table would have an {reason}"))?;
    Ok(())
}

/// No two containers of a network have the same name.
fn table(name: &str) -> String {
    format!("{}_wallets", name.replace('-', "_"))
}

fn create(folder: &Path, name: &str) -> Result<()> {
    match fs::create_dir(folder) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("{} exists already. Choose another name, or run this in another folder", folder.display())
        }
        created => created.with_context(|| format!("creating {}", folder.display()))?,
    }
    let written = write_files(folder, files(name));
    // Half a project would make the next attempt fail.
    written.inspect_err(|_| drop(fs::remove_dir_all(folder)))
}

fn files(name: &str) -> Vec<(String, Vec<u8>)> {
    let renamed = |text: &str| text.replace("name = \"token\"", &format!("name = \"{name}\""));
    let manifest = renamed(source!("template/Cargo.toml")).replace("\"../sdk\"", "\"sdk\"");
    // In cargo's order, or its first run would change the file.
    let lock = renamed(LOCK);
    let mut packages: Vec<&str> = lock.trim_end().split("\n\n").collect();
    packages.sort_by_key(|package| package_name(package));
    let lock = packages.join("\n\n") + "\n";
    let project = [
        ("Cargo.toml", manifest.as_str()),
        ("Cargo.lock", &lock),
        (".gitignore", "/target\n/sdk.old*\n"),
        ("rust-toolchain.toml", source!("template/rust-toolchain.toml")),
        ("src/lib.rs", &source!("template/src/lib.rs").replace(&table("token"), &table(name))),
        ("src/tests.rs", source!("template/src/tests.rs")),
    ];
    let sdk = sdk::files().into_iter().map(|(path, contents)| (format!("sdk/{path}"), contents));
    project.into_iter().map(|(path, text)| (path.into(), text.into())).chain(sdk).collect()
}

/// The name in a paragraph of `Cargo.lock`.
fn package_name(paragraph: &str) -> Option<&str> {
    paragraph.strip_prefix("[[package]]\nname = \"")?.split('"').next()
}

#[cfg(test)]
mod tests {
    use super::{check, create, default_prefix, fs};

    #[test]
    fn a_name_must_suit_the_ledger_and_cargo() {
        for name in ["token", "spare-parts", "escrow_2"] {
            check(name).unwrap();
        }
        let mut names = (0..).map(|number| format!("c{number}"));
        let in_reserved = names.find(|name| default_prefix(name).to_string().starts_with("00")).unwrap();
        for name in ["", "Token", "../up", "2fa", "-x", "dec", "dgt_x", "serde-json", "std", &in_reserved] {
            assert!(check(name).is_err(), "{name}");
        }
    }

    #[test]
    fn a_project_has_its_name_and_the_sdk_and_overwrites_nothing() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("bond");
        create(&folder, "bond").unwrap();
        let read = |path: &str| fs::read_to_string(folder.join(path)).unwrap();
        assert!(
            read("Cargo.toml").contains("name = \"bond\"") && read("Cargo.toml").contains("path = \"sdk\"")
        );
        assert!(read("Cargo.lock").find("\"bond\"").unwrap() < read("Cargo.lock").find("\"serde\"").unwrap());
        assert!(read("sdk/src/test_host/mod.rs").contains("pub struct TestHost"));

        fs::write(folder.join("src/lib.rs"), "mine").unwrap();
        assert!(create(&folder, "bond").unwrap_err().to_string().contains("exists already"));
        assert_eq!(read("src/lib.rs"), "mine");
    }
}
