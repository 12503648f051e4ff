//! Turns a network file into a network's initial committee, its initial settings, and the signed batches of block 0.
//! Everything derives from the file, so all nodes with the same file build the same block 0.
#![forbid(unsafe_code)]

mod batches;
mod canonical;
mod founders;
mod network_file;
mod settings;

pub use batches::{ALGORITHM, Genesis};
pub use founders::Founder;
pub use network_file::{NetworkFile, NetworkFileError};
pub use settings::NetworkSettings;
