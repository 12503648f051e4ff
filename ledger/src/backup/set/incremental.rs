//! Creates incremental backup sets. Such a set consists of hard links to the files of an earlier set, plus runs that
//! contain the newer blocks. Without the links, it is a continuation.

use std::path::Path;

use ledger_types::NetworkId;

use super::catalog::StoredSet;
use super::check::hash_of_file;
use super::create::{NewSet, save_private};
use super::draft::{CreatedSet, SetDraft};
use super::error::SetError;
use super::manifest::{CONTINUATION_FORMAT, Increment, Manifest, SetRunFile};
use super::progress::OnProgress;
use crate::place::Head;
use crate::store::schema;

/// An unfinished incremental set. The caller writes the runs, because this crate does not know their format.
pub struct IncrementalSet {
    draft: SetDraft,
    manifest: Manifest,
}

impl IncrementalSet {
    /// Hard-links the files of `base` into the new set.
    pub fn begin(
        new: &NewSet<'_>,
        base: &StoredSet,
        progress: &mut OnProgress<'_>,
    ) -> Result<Self, SetError> {
        let mut draft = SetDraft::begin(new.folder, new.configuration)?;
        draft.linked_bytes = base.share_ledger(draft.path(), new.sharing, progress)?;
        let manifest = Manifest { time: new.time.clone(), private: None, ..base.manifest.clone() };
        Ok(Self { draft, manifest })
    }

    /// Begins the continuation of a set that ends at `base`.
    pub fn begin_continuation(new: &NewSet<'_>, network_id: NetworkId, base: Head) -> Result<Self, SetError> {
        let manifest = Manifest {
            format: CONTINUATION_FORMAT.to_owned(),
            time: new.time.clone(),
            network_id,
            height: base.height,
            block_id: base.id,
            state_root: base.state_root,
            record_format: schema::FORMAT_VERSION,
            files: Vec::new(),
            increment: None,
            private: None,
        };
        Ok(Self { draft: SetDraft::begin(new.folder, new.configuration)?, manifest })
    }

    /// The height of the set's newest block so far.
    pub fn height(&self) -> u64 {
        self.manifest.height
    }

    /// Dumps the private store. Call it right after choosing the set's newest block, so that the two match.
    pub fn add_private(&mut self, new: &NewSet<'_>, progress: &mut OnProgress<'_>) -> Result<(), SetError> {
        self.manifest.private = save_private(new, self.draft.path(), progress)?;
        Ok(())
    }

    pub fn folder(&self) -> &Path {
        self.draft.path()
    }

    /// Adds a file of runs that extends the set up to `head`. The file must already be in [`Self::folder`] and synced.
    pub fn add_runs(
        &mut self,
        file: String,
        head: Head,
        progress: &mut OnProgress<'_>,
    ) -> Result<(), SetError> {
        let sha256 = hash_of_file(self.folder(), &file, progress)?;
        let manifest = &mut self.manifest;
        let first =
            Increment { base_height: manifest.height, base_block_id: manifest.block_id, runs: Vec::new() };
        manifest.increment.get_or_insert(first).runs.push(SetRunFile { file, sha256 });
        manifest.height = head.height;
        manifest.block_id = head.id;
        manifest.state_root = head.state_root;
        Ok(())
    }

    pub fn publish(self) -> Result<CreatedSet, SetError> {
        Ok(CreatedSet { is_incremental: true, ..self.draft.publish(self.manifest)? })
    }
}
