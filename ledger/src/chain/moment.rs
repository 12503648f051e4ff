//! All files of a ledger at one point in time, for backups.

use ledger_types::{Hash, NetworkId};
use parking_lot::FairMutexGuard;

use super::Ledger;
use crate::ids::IdLog;
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::store::{ConsensusFile, FileKind, FileName, HeldFile, StoreError, schema};

pub struct Moment<'a> {
    pub head: Head,
    pub network_id: NetworkId,
    /// The highest format version among the files.
    pub format: u32,
    /// Sorted by name.
    pub files: Vec<MomentFile<'a>>,
}

pub struct MomentFile<'a> {
    pub name: FileName,
    /// The file's identifying hash if it is closed, otherwise `None`. Files with the same hash have the same records.
    pub closed: Option<Hash>,
    pub records: HeldFile<'a>,
}

impl Ledger {
    /// Takes a consistent snapshot of all files while no commit is in progress. Commits can continue once this returns.
    pub fn hold(&self) -> Result<Moment<'_>, StoreError> {
        let writing = self.writing.lock();
        Moment::releasing(&self.committed, &self.consensus, Some(self.ids().log()), Some(writing))
    }
}

impl<'a> Moment<'a> {
    /// Takes a snapshot of all files. The caller must ensure that no block is committed during the call.
    pub(crate) fn of(
        stores: &'a CommittedStores,
        votes: &'a ConsensusFile,
        ids: Option<&'a IdLog>,
    ) -> Result<Self, StoreError> {
        Self::releasing(stores, votes, ids, None)
    }

    /// Takes the snapshot. Releases `writing` before reading the closed files, so that a slow disk does not block
    /// commits.
    fn releasing(
        stores: &'a CommittedStores,
        votes: &'a ConsensusFile,
        ids: Option<&'a IdLog>,
        writing: Option<FairMutexGuard<'_, ()>>,
    ) -> Result<Self, StoreError> {
        let mut files = Vec::new();
        for newest in [stores.block.last(), stores.receipts.last()] {
            files.push(MomentFile { name: newest.name, closed: None, records: newest.file.hold()? });
        }
        let mut format = schema::format_of(&stores.block.newest().read()?)?;
        // Until protocol 3, a node may return to a release that refuses a set with an id store.
        let ids = ids.filter(|_| format >= schema::IDS_FORMAT_VERSION);
        let single = [(FileKind::Merkle, &stores.merkle), (FileKind::Consensus, votes.file())];
        for (kind, file) in single.into_iter().chain(ids.map(|log| (FileKind::Ids, log.file()))) {
            files.push(MomentFile { name: FileName::first(kind), closed: None, records: file.hold()? });
        }
        let head = stores.block.last().head()?;
        let network_id = schema::network_of(stores.block.newest(), FileKind::Block)?;
        let closed_files: Vec<_> = stores.block.closed().chain(stores.receipts.closed()).collect();
        drop(writing);
        for closed in closed_files {
            format = format.max(schema::CLOSED_FORMAT_VERSION);
            files.push(MomentFile {
                name: closed.name,
                closed: Some(closed.identity()?),
                records: closed.file.hold()?,
            });
        }
        files.sort_by_key(|file| file.name);
        Ok(Self { head, network_id, format, files })
    }
}
