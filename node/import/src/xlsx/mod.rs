//! Workbooks in the format .xlsx.

mod archive;
mod cells;
mod format;
mod package;
mod sheet;
mod sums;
mod writer;

pub(crate) use sheet::read;
pub use sheet::{HiddenRows, MergedCells, WorkbookOptions};
pub use writer::WorkbookWriter;
