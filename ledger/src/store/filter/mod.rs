//! Filters: compact sets of ids that can give false positives but no false negatives. Nearly all lookups are for new
//! ids, and a file's filter rules out most of them without searching the file.
//!
//! Block files and receipts files have one, and so has each segment of the id log. A closed file's filter takes 3 bytes
//! per id. It is a plain file, because every new id asks every filter, so a question must cost one memory access and
//! not an LMDB transaction.
//!
//! The newest file's filter takes 1.5 bytes of memory per id, and up to four times as much just after it grew. It has
//! at most 171 MiB, which is enough for some 60 million transactions. After a start, lookups search that file until its
//! ids are read in the background.

mod bloom;
mod file_ids;
mod growing;
mod stored;

pub(crate) use bloom::Fingerprint;
pub(super) use file_ids::FileIds;
pub(super) use growing::GrowingFilter;
pub(crate) use stored::{FilterWriter, StoredFilter};
