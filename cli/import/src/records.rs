//! Splits CSV into records and cells.
//!
//! The `csv` crate is unsuitable here. It cannot distinguish an empty string (`""`) from NULL (an empty cell), and
//! after an unclosed quote it silently reads the rest of the file into one cell.

use std::io::{BufRead as _, BufReader, Read};
use std::mem;

use serde::{Deserialize, Serialize};
use txfamilies::container::ColumnType;

use crate::encoding::TextEncoding;
use crate::limits::{PADDED_CELLS, RECORD_BYTES, WIDEST};
use crate::number::{DecimalSign, WrittenNumber, is_number};
use crate::source::ImportError;
use crate::time::looks_like_time;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Dialect {
    pub(crate) encoding: TextEncoding,
    pub(crate) separator: u8,
    /// Whether a backslash inside quotes escapes the next character.
    pub(crate) has_escapes: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct CsvCell {
    pub(crate) text: String,
    pub(crate) is_quoted: bool,
    pub(crate) kind: CellKind,
    /// Whether the sheet says that it sums up other rows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_total: bool,
    /// Whether the sheet computes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_formula: bool,
    /// Whether the sheet shows it rounded, scaled, or not at all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_shown_otherwise: bool,
    /// Whether the sheet shows the cell struck through.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_struck: bool,
}

/// What a sheet or JSON says about a cell. Times and booleans need no kind, because their text is unambiguous.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) enum CellKind {
    #[default]
    Text,
    /// The text is in Rust's syntax, whatever the notation of the column.
    Number,
    /// A `Number` that the sheet shows with words.
    Labelled(Box<NumberLabel>),
    /// A `Number` that the sheet shows multiplied by 100.
    Percentage,
    /// A number with more digits than a spreadsheet keeps.
    Approximate,
    /// The cell has no value, for this reason.
    Invalid(String),
    /// The JSON object lacks the key.
    Absent,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct NumberLabel {
    /// The number with its words, such as `€5.00`.
    pub(crate) shown: String,
    /// The currency or unit.
    pub(crate) unit: Option<String>,
    /// Whether people would take it for text, like `Week 5` or `yes`.
    pub(crate) is_name: bool,
}

impl CsvCell {
    pub(crate) fn plain(text: &str) -> Self {
        Self { text: text.to_owned(), ..Self::default() }
    }

    pub(crate) fn invalid(text: &str, reason: String) -> Self {
        Self { kind: CellKind::Invalid(reason), ..Self::plain(text) }
    }

    pub(crate) fn is_null(&self) -> bool {
        self.text.is_empty() && !self.is_quoted && !self.is_invalid()
    }

    pub(crate) fn is_number(&self) -> bool {
        matches!(
            self.kind,
            CellKind::Number | CellKind::Labelled(_) | CellKind::Percentage | CellKind::Approximate
        )
    }

    /// The value of a cell that [is a number](Self::is_number).
    pub(crate) fn number(&self) -> Option<WrittenNumber> {
        let mut number = DecimalSign::Point.read(self.text.trim())?;
        number.unit = self.label().and_then(|label| label.unit.clone());
        Some(number)
    }

    pub(crate) fn label(&self) -> Option<&NumberLabel> {
        match &self.kind {
            CellKind::Labelled(label) => Some(label),
            _ => None,
        }
    }

    /// The bytes of its texts.
    pub(crate) fn size(&self) -> usize {
        self.text.len()
            + self.label().map_or(0, |it| it.shown.len() + it.unit.as_ref().map_or(0, String::len))
    }

    pub(crate) fn is_invalid(&self) -> bool {
        matches!(self.kind, CellKind::Invalid(_))
    }

    /// Fails if the text must not be taken as a value of this type.
    pub(crate) fn check(&self, column: ColumnType) -> Result<(), String> {
        match &self.kind {
            CellKind::Invalid(reason) => Err(reason.clone()),
            CellKind::Approximate if !matches!(column, ColumnType::Float | ColumnType::Double) => {
                Err(format!(
                    "{} may have lost digits, because a spreadsheet keeps only 15 digits; enter the value as text",
                    self.text
                ))
            }
            _ => Ok(()),
        }
    }
}

/// Whether the cell is a number or a time, which a heading hardly is.
pub(crate) fn is_value(cell: &CsvCell) -> bool {
    let text = cell.text.trim();
    text.len() < 100 && (is_number(text) || looks_like_time(text))
}

#[derive(Debug)]
pub(crate) struct CsvRecord {
    pub(crate) line: u64,
    pub(crate) text: String,
    /// Never empty. It lacks the empty cells beyond [`WIDEST`].
    pub(crate) cells: Vec<CsvCell>,
    /// If the record is malformed, the reason.
    pub(crate) flaw: Option<String>,
    /// Whether it is a remark below the table.
    pub(crate) is_footnote: bool,
}

impl CsvRecord {
    /// The number of cells up to the last one that has text.
    pub(crate) fn filled_width(&self) -> usize {
        self.cells.iter().rposition(|cell| !cell.text.trim().is_empty()).map_or(0, |at| at + 1)
    }
}

/// An iterator over the records of a file. It skips empty lines. Lines may end with LF, CR LF or CR.
pub(crate) struct CsvRecords<'a> {
    bytes: BufReader<Box<dyn Read + 'a>>,
    dialect: Dialect,
    line: u64,
    previous: u8,
    has_empty_lines: bool,
    most_lines: u64,
}

