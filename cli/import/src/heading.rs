//! A column of a file, and how the flags of a command refer to it.

use txfamilies::container::Identifier;

use crate::names::words;
use crate::options::CsvOptions;
use crate::source::quoted;

/// A longer heading is more likely a sentence than a name, so a printed command has the column's letters instead.
const ARGUMENT_BYTES: usize = 64;

#[derive(Clone, Debug)]
pub(crate) struct Heading {
    pub(crate) text: String,
    /// The position of the column, from 0.
    pub(crate) at: usize,
    /// Whether the sheet hides the column.
    pub(crate) is_hidden: bool,
    /// The other spellings that a flag may use.
    folded: String,
    as_name: String,
}

impl Heading {
    pub(crate) fn new(text: &str, at: usize, is_hidden: bool) -> Self {
        // The start of a long cell is enough to see that it is no name.
        let text = &text[..text.floor_char_boundary(1_024)];
        Self { text: text.to_owned(), at, is_hidden, folded: folded(text), as_name: words(text).join("_") }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.text.trim().is_empty()
    }

    /// The column as a spreadsheet's formula refers to it, such as `D:D`.
    pub(crate) fn letters(&self) -> String {
        let name = rust_xlsxwriter::column_number_to_name(self.at as u16);
        format!("{name}:{name}")
    }

    /// Whether the argument of a flag means this column: by its heading, by the name that a container's column would get,
    /// or by its letters.
    pub(crate) fn is_named_by(&self, argument: &str) -> bool {
        (!argument.is_empty() && self.as_name == argument)
            || self.has_letters(argument)
            || folded(argument) == self.folded
    }

    pub(crate) fn has_letters(&self, argument: &str) -> bool {
        argument.contains(':') && argument.eq_ignore_ascii_case(&self.letters())
    }

    pub(crate) fn is_ignored(&self, options: &CsvOptions) -> bool {
        options.ignored.iter().any(|argument| self.is_named_by(argument))
    }

    /// The column that `--map` gives it.
    pub(crate) fn mapped<'a>(&self, options: &'a CsvOptions) -> Option<&'a Identifier> {
        options.mapped.iter().find(|(argument, _)| self.is_named_by(argument)).map(|(_, column)| column)
    }

    /// An argument that means this column, and none of `others`.
    pub(crate) fn argument<'a>(&self, others: impl IntoIterator<Item = &'a Self>) -> String {
        let text = self.text.trim();
        let is_handy = !text.is_empty() && text.len() <= ARGUMENT_BYTES && text.chars().all(is_printable);
        let is_shared = others.into_iter().any(|other| other.at != self.at && other.is_named_by(text));
        if is_handy && !is_shared { text.to_owned() } else { self.letters() }
    }

    /// For a message.
    pub(crate) fn describe(&self) -> String {
        let name = if self.is_empty() {
            format!("{} (no heading)", self.letters())
        } else {
            quoted(self.text.trim())
        };
        if self.is_hidden { format!("{name} (hidden)") } else { name }
    }
}

/// A printed command has an escape in place of any other character.
fn is_printable(letter: char) -> bool {
    letter.is_ascii_graphic() || letter.escape_debug().len() == 1
}

/// Normalizes a heading, so that `Meter ID` matches `meter_id`.
pub(crate) fn folded(heading: &str) -> String {
    heading.trim().to_lowercase().replace(char::is_whitespace, "_")
}
