//! Replaces the stores of a stopped node with those of a snapshot.
//!
//! The new stores are built and opened in a subfolder, while the old ones stay untouched. Everything after that happens
//! under a [`Marker`], with which the node refuses to start: the vote store is written, and the files are exchanged.
//! The vote store is never moved or copied, because the node would no longer recognize it as its own.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::{BlockHeader, Epoch};

use super::existing::Existing;
use super::spill::require_room;
use super::state_store::{SORTED_BYTES, StateStore};
use super::{InstallProgress, InstallStep, Marker, SnapshotError, StateChunk, StateManifest, VoteStoreFate};
use crate::chain::{self, Ledger, LedgerError, OpenOptions};
use crate::durable::{TempFolder, create_private_folder, rename, sync_folder, unless_missing};
use crate::ids::{self, IdChunk};
use crate::store::{FileKind, FileLock, FileName, StoreError};

/// The subfolder of the data folder in which the new stores are built.
const STAGING: &str = "install.tmp";

/// A snapshot whose block the caller knows to be final.
pub struct SnapshotContent<'a> {
    /// Ascending: block 0, each boundary, and the snapshot's block, each of them once.
    pub headers: &'a [BlockHeader],
    /// The epochs from 1 on, including the one after the snapshot's block if that is a boundary.
    pub epochs: &'a [Epoch],
    pub manifest: &'a StateManifest,
    /// Reads a state chunk. Each is read once, and verified again.
    pub state: &'a mut dyn FnMut(&StateChunk) -> io::Result<Bytes>,
    /// Ascending from block 0. They may overlap, and go beyond the snapshot's block.
    pub ids: &'a mut dyn Iterator<Item = io::Result<IdChunk>>,
    /// The size of all chunks, for [`Installation::check_room`].
    pub bytes: u64,
}

/// The locked data folder of a stopped node, which may take a snapshot.
pub struct Installation {
    options: OpenOptions,
    existing: Existing,
    _lock: FileLock,
}

impl Installation {
    /// Creates and locks the data folder of `options`, and refuses what can be refused before a download. Without
    /// `replace`, the folder must have no blocks or state, unless an interrupted installation has left them.
    pub fn begin(options: OpenOptions, replace: bool) -> Result<Self, SnapshotError> {
        let directory = &options.directory;
        create_private_folder(directory).map_err(SnapshotError::io(directory))?;
        let lock = FileLock::take(&directory.join("node.lock")).map_err(LedgerError::from)?;
        let existing = Existing::survey(directory, &options.genesis.lineage)?;
        if let Some(path) = existing.discarded.clone().filter(|_| !replace) {
            return Err(SnapshotError::HasLedger { path });
        }
        // What a killed process has staged would take the room of the download.
        remove_folder(&directory.join(STAGING))?;
        require_room(directory, 0)?;
        Ok(Self { options, existing, _lock: lock })
    }

    /// The lowest height of a snapshot that this folder takes.
    pub fn min_height(&self) -> u64 {
        self.existing.min_height
    }

    /// The newest block in the files that are to be replaced, or 0.
    pub fn head(&self) -> u64 {
        self.existing.head
    }

    pub fn votes(&self) -> VoteStoreFate {
        self.existing.votes
    }

    /// Fails if the stores for chunks of this size certainly do not fit on the disk. A state of very small values takes
    /// up to eight times the size of its chunks, so the room is also checked while the stores are written.
    pub fn check_room(&self, chunk_bytes: u64) -> Result<(), SnapshotError> {
        require_room(&self.options.directory, chunk_bytes.saturating_add(chunk_bytes / 2))
    }

    /// Builds the new stores, and checks that they open. The old ones are unchanged.
    pub fn stage(
        self,
        content: SnapshotContent<'_>,
        progress: &mut dyn FnMut(InstallProgress),
    ) -> Result<StagedLedger, SnapshotError> {
        let SnapshotContent { headers, epochs, manifest, state, ids, bytes } = content;
        let block = match headers.last() {
            Some(block) if block.ids_hash.is_some() && block.height > 0 => block,
            other => return Err(SnapshotError::BeforeProtocol3 { height: other.map_or(0, |it| it.height) }),
        };
        let height = block.height;
        if height < self.min_height() {
            return Err(SnapshotError::BelowHead { height, head: self.min_height() });
        }
        self.check_room(bytes)?;
        let path = self.options.directory.join(STAGING);
        let folder = TempFolder::create(&path).map_err(SnapshotError::io(&path))?;
        let lineage = &self.options.genesis.lineage;
        let network_id = lineage.current();
        StateStore { folder: &path, network_id, block, sorted_bytes: SORTED_BYTES }
            .create(manifest, state, progress)?;
        let mut ids = ids.map(|chunk| {
            let chunk = chunk.map_err(StoreError::io("the snapshot", "reading an id chunk"))?;
            let done = height.min(*chunk.heights().end());
            progress(InstallProgress { step: InstallStep::WritingIds, done, total: height });
            Ok(chunk)
        });
        chain::create_at_base(&path, lineage, headers, epochs, &mut ids)?;
        let staged = StagedLedger { folder, height, installation: self };
        // This trial has a vote store of its own, so that a failure leaves the real one as it was.
        let votes = FileName::first(FileKind::Consensus);
        VoteStoreFate::Created.apply(&votes.path_in(&path), network_id)?;
        staged.open()?.sync()?;
        votes.remove_from(&path).map_err(SnapshotError::io(&path))?;
        Ok(staged)
    }
}

