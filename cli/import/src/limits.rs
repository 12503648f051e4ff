//! The limits of the files that are read.

use crate::source::ImportError;

/// How many columns a file may use, or keys its JSON objects. A container has fewer.
pub(crate) const WIDEST: usize = 1_024;
/// How many cells a line may have, if those beyond [`WIDEST`] are empty. A spreadsheet can pad each line to this width.
pub(crate) const PADDED_CELLS: usize = 16_384;
/// The size limit of a record. It is several times the size of the largest valid row written as text.
pub(crate) const RECORD_BYTES: usize = 1 << 20;

/// The limits that differ between an import and a list of payments.
#[derive(Clone, Copy, Debug)]
pub struct FileLimits {
    pub bytes: u64,
    /// The lines of a CSV file, including the empty ones.
    pub lines: u64,
    /// The lines that have values, or the objects of a JSON file.
    pub rows: u64,
}

impl FileLimits {
    pub const IMPORT: Self = Self { bytes: 1 << 30, lines: u64::MAX, rows: u64::MAX };
    /// A spreadsheet can save all its 2^20 lines. The rows leave room for a title, and a subtotal after each payment.
    pub const PAYMENTS: Self = Self { bytes: 64 << 20, lines: 1 << 20, rows: 100_100 };

    pub(crate) fn check_bytes(self, length: u64) -> Result<(), ImportError> {
        if length <= self.bytes {
            return Ok(());
        }
        let limit = match self.bytes >> 30 {
            0 => format!("{} MiB", self.bytes >> 20),
            gibibytes => format!("{gibibytes} GiB"),
        };
        Err(format!("the file is larger than {limit}; split it").into())
    }

    pub(crate) fn check_rows(self, count: u64) -> Result<(), ImportError> {
        if count <= self.rows {
            return Ok(());
        }
        Err(format!("the file has more than {} rows; split it", self.rows).into())
    }
}
