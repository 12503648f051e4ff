//! A file with a line of JSON for each block. Events and their position are in the same line, so no crash can store
//! one without the other. A line also has the selection, since its position says nothing about other events.
//!
//! The file's last block says where to continue, so lines that were removed from its end are written again. Only for a
//! file without lines does the position file count. It is written after the line: a crash in between, and then a
//! rotation, repeats that block and skips none.
//!
//! If somebody else changes the file, it is opened again by the same rules as at a start.

use std::fmt::Display;
use std::fs::{DirEntry, File, Metadata};
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use dgt_client::api::{EventBlock, EventSelector, Position};
use ledger::durable::{file_id, sync_folder};
use serde::Serialize;

use super::position_file::{PositionFile, Written};
use super::tail::{BlockLine, Tail};
use super::watched::WatchedFile;
use crate::ask::{NoDoubt, confirm_or_refuse, refuse_incomplete, tell, warn};
use crate::local::files::is_stream;

/// The time for an editor or logrotate to finish what it has begun.
const SETTLING: Duration = Duration::from_millis(500);
/// How often the file is opened again because it was rotated at that very moment.
const ROTATIONS_WHILE_OPENING: usize = 3;
/// How long before a file was emptied its copy may have been made.
const COPY_AGE: Duration = Duration::from_secs(60);

pub(super) struct Journal {
    path: PathBuf,
    select: Vec<EventSelector>,
    file: WatchedFile,
    id: [u8; 8],
    position_file: Option<PositionFile>,
    written: Option<Written>,
    start: Start,
}

/// What decides where a file without lines begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    /// The command line, with this height.
    At(u64),
    /// The command line, whatever the position file contains.
    Forced,
    /// The position file, if it has a position.
    Unknown,
    /// The lines that this process has seen.
    Begun,
}

#[derive(Serialize)]
struct Line<'a> {
    #[serde(flatten)]
    block: &'a EventBlock,
    select: &'a [EventSelector],
}

impl Journal {
    pub(super) fn open(path: &Path, select: &[EventSelector], start: Start) -> Result<Self> {
        Self::open_after(path, 0o666, select, start, None)
    }

    pub(super) fn reopen(self) -> Result<Self> {
        std::thread::sleep(SETTLING);
        let Self { path, select, file, position_file, written, start, .. } = self;
        let (mode, is_deleted) = (file.metadata().mode(), file.is_deleted());
        drop((file, position_file));
        let journal = Self::open_after(&path, mode, &select, start, written)?;
        // A program that compresses a file deletes it, too, with the lines that came after it had read to the end.
        if is_deleted && let Some(Written { position, file: None }) = journal.written {
            journal.refuse_gap(format_args!(
                "was deleted while dgt was appending to it. If the rotated copy ends before block {}, events are \
                 missing. To fetch the missing events, pass the last position in the rotated copy with --after and --force. To \
                 rotate without loss, see docs/build/events.md",
                position.height
            ))?;
        }
        Ok(journal)
    }

    fn open_after(
        path: &Path,
        mode: u32,
        select: &[EventSelector],
        start: Start,
        known: Option<Written>,
    ) -> Result<Self> {
        let read = |file: WatchedFile| -> Result<Self> {
            let tail = Tail::of(file.file())?;
            ensure!(
                tail.last.as_ref().is_none_or(|last| last.follows(select)),
                "the file's last line is for another contract, kind or filter; choose a new file"
            );
            let position_file = position_file(path, select)?;
            let written = known.or_else(|| position_file.as_ref()?.read());
            let (id, path, select) = (file_id(path)?, path.to_owned(), select.to_vec());
            let mut journal = Self { path, select, file, id, position_file, written, start };
            journal.mend(&tail)?;
            match &tail.last {
                Some(last) => journal.continue_after(last, tail.has_foreign_lines)?,
                None => journal.continue_without_lines()?,
            }
            journal.file.accept_own_messages()?;
            journal.store_position()?;
            // If a power loss took a new file away, the next run would begin at a later block.
            sync_folder(journal.path.canonicalize()?.parent().unwrap_or(&journal.path))?;
            Ok(journal)
        };
        let open = || -> Result<Self> {
            let mut options = File::options();
            options.read(true).append(true).create(true).mode(mode);
            for _ in 0..ROTATIONS_WHILE_OPENING {
                match read(WatchedFile::open(path, &options)?) {
                    Err(error) if was_rotated(&error) => std::thread::sleep(SETTLING),
                    opened => return opened,
                }
            }
            read(WatchedFile::open(path, &options)?)
        };
        open().with_context(|| format!("opening {}", path.display()))
    }