/// Complete stores that are not in place yet. They are removed on drop.
pub struct StagedLedger {
    folder: TempFolder,
    height: u64,
    // Declared last, so that the lock is held until the files have been moved or removed.
    installation: Installation,
}

impl StagedLedger {
    /// Puts the stores in place. First, `write_votes` gets the new ledger with the node's vote store, and must not keep
    /// it. It writes the finalizations and the floor, and must guard a store that has no incarnation. After a crash,
    /// the repeated installation gives it a store that it may have written before.
    ///
    /// # Errors
    /// After an error, the node refuses to start until an installation succeeds or a backup is restored.
    pub fn publish<E: From<SnapshotError>>(
        self,
        write_votes: impl FnOnce(&Arc<Ledger>) -> Result<(), E>,
    ) -> Result<(), E> {
        let ledger = Arc::new(self.mark_and_open()?);
        write_votes(&ledger)?;
        let in_use = || SnapshotError::InUse { path: self.folder.path().to_owned() };
        Arc::into_inner(ledger).ok_or_else(in_use)?.sync().map_err(SnapshotError::from)?;
        let directory = &self.installation.options.directory;
        exchange(self.folder.path(), directory)?;
        Ok(Marker::remove(directory).map_err(SnapshotError::io(directory))?)
    }

    fn mark_and_open(&self) -> Result<Ledger, SnapshotError> {
        let OpenOptions { directory, genesis, .. } = &self.installation.options;
        Marker { height: self.height }.write(directory).map_err(SnapshotError::io(directory))?;
        let votes = FileKind::Consensus.file_name();
        self.installation.votes().apply(&directory.join(votes), genesis.lineage.current())?;
        let link = self.folder.path().join(votes);
        std::os::unix::fs::symlink(Path::new("..").join(votes), &link).map_err(SnapshotError::io(&link))?;
        self.open()
    }

    fn open(&self) -> Result<Ledger, SnapshotError> {
        let options = &self.installation.options;
        Ok(Ledger::open(&OpenOptions {
            directory: self.folder.path().to_owned(),
            rebuild: false,
            check_bytes: 0,
            genesis: options.genesis.clone(),
            registry: options.registry.clone(),
            ..*options
        })?)
    }
}

/// Removes all stores but the vote store from `directory`, and moves those of `staging` there.
fn exchange(staging: &Path, directory: &Path) -> Result<(), SnapshotError> {
    let failed = SnapshotError::io(directory);
    let stores_in = |folder| {
        let names = FileName::all_in(folder).map_err(&failed)?.into_iter();
        Ok::<Vec<_>, SnapshotError>(names.filter(|name| name.kind != FileKind::Consensus).collect())
    };
    stores_in(directory)?.iter().try_for_each(|name| name.remove_from(directory)).map_err(&failed)?;
    // The filters of files that were lost.
    for entry in fs::read_dir(directory).map_err(&failed)? {
        let path = entry.map_err(&failed)?.path();
        let file = path.with_extension("lmdb");
        let is_ours = file.file_name().and_then(|name| FileName::parse(name.to_str()?)).is_some();
        if is_ours && path.extension().is_some_and(|extension| extension == "filter") {
            fs::remove_file(&path).map_err(SnapshotError::io(&path))?;
        }
    }
    // A start would move the files of an interrupted first start over the new ones.
    remove_folder(&directory.join(chain::MADE))?;
    remove_folder(&directory.join(ids::FOLDER))?;
    let names = stores_in(staging)?.into_iter().map(|name| name.to_string());
    for name in names.chain([ids::FOLDER.to_owned()]).filter(|name| staging.join(name).exists()) {
        rename(&staging.join(&name), &directory.join(&name)).map_err(&failed)?;
    }
    sync_folder(staging).map_err(failed)
}

fn remove_folder(path: &Path) -> Result<(), SnapshotError> {
    unless_missing(fs::remove_dir_all(path)).map_err(SnapshotError::io(path))
}
