//! The rule of imports and payments alike: a column is read, or is ignored by name, or stops the command.

use crate::file::TableFile;
use crate::header::CsvHeader;
use crate::heading::Heading;
use crate::names::CellUse;
use crate::source::{ImportError, quoted};

/// How many columns a refusal describes, and how many different values of each.
const DESCRIBED_COLUMNS: usize = 30;
const SHOWN_VALUES: usize = 4;

/// The columns of a file that are neither read nor ignored.
pub(crate) struct UnreadColumns<'h> {
    header: &'h CsvHeader,
    columns: Vec<UnreadColumn<'h>>,
}

struct UnreadColumn<'h> {
    heading: &'h Heading,
    /// The first different values, each with its line. One more than is shown proves that there are more.
    values: Vec<(String, u64)>,
}

impl<'h> UnreadColumns<'h> {
    /// A column without a heading counts only if it has a value. The file is read only for the columns whose use
    /// `is_sampled` accepts.
    pub(crate) fn find(
        file: &mut TableFile<'_>,
        header: &'h CsvHeader,
        uses: &[CellUse],
        is_sampled: impl Fn(CellUse) -> bool,
    ) -> Result<Self, ImportError> {
        let use_of = |heading: &Heading| uses.get(heading.at).copied().unwrap_or(CellUse::Unnamed);
        let unread = header
            .headings
            .iter()
            .filter(|heading| matches!(use_of(heading), CellUse::Unread | CellUse::Unnamed));
        let mut columns: Vec<_> =
            unread.map(|heading| UnreadColumn { heading, values: Vec::new() }).collect();
        let mut sampled: Vec<_> =
            columns.iter_mut().filter(|column| is_sampled(use_of(column.heading))).collect();
        if !sampled.is_empty() {
            for record in header.records(file)? {
                let record = record?;
                for column in &mut sampled {
                    let Some(cell) = record.cells.get(column.heading.at) else { break };
                    column.add(cell.text.trim(), record.line);
                }
            }
        }
        columns.retain(|column| !column.heading.is_empty() || !column.values.is_empty());
        Ok(Self { header, columns })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    /// One line for each column.
    pub(crate) fn describe(&self) -> String {
        let mut text = match self.columns.len() {
            1 => "1 column is not read:".to_owned(),
            count => format!("{count} columns are not read:"),
        };
        for column in self.columns.iter().take(DESCRIBED_COLUMNS) {
            text += &format!("\n  {}", column.describe());
        }
        if self.columns.len() > DESCRIBED_COLUMNS {
            text += "\n  ...";
        }
        if let Some(record) = &self.header.record
            && self.columns.iter().any(|column| column.heading.is_empty())
        {
            text += &format!("\nif line {} is not the header, add --header-line NUMBER", record.line);
        }
        text
    }

    /// The visible columns whose first value passes the test.
    pub(crate) fn beginning_with(&self, fits: impl Fn(&str) -> bool) -> Vec<&'h Heading> {
        let visible = self.columns.iter().filter(|column| !column.heading.is_hidden);
        let fitting = visible.filter(|column| column.values.first().is_some_and(|(text, _)| fits(text)));
        fitting.map(|column| column.heading).collect()
    }

    /// The flags that ignore these columns, except for those in `read`.
    pub(crate) fn flags(&self, read: &[&Heading]) -> Vec<String> {
        let is_read = |heading: &Heading| read.iter().any(|other| other.at == heading.at);
        let ignored: Vec<_> =
            self.columns.iter().map(|column| column.heading).filter(|heading| !is_read(heading)).collect();
        let is_unread = |heading: &Heading| ignored.iter().any(|other| other.at == heading.at);
        let others: Vec<_> = self
            .header
            .headings
            .iter()
            .filter(|heading| !heading.is_empty() && !is_unread(heading))
            .collect();
        let mut arguments: Vec<_> =
            ignored.iter().map(|heading| heading.argument(others.iter().copied())).collect();
        arguments.dedup();
        arguments.into_iter().flat_map(|argument| ["--ignore".to_owned(), argument]).collect()
    }

    /// `explanation` states how the other columns were understood, and what ignoring these would mean.
    pub(crate) fn refuse(&self, explanation: &str) -> Result<(), ImportError> {
        if self.is_empty() {
            return Ok(());
        }
        Err(ImportError::needs(format!("{}\n{explanation}", self.describe()), [self.flags(&[])]))
    }
}

impl UnreadColumn<'_> {
    fn add(&mut self, text: &str, line: u64) {
        let is_wanted = !text.is_empty() && self.values.len() <= SHOWN_VALUES;
        // A message shows only the start of a value.
        let start = &text[..text.floor_char_boundary(80)];
        if is_wanted && self.values.iter().all(|(known, _)| known != start) {
            self.values.push((start.to_owned(), line));
        }
    }

    fn describe(&self) -> String {
        let heading = self.heading.describe();
        if self.values.is_empty() {
            return heading;
        }
        let shown = self.values.iter().take(SHOWN_VALUES);
        let values: Vec<_> = shown.map(|(text, line)| format!("{} in line {line}", quoted(text))).collect();
        let more = if self.values.len() > SHOWN_VALUES { ", and others" } else { "" };
        format!("{heading}: {}{more}", values.join(", "))
    }
}
