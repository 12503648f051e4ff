//! Implements the vote store on top of its LMDB file.

use std::sync::Arc;

use consensus::record::ARCHIVE_TAG;
use consensus::store::{LoadedRecords, VoteStore};
use consensus::{Change, Record, RecordKey};
use ledger::Ledger;
use ledger::store::{ConsensusFile, Records, StoreError};
use ledger_types::certificate::Certificate;

pub(crate) struct LedgerVotes(pub(crate) Arc<Ledger>);

impl VoteStore for LedgerVotes {
    type Error = StoreError;

    fn load(&self) -> Result<LoadedRecords, StoreError> {
        load(self.0.consensus())
    }

    fn write(&mut self, changes: &[Change]) -> Result<(), StoreError> {
        let changes: Vec<_> = changes.iter().map(|change| (change.key(), change.value())).collect();
        self.0.consensus().write(&changes)
    }
}

/// Like [`LedgerVotes`], but loading does not check the finalization archive for damage. Use it only after this process
/// has run that check once.
pub(crate) struct LiveVotes(pub(crate) Arc<Ledger>);

impl VoteStore for LiveVotes {
    type Error = StoreError;

    fn load(&self) -> Result<LoadedRecords, StoreError> {
        load_without_archive(self.0.consensus())
    }

    fn write(&mut self, changes: &[Change]) -> Result<(), StoreError> {
        LedgerVotes(self.0.clone()).write(changes)
    }
}

pub(crate) fn load(file: &ConsensusFile) -> Result<LoadedRecords, StoreError> {
    file.records_below(ARCHIVE_TAG).map(decode)
}

/// Like [`load`], but does not check the finalization archive for damage.
pub(crate) fn load_without_archive(file: &ConsensusFile) -> Result<LoadedRecords, StoreError> {
    file.only_records_below(ARCHIVE_TAG).map(decode)
}

fn decode(stored: Records) -> LoadedRecords {
    let mut loaded = LoadedRecords { records: Vec::new(), damaged: stored.damaged };
    for (key, value) in stored.sound {
        match Record::decode(&key, value) {
            Ok(record) => loaded.records.push(record),
            // The record counts as damaged even though its checksum is valid, because this program never writes a
            // record that it cannot decode.
            Err(_) => loaded.damaged.push(key),
        }
    }
    loaded
}

/// The stored finalization of the block at `height`, or else of its nearest descendant that has one.
pub(crate) fn finalization(file: &ConsensusFile, height: u64) -> Result<Option<Certificate>, StoreError> {
    let key = RecordKey::FinalizedAt { height }.encode();
    let Some(value) = file.get(&key)? else { return Ok(None) };
    let damaged = |reason: &dyn std::fmt::Display| {
        StoreError::damaged(file.file().name(), format!("finalization of height {height}"), reason)
    };
    match Record::decode(&key, value).map_err(|error| damaged(&error))? {
        Record::FinalizedAt { certificate, .. } => Ok(Some(certificate)),
        _ => Err(damaged(&"the record has the wrong type")),
    }
}
