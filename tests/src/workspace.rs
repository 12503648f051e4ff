//! Locates the source and build folders, and provides locks shared between test processes.

use std::fs::File;
use std::path::{Path, PathBuf};

pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .parent()
        .expect("invariant: the tests crate's folder is inside the workspace")
}

/// The output folder of this test's build profile, such as `target/debug`.
pub fn profile_dir() -> PathBuf {
    let test = std::env::current_exe().expect("locating the test executable");
    // Cargo does not promise how deep in that folder it puts a test.
    let profile = test.ancestors().find(|folder| folder.join(".cargo-lock").exists());
    profile.expect("invariant: tests are below the folder of their profile").to_owned()
}

/// Cargo's target folder.
pub fn target_dir() -> PathBuf {
    profile_dir().parent().expect("invariant: profile folders are in the target folder").to_owned()
}

/// A folder for files that are kept between runs, such as the logs of a failed test.
pub fn cache_dir() -> PathBuf {
    let folder = target_dir().join("acceptance");
    std::fs::create_dir_all(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    folder
}

/// Acquires an exclusive lock across all test processes, blocking if necessary. Drop the returned file to release it.
pub fn lock(name: &str) -> File {
    let path = cache_dir().join(format!("{name}.lock"));
    let file = File::create(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    file.lock().unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    file
}

/// Lists all Rust files below a folder, except those of nested crates.
pub fn sources(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let mut found = Vec::new();
    for path in entries.map(|entry| entry.expect("reading a directory entry").path()) {
        if path.is_dir() && !path.join("Cargo.toml").exists() {
            found.extend(sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}
