//! Copies the source of the consensus crate and applies every mutant in `src/table` to the copy.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs};

#[path = "src/patch.rs"]
mod patch;
#[path = "src/table/mod.rs"]
#[allow(dead_code, reason = "some items are used only by the library")]
mod table;

fn main() {
    let source = Path::new(&env::var("CARGO_MANIFEST_DIR").expect("CARGO_MANIFEST_DIR should be set"))
        .join("../../../consensus/src");
    let target = PathBuf::from(env::var("OUT_DIR").expect("OUT_DIR should be set")).join("consensus");
    println!("cargo::rerun-if-changed={}", source.display());
    println!("cargo::rerun-if-changed=src");
    println!("cargo::rerun-if-changed=build.rs");
    let mut files = BTreeMap::new();
    read(&source, &source, &mut files);
    add_quorum(&source.join("../../ledger/types/src/quorum.rs"), &mut files);
    let patches = table::mutants().chain(table::seen_by_tests()).map(|mutant| (mutant.name, mutant.patches));
    let patches = std::iter::once(("support", table::support())).chain(patches);
    let wrong: Vec<String> =
        patches.filter_map(|(name, patches)| patch::apply(name, patches, &mut files).err()).collect();
    assert!(
        wrong.is_empty(),
        "mutant patches (tests/mutants/core/src/table) no longer match consensus/src:\n{}",
        wrong.join("\n")
    );
    if target.exists() {
        fs::remove_dir_all(&target).expect("the output directory should be writable");
    }
    for (name, text) in files {
        let text = if name == "lib.rs" { patch::without_inner_lines(&text) } else { text };
        let path = target.join(name);
        fs::create_dir_all(path.parent().expect("the file should have a parent folder"))
            .expect("the output directory should be writable");
        fs::write(path, text).expect("the output directory should be writable");
    }
}

/// Gives the copied crate its own `quorum` module, so that mutants can patch that module too.
fn add_quorum(path: &Path, files: &mut BTreeMap<String, String>) {
    println!("cargo::rerun-if-changed={}", path.display());
    let quorum = fs::read_to_string(path).expect("failed to read quorum.rs");
    files.insert("quorum.rs".to_owned(), quorum.replace("use crate::", "use ledger_types::"));
    let root = files.get_mut("lib.rs").expect("the crate should have a lib.rs");
    *root = root.replace("pub use ledger_types::quorum;", "pub mod quorum;");
}

/// Reads all source files below `folder`, keyed by their path relative to `root`, with `/` as separator.
fn read(root: &Path, folder: &Path, files: &mut BTreeMap<String, String>) {
    for entry in fs::read_dir(folder).expect("listing the consensus crate's source files") {
        let path = entry.expect("reading a directory entry").path();
        if path.is_dir() {
            read(root, &path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let name = path
                .strip_prefix(root)
                .expect("the path should be under `root`")
                .to_string_lossy()
                .replace('\\', "/");
            files.insert(name, fs::read_to_string(&path).expect("reading a source file"));
        }
    }
}
