//! Checks that a closed block file has its whole index. `mdb_load` accepts a truncated dump, and the resulting file has
//! valid pages and seals.

use super::{NumberedFile, NumberedStore};
use crate::index::{SLICES, written_at};
use crate::place::TransactionPlace;
use crate::store::{FileKind, StoreError, header_of, schema};

impl NumberedStore {
    /// Checks the pages, seals and index of a closed file. Returns the number of its ids.
    pub(super) fn check_closed(
        &self,
        closed: &NumberedFile,
        go_on: &dyn Fn() -> bool,
    ) -> Result<usize, StoreError> {
        let damaged = |record, reason| StoreError::damaged(closed.file.name(), record, reason);
        let (mut ids, mut transactions, mut indexed) = (0, 0, 0);
        closed.file.hold()?.for_each_stored(|key, stored| {
            ids += usize::from(self.kind.is_id(key));
            match (self.kind, key) {
                (FileKind::Block, [schema::BLOCK_BY_HEIGHT, ..]) => {
                    let header = header_of(stored.get(64..).unwrap_or_default());
                    transactions +=
                        u64::from(header.map_err(|reason| damaged("of a block", reason))?.receipt_count);
                }
                (FileKind::Block, [schema::TRANSACTION_PLACE | schema::CONTENT_PLACE, ..]) => indexed += 1,
                _ => {}
            }
            closed.file.unless_stopped(go_on)
        })?;
        if self.kind == FileKind::Block {
            let due = 2 * transactions + self.unwritten_before(closed.first_height)?;
            let expected = due.saturating_sub(self.unwritten_before(closed.head()?.height + 1)?);
            if indexed != expected {
                let reason = format!("it has {indexed} of {expected} entries; was a truncated dump loaded?");
                return Err(damaged("index of transactions", reason));
            }
        }
        Ok(ids)
    }

    /// Counts the index records that belong to transactions below height `next`, but are deferred to `next` or later.
    fn unwritten_before(&self, next: u64) -> Result<u64, StoreError> {
        let mut count = 0;
        for height in next.saturating_sub(SLICES)..next {
            for (_, transaction) in TransactionPlace::all(&self.read_block(height)?) {
                count += u64::from(written_at(height, &transaction.id) >= next);
                count += u64::from(written_at(height, &transaction.content_hash()) >= next);
            }
        }
        Ok(count)
    }
}
