//! A snapshot in a folder (`ledger/FORMAT.md`, "Snapshots"). Whoever reads a file verifies it, even if it was verified
//! when it was written.
//!
//! A saved snapshot lasts until its successor is complete. The successor is a *draft* in a subfolder, which has only
//! the files that differ. Renaming that subfolder decides: from then on, readers prefer its files, until they have been
//! moved into place.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use dgt_client::api::{self, Base64};
use ledger::durable::{TempFile, create_private_folder, sync_folder, unless_missing};
use ledger::ids::IdChunk;
use ledger::snapshot::{ChunkPath, StateChunk};
use ledger::store::FileLock;
use serde::{Deserialize, Serialize};

use crate::group_access;

const PROOF: &str = "snapshot.json";
const LOCK: &str = "snapshot.lock";
const STATE: &str = "state";
const IDS: &str = "ids";
const DRAFT: &str = "snapshot.draft";
/// The draft's name once it is complete.
const SUCCESSOR: &str = "snapshot.new";
/// Enough for a hundred thousand epochs of four validators.
const PROOF_BYTES: usize = 256 << 20;

/// Everything that leads from the network file to the chunks.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Proof {
    /// The header of the block that the operator named.
    pub(super) anchor: Base64,
    /// From epoch 1 to that of the block after the snapshot's.
    pub(super) epochs: Vec<api::Epoch>,
    pub(super) snapshot: api::Snapshot,
}

#[derive(Clone)]
pub(super) struct SnapshotFolder {
    path: PathBuf,
    is_draft: bool,
}

impl SnapshotFolder {
    pub(super) fn new(path: &Path) -> Self {
        Self { path: path.to_owned(), is_draft: false }
    }

