//! A snapshot in a folder (`ledger/FORMAT.md`, "Snapshots"). Whoever reads a file verifies it, even if it was verified
//! when it was written.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use dgt_client::api::{self, Base64};
use ledger::durable::{TempFile, sync_folder, unless_missing};
use ledger::ids::IdChunk;
use ledger::snapshot::{ChunkPath, StateChunk};
use ledger::store::FileLock;
use serde::{Deserialize, Serialize};

const PROOF: &str = "snapshot.json";
const LOCK: &str = "snapshot.lock";
const STATE: &str = "state";
const IDS: &str = "ids";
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
pub(super) struct SnapshotFolder(PathBuf);

impl SnapshotFolder {
    pub(super) fn new(path: &Path) -> Self {
        Self(path.to_owned())
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// Creates the folder if it is missing, and keeps other commands from writing to it. Files in its subfolders get
    /// deleted, so it must be a snapshot's or empty.
    pub(super) fn claim(&self) -> Result<FileLock> {
        let shown = self.0.display();
        fs::create_dir_all(&self.0).with_context(|| format!("creating {shown}"))?;
        let names = names_in(&self.0).with_context(|| format!("reading {shown}"))?;
        ensure!(
            names.iter().any(|name| name == PROOF)
                || names.iter().all(|name| name == LOCK || name.starts_with(PROOF) || name == "lost+found"),
            "{shown} has other files than a snapshot's: name a new folder"
        );
        FileLock::take(&self.0.join(LOCK)).with_context(|| format!("{shown} is not free for a download"))
    }

    pub(super) fn proof(&self) -> io::Result<Proof> {
        Ok(serde_json::from_slice(&read(&self.0.join(PROOF), PROOF_BYTES)?)?)
    }

    pub(super) fn state_chunk(&self, path: ChunkPath) -> io::Result<Bytes> {
        read(&self.state_file(path), StateChunk::MAX_BYTES)
    }

    /// The files that claim to have the list of this height, beginning with the one that reaches furthest down.
    pub(super) fn id_files(&self, height: u64) -> Vec<PathBuf> {
        let heights_of = |name: String| {
            let (first, last) = name.split_once('-')?;
            Some((first.parse().ok()?, last.parse().ok()?))
        };
        let names = names_in(&self.0.join(IDS)).unwrap_or_default();
        let ranges = BTreeSet::<(u64, u64)>::from_iter(names.into_iter().filter_map(heights_of));
        let ranges = ranges.into_iter().map(|(first, last)| first..=last);
        ranges.filter(|heights| heights.contains(&height)).map(|heights| self.id_file(&heights)).collect()
    }

    pub(super) fn state_file(&self, path: ChunkPath) -> PathBuf {
        self.0.join(STATE).join(path.to_string())
    }

    pub(super) fn id_file(&self, heights: &RangeInclusive<u64>) -> PathBuf {
        self.0.join(IDS).join(format!("{:012}-{:012}", heights.start(), heights.end()))
    }

    /// Must precede the chunks, because this file marks the folder as a snapshot's.
    pub(super) fn write_proof(&self, proof: &Proof) -> Result<()> {
        write(&self.0.join(PROOF), &serde_json::to_vec(proof)?)?;
        let create = || {
            [STATE, IDS].iter().try_for_each(|name| fs::create_dir_all(self.0.join(name)))?;
            sync_folder(&self.0)
        };
        create().with_context(|| format!("writing to {}", self.0.display()))
    }

    /// Removes the chunks of earlier snapshots, and what a killed command has left.
    pub(super) fn retain(&self, chunks: &BTreeSet<PathBuf>) -> Result<()> {
        let remove_in = |name: &&str| {
            for entry in fs::read_dir(self.0.join(name))? {
                let path = entry?.path();
                if !chunks.contains(&path) && path.is_file() {
                    fs::remove_file(path)?;
                }
            }
            io::Result::Ok(())
        };
        [STATE, IDS].iter().try_for_each(remove_in).with_context(|| format!("tidying {}", self.0.display()))
    }

    /// Removes the folder. The proof goes last, so that an interruption leaves a folder that can be claimed.
    pub(super) fn remove(&self) -> Result<()> {
        let folders = [self.0.join(STATE), self.0.join(IDS), self.0.clone()];
        let removed = folders.iter().try_for_each(|it| unless_missing(fs::remove_dir_all(it)));
        removed.with_context(|| format!("removing {}", self.0.display()))
    }
}

pub(super) fn write(path: &Path, bytes: &[u8]) -> Result<()> {
    let write = || {
        let mut file = TempFile::create(path, 0o666)?;
        file.write_all(bytes)?;
        file.publish()
    };
    write().with_context(|| format!("writing {}", path.display()))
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
