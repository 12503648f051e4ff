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
pub(crate) use sheet::{ReadSheet, read};
pub use sheet::{HiddenRows, MergedCells, WorkbookOptions};
pub use writer::WorkbookWriter;
