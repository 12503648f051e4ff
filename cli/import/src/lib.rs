//! Converts files into validated rows for a container. Memory use does not depend on the file size.
//!
//! [`CsvTable`] reads CSV files saved by spreadsheets and other programs, and [`GridDbTable`] reads GridDB's exports.
//! Both yield [`SourceRow`]s. [`StagedRows`] stores the rows until the whole input has been checked.
//! [`InferredSchema`] proposes a container for a file. [`PaymentList`] reads the same formats as a list of payments.
//!
//! Every column and cell is read, or is ignored by name, or causes an error. If a flag resolves an error, the error
//! [has that flag](ImportError::choices).
#![forbid(unsafe_code)]

mod clock_change;
mod clues;
mod encoding;
mod extras;
mod file;
mod footnotes;
mod formulas;
mod griddb;
mod header;
mod heading;
mod infer;
mod joined;
mod json;
mod layout;
mod limits;
mod names;
mod notation;
mod number;
mod options;
mod payments;
mod profile;
mod records;
mod row_end;
mod separator;
mod shape;
mod source;
mod spool;
mod staging;
mod sums;
mod table;
mod time;
mod totals;
mod units;
mod unread;
mod xlsx;

pub use encoding::TextEncoding;
pub use file::TableFile;
pub use formulas::{CELL_BREAKS, escape_formulas, is_formula};
pub use griddb::{GridDbIndex, GridDbTable};
pub use header::resembles_header;
pub use infer::{InferredSchema, SchemaWishes};
pub use limits::FileLimits;
pub use names::{column_name, gist};
pub use number::DecimalSign;
pub use options::{ColumnNotation, CsvOptions};
pub use payments::{AmbiguousAmount, LineFault, PaymentList, PaymentOptions, PaymentRow, other_spellings};
pub use separator::Separator;
pub use source::{ImportError, SourceRow};
pub use staging::{StagedRow, StagedRows, Staging};
pub use table::CsvTable;
pub use time::{DateOrder, LocalZone, TimeOptions};
pub use totals::TotalLines;
pub use xlsx::{CellReading, HiddenRows, MergedCells, WorkbookOptions, WorkbookWriter};
