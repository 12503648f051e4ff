//! A file with a line of JSON for each block. Events and their position are in the same line, so no crash can store
//! one without the other. A line also has the selection, since its position says nothing about other events.

use std::fs::{File, TryLockError};
use std::io::{BufReader, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::api::{EventBlock, EventSelector, Position};
use serde::{Deserialize, Serialize};

const LINE_START: &[u8] = br#"{"block_id":""#;
const FOREIGN: &str = "it has other content than events; choose a new file";

pub(super) struct Journal {
    path: PathBuf,
    file: File,
    select: Vec<EventSelector>,
}

#[derive(Serialize)]
struct Line<'a> {
    #[serde(flatten)]
    block: &'a EventBlock,
    select: &'a [EventSelector],
}

#[derive(Deserialize)]
struct LastLine {
    position: Position,
    /// The lines of `-F json` lack it.
    select: Option<Vec<EventSelector>>,
}

impl Journal {
    /// Also returns the last position. A line that a crash has cut short is removed.
    pub(super) fn open(path: &Path, select: &[EventSelector]) -> Result<(Self, Option<Position>)> {
        let open = || {
            let file = File::options().read(true).append(true).create(true).open(path)?;
            ensure!(file.metadata()?.is_file(), "it is not a regular file");
            match file.try_lock() {
                Err(TryLockError::WouldBlock) => bail!("another process appends to it"),
                locked => locked?,
            }
            let position = recover(&file, select)?;
            // If a power loss took a new file away, the next run would begin at a later block.
            File::open(path.canonicalize()?.parent().unwrap_or(path))?.sync_all()?;
            Ok((Self { path: path.to_owned(), file, select: select.to_vec() }, position))
        };
        open().with_context(|| format!("opening {}", path.display()))
    }

    pub(super) fn append(&mut self, block: &EventBlock) -> Result<()> {
        let line = serde_json::to_string(&Line { block, select: &self.select })? + "\n";
        let written = self.file.write_all(line.as_bytes()).and_then(|()| self.file.sync_data());
        written.with_context(|| format!("writing {}", self.path.display()))
    }
}

/// Changes nothing unless the file ends as a journal does.
fn recover(mut file: &File, select: &[EventSelector]) -> Result<Option<Position>> {
    let length = file.metadata()?.len();
    let whole = line_start(file, length)?;
    let mut torn = vec![0; (length - whole).min(LINE_START.len() as u64) as usize];
    file.read_exact_at(&mut torn, whole)?;
    // After a power loss, what was not synced may be zeros.
    ensure!(LINE_START.starts_with(&torn) || (whole > 0 && torn.iter().all(|byte| *byte == 0)), FOREIGN);
    let mut position = None;
    if whole > 0 {
        let start = file.seek(SeekFrom::Start(line_start(file, whole - 1)?))?;
        let last: LastLine =
            serde_json::from_reader(BufReader::new(file.take(whole - start))).with_context(|| {
                format!("{FOREIGN}, or if a crash has damaged the last line, cut it to {start} bytes")
            })?;
        ensure!(
            last.select.is_none_or(|stored| stored == select),
            "it follows another contract, kind or filter, which its last line shows; choose a new file"
        );
        position = Some(last.position);
    }
    file.set_len(whole)?;
    Ok(position)
}

/// The offset after the last line break before `end`, or 0.
fn line_start(file: &File, mut end: u64) -> Result<u64> {
    let mut buffer = [0; 8192];
    while end > 0 {
        let start = end.saturating_sub(buffer.len() as u64);
        let piece = &mut buffer[..(end - start) as usize];
        file.read_exact_at(piece, start)?;
        if let Some(at) = piece.iter().rposition(|byte| *byte == b'\n') {
            return Ok(start + at as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}

#[cfg(test)]
mod tests {
    use dgt_client::api::{Base64, EmittedEvent, Event, U64};
    use ledger_types::{BlockId, TransactionId};

    use super::{EventBlock, FOREIGN, Journal, Position};

    fn block(height: u64) -> EventBlock {
        let event =
            Event { attributes: Vec::new(), data: Base64::from(vec![7; 9_000]), event_type: "a\n".into() };
        EventBlock {
            block_id: BlockId([1; 64]),
            block_num: U64(height),
            events: vec![EmittedEvent { event, transaction_id: TransactionId::ZERO }],
            position: Position { height, block: BlockId([1; 64]), network: None },
            time_ms: U64(0),
        }
    }

    #[test]
    fn a_line_counts_only_when_it_is_whole() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (mut journal, _) = Journal::open(file.path(), &[]).unwrap();
        (1..=2).for_each(|height| journal.append(&block(height)).unwrap());
        assert!(format!("{:#}", Journal::open(file.path(), &[]).err().unwrap()).contains("another process"));
        let both = std::fs::read(file.path()).unwrap();
        let line = both.len() / 2;
        for kept in [0, 1, 20, line - 1, line, line + 1, line + 9_000, 2 * line - 1, 2 * line] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), &both[..kept]).unwrap();
            let (_, position) = Journal::open(file.path(), &[]).unwrap();
            assert_eq!(position.map_or(0, |it| it.height as usize), kept / line, "{kept}");
            assert_eq!(std::fs::read(file.path()).unwrap(), both[..kept / line * line], "{kept}");
        }
    }

    #[test]
    fn another_file_is_left_as_it_is() {
        for text in ["a secret key", "a\nb\n", "\n", "{}\n{", "\0\0"] {
            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(file.path(), text).unwrap();
            assert!(
                format!("{:#}", Journal::open(file.path(), &[]).err().unwrap()).contains(FOREIGN),
                "{text:?}"
            );
            assert_eq!(std::fs::read_to_string(file.path()).unwrap(), text);
        }
    }
}
