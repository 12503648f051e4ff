//! Decides when to start the next pair of block and receipts files.
//!
//! The block store switches to a new file first. The receipt store switches as soon as it reaches the last height of
//! the closed block file. As a result, commits, crash recovery and rebuilds all close receipts files in the same way.

use super::Ledger;
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::store::StoreError;

impl Ledger {
    /// Starts the next pair if either file of the current pair has reached the size limit. Call it between two writes.
    pub(super) fn close_full_pair(&self) -> Result<(), StoreError> {
        let CommittedStores { block, receipts, .. } = &*self.committed;
        self.align_receipts()?;
        let bytes = block.newest().bytes().max(receipts.newest().bytes());
        let last = block.last();
        if self.file_bytes == 0 || bytes < self.file_bytes || !block.can_grow() {
            return Ok(());
        }
        // Close the file only if it has at least one block and ends at the ledger's head. After a failed commit the
        // file may be ahead of that head, and the retry must write those blocks to the same file.
        let head = last.head()?;
        if head.height >= last.first_height && head == self.head() {
            block.begin_next()?;
        }
        self.align_receipts()
    }

    /// Closes the current receipts file if the matching block file is closed and both files end at the same block.
    pub(super) fn align_receipts(&self) -> Result<(), StoreError> {
        let CommittedStores { block, receipts, .. } = &*self.committed;
        if receipts.count() < block.count()
            && Head::of(receipts.newest())? == Some(block.get(receipts.count() - 1).head()?)
        {
            receipts.begin_next()?;
        }
        Ok(())
    }
}
