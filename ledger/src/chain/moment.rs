//! All files of a ledger at one point in time, for backups.

use ledger_types::{Hash, NetworkId};

use super::Ledger;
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
    /// The identity of a closed file. Files with the same identity have the same records.
    pub closed: Option<Hash>,
    pub records: HeldFile<'a>,
}

impl Ledger {
    /// Holds all files as they are between two commits. Commits continue as soon as this returns.
    pub fn hold(&self) -> Result<Moment<'_>, StoreError> {
        let _writing = self.writing.lock();
        Moment::of(&self.committed, &self.consensus)
    }
}

impl<'a> Moment<'a> {
    /// No block may be committed meanwhile.
    pub(crate) fn of(stores: &'a CommittedStores, votes: &'a ConsensusFile) -> Result<Self, StoreError> {
        let mut files = Vec::new();
        for store in [&stores.block, &stores.receipts] {
            for numbered in store.iter() {
                let closed = (numbered.name < store.last().name).then(|| numbered.identity()).transpose()?;
                files.push(MomentFile { name: numbered.name, closed, records: numbered.file.hold()? });
            }
        }
        for (kind, file) in [(FileKind::Merkle, &stores.merkle), (FileKind::Consensus, votes.file())] {
            files.push(MomentFile { name: FileName::first(kind), closed: None, records: file.hold()? });
        }
        files.sort_by_key(|file| file.name);
        let format = schema::format_of(&stores.block.at(0).read()?)?;
        let network_id = schema::network_of(stores.block.newest(), FileKind::Block)?;
        Ok(Self { head: stores.block.last().head()?, network_id, format, files })
    }
}
