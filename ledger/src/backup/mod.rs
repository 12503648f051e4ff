//! Operations on the files of a stopped node: digests, dumps, backup sets, rollbacks and verification.

mod digest;
mod dump;
mod page_walk;
mod progress;
mod read_ahead;
mod rollback;
mod set;
mod state_record;
mod verify;

pub use crate::chain::check_complete;
pub use digest::{Digester, FileDigest, digest, digest_from, digest_state, digest_store, has_settled_ids};
pub use dump::{
    DumpError, DumpReader, Encoding, Existing, LoadReport, MAX_VALUE_BYTES, Replace, dump,
    dump_with_progress, load, merge, open_dump, write_held_dump,
};
pub use progress::{Advance, OnAdvance};
pub use rollback::{Rollbacks, Undone, UndoneValue, Votes};
pub use set::{
    CreatedSet, Increment, IncrementalSet, Manifest, NewSet, OnProgress, Restoring, SetError, SetFile,
    SetPrivate, SetProgress, SetRunFile, Sharing, Staged, StoredSet, check_files, check_set, unknown_files,
};
pub use verify::{
    CertificateCheck, CheckedChain, Finalized, Summary, VerifyOptions, VerifyStep, check_start, verify,
};
