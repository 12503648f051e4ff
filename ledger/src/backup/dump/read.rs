//! A strict dump reader. Input that no dump tool would write is reported as an error, with its line number.

use std::io::{BufRead, Read as _};

use data_encoding::HEXLOWER_PERMISSIVE;

use super::DumpError;
use super::text::{DATA_END, HEADER_END};
use crate::store::KeyValue;

/// The maximum length of a value. The limit keeps a single line from exhausting memory. LMDB supports longer values,
/// but dgt never writes them.
pub const MAX_VALUE_BYTES: usize = 256 << 20;
/// The longest key that LMDB supports.
const MAX_KEY_BYTES: usize = 511;
/// The maximum length of a header line, and the maximum number of header lines.
const HEAD_LINE_BYTES: usize = 1024;
const HEAD_LINES: usize = 32;

/// Reads the records of a dump one by one. Hexadecimal digits may be upper or lower case; everything else must be
/// exactly as `mdb_dump -n` writes it.
pub struct DumpReader<R> {
    lines: DumpLines<R>,
    map_bytes: Option<u64>,
    ignored: Vec<String>,
    key: Vec<u8>,
    previous: Vec<u8>,
    value: Vec<u8>,
    records: u64,
    is_done: bool,
}

impl<R: BufRead> DumpReader<R> {
    /// Reads the header. `name` identifies the dump in errors. The input must be a hexadecimal dump of LMDB's main
    /// (unnamed) database, without duplicate keys.
    pub fn new(name: impl Into<String>, input: R) -> Result<Self, DumpError> {
        let mut lines = DumpLines { name: name.into(), input, line: Vec::new(), number: 0 };
        let DumpHeader { map_bytes, ignored } = DumpHeader::read(&mut lines)?;
        let [key, previous, value] = [const { Vec::new() }; 3];
        Ok(Self { lines, map_bytes, ignored, key, previous, value, records: 0, is_done: false })
    }

    /// The map size specified in the header.
    pub fn map_bytes(&self) -> Option<u64> {
        self.map_bytes
    }

    /// Header lines that this reader ignores.
    pub fn ignored(&self) -> &[String] {
        &self.ignored
    }

    /// The number of records read so far.
    pub fn records(&self) -> u64 {
        self.records
    }

    /// Returns the next record. Keys are strictly ascending. `None` means that the dump has ended and is complete.
    pub fn next_record(&mut self) -> Result<Option<KeyValue<'_>>, DumpError> {
        if self.is_done {
            return Ok(None);
        }
        let line = self.lines.next(2 * MAX_KEY_BYTES + 1, "a key or DATA=END")?;
        if line == DATA_END.as_bytes() {
            self.lines.expect_end()?;
            self.is_done = true;
            return Ok(None);
        }
        std::mem::swap(&mut self.key, &mut self.previous);
        decode(line, &mut self.key).map_err(|reason| self.lines.error(reason))?;
        if self.key.is_empty() {
            return Err(self.lines.error("the key is empty"));
        }
        if self.records > 0 && self.key <= self.previous {
            return Err(self
                .lines
                .error("the key is not greater than the previous one: the records are out of order"));
        }
        let line = self.lines.next(2 * MAX_VALUE_BYTES + 1, "the value for the preceding key")?;
        decode(line, &mut self.value).map_err(|reason| self.lines.error(reason))?;
        self.records += 1;
        Ok(Some((&self.key, &self.value)))
    }
}

struct DumpHeader {
    map_bytes: Option<u64>,
    ignored: Vec<String>,
}

