//! Which files of a node belong to a saved state, and how they are copied.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use ledger::durable::{sync_folder, unless_missing};
use ledger_types::Hash;
use ledger_types::hash::sha256;

use crate::local::files::SET_ASIDE_PREFIX;
use dgt::home::unfinished_switch;

const FOLDERS: [&str; 2] = ["data", "keys"];
/// The only file of `etc` that a ledger depends on: it lists the rollbacks.
const NETWORK_FILE: &str = "etc/network.toml";
/// Files in `keys` that belong to the node's settings and tokens, which a restore leaves as they are.
const OF_SETTINGS: [&str; 5] = ["credentials", "own-token", "own-admin-token", "last-settings.toml", "ports"];
/// Deeper than any folder that a node creates. It ends a loop of symbolic links.
const MAX_DEPTH: usize = 8;
const CHUNK_BYTES: usize = 256 << 10;

/// Whether a path within a node's folder belongs to a state.
pub(super) fn belongs(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)))
        && path.parent().is_some_and(|parent| FOLDERS.iter().any(|folder| parent.starts_with(folder)));
    let stays = ["node.lock", "vote.lock", unfinished_switch::FILE].contains(&&*name)
        || OF_SETTINGS.contains(&&*name)
        || name.starts_with("unaudited-")
        || name.starts_with(SET_ASIDE_PREFIX);
    path == Path::new(NETWORK_FILE) || (is_inside && !stays)
}

/// The files to save, relative to the node's folder. Symbolic links are followed.
pub(super) fn list(home: &Path) -> Result<Vec<PathBuf>> {
    let mut files = vec![PathBuf::from(NETWORK_FILE)];
    let mut folders = Vec::from(FOLDERS.map(PathBuf::from));
    while let Some(folder) = folders.pop() {
        ensure!(folder.iter().count() <= MAX_DEPTH, "{} is nested too deeply", home.join(&folder).display());
        for path in entries(home, &folder)? {
            let full = home.join(&path);
            let found = full.metadata().with_context(|| format!("reading {}", full.display()))?;
            if found.is_dir() {
                folders.push(path);
            } else if found.is_file() && !path.to_string_lossy().ends_with(".lmdb-lock") {
                files.push(path);
            }
        }
    }
    Ok(files)
}

/// Removes the node's present state, except for the network file. The targets of symbolic links stay.
pub(super) fn clear(home: &Path) -> Result<()> {
    for folder in FOLDERS {
        for path in entries(home, Path::new(folder))? {
            let path = home.join(path);
            let is_folder = path.symlink_metadata().is_ok_and(|found| found.is_dir());
            let removed = if is_folder { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            removed.with_context(|| format!("removing {}", path.display()))?;
        }
        // A state from before the first start puts no file into `data`, so no copy would sync that folder.
        let folder = home.join(folder);
        sync_folder(&folder).with_context(|| format!("syncing {}", folder.display()))?;
    }
    Ok(())
}

fn entries(home: &Path, folder: &Path) -> Result<Vec<PathBuf>> {
    let full = home.join(folder);
    let paths = || -> io::Result<Vec<PathBuf>> {
        full.read_dir()?.map(|entry| Ok(folder.join(entry?.file_name()))).collect()
    };
    let mut paths = paths().with_context(|| format!("reading {}", full.display()))?;
    paths.retain(|path| belongs(path));
    Ok(paths)
}

/// Copies the file `path` from one folder to another durably, with its permissions. Returns its [`checksum`].
pub(super) fn copy(path: &Path, from: &Path, to: &Path) -> Result<Hash> {
    let (source, target) = (from.join(path), to.join(path));
    let copy =
        || -> io::Result<Hash> {
            let input = File::open(&source)?;
            let found = input.metadata()?;
            fs::create_dir_all(target.parent().unwrap_or(to))?;
            unless_missing(fs::remove_file(&target))?;
            let output = File::options().write(true).create_new(true).mode(0o600).open(&target)?;
            let zeros = vec![0; CHUNK_BYTES];
            // LMDB's files may be sparse, and stay so.
            let checksum = read_chunks(&input, |offset, chunk| {
                if chunk == zeros { Ok(()) } else { output.write_all_at(chunk, offset) }
            })?;
            output.set_len(found.len())?;
            output.set_permissions(fs::Permissions::from_mode(found.permissions().mode() & 0o777))?;
            output.sync_all()?;
            path.ancestors().skip(1).try_for_each(|folder| sync_folder(&to.join(folder)))?;
            Ok(checksum)
        };
    copy().with_context(|| format!("copying {} to {}", source.display(), target.display()))
}

/// A chain of SHA-256 hashes over the file's chunks.
pub(super) fn checksum(path: &Path) -> Result<Hash> {
    let checksum = File::open(path).and_then(|file| read_chunks(&file, |_, _| Ok(())));
    checksum.with_context(|| format!("reading {}", path.display()))
}

fn read_chunks(file: &File, mut take: impl FnMut(u64, &[u8]) -> io::Result<()>) -> io::Result<Hash> {
    let mut rest = file.take(file.metadata()?.len());
    let (mut checksum, mut offset, mut chunk) = (Hash::ZERO, 0, Vec::with_capacity(CHUNK_BYTES));
    while rest.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut chunk)? > 0 {
        take(offset, &chunk)?;
        checksum = sha256(&[&checksum.0, &chunk]);
        offset += chunk.len() as u64;
        chunk.clear();
    }
    Ok(checksum)
}
