//! Workbooks in the format .xlsx.

mod archive;
mod cells;
mod format;
mod layout;
mod modules;
mod package;
mod plain;
mod sheet;
mod sums;
mod writer;

pub use cells::CellReading;
pub use sheet::{HiddenRows, MergedCells, WorkbookOptions};
pub(crate) use sheet::{ReadSheet, read};
pub use writer::WorkbookWriter;
