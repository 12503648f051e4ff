//! Detects a file's character encoding and converts the text to UTF-8.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::str::FromStr;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{
    Encoding, ISO_2022_JP, MACINTOSH, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1250, WINDOWS_1252, WINDOWS_1254,
};
use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::dos::{DOS_PAGES, DosPage};
use crate::source::ImportError;
use crate::western::Spelling;

/// How many bytes of lines with other characters than ASCII are used to guess a code page.
const SAMPLE_BYTES: usize = 256 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TextEncoding(Charset);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Charset {
    Web(&'static Encoding),
    Dos(&'static DosPage),
}

impl TextEncoding {
    pub(crate) const UTF_8: Self = Self::web(UTF_8);

    const fn web(encoding: &'static Encoding) -> Self {
        Self(Charset::Web(encoding))
    }

    /// Detects the file's encoding. A byte-order mark takes precedence over `given`.
    pub(crate) fn detect(file: &mut (impl Read + Seek), given: Option<Self>) -> Result<Self, ImportError> {
        let mut start = Vec::new();
        file.rewind()?;
        file.take(4).read_to_end(&mut start)?;
        file.rewind()?;
        let known = Encoding::for_bom(&start).map(|(encoding, _)| Self::web(encoding)).or(given);
        match (&start[..], known) {
            (_, Some(known)) => Ok(known),
            ([_, 0, ..], _) => Ok(Self::web(UTF_16LE)),
            ([0, ..], _) => Ok(Self::web(UTF_16BE)),
            _ => Ok(ByteSurvey::of(BufReader::new(file))?.encoding()?),
        }
    }

    /// Returns a reader that yields the content as UTF-8, without a byte-order mark. UTF-8 input is passed through
    /// unchecked. In other encodings, invalid bytes are replaced with U+FFFD.
    pub(crate) fn decode<'a>(self, file: impl Read + 'a) -> Box<dyn Read + 'a> {
        match self.0 {
            Charset::Dos(page) => Box::new(page.decode(file)),
            Charset::Web(encoding) => {
                let mut builder = DecodeReaderBytesBuilder::new();
                builder.encoding((encoding != UTF_8).then_some(encoding)).utf8_passthru(true).strip_bom(true);
                Box::new(builder.build(file))
            }
        }
    }

    /// The first line with characters beyond ASCII, from which the user can see whether the encoding is right.
    pub(crate) fn example(self, file: impl Read) -> io::Result<Option<String>> {
        let mut text = BufReader::new(self.decode(file));
        let mut part = Vec::new();
        while read_whole_characters(&mut text, &mut part)? {
            let part = String::from_utf8_lossy(&part);
            if let Some(line) = part.split(['\r', '\n']).find(|line| !line.is_ascii()) {
                return Ok(Some(excerpt(line)));
            }
        }
        Ok(None)
    }

    pub(crate) fn is_code_page(self) -> bool {
        !matches!(self.0, Charset::Web(encoding) if !encoding.is_single_byte())
    }

    fn text(self, bytes: &[u8]) -> String {
        io::read_to_string(self.decode(bytes)).unwrap_or_default()
    }

    /// Whether `decoded`, a piece of output from [`Self::decode`], came from input that was valid in this encoding.
    pub(crate) fn was_valid(self, decoded: &[u8]) -> bool {
        str::from_utf8(decoded).is_ok_and(|text| self == Self::UTF_8 || !text.contains('\u{fffd}'))
    }
}

/// What the bytes of a whole file say about its encoding. The first character beyond ASCII may be on the last line.
#[derive(Default)]
struct ByteSurvey {
    /// How many bytes beyond ASCII are valid UTF-8, and how many are not.
    utf8: usize,
    other: usize,
    sample: Vec<u8>,
}

impl ByteSurvey {
    fn of(mut file: impl BufRead) -> io::Result<Self> {
        let mut survey = Self::default();
        let mut part = Vec::new();
        while read_whole_characters(&mut file, &mut part)? {
            for chunk in part.utf8_chunks() {
                survey.utf8 += chunk.valid().bytes().filter(|byte| !byte.is_ascii()).count();
                survey.other += chunk.invalid().len();
            }
            if survey.sample.len() < SAMPLE_BYTES {
                let lines = part.split_inclusive(|byte| matches!(byte, b'\r' | b'\n'));
                survey.sample.extend(lines.filter(|line| !line.is_ascii() || line.contains(&0x1b)).flatten());
            }
        }
        Ok(survey)
    }

