//! The output of GridDB's `gs_export`: a `_properties.json` that describes one or more containers, CSV files with their
//! rows, a file for each blob or long value, and the index `gs_export.json`.

mod cells;
mod index;
mod properties;
mod table;

pub use index::GridDbIndex;
pub use table::GridDbTable;
