//! Recognizes a file's format by its content, and reads any format as records.

use std::collections::BTreeSet;
use std::io::{Read, Seek, SeekFrom};

use crate::encoding::TextEncoding;
use crate::extras::ExtraLines;
use crate::heading::Heading;
use crate::limits::FileLimits;
use crate::options::CsvOptions;
use crate::records::{CsvRecord, CsvRecords, Dialect};
use crate::separator::{self, SeparatorChoice};
use crate::source::ImportError;
use crate::spool::RecordSpool;
use crate::xlsx::ReadSheet;
use crate::{json, xlsx};

pub(crate) type FileRecords<'a> = Box<dyn Iterator<Item = Result<CsvRecord, ImportError>> + 'a>;

trait Rereadable: Read + Seek {}

impl<T: Read + Seek> Rereadable for T {}

/// A CSV file, a sheet of a workbook, or JSON objects. Its records can be read any number of times.
pub struct TableFile<'a> {
    content: TableContent<'a>,
    notes: Vec<String>,
    /// `None` while a CSV file may have any of the usual separators.
    choice: Option<SeparatorChoice>,
    has_two_readings: bool,
    hidden_columns: BTreeSet<usize>,
    limits: FileLimits,
    /// The totals and notes, once they have been left out of a new container's types. They must not become its rows.
    pub(crate) extras: Option<ExtraLines>,
}

enum TableContent<'a> {
    Csv(Box<dyn Rereadable + 'a>, TextEncoding),
    Sheet(RecordSpool),
    Json(RecordSpool),
}

impl<'a> TableFile<'a> {
    /// Opens the file of an import.
    pub fn open(file: impl Read + Seek + 'a, options: &CsvOptions) -> Result<Self, ImportError> {
        Self::open_within(file, options, FileLimits::IMPORT)
    }

    pub(crate) fn open_within(
        mut file: impl Read + Seek + 'a,
        options: &CsvOptions,
        limits: FileLimits,
    ) -> Result<Self, ImportError> {
        limits.check_bytes(file.seek(SeekFrom::End(0))?)?;
        let opened = |content, notes, separator: Option<u8>| Self {
            content,
            notes,
            choice: separator.map(Into::into),
            has_two_readings: false,
            hidden_columns: BTreeSet::new(),
            limits,
            extras: None,
        };
        let mut notes = Vec::new();
        let start = start_of(&mut file)?;
        if start.starts_with(b"PK\x03\x04") {
            let ReadSheet { spool, has_two_readings, hidden_columns } =
                xlsx::read(&mut file, &options.workbook, limits, &mut notes)?;
            // A sheet suggests no decimal sign.
            return Ok(Self {
                has_two_readings,
                hidden_columns,
                ..opened(TableContent::Sheet(spool), notes, Some(0))
            });
        }
        if let Some(what) = unreadable_format(&start) {
            return Err(format!("this is {what}").into());
        }
        if options.workbook.sheet.is_some() {
            return Err("--sheet: this file is not a workbook".to_owned().into());
        }
        let encoding = TextEncoding::of(&start, options.encoding)?;
        if !json::is_json(encoding.decode(&start[..]))? {
            let separator = options.separator.map(|separator| separator.0);
            return Ok(opened(TableContent::Csv(Box::new(file), encoding), notes, separator));
        }
        if !options.headings.is_empty() {
            let reason =
                "--columns does not apply to JSON, whose keys name the columns; use --map KEY=COLUMN";
            return Err(reason.to_owned().into());
        }
        file.rewind()?;
        let spool = json::read(file, encoding, limits, &mut notes)?;
        // JSON counts as separated by commas, which suggests decimal points.
        Ok(opened(TableContent::Json(spool), notes, Some(b',')))
    }

    /// The assumptions that were made about the file, for display to the user.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Whether this is a workbook that may give other rows with [`CellReading::Plain`](crate::CellReading::Plain), and
    /// the options leave the reading open.
    pub fn has_two_readings(&self) -> bool {
        self.has_two_readings
    }

