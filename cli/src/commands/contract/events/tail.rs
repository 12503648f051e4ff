//! Reads the end of a file of events, as a crash or an editor may have left it.

use std::fs::File;
use std::io::{BufReader, Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::FileExt as _;

use anyhow::{Result, bail, ensure};
use dgt_client::api::{EventSelector, Position};
use serde::Deserialize;

const LINE_START: &[u8] = br#"{"block_id":""#;
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// A script may send standard error to the same file.
const OWN_MESSAGES: [&str; 3] = ["note: ", "warning: ", "error: "];
const FOREIGN: &str =
    "the file contains something other than events, or is not UTF-8; move it away, or choose a new file";
/// How far back the last block is looked for. A block's line has at most half as many bytes.
const SEARCHED_BYTES: u64 = 512 << 20;
const SEARCHED_LINES: usize = 1_000;

pub(super) struct Tail {
    /// `None` if the file has no lines, or only blank ones.
    pub(super) last: Option<BlockLine>,
    /// Whether other text follows that line.
    pub(super) has_foreign_lines: bool,
    /// The file's length without what a crash has left of an unfinished line.
    pub(super) length: u64,
    pub(super) lacks_line_break: bool,
}

#[derive(Deserialize)]
pub(super) struct BlockLine {
    pub(super) position: Position,
    /// The lines of `-F json` lack it.
    select: Option<Vec<EventSelector>>,
    #[serde(skip)]
    pub(super) is_first: bool,
}

enum Line {
    Block(BlockLine),
    Blank,
    /// The beginning of a block's line.
    Unfinished,
    Foreign,
}

impl BlockLine {
    pub(super) fn follows(&self, select: &[EventSelector]) -> bool {
        self.select.as_ref().is_none_or(|stored| stored == select)
    }
}

impl Tail {
    /// Fails for a file that has content, but no block.
    pub(super) fn of(file: &File) -> Result<Self> {
        let size = file.metadata()?.len();
        let floor = size.saturating_sub(SEARCHED_BYTES);
        // After a power loss, what was not synced may be zeros.
        let length = after_last(file, floor, size, |byte| byte != 0)?;
        ensure!(length > 0 || size == 0, FOREIGN);
        let mut tail = Self { last: None, has_foreign_lines: false, length, lacks_line_break: false };
        let mut end = length;
        for _ in 0..SEARCHED_LINES {
            let start = after_last(file, floor, end, |byte| byte == b'\n')?;
            let line = Line::read(file, start, end)?;
            let is_torn = end == length && matches!(line, Line::Unfinished);
            tail.lacks_line_break |= end == length && start < end && !is_torn;
            match line {
                Line::Block(last) => return Ok(Self { last: Some(last), ..tail }),
                Line::Blank => {}
                Line::Unfinished if is_torn => tail.length = start,
                Line::Unfinished | Line::Foreign => tail.has_foreign_lines = true,
            }
            match start.checked_sub(1) {
                Some(line_break) => end = line_break,
                None if tail.has_foreign_lines => break,
                None => return Ok(tail),
            }
        }
        bail!(FOREIGN)
    }
}

impl Line {
    fn read(mut file: &File, start: u64, end: u64) -> Result<Self> {
        let mut head = vec![0; (end - start).min(64) as usize];
        file.read_exact_at(&mut head, start)?;
        let text = head.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&head);
        let is_own_message = OWN_MESSAGES.iter().any(|start| text.starts_with(start.as_bytes()));
        if is_own_message || text.trim_ascii().is_empty() && head.len() as u64 == end - start {
            return Ok(Self::Blank);
        }
        let from = file.seek(SeekFrom::Start(start + (head.len() - text.len()) as u64))?;
        let begins_well = text.iter().zip(LINE_START).all(|(found, expected)| found == expected);
        Ok(match serde_json::from_reader(BufReader::new(file.take(end - from))) {
            Ok(line) => Self::Block(BlockLine { is_first: start == 0, ..line }),
            Err(error) if error.is_io() => return Err(error.into()),
            Err(error) if error.is_eof() && begins_well => Self::Unfinished,
            Err(_) => Self::Foreign,
        })
    }
}

/// The offset after the last wanted byte before `end`, or 0. Fails instead of searching below `floor`.
fn after_last(file: &File, floor: u64, mut end: u64, is_wanted: impl Fn(u8) -> bool) -> Result<u64> {
    let mut buffer = [0; 8192];
    while end > 0 {
        ensure!(end > floor, FOREIGN);
        let start = end.saturating_sub(buffer.len() as u64);
        let piece = &mut buffer[..(end - start) as usize];
        file.read_exact_at(piece, start)?;
        if let Some(at) = piece.iter().rposition(|byte| is_wanted(*byte)) {
            return Ok(start + at as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}
