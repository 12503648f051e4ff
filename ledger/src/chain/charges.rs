//! The [charges](crate::execute::Charge) of a block that was committed earlier.

use bytes::Bytes;
use ledger_types::Block;
use ledger_types::receipt::Receipt;

use super::Ledger;
use crate::execute::{Charge, ParentView, charges_from_receipts};
use crate::store::StoreError;

impl Ledger {
    /// Executes a committed block again, on the caller's thread, which measures the work of its committed batches.
    /// Returns `None` if that is impossible, as when the parent's state is pruned.
    pub fn measure_charges(&self, block: &Block) -> Option<Vec<Charge>> {
        let parent = ParentView::new(self.reader(), Some(block.header.height.checked_sub(1)?), Vec::new());
        let executed = self.executor.without_helpers().replay(&parent, block, &self.lineage).ok()?;
        Some(executed.charges().to_vec())
    }

    /// Estimates the stored bytes of a committed block from its receipts. The work remains unknown.
    pub fn read_charges(&self, block: &Block) -> Result<Vec<Charge>, StoreError> {
        let height = block.header.height;
        let damaged = |reason: &dyn std::fmt::Display| {
            let file = self.committed.receipts.at(height);
            StoreError::damaged(file.name(), format!("a receipt of block {height}"), reason)
        };
        let mut receipts = Vec::new();
        self.reader().for_each_receipt(height, |encoded| {
            let receipt = Receipt::decode(Bytes::copy_from_slice(encoded));
            receipt.map(|receipt| receipts.push(receipt)).map_err(|error| damaged(&error))
        })?;
        if receipts.len() != block.header.receipt_count as usize {
            return Err(damaged(&"missing"));
        }
        Ok(charges_from_receipts(block, &receipts))
    }
}
