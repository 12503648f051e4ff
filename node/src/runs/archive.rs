//! Writes runs into a folder. A file appears only when it is complete and durable, and may then be moved away.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use ledger::durable::{TempFile, create_private_folder};
use ledger::store::FileLock;
use ledger_types::{BlockId, Epoch, Lineage, NetworkId};
use serde::{Deserialize, Serialize};

use super::base::ArchiveBase;
use super::file::{RunFile, RunFileName};
use super::folder::RunFolder;
use super::verify::{Cursor, VerifiedRun};
use crate::group_access;
use crate::text_file::{read_text_file, write_whole};

/// A file is considered full once it reaches this size.
const FILE_BYTES: usize = 64 << 20;
const NEXT: &str = "next";

/// The contents of the `next` file, which records where the archive resumes.
#[derive(Deserialize, Serialize)]
struct NextBlock {
    height: u64,
    parent: BlockId,
    /// The network id at the time the file was written. It shows which rollbacks the archive has taken into account.
    network: NetworkId,
    /// All epochs after the first. They are kept because a rollback may return to any of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    epochs: Vec<Epoch>,
}

struct UnfinishedFile {
    file: TempFile,
    name: RunFileName,
    path: PathBuf,
    bytes: usize,
    created: Instant,
}

pub struct Archive {
    folder: PathBuf,
    lineage: Lineage,
    /// The last block appended.
    cursor: Cursor,
    /// The epochs from epoch 1 up to and including the next block's epoch.
    epochs: Vec<Epoch>,
    unfinished: Option<UnfinishedFile>,
    _lock: FileLock,
}

impl Archive {
    /// Opens the archive, creating its folder if needed. If the archive exists, writing resumes after its last finished
    /// file.
    pub fn open(folder: &Path, lineage: Lineage, block_0: BlockId) -> Result<Self> {
        create_private_folder(folder).with_context(|| format!("creating {}", folder.display()))?;
        let lock = FileLock::take(&folder.join("archive.lock"))?;
        let next = folder.join(NEXT);
        let (cursor, epochs) = match next.exists() {
            true => resume(&read_text_file(&next)?, &lineage).with_context(|| next.display().to_string())?,
            false => (Cursor { height: 0, block: block_0 }, Vec::new()),
        };
        Ok(Self { folder: folder.to_owned(), lineage, cursor, epochs, unfinished: None, _lock: lock })
    }

    /// Makes an archive that has no block yet begin above a base.
    pub fn begin_above(&mut self, base: ArchiveBase) -> Result<()> {
        base.write_to(&self.folder)?;
        (self.cursor, self.epochs) = (base.block, base.epochs);
        Ok(())
    }

    pub fn cursor(&self) -> Cursor {
        self.cursor
    }

    /// The id of the block at `height`, unless its file has been moved away.
    pub fn block_at(&self, height: u64) -> Result<Option<BlockId>> {
        if height == self.cursor.height {
            return Ok(Some(self.cursor.block));
        }
        let run = RunFolder::new(self.folder.clone()).peek(&self.lineage, height)?;
        run.map_or(Ok(None), |run| run.claimed_id(height))
    }

    /// The epoch of the next block, or `None` if that block is in the first epoch.
    pub fn epoch(&self) -> Option<&Epoch> {
        self.epochs.last()
    }

    /// Appends a run that starts right after the cursor. After an error, the caller must drop `self`.
    pub fn append(&mut self, run: &VerifiedRun) -> Result<()> {
        let encoded = run.encoded().context("a run without receipts cannot be archived")?;
        let mut unfinished = self.unfinished.take().map_or_else(|| self.create_file(), Ok)?;
        let written = encoded.write(&mut unfinished.file);
        written.with_context(|| format!("writing {}", unfinished.path.display()))?;
        unfinished.bytes += encoded.len();
        self.unfinished = Some(unfinished);
        self.cursor = run.end();
        self.epochs.extend(run.next_epoch().cloned());
        Ok(())
    }

    fn create_file(&self) -> Result<UnfinishedFile> {
        let name =
            RunFileName { rollbacks: self.lineage.rollbacks().len(), first_height: self.cursor.height + 1 };
        let path = self.folder.join(name.to_string());
        let file = TempFile::create(&path, group_access::file_mode(&self.folder))
            .with_context(|| format!("creating {}", path.display()))?;
        Ok(UnfinishedFile { file, name, path, bytes: 0, created: Instant::now() })
    }

    /// Finishes the current file if it is full or at least `age` old, and returns its path.
    pub fn finish_file(&mut self, age: Duration) -> Result<Option<PathBuf>> {
        let due = self.unfinished.take_if(|it| it.bytes >= FILE_BYTES || it.created.elapsed() >= age);
        let Some(UnfinishedFile { file, name, path, .. }) = due else { return Ok(None) };
        let Cursor { height, block } = self.cursor;
        // If `next` was lost, a file of this name may exist, and have later blocks that no source has any more.
        let mut old = RunFile::scan(path.clone(), name);
        let is_outdone = old.has(height + 1)
            && old.peek(height).and_then(|run| run.claimed_id(height)).is_ok_and(|id| id == Some(block));
        // Publish the file before updating `next`. If the process crashes between the two steps, the file's blocks are
        // written again rather than skipped.
        if !is_outdone {
            file.publish().with_context(|| format!("writing {}", path.display()))?;
        }
        let next = NextBlock {
            height: height + 1,
            parent: block,
            network: self.lineage.current(),
            epochs: self.epochs.clone(),
        };
        write_whole(&self.folder.join(NEXT), &toml::to_string(&next)?)?;
        Ok(Some(path))
    }
}

/// Parses the `next` file into a cursor and epochs, and rewinds both if the network has been rolled back since the file
/// was written.
fn resume(text: &str, lineage: &Lineage) -> Result<(Cursor, Vec<Epoch>)> {
    let NextBlock { height, parent, network, mut epochs } = toml::from_str(text)
        .context("the file is damaged; delete it to restart the archive from its first block")?;
    let stored = Cursor { height: height.saturating_sub(1), block: parent };
    let cursor = stored.rewound(network, lineage).with_context(|| {
        format!(
            "the archive belongs to network {network}, but the network file belongs to {}",
            lineage.current()
        )
    })?;
    epochs.retain(|epoch| epoch.height <= cursor.height);
    Ok((cursor, epochs))
}
