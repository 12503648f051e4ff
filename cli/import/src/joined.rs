//! Finds rows that two stray quotes, such as ditto marks, have joined into one. Such a file is still valid CSV. But rows
//! are lost, and the values of private columns end up in another column.

use crate::layout::FileLayout;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::source::ImportError;

/// Watches the cells of a file that span several lines.
#[derive(Default)]
pub(crate) struct JoinWatch {
    /// The line of the first record that looks like several rows.
    first: Option<u64>,
    /// In a file with intended cells of several lines, some may look like rows by chance.
    has_intended: bool,
}

impl JoinWatch {
    pub(crate) fn add(&mut self, record: &CsvRecord, layout: &FileLayout) {
        let Some(separator) = layout.separator().filter(|_| !layout.is_sheet() && record.flaw.is_none())
        else {
            return;
        };
        for (at, cell) in record.cells.iter().enumerate() {
            if !cell.text.contains(['\r', '\n']) {
                continue;
            }
            if joins_rows(record, at, char::from(separator)) {
                self.first.get_or_insert(record.line);
            } else {
                self.has_intended = true;
            }
        }
    }

    pub(crate) fn conclude(&self) -> Result<(), ImportError> {
        let (Some(line), false) = (self.first, self.has_intended) else { return Ok(()) };
        let reason = format!(
            "a quote in line {line} joins several rows into one, so one cell would get their other values, even \
             private ones. Remove the stray quotes. If the cell is meant to have these lines, add --multiline-cells"
        );
        Err(ImportError::needs(reason, [["--multiline-cells"]]))
    }
}

/// Whether each line of the cell would be a whole row without the quotes.
fn joins_rows(record: &CsvRecord, at: usize, separator: char) -> bool {
    let texts = Vec::from_iter(record.cells.iter().map(|cell| cell.text.as_str()));
    let lines = Vec::from_iter(texts[at].replace("\r\n", "\n").split(['\r', '\n']).map(str::to_owned));
    let rows = Vec::from_iter(lines.iter().enumerate().map(|(number, line)| {
        let before = if number == 0 { &texts[..at] } else { &[] };
        let after = if number + 1 == lines.len() { &texts[at + 1..] } else { &[] };
        Vec::from_iter(before.iter().copied().chain(line.split(separator)).chain(after.iter().copied()))
    }));
    if rows.iter().any(|row| row.len() != texts.len()) {
        return false;
    }
    // An address with commas can have the same shape, so the rows must also agree on where the numbers are.
    let has_value = |text: &str| is_value(&CsvCell::plain(text));
    let mut values = (0..texts.len()).filter(|column| has_value(texts[*column])).peekable();
    let are_alike =
        values.peek().is_some() && values.all(|column| rows.iter().all(|row| has_value(row[column])));
    let are_ditto_marks =
        [rows.first(), rows.last()].into_iter().flatten().all(|row| row[at].trim().is_empty());
    are_alike || are_ditto_marks
}
