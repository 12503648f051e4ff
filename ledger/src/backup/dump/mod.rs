//! Dumps of a file's records, in the format of `mdb_dump -n`.
//!
//! ```text
//! VERSION=3
//! format=bytevalue
//! type=btree
//! mapsize=68719476736
//! maxreaders=126
//! db_pagesize=4096
//! HEADER=END
//!  KEY in hex, one leading space
//!  VALUE
//! DATA=END
//! ```

mod error;
mod load;
mod merge;
mod open;
mod read;
#[cfg(test)]
mod tests;
mod text;
mod write;

pub use error::DumpError;
pub use load::{LoadReport, Replace, load};
pub use merge::{Existing, merge};
pub use open::open_dump;
pub use read::{DumpReader, MAX_VALUE_BYTES};
pub use text::Encoding;
pub use write::{dump, dump_with_progress, write_held_dump};

pub(super) use text::{DATA_END, push_hex_line};
