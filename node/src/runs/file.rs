//! A file of runs: its name, and the blocks that it claims to contain.

use std::fmt;
use std::fs::File;
use std::io::{self, BufReader, Seek as _, SeekFrom};
use std::path::PathBuf;

use anyhow::{Error, Result, ensure};

use super::format::{EncodedRun, RunPrefix, truncated};

/// The name of a run file, such as `000000000001.run`, or `000000000121-2.run` after the network's second rollback.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RunFileName {
    /// The number of rollbacks that the network had been through when the file was written.
    pub(super) rollbacks: usize,
    pub(super) first_height: u64,
}

impl RunFileName {
    /// Parses a file name. Case is ignored, because the file systems of some removable disks do not preserve it.
    pub(super) fn parse(name: &str) -> Option<Self> {
        let (stem, _) =
            name.rsplit_once('.').filter(|(_, extension)| extension.eq_ignore_ascii_case("run"))?;
        let (height, rollbacks) = stem.split_once('-').unwrap_or((stem, "0"));
        Some(Self { rollbacks: rollbacks.parse().ok()?, first_height: height.parse().ok()? })
    }
}

impl fmt::Display for RunFileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.rollbacks {
            0 => write!(f, "{:012}.run", self.first_height),
            rollbacks => write!(f, "{:012}-{rollbacks}.run", self.first_height),
        }
    }
}

pub(super) struct RunFile {
    pub(super) name: RunFileName,
    /// The first height that cannot be read from this file.
    pub(super) readable_end: u64,
    /// The height after the last block that the file claims to contain. It differs from `readable_end` only if the file
    /// is damaged.
    pub(super) claimed_end: u64,
    /// The error that occurred at `readable_end`, if any.
    pub(super) damage: Option<Error>,
    path: PathBuf,
    /// The file offset at which the search for the next block begins.
    offset: u64,
}

impl RunFile {
    /// Determines which blocks a file contains. Block bodies are skipped, so a damaged body is detected only during
    /// verification.
    pub(super) fn scan(path: PathBuf, name: RunFileName) -> Self {
        let first = name.first_height;
        let claimed_end = first.saturating_add(1);
        let mut file = Self { name, readable_end: first, claimed_end, damage: None, path, offset: 0 };
        file.damage = file.find_end().err();
        file
    }

    fn find_end(&mut self) -> Result<()> {
        // Check the file type first: opening a named pipe would block.
        let metadata = self.path.metadata()?;
        ensure!(metadata.is_file(), "not a file");
        let mut input = BufReader::new(File::open(&self.path)?);
        loop {
            let prefix = RunPrefix::read(&mut input)?;
            let next = self.readable_end;
            let found = prefix.heights.start();
            ensure!(prefix.heights.contains(&next), "expected block {next}, found block {found}");
            self.claimed_end = prefix.heights.end().saturating_add(1);
            let offset = prefix.skip_rest(&mut input)?;
            ensure!(offset <= metadata.len(), truncated());
            self.readable_end = self.claimed_end;
            if offset == metadata.len() {
                return Ok(());
            }
        }
    }

    /// Whether reading failed with an OS error. Such an error may be temporary, whereas damaged contents stay damaged
    /// until the file changes.
    pub(super) fn is_unreadable(&self) -> bool {
        self.damage.as_ref().and_then(Error::downcast_ref).and_then(io::Error::raw_os_error).is_some()
    }

    pub(super) fn has(&self, height: u64) -> bool {
        (self.name.first_height..self.readable_end).contains(&height)
    }

    /// Reads the run that contains the block at `height`. The height must not decrease from one call to the next.
    pub(super) fn read(&mut self, height: u64) -> Result<EncodedRun> {
        let mut input = BufReader::new(File::open(&self.path)?);
        input.seek(SeekFrom::Start(self.offset))?;
        loop {
            let prefix = RunPrefix::read(&mut input)?;
            if prefix.heights.contains(&height) {
                input.seek(SeekFrom::Start(self.offset))?;
                return Ok(EncodedRun::read(&mut input)?);
            }
            self.offset = prefix.skip_rest(&mut input)?;
        }
    }

    /// Like [`Self::read`], but does not move on, so that earlier blocks can still be read.
    pub(super) fn peek(&mut self, height: u64) -> Result<EncodedRun> {
        let offset = self.offset;
        let run = self.read(height);
        self.offset = offset;
        run
    }

    /// Ignores the blocks at or above height `end`, and any damage among them.
    pub(super) fn cut_at(&mut self, end: u64) {
        self.damage.take_if(|_| self.readable_end >= end);
        self.readable_end = self.readable_end.min(end);
        self.claimed_end = self.claimed_end.min(end);
    }

    pub(super) fn mark_damaged(&mut self, height: u64, error: Error) {
        self.readable_end = height;
        self.damage = Some(error);
    }
}
