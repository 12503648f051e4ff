//! Converts files into validated rows for a container. Memory use does not depend on the file size.
//!
//! [`CsvTable`] reads CSV files saved by spreadsheets and other programs, and [`GridDbTable`] reads GridDB's exports.
//! Both yield [`SourceRow`]s. [`StagedRows`] stores the rows until the whole input has been checked.
//!
//! If a date or a number is ambiguous, the error names the flag of `dgt container import` that resolves it.
#![forbid(unsafe_code)]

mod dos;
mod encoding;
mod file;
mod griddb;
mod header;
mod json;
mod notation;
mod number;
mod options;
mod records;
mod source;
mod spool;
mod staging;
mod table;
mod time;
mod western;
mod xlsx;

pub use encoding::TextEncoding;
pub use file::TableFile;
pub use griddb::{GridDbIndex, GridDbTable};
pub use number::DecimalSign;
pub use options::CsvOptions;
pub use records::resembles_header;
pub use source::{ImportError, SourceRow};
pub use staging::{StagedRows, Staging};
pub use table::CsvTable;
pub use time::{DateOrder, LocalZone, TimeOptions};
pub use xlsx::{HiddenRows, MergedCells, WorkbookOptions, WorkbookWriter};
