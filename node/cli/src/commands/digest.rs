//! `dgt digest`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use clap::Args;
use ledger::backup::{FileDigest, digest, digest_store};
use ledger::store::{FileKind, FileLock, FileName};

use crate::files::lock_to_read;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Digest {
    /// Data folders of stopped nodes, or single LMDB files [default: data in $DGT_HOME, else in dgt_clust/c1/dgt1].
    /// In a folder, all numbered files of a store are hashed together.
    paths: Vec<PathBuf>,
}

impl Digest {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let paths = match self.paths.is_empty() {
            true => vec![Home::or_default(None)?.data()],
            false => self.paths,
        };
        for path in paths {
            if path.is_file() {
                let _lock = lock_to_read(&path)?;
                print(out, &path, digest(&path)?)?;
                continue;
            }
            if !path.is_dir() {
                bail!("{}: no such file or folder", path.display());
            }
            let _lock = FileLock::take_to_read(&path.join("node.lock"))?;
            let missing = FileName::missing_stores(&path);
            if missing == FileKind::ALL {
                bail!("{}: no ledger in this folder", path.display());
            }
            for kind in FileKind::ALL.into_iter().filter(|kind| !missing.contains(kind)) {
                // Label each store's digest with the name of the store's first file, so that all nodes print the same
                // lines.
                print(out, &path.join(kind.file_name()), digest_store(&path, kind)?)?;
            }
        }
        Ok(())
    }
}

/// Prints a line in the format of `sha256sum`, followed by the number of records.
fn print(out: &mut dyn Write, file: &Path, found: FileDigest) -> Result<()> {
    writeln!(out, "{}  {}  {} records", found.sha256, file.display(), found.records)?;
    Ok(())
}
