//! The index from ids to positions in blocks, for batches, transactions and contents.
//!
//! Ids are random. An index record written together with its block would dirty a page that holds nothing else of that
//! block. Therefore the ids are divided into slices, and each block writes one slice, with everything that was added
//! to the slice since its last turn. This way, many records share a page. Records that are not written yet exist only
//! in memory ([`Recent`]) and in the blocks.

mod id;
mod prefix;
mod recent;

pub(crate) use id::{ChainPosition, Id, SLICES, written_at};
pub use prefix::IdPrefix;
pub(crate) use recent::{Places, Recent};
