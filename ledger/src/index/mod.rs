//! The index that maps batch ids, transaction ids and transaction content hashes to positions in blocks. It ends
//! with the last block before protocol 3, and is read only until the [id log](crate::ids) is complete.
//!
//! Ids are random, so writing each block's index records immediately would dirty a separate page for nearly every
//! record. Instead, the ids are divided into slices, which take turns: each block writes the records that one slice has
//! accumulated since its last turn. This way, many records share a page. Records that are not written yet exist only in
//! memory ([`Recent`]) and in the blocks.
//!
//! There are 64 slices, so a start reads the newest 64 blocks, and a record stays in memory for up to 127 blocks. What
//! a block writes follows from its height alone, so the files of all nodes stay equal.

mod id;
mod prefix;
mod recent;
mod size;

pub(crate) use id::{ChainPosition, Id, SLICES, written_at};
pub use prefix::IdPrefix;
pub(crate) use recent::Recent;
pub use size::index_bytes;
