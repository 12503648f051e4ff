//! Converts a file's text to UTF-8. A byte order mark decides, else `--encoding`, and else the text must be UTF-8.

use std::io::Read;
use std::str::FromStr;

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::source::ImportError;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TextEncoding {
    encoding: &'static Encoding,
    /// Whether neither the file nor the user has stated it.
    is_default: bool,
}

impl TextEncoding {
    pub(crate) const UTF_8: Self = Self::stated(UTF_8);

    const fn stated(encoding: &'static Encoding) -> Self {
        Self { encoding, is_default: false }
    }

    /// The encoding of the file that begins with `start`.
    pub(crate) fn of(start: &[u8], given: Option<Self>) -> Result<Self, ImportError> {
        let marked = Encoding::for_bom(start).map(|(encoding, _)| Self::stated(encoding));
        match marked.or(given) {
            Some(encoding) => Ok(encoding),
            // Zeros are valid UTF-8, so nothing else would stop such a file.
            None if start.iter().take(2).any(|byte| *byte == 0) => Err(ImportError::needs(
                "line 1 is not UTF-8 text. If the file is UTF-16, add --encoding utf-16le or --encoding utf-16be",
                [["--encoding", "utf-16le"], ["--encoding", "utf-16be"]],
            )),
            None => Ok(Self { encoding: UTF_8, is_default: true }),
        }
    }

    /// Returns the content as UTF-8, without a byte order mark. The caller must [check](Self::check) it.
    pub(crate) fn decode<'a>(self, file: impl Read + 'a) -> Box<dyn Read + 'a> {
        let source = Some(self.encoding).filter(|encoding| *encoding != UTF_8);
        Box::new(
            DecodeReaderBytesBuilder::new().encoding(source).utf8_passthru(true).strip_bom(true).build(file),
        )
    }

    /// Fails unless `decoded`, a piece of the output of [`Self::decode`] that begins in `line`, came from valid input.
    pub(crate) fn check(self, decoded: Vec<u8>, line: u64) -> Result<String, ImportError> {
        match String::from_utf8(decoded) {
            Ok(text) if self.encoding == UTF_8 || !text.contains(char::REPLACEMENT_CHARACTER) => Ok(text),
            Err(error) if self.is_default => {
                Err(not_utf8(error.as_bytes(), error.utf8_error().valid_up_to(), line))
            }
            _ => {
                let name = self.encoding.name();
                let reason = format!(
                    "line {line} is not valid {name}, the encoding that a byte order mark or --encoding states; correct \
                     the line, or the flag"
                );
                Err(ImportError::NeedsFlags { reason, choices: Vec::new() })
            }
        }
    }
}

/// Shows the word with the first invalid byte as Windows-1252, so that the user can see whether that flag is right.
fn not_utf8(bytes: &[u8], invalid_at: usize, first_line: u64) -> ImportError {
    let line = first_line + bytes[..invalid_at].iter().filter(|byte| **byte == b'\n').count() as u64;
    // The rest of the line may have private values.
    let ends_word = |byte: &u8| byte.is_ascii() && !byte.is_ascii_alphabetic();
    let start = bytes[..invalid_at].iter().rposition(ends_word).map_or(0, |at| at + 1);
    let end = bytes[invalid_at..].iter().position(ends_word).map_or(bytes.len(), |at| invalid_at + at);
    let around = &bytes[start.max(invalid_at.saturating_sub(20))..end.min(invalid_at + 40)];
    let (western, _) = WINDOWS_1252.decode_without_bom_handling(around);
    let reason = format!(
        "line {line} is not UTF-8; save the file as UTF-8, or add --encoding NAME, such as windows-1250 or shift_jis. \
         Continue with --encoding windows-1252, which is Western European, only if this word is right: {western:?}"
    );
    ImportError::needs(reason, [["--encoding", "windows-1252"]])
}

impl FromStr for TextEncoding {
    type Err = &'static str;

    fn from_str(label: &str) -> Result<Self, Self::Err> {
        // The names that Windows and Python use.
        let label = match label.to_ascii_lowercase().as_str() {
            "cp932" => "shift_jis",
            "cp936" => "gbk",
            "cp949" => "euc-kr",
            "cp950" => "big5",
            _ => label,
        };
        Encoding::for_label_no_replacement(label.as_bytes()).map(Self::stated).ok_or(
            "expected a name such as utf-8, windows-1252, windows-1250, shift_jis or macintosh; convert other \
             encodings first, as in `iconv -f cp850 -t utf-8`",
        )
    }
}
