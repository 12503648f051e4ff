//! Workbooks in the format .xlsx.

mod cells;
mod package;
mod sheet;
mod writer;

pub(crate) use sheet::read;
pub use sheet::{HiddenRows, MergedCells, WorkbookOptions};
pub use writer::WorkbookWriter;
