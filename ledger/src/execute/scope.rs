//! The data that a batch can read during execution.

use std::cell::RefCell;

use bytes::Bytes;
use ledger_types::family::FamilyRegistry;
use ledger_types::{Address, Hash, NetworkId, TransactionId};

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
    /// The effects of the block's earlier batches. They are private, so that no read of them goes unnoted.
    block: &'a Effects,
    /// Only a guess has them.
    reads: Option<RefCell<Reads>>,
}

/// What a batch has learned about the block's earlier batches.
#[derive(Default)]
pub(super) struct Reads {
    /// Each address with its change in the block, if it had one.
    changes: Vec<(Address, Option<Option<Bytes>>)>,
    /// What the block lacked. It never loses what it has.
    missing_transactions: Vec<TransactionId>,
    missing_contents: Vec<Hash>,
}

impl Reads {
    /// Whether the batch would read the same after these effects, which continue those that it has seen.
    pub(super) fn hold_after(&self, block: &Effects) -> bool {
        self.changes.iter().all(|(address, seen)| block.changes.get(address) == seen.as_ref())
            && !self.missing_transactions.iter().any(|id| block.transactions.contains(id))
            && !self.missing_contents.iter().any(|content| block.contents.contains(content))
    }
}

impl<'a> Before<'a> {
    pub(super) fn new(past: &'a Past<'a>, block: &'a Effects) -> Self {
        Self { past, block, reads: None }
    }

    /// `block` may lack some of the earlier batches.
    pub(super) fn for_guess(past: &'a Past<'a>, block: &'a Effects) -> Self {
        Self { past, block, reads: Some(RefCell::default()) }
    }

    pub(super) fn is_guess(&self) -> bool {
        self.reads.is_some()
    }

    pub(super) fn into_reads(self) -> Reads {
        self.reads.unwrap_or_default().into_inner()
    }

    pub(super) fn state(&self, address: &Address) -> Result<Option<Bytes>, StoreError> {
        let change = self.block.changes.get(address);
        self.note(|reads| reads.changes.push((*address, change.cloned())));
        change.map_or_else(|| self.past.state(address), |value| Ok(value.clone()))
    }

    pub(super) fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        if self.block.transactions.contains(id) {
            return Ok(true);
        }
        self.note(|reads| reads.missing_transactions.push(*id));
        self.past.has_transaction(id)
    }

    pub(super) fn has_content(&self, content: &Hash) -> Result<bool, StoreError> {
        if self.block.contents.contains(content) {
            return Ok(true);
        }
        self.note(|reads| reads.missing_contents.push(*content));
        self.past.has_content(content)
    }

    fn note(&self, add: impl FnOnce(&mut Reads)) {
        if let Some(reads) = &self.reads {
            add(&mut reads.borrow_mut());
        }
    }
}
