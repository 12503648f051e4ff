//! The user's options for reading a CSV file.

use txfamilies::container::Identifier;

use crate::encoding::TextEncoding;
use crate::number::DecimalSign;
use crate::time::TimeOptions;

/// Options that are not set are detected from the file.
#[derive(Clone, Debug, Default)]
pub struct CsvOptions {
    pub encoding: Option<TextEncoding>,
    pub decimal: Option<DecimalSign>,
    pub times: TimeOptions,
    /// Texts that mean NULL, besides the empty cell.
    pub nulls: Vec<String>,
    /// The headings of a file that has no header.
    pub headings: Vec<String>,
    /// Headings that differ from the name of their column.
    pub mapped: Vec<(String, Identifier)>,
    /// Headings whose cells are not imported.
    pub ignored: Vec<String>,
    /// Columns that the file lacks, with their value in all rows.
    pub constants: Vec<(Identifier, String)>,
}
