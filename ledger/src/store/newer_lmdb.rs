//! Recognizes the files of LMDB 1.0. Its `mdb_load` takes our dumps, but writes a format that would pass for damage.

use std::io::Read as _;
use std::path::Path;

/// Follows the header of the first page, in both formats.
pub(super) const MAGIC: u32 = 0xBEEF_C0DE;
/// LMDB 1.0 adds a transaction id to the 16 bytes that a page's header has in LMDB 0.9.
const HEADER_BYTES: usize = 24;

/// Whether these are the first bytes of such a file.
pub(super) fn wrote(beginning: &[u8]) -> bool {
    beginning.get(HEADER_BYTES..).is_some_and(|rest| rest.starts_with(&MAGIC.to_le_bytes()))
}

pub(super) fn wrote_file(path: &Path) -> bool {
    let mut beginning = [0; HEADER_BYTES + size_of::<u32>()];
    let read = std::fs::File::open(path).and_then(|mut file| file.read_exact(&mut beginning));
    read.is_ok() && wrote(&beginning)
}
