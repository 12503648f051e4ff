//! Detects a file's character encoding and converts the text to UTF-8.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::str::FromStr;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::source::ImportError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TextEncoding(&'static Encoding);

impl TextEncoding {
    pub(crate) const UTF_8: Self = Self(UTF_8);

    /// Detects the file's encoding. A byte-order mark takes precedence over `given`.
    pub(crate) fn detect(file: &mut (impl Read + Seek), given: Option<Self>) -> Result<Self, ImportError> {
        let mut start = Vec::new();
        file.rewind()?;
        file.take(4).read_to_end(&mut start)?;
        file.rewind()?;
        let known = Encoding::for_bom(&start).map(|(encoding, _)| Self(encoding)).or(given);
        let refuse = |reason: &str| Err(reason.to_owned().into());
        match (&start[..], known) {
            (b"PK\x03\x04" | b"\xd0\xcf\x11\xe0", _) => {
                refuse("this is a workbook or an archive; save the sheet as CSV")
            }
            ([0x1f, 0x8b, ..], _) => refuse("this file is compressed; unpack it with gunzip"),
            (b"\xff\xfe\0\0" | b"\0\0\xfe\xff", _) => refuse("this file is in UTF-32; save it as UTF-8"),
            (_, Some(known)) => Ok(known),
            ([_, 0, ..], _) => Ok(Self(UTF_16LE)),
            ([0, ..], _) => Ok(Self(UTF_16BE)),
            _ => Self::by_content(BufReader::new(file)),
        }
    }

    /// Detects the encoding from the content. Reads the whole file, because the first non-ASCII character may be on the
    /// last line.
    fn by_content(mut file: impl BufRead) -> Result<Self, ImportError> {
        let mut has_utf8 = false;
        let mut has_other = false;
        let mut part = Vec::new();
        while read_whole_characters(&mut file, &mut part)? {
            for chunk in part.utf8_chunks() {
                has_utf8 |= !chunk.valid().is_ascii();
                has_other |= !chunk.invalid().is_empty();
            }
        }
        if has_utf8 && has_other {
            let flags = "--encoding utf-8 to find the damaged lines, or name another encoding, e.g. --encoding windows-1252";
            return Err(format!("only part of this file is valid UTF-8; add {flags}").into());
        }
        Ok(Self(if has_other { WINDOWS_1252 } else { UTF_8 }))
    }

    /// Returns a reader that yields the content as UTF-8, without a byte-order mark. UTF-8 input is passed through
    /// unchecked. In other encodings, invalid bytes are replaced with U+FFFD.
    pub(crate) fn decode<'a>(self, file: impl Read + 'a) -> Box<dyn Read + 'a> {
        let mut builder = DecodeReaderBytesBuilder::new();
        builder.encoding((self != Self::UTF_8).then_some(self.0)).utf8_passthru(true).strip_bom(true);
        Box::new(builder.build(file))
    }

    /// Whether `decoded`, a piece of output from [`Self::decode`], came from input that was valid in this encoding.
    pub(crate) fn was_valid(self, decoded: &[u8]) -> bool {
        str::from_utf8(decoded).is_ok_and(|text| self == Self::UTF_8 || !text.contains('\u{fffd}'))
    }
}

/// Reads the next part of a file without splitting a UTF-8 character. Returns `false` at the end of the file.
fn read_whole_characters(file: &mut impl BufRead, part: &mut Vec<u8>) -> io::Result<bool> {
    part.clear();
    file.take(64 << 10).read_to_end(part)?;
    for _ in 0..3 {
        if let Some(&continuation @ 0x80..=0xbf) = file.fill_buf()?.first() {
            part.push(continuation);
            file.consume(1);
        }
    }
    Ok(!part.is_empty())
}

impl FromStr for TextEncoding {
    type Err = &'static str;

    fn from_str(label: &str) -> Result<Self, Self::Err> {
        let encoding = Encoding::for_label_no_replacement(label.as_bytes());
        encoding.map(Self).ok_or("expected a name such as utf-8, windows-1250, macintosh or shift_jis")
    }
}

impl fmt::Display for TextEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}