    /// The block after which the events continue.
    pub(super) fn position(&self) -> Option<Position> {
        self.written.map(|it| it.position)
    }

    /// Whether only the position file vouches for [`Self::position`].
    pub(super) fn is_remembered(&self) -> bool {
        self.written.is_some() && self.start != Start::Begun
    }

    /// Makes this a first start.
    pub(super) fn forget(&mut self, reason: impl Display) -> Result<()> {
        if let Some(Written { position, .. }) = self.written.take() {
            self.refuse_gap(format_args!(
                "had the position {position}, but dgt cannot resume there, because {reason}. Starting with the \
                 next new block may skip events"
            ))?;
        }
        Ok(())
    }

    /// Whether the journal must be opened again.
    pub(super) fn is_changed(&self) -> bool {
        self.file.is_changed() || self.position_file.as_ref().is_some_and(PositionFile::is_changed)
    }

    /// Returns `false` if the journal must be opened again, and the block does not count as written.
    pub(super) fn append(&mut self, block: &EventBlock) -> Result<bool> {
        let line = serde_json::to_string(&Line { block, select: &self.select })? + "\n";
        let bytes = line.len() as u64;
        let length = self.file.metadata().len() + bytes;
        let appended = self.file.write(length, |mut file| file.write_all(line.as_bytes()));
        if !appended.with_context(|| format!("writing {}", self.path.display()))? {
            // Alone in a file that was just emptied, the line would hide those that the file's copy lacks.
            if length > bytes && self.file.file().metadata()?.len() == bytes {
                self.file.file().set_len(0)?;
            }
            self.warn(
                NoDoubt::Recovering,
                format_args!(
                    "was changed while block {} was being written, so that block may appear twice",
                    block.block_num
                ),
            );
            return Ok(false);
        }
        self.has_line(block.position);
        self.store_position().map(|()| true)
    }

    fn has_line(&mut self, position: Position) {
        (self.written, self.start) = (Some(Written { position, file: Some(self.id) }), Start::Begun);
    }

    fn continue_after(&mut self, last: &BlockLine, has_foreign_lines: bool) -> Result<()> {
        let height = last.position.height;
        if has_foreign_lines {
            self.warn(
                NoDoubt::Certain,
                format_args!(
                    "ends with text that is not an event. The text is kept, and the events continue after \
                     block {height}"
                ),
            );
        }
        match self.written.map(|it| (it.position.height, it.file == Some(self.id))) {
            Some((before, _)) if before > height => self.warn(NoDoubt::Recovering, format_args!(
                "ends with block {height}, although dgt had already written the events up to block {before}. The \
                 missing events are written again"
            )),
            // The line went into the file just after it was emptied.
            Some((before, true)) if before < height && last.is_first => self.refuse_truncated(before)?,
            _ => {}
        }
        self.has_line(last.position);
        Ok(())
    }

    fn continue_without_lines(&mut self) -> Result<()> {
        match (self.written.take(), self.start) {
            (None, Start::At(_)) | (_, Start::Forced) => {}
            (None, _) => self.refuse_gap(
                "has no stored position, so the next block may not be the first that you lack. Pass the first block \
                 with --from, or your last position with --after",
            )?,
            (Some(Written { position: Position { height, .. }, .. }), Start::At(first)) => {
                if first != height.saturating_add(1) {
                    let problem = format!(
                        "{} had reached block {height}, so beginning with block {first} repeats or skips events. To \
                         continue where the rotated file ended, leave out --from and --after",
                        self.path.display()
                    );
                    confirm_or_refuse(
                        &format!("{problem}. Begin there anyway?"),
                        format_args!("{problem}. To begin there anyway, add --force"),
                    )?;
                }
            }
            (Some(Written { mut position, file }), _) => {
                if file == Some(self.id) {
                    // The lines that came between the copy and the truncation are in neither file.
                    match self.end_of_copy() {
                        Some(copied) => position = std::cmp::min_by_key(position, copied, |it| it.height),
                        None => self.refuse_truncated(position.height)?,
                    }
                }
                if file.is_some() {
                    let (path, height) = (self.path.display(), position.height);
                    tell(format_args!("note: {path} is now empty; continuing after block {height}"));
                }
                self.written = Some(Written { position, file: None });
            }
        }
        Ok(())
    }

