//! The user's options for reading a CSV file.

use txfamilies::container::Identifier;

use crate::encoding::TextEncoding;
use crate::number::DecimalSign;
use crate::time::TimeOptions;
use crate::xlsx::WorkbookOptions;

/// Options for reading a CSV file. Any option that is not set is detected from the file.
#[derive(Clone, Debug, Default)]
pub struct CsvOptions {
    pub encoding: Option<TextEncoding>,
    pub workbook: WorkbookOptions,
    pub decimal: Option<DecimalSign>,
    pub times: TimeOptions,
    /// Strings that are read as NULL, in addition to the empty cell.
    pub nulls: Vec<String>,
    /// The headings to use for a file that has no header.
    pub headings: Vec<String>,
    /// Maps headings to columns, for columns whose name differs from the heading.
    pub mapped: Vec<(String, Identifier)>,
    /// The headings of the file's columns that are not imported.
    pub ignored: Vec<String>,
    /// Columns that the file lacks, each with the value to use in every row.
    pub constants: Vec<(Identifier, String)>,
}
