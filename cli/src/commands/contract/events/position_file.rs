//! `.FILE.position`, which has the position of the last line that was written to a file of events. It is hidden so that
//! patterns such as `FILE*` neither rotate nor read it.

use std::ffi::OsString;
use std::fs::File;
use std::io::{Read as _, Result};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use dgt_client::api::{EventSelector, Position};
use ledger_types::hash::sha256;
use rustix::fs::OFlags;
use serde::{Deserialize, Serialize};

use super::watched::WatchedFile;

/// One sector, which a crash does not tear. So it is overwritten in place, and keeps its lock.
const BYTES: usize = 512;

pub(super) struct PositionFile {
    file: WatchedFile,
    selection: String,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Written {
    pub(super) position: Position,
    /// The id of the file that has the line. `None` once that line is known to be gone.
    pub(super) file: Option<[u8; 8]>,
}

#[derive(Serialize, Deserialize)]
struct Content {
    #[serde(flatten)]
    written: Written,
    /// A hash of the selectors.
    selection: String,
}

impl PositionFile {
    pub(super) fn path(events: &Path) -> PathBuf {
        let name = events.file_name().unwrap_or_default();
        events.with_file_name(OsString::from_iter([".".as_ref(), name, ".position".as_ref()]))
    }

    pub(super) fn open(events: &Path, select: &[EventSelector]) -> Result<Self> {
        let mut options = File::options();
        options.read(true).write(true).create(true).custom_flags(OFlags::NOFOLLOW.bits().cast_signed());
        let selection = sha256(&[&serde_json::to_vec(select)?]).to_string();
        Ok(Self { file: WatchedFile::open(&Self::path(events), &options)?, selection })
    }

    /// `None` if the file is new, damaged, or of another selection.
    pub(super) fn read(&self) -> Option<Written> {
        let content: Content = serde_json::from_reader(self.file.file().take(BYTES as u64)).ok()?;
        (content.selection == self.selection).then_some(content.written)
    }

    pub(super) fn is_changed(&self) -> bool {
        self.file.is_changed()
    }

    pub(super) fn store(&mut self, written: Written) -> Result<()> {
        let content = serde_json::to_string(&Content { written, selection: self.selection.clone() })?;
        let line = format!("{content:0$}\n", BYTES - 1);
        let change =
            |file: &File| file.write_all_at(line.as_bytes(), 0).and_then(|()| file.set_len(BYTES as u64));
        self.file.write(BYTES as u64, change).map(drop)
    }
}