    /// The last position in a copy such as `FILE.1`, made just before the file was emptied.
    fn end_of_copy(&self) -> Option<Position> {
        let (path, emptied) = (self.path.canonicalize().ok()?, self.file.metadata().modified().ok()?);
        let name = path.file_name()?.as_encoded_bytes();
        let end = |entry: DirEntry| {
            entry.file_name().as_encoded_bytes().strip_prefix(name).filter(|rest| !rest.is_empty())?;
            let made = entry.metadata().ok().filter(Metadata::is_file)?.modified().ok()?;
            emptied.duration_since(made).ok().filter(|age| *age <= COPY_AGE)?;
            let last = Tail::of(&File::open(entry.path()).ok()?).ok()?.last?;
            last.follows(&self.select).then_some((made, last.position))
        };
        let ends = path.parent()?.read_dir().ok()?.flatten().filter_map(end);
        ends.max_by_key(|(made, position)| (*made, position.height)).map(|(_, position)| position)
    }

    /// Lets the next line begin on a line of its own. If the file changes meanwhile, the next block notices that.
    fn mend(&mut self, tail: &Tail) -> Result<()> {
        let line_break = if tail.lacks_line_break { "\n" } else { "" };
        if tail.lacks_line_break || tail.length < self.file.metadata().len() {
            self.file.write(tail.length + line_break.len() as u64, |mut file| {
                file.set_len(tail.length).and_then(|()| file.write_all(line_break.as_bytes()))
            })?;
        }
        Ok(())
    }

    fn store_position(&mut self) -> Result<()> {
        let Some((file, written)) = self.position_file.as_mut().zip(self.written) else { return Ok(()) };
        file.store(written).with_context(|| format!("writing {}", PositionFile::path(&self.path).display()))
    }

    fn refuse_truncated(&self, height: u64) -> Result<()> {
        self.refuse_gap(format_args!(
            "was emptied in place. If the rotated copy ends before block {height}, events are missing. To fetch the \
             missing events, pass the last position in the rotated copy with --after and --force. To rotate without \
             loss, see docs/build/events.md"
        ))
    }

    fn refuse_gap(&self, text: impl Display) -> Result<()> {
        refuse_incomplete(format_args!("{} {text}", self.path.display()))
    }

    fn warn(&self, reason: NoDoubt, text: impl Display) {
        warn(reason, format_args!("{} {text}", self.path.display()));
    }
}

/// Whether a file that was just opened has since been renamed or emptied.
fn was_rotated(error: &anyhow::Error) -> bool {
    let kind = error.downcast_ref::<std::io::Error>().map(std::io::Error::kind);
    matches!(kind, Some(ErrorKind::NotFound | ErrorKind::UnexpectedEof))
}

