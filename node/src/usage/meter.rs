//! How the accounts inform the budgets of each committed block.

use dgt_client::api::BudgetStatus;
use ledger::execute::{BatchKind, Charge, Verdict};

use super::Payer;

/// Keeps the levels of the budgets.
pub(crate) trait Meter: Send + Sync {
    /// Called on the commit thread for each block, in order, while its batches are still in the pool.
    fn charge(&self, height: u64, time_ms: u64, debits: &[Debit]);

    /// The levels, to be stored until the next start. Empty if there are none.
    fn save(&self) -> Vec<u8>;

    /// Takes what [`Self::save`] returned before the restart. A crash may have lost later levels.
    fn restore(&self, saved: &[u8]);

    /// `None` if the payer has no limit.
    fn status(&self, payer: Payer) -> Option<BudgetStatus>;
}

/// The cost of one entry whose signer is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Debit {
    /// [`Payer::Shared`] if the batch was rejected again.
    pub(crate) payer: Payer,
    pub(crate) kind: BatchKind,
    /// Whether the batch [only stops orders](api::only_stops_orders).
    pub(crate) is_stop: bool,
    pub(crate) cost: u64,
    /// The part of the cost that takes disk space.
    pub(crate) stored_bytes: u64,
    pub(crate) verdict: Verdict,
}

impl Debit {
    pub(super) fn of((payer, charge): &(Payer, Charge), is_stop: bool) -> Option<Self> {
        let kind = charge.origin?.kind;
        Some(Self {
            payer: *payer,
            kind,
            is_stop,
            cost: charge.cost(),
            stored_bytes: charge.stored_bytes,
            verdict: charge.verdict,
        })
    }
}