impl<'a> CsvRecords<'a> {
    pub(crate) fn new(file: impl Read + 'a, dialect: Dialect) -> Self {
        Self {
            bytes: BufReader::new(dialect.encoding.decode(file)),
            dialect,
            line: 1,
            previous: 0,
            has_empty_lines: false,
            most_lines: u64::MAX,
        }
    }

    /// Yields each empty line as a record with one empty cell.
    pub(crate) fn with_empty_lines(self) -> Self {
        Self { has_empty_lines: true, ..self }
    }

    pub(crate) fn with_most_lines(self, most_lines: u64) -> Self {
        Self { most_lines, ..self }
    }

    fn read(&mut self) -> Result<Option<CsvRecord>, ImportError> {
        let mut line = self.line;
        let mut record = PartialRecord::default();
        while let buffered @ &[byte, ..] = self.bytes.fill_buf()? {
            let taken = record.push_text(buffered, self.dialect);
            if taken > 0 {
                self.previous = buffered[taken - 1];
                self.bytes.consume(taken);
                continue;
            }
            self.bytes.consume(1);
            let previous = mem::replace(&mut self.previous, byte);
            if matches!(byte, b'\r' | b'\n') {
                // The LF of a CR LF ends no further line.
                let ends_line = byte == b'\r' || previous != b'\r';
                if ends_line && self.line > self.most_lines {
                    let limit = self.most_lines;
                    return Err(
                        format!("the file has more than {limit} lines, counting the empty ones").into()
                    );
                }
                self.line += u64::from(ends_line);
                if record.text.is_empty() && !(self.has_empty_lines && ends_line) {
                    line = self.line;
                    continue;
                }
                if !record.is_in_quotes() {
                    return record.finish(line, self.dialect.encoding).map(Some);
                }
            }
            if record.text.len() == RECORD_BYTES {
                return Err(format!("line {line} is longer than 1 MiB; is a closing quote missing?").into());
            }
            record.push(byte, self.dialect);
            if record.excess.is_some() {
                return record.finish(line, self.dialect.encoding).map(Some);
            }
        }
        if record.is_in_quotes() {
            return Err(format!("line {line} has a quote that is never closed").into());
        }
        if record.text.is_empty() {
            return Ok(None);
        }
        record.finish(line, self.dialect.encoding).map(Some)
    }
}

impl Iterator for CsvRecords<'_> {
    type Item = Result<CsvRecord, ImportError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

#[derive(Clone, Copy, Default)]
enum Quoting {
    /// The cell has only spaces so far.
    #[default]
    Undecided,
    Unquoted,
    Open,
    AfterBackslash,
    /// Just after a quote, which ends the quoted text unless a second quote follows.
    AfterQuote,
    Closed,
}

