//! A small sample ledger that contains every kind of record and belongs to a stopped node.

use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::family::FamilyRegistry;
use ledger_types::{Batch, BlockId, Verified};
use tempfile::TempDir;

use crate::backup::verify::{CertificateCheck, CheckedChain, Finalized, Summary, VerifyOptions, verify};
use crate::chain::{Ledger, LedgerError};
use crate::index::SLICES;
use crate::store::{Durability, File, FileKind, FileOptions};
use crate::testing::{commit, history, options};

/// The table tag under which these tests store finalizations in the vote store.
pub(super) const FINALIZED: u8 = 0x20;
/// The map size of the test ledgers.
const MAP_BYTES: usize = 1 << 26;

pub(super) struct Sample {
    pub(super) folder: TempDir,
}

impl Sample {
    /// A ledger with six blocks, including genesis, and a finalization for every block but genesis.
    pub(super) fn new() -> Self {
        Self::of(&history())
    }

    /// Like [`Sample::new`], but appends enough empty blocks for all index records to be written to disk.
    pub(super) fn indexed() -> Self {
        let empty = std::iter::repeat_n(Vec::new(), SLICES as usize);
        Self::of(&history().into_iter().chain(empty).collect::<Vec<_>>())
    }

    /// Like [`Sample::new`], but with only the first `heights` blocks, including genesis.
    pub(super) fn of_heights(heights: usize) -> Self {
        Self::of(&history()[..heights - 1])
    }

    /// A ledger with these blocks above genesis.
    pub(super) fn of(history: &[Vec<Verified<Batch>>]) -> Self {
        let sample = Self { folder: tempfile::tempdir().unwrap() };
        let ledger = Ledger::open(&options(&sample.directory())).unwrap();
        for (height, batches) in (1u64..).zip(history) {
            let block = commit(&ledger, batches).id();
            ledger.consensus().write(&[finalization(height, height, block)]).unwrap();
        }
        ledger.consensus().write(&[(vec![0x06], Some(vec![5]))]).unwrap();
        sample
    }

    pub(super) fn directory(&self) -> PathBuf {
        self.folder.path().to_owned()
    }

    pub(super) fn path(&self, kind: FileKind) -> PathBuf {
        self.folder.path().join(kind.file_name())
    }

    pub(super) fn open(&self, kind: FileKind) -> File {
        let options =
            FileOptions { durability: Durability::UntilSync, map_bytes: MAP_BYTES, must_exist: true };
        File::open(&self.path(kind), options).unwrap()
    }

    /// Changes a record directly in the file; a `value` of `None` deletes the record. The record is given a valid
    /// checksum (seal), so that verification goes on to check its content. Vote store records are not resealed, since
    /// only the seal can reveal that a vote is damaged.
    pub(super) fn write(&self, kind: FileKind, key: &[u8], value: Option<&[u8]>) {
        let file = self.open(kind);
        let mut writer = file.write().unwrap();
        match value {
            Some(value) if kind == FileKind::Consensus => writer.put_stored(key, value).unwrap(),
            Some(value) => writer.put(key, value).unwrap(),
            None => _ = writer.delete(key).unwrap(),
        }
        writer.commit().unwrap();
    }

    pub(super) fn records(&self, kind: FileKind) -> Vec<(Vec<u8>, Vec<u8>)> {
        let file = self.open(kind);
        let mut records = Vec::new();
        let visit = |key: &[u8], value: &[u8]| {
            records.push((key.to_vec(), value.to_vec()));
            Ok::<_, crate::store::StoreError>(())
        };
        let view = file.read().unwrap();
        match kind {
            FileKind::Consensus => view.for_each_stored(&[], visit).unwrap(),
            _ => view.for_each(&[], visit).unwrap(),
        }
        records
    }

    /// Options with all optional checks disabled.
    pub(super) fn options(&self) -> VerifyOptions<'static> {
        VerifyOptions { directory: self.directory(), genesis: None, certificates: None, registry: None }
    }

    pub(super) fn verify(&self) -> Result<Summary, LedgerError> {
        self.verify_with(None)
    }

    pub(super) fn verify_with(
        &self,
        registry: Option<Arc<dyn FamilyRegistry>>,
    ) -> Result<Summary, LedgerError> {
        let genesis = options(&self.directory()).genesis;
        let options = VerifyOptions {
            genesis: Some(&genesis),
            certificates: Some(&Certificates),
            registry,
            ..self.options()
        };
        verify(&options, &mut |_, _, _| {})
    }
}

/// A finalization in the format of these tests: key `0x20 || height`, value `height of the block || block id`.
pub(super) fn finalization(height: u64, block_height: u64, block: BlockId) -> (Vec<u8>, Option<Vec<u8>>) {
    let key = [&[FINALIZED][..], &height.to_be_bytes()].concat();
    (key, Some([&block_height.to_be_bytes()[..], &block.0].concat()))
}

/// Accepts every finalization that has the right length.
pub(super) struct Certificates;

impl CertificateCheck for Certificates {
    fn check(&self, key: &[u8], record: Bytes, _: &CheckedChain) -> Result<Option<Finalized>, String> {
        let number =
            |bytes: &[u8]| bytes.try_into().map(u64::from_be_bytes).map_err(|_| "not a number".to_owned());
        if key[0] != FINALIZED {
            return Ok(None);
        }
        let block = record.get(8..).and_then(|id| id.try_into().ok()).ok_or("a forged certificate")?;
        let height = number(&key[1..])?;
        let block_height = number(&record[..8])?;
        Ok(Some(Finalized { height, block_height, block: BlockId(block) }))
    }
}
