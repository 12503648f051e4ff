//! Recognizes the batches that only stop orders. Budgets admit a few of them from a member in debt, whose pending orders
//! and open offers could otherwise still pay. They also pass while the audit log is full.

use ledger_types::{Batch, Transaction};
use txfamilies::dec::Ticket;

const VERB: &[u8] = b"cancel";

/// Whether every transaction rejects or cancels a transfer id.
pub fn only_stops_orders(batch: &Batch) -> bool {
    batch.transactions.iter().all(stops_order)
}

/// The commit thread calls this for every payment, so other verbs are ruled out without decoding.
fn stops_order(Transaction { header, payload, .. }: &Transaction) -> bool {
    header.family_name == "dec"
        && payload.windows(VERB.len()).any(|bytes| bytes == VERB)
        && Ticket::decode(&header.family_name, &header.family_version, payload)
            .is_some_and(|ticket| ticket.instruction.is_cancel())
}