    /// The successor of the snapshot in this folder, if it has one. The caller must have claimed the folder.
    pub(super) fn draft(&self) -> Result<Self> {
        self.settle().with_context(|| format!("tidying {}", self.path.display()))?;
        Ok(Self { is_draft: true, ..self.clone() })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Where files are looked for, in this order.
    fn layers(&self) -> [PathBuf; 2] {
        [self.path.join(if self.is_draft { DRAFT } else { SUCCESSOR }), self.path.clone()]
    }

    /// Where files are written.
    fn target(&self) -> PathBuf {
        if self.is_draft { self.path.join(DRAFT) } else { self.path.clone() }
    }

    fn find(&self, name: impl AsRef<Path>) -> PathBuf {
        let [upper, lower] = self.layers().map(|layer| layer.join(&name));
        if upper.exists() { upper } else { lower }
    }

    /// Creates the folder if it is missing, and keeps other commands from writing to it. Files in its subfolders get
    /// deleted, so it must be a snapshot's or empty.
    pub(super) fn claim(&self) -> Result<FileLock> {
        let shown = self.path.display();
        create_private_folder(&self.path).with_context(|| format!("creating {shown}"))?;
        let names = names_in(&self.path).with_context(|| format!("reading {shown}"))?;
        ensure!(
            names.iter().any(|name| [PROOF, DRAFT, SUCCESSOR].contains(&name.as_str()))
                || names.iter().all(|name| name == LOCK || name.starts_with(PROOF) || name == "lost+found"),
            "{shown} contains files that are not part of a snapshot: choose a new folder"
        );
        FileLock::take(&self.path.join(LOCK)).with_context(|| format!("cannot lock {shown} for a download"))
    }

    pub(super) fn proof(&self) -> io::Result<Proof> {
        Ok(serde_json::from_slice(&read(&self.find(PROOF), PROOF_BYTES)?)?)
    }

    pub(super) fn state_chunk(&self, path: ChunkPath) -> io::Result<Bytes> {
        read(&self.state_file(path), StateChunk::MAX_BYTES)
    }

    /// The file that a state chunk is read from.
    pub(super) fn state_file(&self, path: ChunkPath) -> PathBuf {
        self.find(state_name(path))
    }

    /// The files that claim to have the list of this height. Those of each layer begin with the one that reaches
    /// furthest down.
    pub(super) fn id_files(&self, height: u64) -> Vec<PathBuf> {
        let heights_of = |name: String| {
            let (first, last) = name.split_once('-')?;
            Some((first.parse().ok()?, last.parse().ok()?))
        };
        let files_in = |layer: PathBuf| {
            let names = names_in(&layer.join(IDS)).unwrap_or_default();
            let ranges = BTreeSet::<(u64, u64)>::from_iter(names.into_iter().filter_map(heights_of));
            let ranges = ranges.into_iter().map(|(first, last)| first..=last);
            ranges
                .filter(|heights| heights.contains(&height))
                .map(move |heights| layer.join(id_name(&heights)))
        };
        self.layers().into_iter().flat_map(files_in).collect()
    }

    pub(super) fn new_state_file(&self, path: ChunkPath) -> PathBuf {
        self.target().join(state_name(path))
    }

    pub(super) fn new_id_file(&self, heights: &RangeInclusive<u64>) -> PathBuf {
        self.target().join(id_name(heights))
    }

    /// Writes one of the snapshot's files.
    pub(super) fn write(&self, path: &Path, bytes: &[u8]) -> Result<()> {
        let write = || {
            let mut file = TempFile::create(path, group_access::file_mode(&self.path))?;
            file.write_all(bytes)?;
            file.publish()
        };
        write().with_context(|| format!("writing {}", path.display()))
    }

    /// Must precede the chunks, because this file marks the folder as a snapshot's.
    pub(super) fn write_proof(&self, proof: &Proof) -> Result<()> {
        let target = self.target();
        let writing = || format!("writing to {}", target.display());
        fs::create_dir_all(&target).with_context(writing)?;
        self.write(&target.join(PROOF), &serde_json::to_vec(proof)?)?;
        create_subfolders(&target).with_context(writing)
    }

    /// Keeps only these files of a complete snapshot: it removes the chunks of earlier ones, and what a killed command
    /// has left. A draft takes the place of the old snapshot.
    pub(super) fn finish(&self, chunks: &BTreeSet<PathBuf>) -> Result<()> {
        let finish = || {
            retain(&self.target(), chunks)?;
            if self.is_draft {
                fs::rename(self.target(), self.path.join(SUCCESSOR))?;
                create_subfolders(&self.path)?;
                retain(&self.path, chunks)?;
            }
            self.settle()
        };
        finish().with_context(|| format!("tidying {}", self.path.display()))
    }

    /// Moves the files of a complete successor into place. An interrupted call is completed by the next.
    fn settle(&self) -> io::Result<()> {
        let successor = self.path.join(SUCCESSOR);
        if !successor.exists() {
            return Ok(());
        }
        create_subfolders(&self.path)?;
        for subfolder in [STATE, IDS] {
            let (from, to) = (successor.join(subfolder), self.path.join(subfolder));
            if from.exists() {
                names_in(&from)?.iter().try_for_each(|name| fs::rename(from.join(name), to.join(name)))?;
                sync_folder(&to)?;
            }
        }
        unless_missing(fs::rename(successor.join(PROOF), self.path.join(PROOF)))?;
        sync_folder(&self.path)?;
        fs::remove_dir_all(successor)
    }

    /// Removes the folder. The proof goes last, so that an interruption leaves a folder that can be claimed.
    pub(super) fn remove(&self) -> Result<()> {
        let folders = [self.path.join(STATE), self.path.join(IDS), self.path.clone()];
        let removed = folders.iter().try_for_each(|it| unless_missing(fs::remove_dir_all(it)));
        removed.with_context(|| format!("removing {}", self.path.display()))
    }
}

fn state_name(path: ChunkPath) -> PathBuf {
    Path::new(STATE).join(path.to_string())
}

fn id_name(heights: &RangeInclusive<u64>) -> PathBuf {
    Path::new(IDS).join(format!("{:012}-{:012}", heights.start(), heights.end()))
}

fn create_subfolders(folder: &Path) -> io::Result<()> {
    [STATE, IDS].iter().try_for_each(|name| fs::create_dir_all(folder.join(name)))?;
    sync_folder(folder)
}

/// Durably removes all other chunks from a folder.
fn retain(folder: &Path, chunks: &BTreeSet<PathBuf>) -> io::Result<()> {
    for subfolder in [STATE, IDS].map(|name| folder.join(name)) {
        for entry in fs::read_dir(&subfolder)? {
            let path = entry?.path();
            if !chunks.contains(&path) && path.is_file() {
                fs::remove_file(path)?;
            }
        }
        sync_folder(&subfolder)?;
    }
    Ok(())
}

pub(super) fn read_id_chunk(file: &Path) -> io::Result<Bytes> {
    read(file, IdChunk::MAX_BYTES)
}

fn read(path: &Path, limit: usize) -> io::Result<Bytes> {
    // Opening a named pipe would wait for ever.
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::new(ErrorKind::InvalidData, "it is not a regular file"));
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(limit as u64 + 1).read_to_end(&mut bytes)?;
    match bytes.len() <= limit {
        true => Ok(bytes.into()),
        false => Err(io::Error::new(ErrorKind::InvalidData, format!("it exceeds {limit} bytes"))),
    }
}

fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned())).collect()
}
