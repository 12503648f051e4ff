//! Lets a new set share files with an earlier one, through hard links.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use super::catalog::StoredSet;
use super::check::{check_dump, check_runs};
use super::error::SetError;
use super::manifest::{Manifest, SetFile};
use super::progress::OnProgress;
use crate::store::FileKind;

/// How a new set takes files over from earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sharing {
    /// Each file is compared with its digest first, so that damage cannot spread to all later sets.
    Checked,
    /// A file is read only if it was modified after its set was complete.
    Trusted,
    /// A full set dumps closed files again, so it inherits no damage.
    Nothing,
}

impl Sharing {
    pub fn trusted_if(is_trusted: bool) -> Self {
        if is_trusted { Self::Trusted } else { Self::Checked }
    }

    /// The sharing of the full set that begins a new series of incremental ones. If nobody reads the shared files,
    /// damage to them must end with their series.
    #[must_use]
    pub fn for_new_series(self) -> Self {
        if self == Self::Trusted { Self::Nothing } else { self }
    }
}

impl StoredSet {
    /// Links the dumps and runs into the folder of an unfinished set, and returns their size. The private dump is never
    /// shared.
    pub fn share_ledger(
        &self,
        folder: &Path,
        sharing: Sharing,
        progress: &mut OnProgress<'_>,
    ) -> Result<u64, SetError> {
        self.manifest.require_whole(&self.folder)?;
        let mut bytes = 0;
        for file in &self.manifest.files {
            bytes += self.share_dump(file, folder, sharing, progress)?;
        }
        for runs in self.manifest.runs() {
            if self.must_read(&runs.file, sharing)? {
                check_runs(&self.folder, runs, progress)?;
            }
            bytes += self.link(&runs.file, folder)?;
        }
        Ok(bytes)
    }

    /// Like [`Self::share_ledger`], for one of the set's dumps.
    pub fn share_dump(
        &self,
        file: &SetFile,
        folder: &Path,
        sharing: Sharing,
        progress: &mut OnProgress<'_>,
    ) -> Result<u64, SetError> {
        if self.must_read(&file.dump, sharing)? {
            check_dump(&self.folder, file, progress)?;
        }
        self.link(&file.dump, folder)
    }

    /// When the full set was made whose dumps this set has. The manifest has no field for that, but links keep a file's
    /// time, and each full set dumps the state anew.
    pub fn dumped_at(&self) -> Result<SystemTime, SetError> {
        let state = self.manifest.files.iter().find(|dump| dump.file.kind == FileKind::Merkle);
        let state = state.ok_or_else(|| SetError::Continuation { path: self.folder.clone() })?;
        modified(&self.folder.join(&state.dump))
    }

    fn must_read(&self, name: &str, sharing: Sharing) -> Result<bool, SetError> {
        let is_touched = modified(&self.folder.join(name))? > modified(&Manifest::path(&self.folder))?;
        Ok(is_touched || sharing != Sharing::Trusted)
    }

    fn link(&self, name: &str, folder: &Path) -> Result<u64, SetError> {
        let path = self.folder.join(name);
        let link = || {
            // Resolve symbolic links first. Otherwise the new set would contain a symbolic link and depend on a file
            // outside the set.
            let original = path.canonicalize()?;
            let bytes = original.metadata()?.len();
            fs::hard_link(original, folder.join(name)).map(|()| bytes)
        };
        link().map_err(|source| SetError::NoLink { path, source })
    }
}

fn modified(path: &Path) -> Result<SystemTime, SetError> {
    if !path.is_file() {
        return Err(SetError::Partial { path: path.to_owned() });
    }
    path.metadata().and_then(|file| file.modified()).map_err(SetError::io(path, "reading"))
}
