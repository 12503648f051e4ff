//! The LMDB file of the id log.

use std::ops::Range;
use std::sync::Arc;

use ledger_types::{Hash, NetworkId};

use super::{IdKey, IdList, IdPlace};
use crate::store::{Base, File, FileKind, NumberedStore, StoreError, schema};

#[derive(Clone)]
pub(crate) struct IdLog(Arc<File>);

/// Where a log ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogEnd {
    /// The number of lists, which is the height of the next one.
    pub(crate) next: u64,
    /// The ids hash of the last block.
    pub(crate) hash: Hash,
}

impl IdLog {
    pub(crate) fn new(file: File) -> Self {
        Self(Arc::new(file))
    }

    pub(crate) fn file(&self) -> &File {
        &self.0
    }

    /// The number of lists.
    pub(crate) fn len(&self) -> Result<u64, StoreError> {
        let view = self.0.read()?;
        let last = view.before(&[schema::ID_PART + 1])?;
        let height = last.and_then(|(key, _)| key.strip_prefix(&[schema::ID_PART])?.first_chunk());
        Ok(height.map_or(0, |height| u64::from_be_bytes(*height).saturating_add(1)))
    }

    /// The list of a block, and the ids hash of its parent.
    pub(crate) fn list(&self, height: u64) -> Result<(Hash, IdList), StoreError> {
        self.find_list(height)?.ok_or_else(|| self.damaged(height, "missing or malformed"))
    }

    fn find_list(&self, height: u64) -> Result<Option<(Hash, IdList)>, StoreError> {
        let view = self.0.read()?;
        let parts = (0..).map_while(|part| view.get(&schema::id_part(height, part)).transpose());
        Ok(IdList::of_parts(&parts.collect::<Result<Vec<_>, _>>()?))
    }

    /// The ids hash of a block.
    pub(crate) fn hash_at(&self, height: u64) -> Result<Hash, StoreError> {
        self.list(height).map(|(before, list)| list.hash_after(&before))
    }

    /// Visits consecutive lists, and checks each against the hash in the next. A lost part would otherwise make its
    /// keys look new.
    pub(crate) fn for_each_list(
        &self,
        heights: Range<u64>,
        mut visit: impl FnMut(u64, &IdList) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut expected = None;
        for height in heights.start..self.len()?.min(heights.end.saturating_add(1)) {
            let (before, list) = self.list(height)?;
            if expected.replace(list.hash_after(&before)).is_some_and(|expected| expected != before) {
                return Err(self.damaged(height - 1, "it does not have the hash that the next list names"));
            }
            if height < heights.end {
                visit(height, &list)?;
            }
        }
        Ok(())
    }

    pub(super) fn keys_of_part(&self, height: u64, part: u32) -> Result<Vec<(IdKey, IdPlace)>, StoreError> {
        let view = self.0.read()?;
        let keys =
            view.get(&schema::id_part(height, part))?.and_then(|it| IdList::keys_of_part(height, part, it));
        keys.ok_or_else(|| self.damaged(height, "a part is missing or malformed"))
    }

    /// Appends lists in one transaction, and returns the new end.
    pub(crate) fn append(&self, mut end: LogEnd, lists: &[&IdList]) -> Result<LogEnd, StoreError> {
        let mut records = Vec::new();
        for list in lists {
            let parts = (0..).zip(list.parts(&end.hash));
            records.extend(parts.map(|(number, part)| (schema::id_part(end.next, number), part)));
            end = LogEnd { next: end.next + 1, hash: list.hash_after(&end.hash) };
        }
        self.0.change(|writer| records.iter().try_for_each(|(key, part)| writer.append(key, part)))?;
        Ok(end)
    }

    /// The end of the longest beginning of the log that belongs to the chain. The log can be longer than the chain, or
    /// continue differently: an older program does not roll it back, and an older script does not restore it.
    ///
    /// # Errors
    /// Fails if that ends below the chain's base, because nothing can supply the rest.
    pub(crate) fn common_end(&self, blocks: &NumberedStore) -> Result<LogEnd, StoreError> {
        let base = blocks.base().map(Base::height);
        for height in (base.unwrap_or(0)..self.len()?.min(blocks.next_height()?)).rev() {
            let Some((before, list)) = self.find_list(height)? else { continue };
            let hash = list.hash_after(&before);
            let is_common = match blocks.header(height)?.ids_hash {
                Some(expected) => hash == expected,
                // The list names the block's parent, and so all its ancestors.
                None => {
                    blocks.read_block(height).map(|it| IdList::of(&it.header.parent, &it.entries))? == list
                }
            };
            if is_common {
                return Ok(LogEnd { next: height + 1, hash });
            }
        }
        base.map_or(Ok(LogEnd::START), |base| Err(StoreError::NoIds { base }))
    }

    /// Removes the lists from `next` on, and makes the file one of this network. Writes only if that changes it.
    pub(crate) fn truncate(&self, next: u64, network_id: NetworkId) -> Result<(), StoreError> {
        let is_new = self.0.read()?.is_empty()?;
        if !is_new && schema::network_of(&self.0, FileKind::Ids)? == network_id && self.len()? <= next {
            return Ok(());
        }
        self.0.change(|writer| {
            while let Some((key, _)) = writer.at_or_after(&schema::id_part(next, 0))? {
                let key = key.to_vec();
                writer.delete(&key)?;
            }
            writer.put(schema::META, &schema::meta(FileKind::Ids, network_id))
        })?;
        self.0.sync()
    }

    pub(crate) fn damaged(&self, height: u64, reason: &str) -> StoreError {
        StoreError::damaged(self.0.name(), format!("ids of block {height}"), reason)
    }
}

impl LogEnd {
    pub(crate) const START: Self = Self { next: 0, hash: Hash::ZERO };
}
