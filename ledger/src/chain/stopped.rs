//! Read-only access to the files of a stopped node.

use std::path::Path;
use std::sync::Arc;

use ledger_types::NetworkId;
use parking_lot::RwLock;

use super::{LedgerError, open_id_log};
use crate::ids::IdStore;
use crate::index::Recent;
use crate::memory;
use crate::place::Head;
use crate::reader::{CommittedStores, Reader};
use crate::snapshot::Marker;
use crate::state::{Gaps, NodeCache, Top};
use crate::store::{Access, File, FileKind, FileLock, NumberedStore, StoreError, pages, schema};

impl Reader {
    /// Opens the data directory of a stopped node. Writes nothing and performs no crash recovery, so it fails if the
    /// receipt store or the state store is behind the block store.
    pub fn of_stopped(directory: &Path, network_id: NetworkId) -> Result<Self, LedgerError> {
        let lock = FileLock::take_to_read(&directory.join("node.lock"))?;
        Marker::refuse(directory)?;
        // Check the pages first, because reading a damaged one could crash LMDB.
        pages::check_stores(
            directory,
            &[FileKind::Block, FileKind::Receipts, FileKind::Merkle, FileKind::Ids],
        )?;
        let block = NumberedStore::open_blocks(directory, &File::open_existing)?;
        let receipts = NumberedStore::open_receipts(&block, &File::open_existing)?;
        let merkle = File::open_existing_for(&directory.join(FileKind::Merkle.file_name()), Access::Random)?;
        for (file, kind) in [
            (block.newest(), FileKind::Block),
            (receipts.newest(), FileKind::Receipts),
            (&merkle, FileKind::Merkle),
        ] {
            if file.read()?.is_empty()? {
                // `check_meta` would mistake an empty file for a new one and write to it.
                return Err(StoreError::damaged(file.name(), "meta", "the file has no records at all").into());
            }
            schema::check_meta(file, kind, network_id)?;
        }
        let head = block.last().head()?;
        for file in [receipts.newest(), &merkle] {
            match Head::of(file)? {
                Some(found) if found == head => {}
                Some(found) if found.height > head.height => {
                    let height = found.height;
                    let blocks = head.height;
                    return Err(LedgerError::Ahead { file: file.name().to_owned(), height, blocks });
                }
                Some(found) if found.height == head.height => {
                    return Err(
                        StoreError::damaged(file.name(), "head", "differs from the block file").into()
                    );
                }
                _ => return Err(LedgerError::Behind { file: file.name().to_owned(), blocks: head.height }),
            }
        }
        let recent = Recent::default();
        recent.load(&block)?;
        let log = open_id_log(directory, &block)?;
        let ids = block.has_ids_hash()?.then(|| IdStore::open_to_read(log, directory, &block));
        let top = Top::within(memory::limit_bytes());
        let nodes = NodeCache::below(&top);
        nodes.reset_for_replay(memory::limit_bytes());
        let committed = CommittedStores {
            ids: ids.transpose()?,
            block,
            receipts,
            merkle,
            head: RwLock::new(Some(head)),
            epoch: RwLock::default(),
            recent,
            top,
            nodes,
            gaps: Gaps::default(),
            _lock: lock,
        };
        let reader = Self(Arc::new(committed));
        reader.load_epoch()?;
        Ok(reader)
    }
}
