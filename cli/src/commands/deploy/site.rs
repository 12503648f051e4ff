//! Writes the files of a deployment. Repeating the command completes an interrupted run, and loses no edit.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use ledger::durable::{TempFile, TempFolder};

const PUBLIC: u32 = 0o644;
const SECRET: u32 = 0o600;
/// Far more than any file that this command writes.
const MAX_FILE_BYTES: u64 = 16 << 20;

pub(super) struct SiteFile {
    /// Relative to the site.
    pub(super) path: PathBuf,
    contents: SiteContents,
}

enum SiteContents {
    /// Follows from the arguments, so `--force` replaces it.
    Derived { bytes: Vec<u8>, mode: u32 },
    /// Belongs to the operator once it exists.
    Initial(String),
    /// A folder of secrets that belong together, by name. It is written as a whole, and only once.
    Secrets(Vec<(&'static str, String)>),
}

impl SiteFile {
    pub(super) fn public(path: impl Into<PathBuf>, bytes: impl Into<Vec<u8>>) -> Self {
        Self::derived(path, bytes, false)
    }

    pub(super) fn derived(path: impl Into<PathBuf>, bytes: impl Into<Vec<u8>>, is_secret: bool) -> Self {
        let mode = if is_secret { SECRET } else { PUBLIC };
        Self { path: path.into(), contents: SiteContents::Derived { bytes: bytes.into(), mode } }
    }

    pub(super) fn initial(path: impl Into<PathBuf>, text: String) -> Self {
        Self { path: path.into(), contents: SiteContents::Initial(text) }
    }

    pub(super) fn secrets(path: impl Into<PathBuf>, files: Vec<(&'static str, String)>) -> Self {
        Self { path: path.into(), contents: SiteContents::Secrets(files) }
    }

    /// The present and the new text of a file that `--force` would replace.
    pub(super) fn replacement_in(&self, site: &Path) -> Option<(String, &str)> {
        let SiteContents::Derived { bytes, .. } = &self.contents else { return None };
        // The chart's own files do not depend on the flags.
        if self.path.components().count() > 1 {
            return None;
        }
        let mut present = String::new();
        File::open(site.join(&self.path)).ok()?.take(MAX_FILE_BYTES).read_to_string(&mut present).ok()?;
        Some((present, str::from_utf8(bytes).ok()?))
    }

    fn differs_in(&self, site: &Path) -> bool {
        let SiteContents::Derived { bytes, .. } = &self.contents else { return false };
        let path = site.join(&self.path);
        let is_same = |found: std::fs::Metadata| {
            found.len() == bytes.len() as u64 && std::fs::read(&path).is_ok_and(|found| found == *bytes)
        };
        path.metadata().is_ok_and(|found| !is_same(found))
    }

    fn write(&self, path: &Path) -> std::io::Result<()> {
        std::fs::create_dir_all(path.parent().unwrap_or(path))?;
        match &self.contents {
            SiteContents::Derived { bytes, mode } => write_file(path, bytes, *mode),
            _ if path.symlink_metadata().is_ok() => Ok(()),
            SiteContents::Initial(text) => write_file(path, text.as_bytes(), PUBLIC),
            SiteContents::Secrets(files) => {
                let folder = TempFolder::create(&path.with_added_extension("tmp"))?;
                for (name, text) in files {
                    write_file(&folder.path().join(name), text.as_bytes(), SECRET)?;
                }
                folder.publish(path)
            }
        }
    }
}

pub(super) fn write(site: &Path, files: &[SiteFile], force: bool) -> Result<()> {
    let differing = files.iter().filter(|file| !force && file.differs_in(site));
    let differing: Vec<String> = differing.map(|file| file.path.display().to_string()).collect();
    ensure!(
        differing.is_empty(),
        "{} contains other versions of {}; use --force to replace them",
        site.display(),
        differing.join(", ")
    );
    files.iter().try_for_each(|file| {
        let path = site.join(&file.path);
        file.write(&path).with_context(|| format!("writing {}", path.display()))
    })
}

/// Ignores the umask, because a container reads the network file as another user.
fn write_file(path: &Path, bytes: &[u8], mode: u32) -> std::io::Result<()> {
    let mut file = TempFile::create(path, mode)?;
    file.set_mode(mode)?;
    file.write_all(bytes)?;
    file.publish()
}