#[derive(Default)]
struct PartialRecord {
    text: Vec<u8>,
    cells: Vec<CsvCell>,
    cell: Vec<u8>,
    quoting: Quoting,
    has_text_after_quote: bool,
    /// How many empty cells are not in `cells`.
    padding: usize,
    /// The limit on the width that the record exceeds, and what it counts.
    excess: Option<(usize, &'static str)>,
}

impl PartialRecord {
    fn is_in_quotes(&self) -> bool {
        matches!(self.quoting, Quoting::Open | Quoting::AfterBackslash)
    }

    /// Takes the first bytes if they only continue the cell, as most bytes do. Returns their number.
    fn push_text(&mut self, bytes: &[u8], dialect: Dialect) -> usize {
        let (end, other_end) = match self.quoting {
            Quoting::Unquoted => (dialect.separator, dialect.separator),
            Quoting::Open => (b'"', b'\\'),
            _ => return 0,
        };
        let bytes = &bytes[..bytes.len().min(RECORD_BYTES - self.text.len())];
        let mut length = 0;
        while length < bytes.len() {
            let byte = bytes[length];
            if byte == end || byte == other_end || byte == b'\r' || byte == b'\n' {
                break;
            }
            length += 1;
        }
        self.text.extend_from_slice(&bytes[..length]);
        self.cell.extend_from_slice(&bytes[..length]);
        length
    }

    fn push(&mut self, byte: u8, dialect: Dialect) {
        self.text.push(byte);
        match (self.quoting, byte) {
            (Quoting::Open, b'"') => self.quoting = Quoting::AfterQuote,
            (Quoting::Open, b'\\') if dialect.has_escapes => self.quoting = Quoting::AfterBackslash,
            (Quoting::Open | Quoting::AfterBackslash, _) | (Quoting::AfterQuote, b'"') => {
                self.keep(byte, Quoting::Open);
            }
            _ if byte == dialect.separator => self.end_cell(),
            (Quoting::AfterQuote | Quoting::Closed, _) => {
                // Some banks add a tab, so that a spreadsheet leaves the value as it is.
                self.has_text_after_quote |= !matches!(byte, b' ' | b'\t');
                self.quoting = Quoting::Closed;
            }
            (Quoting::Undecided, b'"') => {
                self.cell.clear();
                self.quoting = Quoting::Open;
            }
            (Quoting::Undecided, b' ') => self.keep(byte, Quoting::Undecided),
            (Quoting::Undecided | Quoting::Unquoted, _) => self.keep(byte, Quoting::Unquoted),
        }
    }

    fn keep(&mut self, byte: u8, next: Quoting) {
        self.cell.push(byte);
        self.quoting = next;
    }

    fn end_cell(&mut self) {
        let is_quoted = matches!(mem::take(&mut self.quoting), Quoting::AfterQuote | Quoting::Closed);
        if self.cells.len() < WIDEST {
            self.cells.push(CsvCell { is_quoted, ..CsvCell::plain(&String::from_utf8_lossy(&self.cell)) });
        } else if !self.cell.trim_ascii().is_empty() {
            self.excess = Some((WIDEST, "columns"));
        } else if WIDEST + self.padding == PADDED_CELLS {
            self.excess = Some((PADDED_CELLS, "cells"));
        } else {
            self.padding += 1;
        }
        self.cell.clear();
    }

    fn finish(mut self, line: u64, encoding: TextEncoding) -> Result<CsvRecord, ImportError> {
        if self.excess.is_none() {
            self.end_cell();
        }
        if let Some((limit, noun)) = self.excess {
            return Err(format!("line {line} has more than {limit} {noun}").into());
        }
        Ok(CsvRecord {
            line,
            text: encoding.check(self.text, line)?,
            cells: self.cells,
            flaw: self.has_text_after_quote.then(|| "a cell continues after its closing quote".to_owned()),
            is_footnote: false,
        })
    }
}
