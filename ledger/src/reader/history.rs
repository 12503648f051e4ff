//! The history of an address. No index is needed: a leaf records the height at which it was written, and a presence
//! record gives the height of a deletion.

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, TransactionId};

use super::{ReadError, Reader};
use crate::state::{presence, tree};
use crate::state_file::{self, StateView};
use crate::store::StoreError;

/// The value that an address had after a block wrote to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    pub height: u64,
    /// `None` if the block deleted the value.
    pub value: Option<Bytes>,
}

impl Reader {
    /// The newest revision of `address` at or below a committed height. `None` if there is none, or if it was pruned.
    /// Revisions up to the base count as pruned: an installed value claims that height, whichever block wrote it.
    pub fn revision(&self, address: &Address, height: u64) -> Result<Option<Revision>, ReadError> {
        let view = self.0.merkle.read()?;
        // If `height` is pruned, read the oldest kept state instead. The value in that state is still the right one if
        // it was written at or below `height`.
        let kept = height.max(state_file::oldest(&view)?);
        let state = StateView::with_top(&view, &self.0.top);
        let read =
            || match tree::leaf(&state, kept, address)? {
                Some(leaf) => {
                    Ok(Some(Revision { height: leaf.version, value: Some(state.value_of(address, &leaf)?) }))
                }
                None => Ok(presence::changed_at(&state, address, kept)?
                    .map(|height| Revision { height, value: None })),
            };
        let heights = self.0.block.first_height()..=height;
        Ok(read().map_err(|error| state.fault(error))?.filter(|revision| heights.contains(&revision.height)))
    }

    /// The transactions that wrote to `address` in the block at `height`, in order.
    pub fn writers(&self, address: &Address, height: u64) -> Result<Vec<TransactionId>, ReadError> {
        let mut writers = Vec::new();
        self.for_each_receipt(height, |encoded| {
            let damaged = |error| {
                StoreError::damaged(
                    self.0.receipts.at(height).name(),
                    format!("of a receipt in block {height}"),
                    error,
                )
            };
            let receipt = Receipt::decode(Bytes::copy_from_slice(encoded)).map_err(damaged)?;
            if receipt.state_changes.iter().any(|change| change.address == *address) {
                writers.push(receipt.transaction);
            }
            Ok::<_, ReadError>(())
        })?;
        Ok(writers)
    }
}