impl DumpHeader {
    fn read<R: BufRead>(lines: &mut DumpLines<R>) -> Result<Self, DumpError> {
        match lines.next(HEAD_LINE_BYTES, "VERSION=3")? {
            b"VERSION=3" => {}
            [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => {
                return Err(lines.error("the dump is in UTF-16: convert it to ASCII"));
            }
            [0xef, 0xbb, 0xbf, ..] => return Err(lines.error("the dump has a byte-order mark: remove it")),
            _ => return Err(lines.error("not a dump: the first line must be VERSION=3")),
        }
        let mut head = Self { map_bytes: None, ignored: Vec::new() };
        let mut seen: Vec<String> = vec!["VERSION".to_owned()];
        for _ in 0..HEAD_LINES {
            let line = lines.next(HEAD_LINE_BYTES, HEADER_END)?;
            let text = std::str::from_utf8(line).ok().map(str::to_owned);
            let Some((name, value)) = text.as_deref().and_then(|text| text.split_once('=')) else {
                return Err(lines.error("the header of a dump must have lines of the form NAME=VALUE"));
            };
            if (name, value) == ("HEADER", "END") {
                let missing =
                    ["format", "type"].into_iter().find(|name| !seen.iter().any(|seen| seen == name));
                return match missing {
                    Some(name) => Err(lines.error(format!("the header has no {name}= line"))),
                    None => Ok(head),
                };
            }
            if seen.iter().any(|seen| seen == name) {
                return Err(lines.error(format!("{name}= appears twice")));
            }
            head.take(name, value).map_err(|reason| lines.error(reason))?;
            seen.push(name.to_owned());
        }
        Err(lines.error(format!("no {HEADER_END} in the first {HEAD_LINES} lines")))
    }

    fn take(&mut self, name: &str, value: &str) -> Result<(), String> {
        match (name, value) {
            ("format", "bytevalue") | ("type", "btree") => {}
            ("format", "print") => {
                return Err("a dump made with -p cannot be loaded; dump again without -p".to_owned());
            }
            ("format" | "type", other) => return Err(format!("{name}={other} is not supported")),
            ("database", _) => {
                return Err("the dump is of a named database; dgt files have no named databases".to_owned());
            }
            (
                "duplicates" | "dupsort" | "reversekey" | "integerkey" | "dupfixed" | "integerdup"
                | "reversedup",
                _,
            ) => {
                return Err(format!("{name}={value}: dgt files do not have this option"));
            }
            ("mapsize", digits) => {
                let bytes = digits.parse().map_err(|_| format!("mapsize={digits} is not a number"))?;
                self.map_bytes = Some(bytes);
            }
            ("maxreaders" | "db_pagesize", digits) => {
                digits.parse::<u32>().map_err(|_| format!("{name}={digits} is not a number"))?;
            }
            (name, value) => self.ignored.push(format!("{name}={value}")),
        }
        Ok(())
    }
}

/// Decodes a line that contains a key or a value.
fn decode(line: &[u8], bytes: &mut Vec<u8>) -> Result<(), &'static str> {
    let Some(digits) = line.strip_prefix(b" ") else { return Err("a record's line must start with a space") };
    if digits.len() % 2 != 0 {
        return Err("an odd number of hexadecimal digits: the line is incomplete");
    }
    bytes.resize(digits.len() / 2, 0);
    match HEXLOWER_PERMISSIVE.decode_mut(digits, bytes) {
        Ok(_) => Ok(()),
        Err(_) => Err("not hexadecimal"),
    }
}

/// Reads the lines of a dump and counts them.
struct DumpLines<R> {
    name: String,
    input: R,
    line: Vec<u8>,
    number: u64,
}

impl<R: BufRead> DumpLines<R> {
    /// Reads the next line, without its line ending. If the dump has no more lines, the error message uses `expected`
    /// to say what is missing.
    fn next(&mut self, most_bytes: usize, expected: &str) -> Result<&[u8], DumpError> {
        self.line.clear();
        self.number += 1;
        // Allow one byte for the line ending, and one more to detect a line that is too long.
        let mut input = (&mut self.input).take(most_bytes as u64 + 2);
        if let Err(source) = input.read_until(b'\n', &mut self.line) {
            return Err(self.unreadable(source));
        }
        if self.line.is_empty() {
            return Err(self.error(format!("the dump ends here; {expected} should follow")));
        }
        if self.line.pop_if(|last| *last == b'\n').is_none() {
            return Err(match self.line.len() > most_bytes {
                true => self.error(format!("longer than {most_bytes} characters")),
                false => self.error("the dump ends within this line"),
            });
        }
        match self.line.last() {
            Some(b'\r') => {
                Err(self
                    .error("ends with CR LF; a dump must have LF only (was it copied as text by Windows?)"))
            }
            _ => Ok(&self.line),
        }
    }

    /// Fails if any input follows the `DATA=END` line.
    fn expect_end(&mut self) -> Result<(), DumpError> {
        match self.input.fill_buf() {
            Ok([]) => Ok(()),
            Ok(_) => {
                self.number += 1;
                Err(self.error(format!("something follows {DATA_END}")))
            }
            Err(source) => Err(self.unreadable(source)),
        }
    }

    fn unreadable(&self, source: std::io::Error) -> DumpError {
        DumpError::Io { name: format!("{}: line {}", self.name, self.number), operation: "reading", source }
    }

    fn error(&self, reason: impl Into<String>) -> DumpError {
        DumpError::Line { dump: self.name.clone(), line: self.number, reason: reason.into() }
    }
}