/// The events do not depend on it, so the folder need not be writable.
fn position_file(events: &Path, select: &[EventSelector]) -> Result<Option<PositionFile>> {
    match (!is_stream(events)).then(|| PositionFile::open(events, select)).transpose() {
        Err(error) if error.kind() != ErrorKind::WouldBlock => {
            let path = PositionFile::path(events);
            warn(
                NoDoubt::Certain,
                format_args!(
                    "cannot write {}: {error}. Without this position file, a start after a rotation needs --after",
                    path.display()
                ),
            );
            Ok(None)
        }
        opened => Ok(opened?),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::{Path, PathBuf};

    use dgt_client::api::{Base64, EmittedEvent, Event, U64};
    use ledger_types::{BlockId, NetworkId, TransactionId};
    use tempfile::TempDir;

    use super::{EventBlock, Journal, Position, Result, Start};

    fn block(height: u64) -> EventBlock {
        let event =
            Event { attributes: Vec::new(), data: Base64::from(vec![7; 9_000]), event_type: "ä\n".into() };
        EventBlock {
            block_id: BlockId([1; 64]),
            block_num: U64(height),
            events: vec![EmittedEvent { event, transaction_id: TransactionId::ZERO }],
            position: Position { height, block: BlockId([1; 64]), network: Some(NetworkId::ZERO) },
            time_ms: U64(0),
        }
    }

    fn open(path: &Path) -> Result<Journal> {
        Journal::open(path, &[], Start::Forced)
    }

    fn file_with(content: &[u8]) -> (TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("events");
        fs::write(&path, content).unwrap();
        (folder, path)
    }

    #[test]
    fn a_line_counts_only_when_it_is_whole() {
        let (_folder, path) = file_with(b"");
        let mut journal = open(&path).unwrap();
        (1..=2).for_each(|height| assert!(journal.append(&block(height)).unwrap()));
        assert!(format!("{:#}", open(&path).err().unwrap()).contains("another process"));
        let both = fs::read(&path).unwrap();
        let line = both.len() / 2;
        let near_ends = [0, 1, 20, line - 2, line - 1, line, line + 1, line + 9_000];
        for cut in near_ends.into_iter().chain((2 * line - 396..=2 * line).step_by(33)) {
            let zeros = vec![0; cut % 2 * 100];
            let (_folder, path) = file_with(&[&both[..cut], &zeros].concat());
            let (position, lines) = (open(&path).unwrap().position(), (cut + 1) / line);
            assert_eq!(position.map_or(0, |it| it.height as usize), lines, "{cut}");
            assert_eq!(fs::read(&path).unwrap(), both[..lines * line], "{cut}");
        }
    }

    #[test]
    fn a_rotation_during_the_start_does_not_end_the_program() {
        for _ in 0..3 {
            let (folder, path) = file_with(b"");
            assert!(open(&path).unwrap().append(&block(1)).unwrap());
            let position_file = folder.path().join(".events.position");
            fs::remove_file(&position_file).unwrap();
            std::thread::scope(|threads| {
                let opening = threads.spawn(|| open(&path).map(drop));
                // The position file is created after the events file was opened.
                while !position_file.exists() && !opening.is_finished() {
                    std::hint::spin_loop();
                }
                fs::rename(&path, folder.path().join("events.1")).unwrap();
                opening.join().unwrap().unwrap();
            });
        }
    }

    #[test]
    fn another_file_is_left_as_it_is() {
        for text in ["a secret key", "a\nb\n", "{}\n{", "{\"block_id\":\"1\"}", "\0\0", "{\0\"\0\n\0"] {
            let (folder, path) = file_with(text.as_bytes());
            assert!(
                format!("{:#}", open(&path).err().unwrap()).contains("something other than events"),
                "{text:?}"
            );
            assert_eq!(fs::read_to_string(path).unwrap(), text);
            assert_eq!(folder.path().read_dir().unwrap().count(), 1);
        }
    }

    #[test]
    fn the_commands_own_messages_are_no_other_content() {
        let (_folder, path) = file_with(b"note: events is now empty\nwarning: no answer\n");
        assert!(open(&path).unwrap().append(&block(1)).unwrap());
        assert_eq!(open(&path).unwrap().position(), Some(block(1).position));
    }

    #[test]
    fn a_line_does_not_count_if_its_file_has_lost_its_name() {
        let (_folder, path) = file_with(b"");
        let mut journal = open(&path).unwrap();
        assert!(journal.append(&block(u64::MAX - 1)).unwrap());
        fs::remove_file(&path).unwrap();
        assert!(format!("{:#}", open(&path).err().unwrap()).contains("another process"));
        assert!(!journal.append(&block(u64::MAX)).unwrap());
        drop(journal);
        let position = Journal::open(&path, &[], Start::Unknown).unwrap().position();
        assert_eq!(position, Some(block(u64::MAX - 1).position));
    }
}
