//! The sign between the cells of a CSV file.

use std::fmt;
use std::str::FromStr;

/// The separators that are detected.
pub(crate) const USUAL: &[u8] = b",;\t|";
/// These are only suggested, because a file of one column may have them in its values.
pub(crate) const RARE: [&str; 3] = ["~", "^", "#"];
const NAMES: [(u8, &str); 4] = [(b',', "comma"), (b';', "semicolon"), (b'\t', "tab"), (b'|', "bar")];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Separator(pub(crate) u8);

/// The separator that a file's shape has shown, and what the user must know about the choice.
#[derive(Clone)]
pub(crate) struct SeparatorChoice {
    pub(crate) separator: u8,
    pub(crate) note: Option<String>,
}

impl From<u8> for SeparatorChoice {
    fn from(separator: u8) -> Self {
        Self { separator, note: None }
    }
}

impl fmt::Display for Separator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match NAMES.iter().find(|(sign, _)| *sign == self.0) {
            Some((_, name)) => f.write_str(name),
            None => char::from(self.0).fmt(f),
        }
    }
}

impl FromStr for Separator {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match (NAMES.iter().find(|(_, name)| *name == text), text.as_bytes()) {
            (Some((sign, _)), _) => Ok(Self(*sign)),
            (None, b"\t" | br"\t") => Ok(Self(b'\t')),
            (None, &[sign]) if sign.is_ascii_punctuation() && sign != b'"' => Ok(Self(sign)),
            _ => Err(
                "expected comma, semicolon, tab, bar, or one punctuation mark of ASCII other than a quote",
            ),
        }
    }
}
