//! Checks the receipt store: the receipts of committed transactions and the rejections of batches.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::receipt::Receipt;
use ledger_types::{Address, BatchId, Block, Rejection, Transaction};

use super::audit::Audit;
use crate::place::{Head, TransactionPlace};
use crate::roots;
use crate::store::{NumberedStore, StoreError, schema};

/// A block's state changes. `None` means that the value at the address is deleted.
pub(super) type BlockChanges = BTreeMap<Address, Option<Bytes>>;

/// Checks the receipt store block by block.
pub(super) struct ReceiptCheck<'a> {
    store: &'a NumberedStore,
    head: Option<Head>,
    /// The audit of the receipts file that covers the current block.
    audit: Audit<'a>,
    /// Batches whose stored rejection comes from a later block that has not been checked yet. Each maps to the height
    /// of that block.
    later: BTreeMap<BatchId, u64>,
}

impl<'a> ReceiptCheck<'a> {
    pub(super) fn new(store: &'a NumberedStore) -> Result<Self, StoreError> {
        Ok(Self {
            store,
            head: Head::of(store.newest())?,
            audit: Audit::new(store.at(0))?,
            later: BTreeMap::new(),
        })
    }

    pub(super) fn head(&self) -> Option<Head> {
        self.head
    }

    /// Checks the records of a block and returns the state changes in its receipts. Returns `None` if the block is
    /// above the store's head.
    pub(super) fn check(&mut self, head: &Head, block: &Block) -> Result<Option<BlockChanges>, StoreError> {
        if !self.audit.reaches(head.height) {
            return Ok(None);
        }
        self.audit.expect_head(head)?;
        let mut leaves = Vec::new();
        let mut changes = BlockChanges::new();
        for (place, transaction) in TransactionPlace::all(block) {
            let (receipt, encoded) = self.receipt(place, transaction)?;
            leaves.push(roots::leaf(roots::RECEIPTS, &encoded));
            changes.extend(receipt.state_changes.into_iter().map(|change| (change.address, change.value)));
        }
        if roots::root(&leaves) != block.header.receipts_root {
            let record = format!("receipts of block {}", head.height);
            return Err(self.audit.damaged(record, "they do not hash to receipts_root"));
        }
        block.rejections().try_for_each(|rejection| self.rejection(head.height, rejection))?;
        if self.store.index_at(head.height + 1) > self.store.index_at(head.height) {
            self.check_no_later_rejection()?;
            let next = Audit::new(self.store.at(head.height + 1))?;
            next.expect_head(head)?;
            std::mem::replace(&mut self.audit, next).finish()?;
        }
        Ok(Some(changes))
    }

    fn receipt(
        &mut self,
        place: TransactionPlace,
        transaction: &Transaction,
    ) -> Result<(Receipt, Bytes), StoreError> {
        let name = || format!("receipt of transaction {}", transaction.id);
        let key = schema::receipt(place);
        let encoded = self.audit.get(&key, name)?;
        let receipt = Receipt::decode(encoded.clone())
            .map_err(|error| self.audit.damaged(name(), error.to_string()))?;
        if receipt.transaction != transaction.id {
            return Err(self.audit.damaged(name(), "belongs to another transaction"));
        }
        self.audit.count(key[0], 1);
        Ok((receipt, encoded))
    }

    /// Checks the record of a rejection. A batch may be rejected more than once, but a file keeps only the newest
    /// rejection of each batch.
    fn rejection(&mut self, height: u64, rejection: &Rejection) -> Result<(), StoreError> {
        let name = || format!("rejection of batch {}", rejection.batch);
        let key = schema::rejection(&rejection.batch);
        let record = self.audit.get(&key, name)?;
        let stored = Decoder::new(record)
            .u64("height")
            .map_err(|error| self.audit.damaged(name(), error.to_string()))?;
        if stored > height {
            self.later.insert(rejection.batch, stored);
            return Ok(());
        }
        self.later.remove(&rejection.batch);
        let mut expected = Encoder::new();
        rejection.encode(expected.u64(height));
        self.audit.expect(&key, &expected.finish(), name)
    }

    /// Completes the check. Call it after checking the head block.
    pub(super) fn finish(self) -> Result<(), StoreError> {
        self.check_no_later_rejection()?;
        self.audit.finish()?;
        self.store.check_filters()
    }

    fn check_no_later_rejection(&self) -> Result<(), StoreError> {
        if let Some((batch, height)) = self.later.first_key_value() {
            let reason = format!("no block at height {height} rejects the batch");
            return Err(self.audit.damaged(format!("rejection of batch {batch}"), reason));
        }
        Ok(())
    }
}
