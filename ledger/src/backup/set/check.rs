//! Compares the files of a set with its manifest.

use std::io::{BufRead as _, BufReader};
use std::path::Path;

use ledger_types::Hash;
use sha2::{Digest as _, Sha256};

use super::catalog::StoredSet;
use super::error::SetError;
use super::manifest::{Manifest, SetFile, SetPrivate, SetRunFile};
use super::progress::{OnProgress, SetProgress};
use crate::backup::FileDigest;
use crate::backup::dump::{DATA_END, open_dump, push_hex_line};

/// The number of bytes read between two progress reports.
const REPORT_BYTES: usize = 1 << 20;

/// Checks that a folder contains a complete backup set and that the files match the manifest.
pub fn check_set(folder: &Path, progress: &mut OnProgress<'_>) -> Result<Manifest, SetError> {
    let manifest = Manifest::read(folder)?;
    StoredSet::configuration_in(folder)?;
    check_files(folder, manifest, progress)
}

/// Checks the files that a manifest lists.
pub fn check_files(
    folder: &Path,
    manifest: Manifest,
    progress: &mut OnProgress<'_>,
) -> Result<Manifest, SetError> {
    if let Some(path) = manifest.names().map(|name| folder.join(name)).find(|path| !path.is_file()) {
        return Err(SetError::Partial { path });
    }
    for file in &manifest.files {
        check_dump(folder, file, progress)?;
    }
    check_private(folder, &manifest, progress)?;
    for runs in manifest.runs() {
        check_runs(folder, runs, progress)?;
    }
    Ok(manifest)
}

pub(super) fn check_runs(
    folder: &Path,
    runs: &SetRunFile,
    progress: &mut OnProgress<'_>,
) -> Result<(), SetError> {
    if hash_of_file(folder, &runs.file, progress)? != runs.sha256 {
        return Err(SetError::RunsDiffer { path: folder.join(&runs.file) });
    }
    Ok(())
}

pub(super) fn check_private(
    folder: &Path,
    manifest: &Manifest,
    progress: &mut OnProgress<'_>,
) -> Result<(), SetError> {
    let Some(SetPrivate { dump, records, sha256 }) = &manifest.private else { return Ok(()) };
    check_digest(folder, dump, FileDigest { sha256: *sha256, records: *records }, progress)
}

pub(super) fn check_dump(
    folder: &Path,
    file: &SetFile,
    progress: &mut OnProgress<'_>,
) -> Result<(), SetError> {
    check_digest(folder, &file.dump, file.digest(), progress)
}

fn check_digest(
    folder: &Path,
    dump: &str,
    expected: FileDigest,
    progress: &mut OnProgress<'_>,
) -> Result<(), SetError> {
    match digest_of_dump(folder, dump, expected.records, progress)? {
        found if found == expected => Ok(()),
        found => Err(SetError::Differs { path: folder.join(dump), expected, found }),
    }
}

/// Returns the digest of a dump's records. It equals the result of `dgt digest` for the original file.
pub(super) fn digest_of_dump(
    folder: &Path,
    name: &str,
    expected_records: u64,
    progress: &mut OnProgress<'_>,
) -> Result<FileDigest, SetError> {
    let mut dump = open_dump(Some(&folder.join(name)))?;
    let mut hasher = Sha256::new();
    let mut lines = Vec::new();
    while let Some((key, value)) = dump.next_record()? {
        push_hex_line(&mut lines, key);
        push_hex_line(&mut lines, value);
        if lines.len() >= REPORT_BYTES {
            hasher.update(lines.drain(..));
            progress(SetProgress::records("checking", name, dump.records(), expected_records))?;
        }
    }
    let hash = hasher.chain_update(lines).chain_update(DATA_END).chain_update(b"\n").finalize();
    Ok(FileDigest { sha256: Hash(hash.into()), records: dump.records() })
}

pub(super) fn hash_of_file(
    folder: &Path,
    name: &str,
    progress: &mut OnProgress<'_>,
) -> Result<Hash, SetError> {
    let path = folder.join(name);
    let failed = || SetError::io(&path, "reading");
    let total = path.metadata().map_err(failed())?.len();
    let mut input = BufReader::with_capacity(REPORT_BYTES, std::fs::File::open(&path).map_err(failed())?);
    let mut hasher = Sha256::new();
    let mut done = 0;
    while let part @ [_, ..] = input.fill_buf().map_err(failed())? {
        hasher.update(part);
        let len = part.len();
        input.consume(len);
        done += len as u64;
        progress(SetProgress { action: "checking", file: name, unit: "bytes", done, total })?;
    }
    Ok(Hash(hasher.finalize().into()))
}
