//! Compact sets of ids with false positives but no false negatives. Nearly all ids that are looked up are new, and the
//! filter of a file recognizes most of them without a search in the file.

mod bloom;
mod file_ids;
mod growing;
mod stored;

pub(super) use bloom::Fingerprint;
pub(super) use file_ids::FileIds;
pub(super) use growing::GrowingFilter;
pub(super) use stored::{FilterWriter, StoredFilter};