    /// The separators that the file may have.
    pub(crate) fn separators(&self) -> Vec<u8> {
        self.choice.as_ref().map_or_else(|| separator::USUAL.into(), |choice| vec![choice.separator])
    }

    pub(crate) fn separator_choice(&self) -> Option<&SeparatorChoice> {
        self.choice.as_ref()
    }

    /// Keeps the first choice, so that the rows are split as they were when the columns were inferred.
    pub(crate) fn settle(&mut self, choice: SeparatorChoice) {
        self.choice.get_or_insert(choice);
    }

    /// The file's columns, if these texts are their headings.
    pub(crate) fn headings<'t>(&self, texts: impl IntoIterator<Item = &'t String>) -> Vec<Heading> {
        let heading =
            |(at, text): (usize, &String)| Heading::new(text, at, self.hidden_columns.contains(&at));
        texts.into_iter().enumerate().map(heading).collect()
    }

    /// Whether the first record is known to be the header, and all others to be rows.
    pub(crate) fn has_keys(&self) -> bool {
        matches!(self.content, TableContent::Json(_))
    }

    /// Reads the records from the start.
    pub(crate) fn records(&mut self, separator: u8) -> Result<FileRecords<'_>, ImportError> {
        Ok(match &mut self.content {
            TableContent::Csv(file, encoding) => {
                file.rewind()?;
                let dialect = Dialect { encoding: *encoding, separator, has_escapes: false };
                Box::new(CsvRecords::new(file, dialect).with_most_lines(self.limits.lines))
            }
            TableContent::Sheet(spool) | TableContent::Json(spool) => Box::new(spool.records()?),
        })
    }
}

fn start_of(file: &mut (impl Read + Seek)) -> Result<Vec<u8>, ImportError> {
    let mut start = Vec::new();
    file.rewind()?;
    file.take(4096).read_to_end(&mut start)?;
    Ok(start)
}

/// Names a format that cannot be imported, and the next step.
fn unreadable_format(start: &[u8]) -> Option<&'static str> {
    let markup = start.strip_prefix(b"\xef\xbb\xbf").unwrap_or(start).trim_ascii_start().to_ascii_lowercase();
    let is_markup =
        ["<?xml", "<!doctype", "<html", "<table"].iter().any(|tag| markup.starts_with(tag.as_bytes()));
    Some(match start {
        [0xd0, 0xcf, 0x11, 0xe0, ..] => {
            "an .xls workbook, or a workbook with a password; save it as .xlsx without a password"
        }
        [b'P', b'A', b'R', b'1', ..0x09 | 0x15, ..] => "a Parquet file; convert it to CSV or JSON Lines",
        [b'O', b'b', b'j', 1, ..] => "an Avro file; convert it to CSV or JSON Lines",
        [0x1f, 0x8b, ..] => "a compressed file (gzip); unpack it with gunzip",
        [b'B', b'Z', b'h', _, b'1', b'A', b'Y', ..] => "a compressed file (bzip2); unpack it with bunzip2",
        [0xfd, b'7', b'z', b'X', b'Z', ..] => "a compressed file (xz); unpack it with unxz",
        [0x28, 0xb5, 0x2f, 0xfd, ..] => "a compressed file (zstd); unpack it with unzstd",
        [b'7', b'z', 0xbc, 0xaf, ..] | [b'R', b'a', b'r', b'!', 0x1a, ..] => "an archive; unpack it",
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => "text in UTF-32; save it as UTF-8",
        _ if start.starts_with(b"ARROW1\0") => "an Arrow file; convert it to CSV or JSON Lines",
        _ if start.starts_with(b"SQLite format 3\0") => "an SQLite database; export the table as CSV",
        _ if start.starts_with(b"%PDF-") => "a PDF document; get the table as .xlsx or CSV",
        _ if is_markup => "HTML or XML; open it in a spreadsheet and save it as .xlsx",
        _ => return None,
    })
}
