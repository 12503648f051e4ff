//! Filters: compact sets of ids that can give false positives but no false negatives. Nearly all lookups are for new
//! ids, and a file's filter rules out most of them without searching the file.

mod bloom;
mod file_ids;
mod growing;
mod stored;

pub(crate) use bloom::Fingerprint;
pub(super) use file_ids::FileIds;
pub(super) use growing::GrowingFilter;
pub(crate) use stored::{FilterWriter, StoredFilter};
