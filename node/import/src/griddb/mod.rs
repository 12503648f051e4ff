//! The output of GridDB's `gs_export`: a `_properties.json` that describes one or more containers, CSV files with their
//! rows, and a file for each blob or long value.

mod cells;
mod properties;
mod table;

pub use table::GridDbTable;