    fn encoding(&self) -> Result<TextEncoding, String> {
        if self.other == 0 && !self.sample.is_ascii() || self.sample.is_empty() {
            return Ok(TextEncoding::UTF_8);
        }
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Allow);
        detector.feed(&self.sample, false);
        let guess = detector.guess(None, Utf8Detection::Deny);
        if self.other == 0 && guess != ISO_2022_JP {
            return Ok(TextEncoding::UTF_8);
        }
        if self.sample.contains(&0) {
            return Err("this is not a text file; import reads CSV, .xlsx and JSON".to_owned());
        }
        // Asian and Cyrillic text has pairs of bytes that happen to be valid UTF-8.
        let is_mixed = self.utf8 > 0 && (guess == WINDOWS_1252 || self.utf8 > 2 * self.other);
        let western = Spelling::of(&TextEncoding::web(WINDOWS_1252).text(&self.sample));
        if is_mixed {
            let flags = "--encoding utf-8 to find the damaged lines, or name another encoding, e.g. --encoding windows-1252";
            Err(format!("only part of this file is valid UTF-8; add {flags}"))
        } else if self.utf8 == 0 && self.other > 0 && western.is_plausible(guess == WINDOWS_1252) {
            Ok(TextEncoding::web(WINDOWS_1252))
        } else {
            Err(self.question(guess, western.first_odd_line))
        }
    }

    /// Shows a line in the likely encodings, the most likely first, so that the user can recognize the right one.
    fn question(&self, guess: &'static Encoding, line: usize) -> String {
        let [western_dos, _, eastern_dos] = DOS_PAGES.each_ref().map(|page| TextEncoding(Charset::Dos(page)));
        // The detector knows neither DOS nor the Mac.
        let mut likely = vec![western_dos, TextEncoding::web(MACINTOSH)];
        likely.retain(|encoding| Spelling::of(&encoding.text(&self.sample)).is_plausible(true));
        likely.extend((guess != WINDOWS_1252).then_some(TextEncoding::web(guess)));
        if guess.is_single_byte() {
            likely.extend([TextEncoding::web(WINDOWS_1250), TextEncoding::web(WINDOWS_1254), eastern_dos]);
        }
        let line =
            self.sample.split_inclusive(|byte| matches!(byte, b'\r' | b'\n')).nth(line).unwrap_or_default();
        let western = TextEncoding::web(WINDOWS_1252);
        let mut readings = vec![western.text(line)];
        let mut question =
            "the file is not UTF-8, and does not look like Western European text; add the flag that shows this line \
             correctly, or name another encoding:"
                .to_owned();
        for encoding in likely.into_iter().chain([western]) {
            let reading = encoding.text(line);
            if encoding == western || !readings.contains(&reading) {
                question += &format!(
                    "\n  --encoding {:<13} {}",
                    encoding.to_string().to_lowercase(),
                    excerpt(&reading)
                );
                readings.push(reading);
            }
        }
        question
    }
}

/// The part of a line around its first character beyond ASCII, safe to print.
fn excerpt(line: &str) -> String {
    let start = line.chars().position(|it| !it.is_ascii()).unwrap_or(0).saturating_sub(20);
    format!("{:?}", line.trim_end_matches(['\r', '\n']).chars().skip(start).take(60).collect::<String>())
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
        // The names that Windows and Python use.
        let label = match label.to_ascii_lowercase().as_str() {
            "cp932" => "shift_jis",
            "cp936" => "gbk",
            "cp949" => "euc-kr",
            "cp950" => "big5",
            _ => label,
        };
        let encoding = Encoding::for_label_no_replacement(label.as_bytes());
        encoding.map(Charset::Web).or_else(|| DosPage::named(label).map(Charset::Dos)).map(Self).ok_or(
            "expected a name such as utf-8, windows-1250, shift_jis, macintosh, or for DOS cp437, cp850, cp852 or \
             cp866; convert other encodings to UTF-8 with iconv",
        )
    }
}

impl fmt::Display for TextEncoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0 {
            Charset::Web(encoding) => encoding.name(),
            Charset::Dos(page) => page.name,
        })
    }
}
