//! What a download tells its caller.

use dgt_client::proof::Unvoted;
use ledger_types::BlockHeader;

use crate::runs::ChainSource;

pub type Report<'a> = dyn FnMut(Event<'_>) + 'a;

pub enum Event<'a> {
    Progress {
        task: &'static str,
        unit: &'static str,
        done: u64,
        all: u64,
    },
    /// The source has no snapshot yet, and is being waited for.
    Building(&'a ChainSource),
    /// Names a source, the part for which it failed, and why. Another source may still have that part.
    Failure(&'a str),
    /// All chunks of the snapshot that is to be installed are verified.
    Downloaded,
}

/// A complete and verified snapshot.
pub struct Outcome {
    pub header: BlockHeader,
    pub chunks: usize,
    /// How many chunks were taken from the sources. The others were left from an earlier command.
    pub fetched: usize,
    /// What is final only by the network file's rollback records.
    pub unvoted: Vec<Unvoted>,
}
