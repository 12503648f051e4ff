//! The data that a batch can read during execution.

use ledger_types::family::FamilyRegistry;
use ledger_types::{Hash, NetworkId, TransactionId};

use super::effects::Effects;
use super::pace::Pace;
use super::rules::Rules;
use super::view::Past;
use crate::store::StoreError;

/// The data shared by all batches of a block, whichever thread executes them.
pub(super) struct BlockScope<'a> {
    pub(super) registry: &'a dyn FamilyRegistry,
    pub(super) rules: &'a Rules,
    pub(super) network_id: NetworkId,
    pub(super) time_ms: u64,
    pub(super) pace: &'a dyn Pace,
}

/// Everything that a batch can read, apart from the effects of its own transactions.
pub(super) struct Before<'a> {
    pub(super) past: &'a Past<'a>,
    /// The effects of the block's earlier batches, newest first. Batches that do not conflict with the current batch
    /// may be omitted.
    pub(super) block: &'a [&'a Effects],
}

impl Before<'_> {
    pub(super) fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        let is_in_block = self.block.iter().any(|effects| effects.transactions.contains(id));
        Ok(is_in_block || self.past.has_transaction(id)?)
    }

    pub(super) fn has_content(&self, content: &Hash) -> Result<bool, StoreError> {
        let is_in_block = self.block.iter().any(|effects| effects.contents.contains(content));
        Ok(is_in_block || self.past.has_content(content)?)
    }
}
