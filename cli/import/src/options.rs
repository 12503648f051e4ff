//! The user's options for reading a CSV file.

use std::str::FromStr;

use txfamilies::container::Identifier;

use crate::encoding::TextEncoding;
use crate::number::DecimalSign;
use crate::separator::Separator;
use crate::time::{DateOrder, TimeOptions};
use crate::totals::TotalLines;
use crate::xlsx::WorkbookOptions;

/// Options for reading a CSV file. Any option that is not set is detected from the file.
#[derive(Clone, Debug, Default)]
pub struct CsvOptions {
    pub encoding: Option<TextEncoding>,
    pub separator: Option<Separator>,
    pub workbook: WorkbookOptions,
    pub decimal: Option<DecimalSign>,
    pub times: TimeOptions,
    /// The formats of single columns. They take precedence over `decimal` and `times`.
    pub notations: Vec<(Identifier, ColumnNotation)>,
    /// Whether the order of the lines decides local times that occur twice.
    pub times_in_order: bool,
    pub header_line: Option<u64>,
    pub totals: Option<TotalLines>,
    /// Whether the import goes on without the bad lines.
    pub rejects_lines: bool,
    /// Strings that are read as NULL, in addition to the empty cell.
    pub nulls: Vec<String>,
    /// The columns of numbers that may store a cell such as `007`.
    pub drops_zeros: Vec<Identifier>,
    /// Whether a quoted cell may have lines that look like rows.
    pub has_multiline_cells: bool,
    /// Whether an apostrophe before a formula is part of the text, and not an escape.
    pub keeps_apostrophes: bool,
    /// The headings to use for a file that has no header.
    pub headings: Vec<String>,
    /// Maps headings to columns, for columns whose name differs from the heading.
    pub mapped: Vec<(String, Identifier)>,
    /// The headings of the file's columns that are not imported.
    pub ignored: Vec<String>,
    /// Columns that the file lacks, each with the value to use in every row.
    pub constants: Vec<(Identifier, String)>,
    /// Whether headings that match no column are ignored.
    pub ignores_others: bool,
    /// Whether the key column that the file lacks gets row numbers, whatever its name.
    pub numbers_rows: bool,
    /// The number of the first row. Implies `numbers_rows`.
    pub first_row: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnNotation {
    Decimal(DecimalSign),
    Dates(DateOrder),
}

impl CsvOptions {
    /// Only the options for parsing the cells of one column.
    pub(crate) fn for_column(&self, name: &Identifier) -> Self {
        let mut options = Self {
            decimal: self.decimal,
            times: self.times.clone(),
            rejects_lines: self.rejects_lines,
            drops_zeros: self.drops_zeros.iter().filter(|column| *column == name).cloned().collect(),
            ..Self::default()
        };
        for (_, notation) in self.notations.iter().filter(|(column, _)| column == name) {
            options.notations.push((name.clone(), *notation));
            match *notation {
                ColumnNotation::Decimal(sign) => options.decimal = Some(sign),
                ColumnNotation::Dates(order) => options.times.order = Some(order),
            }
        }
        options
    }
}

impl FromStr for ColumnNotation {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let notation = text.parse().map(Self::Decimal).or_else(|_| text.parse().map(Self::Dates));
        notation.map_err(|_| "expected comma, point, dmy, mdy, ymd, epoch-s, epoch-ms or excel")
    }
}
