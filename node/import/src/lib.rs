//! Turns files into checked rows of a container. Memory use does not depend on the size of a file.
//!
//! [`CsvTable`] reads CSV as spreadsheets and other programs save it, and [`GridDbTable`] reads GridDB's exports. Both
//! yield [`SourceRow`]s. [`StagedRows`] keeps them until the whole input has been checked.
//!
//! If a date or a number is ambiguous, the error names the flag of `dgt container import` that resolves it.
#![forbid(unsafe_code)]

mod encoding;
mod griddb;
mod header;
mod notation;
mod number;
mod options;
mod records;
mod source;
mod staging;
mod table;
mod time;

pub use encoding::TextEncoding;
pub use griddb::GridDbTable;
pub use number::DecimalSign;
pub use options::CsvOptions;
pub use source::{ImportError, SourceRow};
pub use staging::{Comparison, StagedRows};
pub use table::CsvTable;
pub use time::{DateOrder, LocalZone, TimeOptions};
