//! Reads what is needed to name the hold or the invoice of an entry in an account's history.

use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::receipt::Event;
use ledger_types::{Address, TransactionId};
use txfamilies::dec::{PaymentReferences, RecordChange, RecordGroup, Ticket};

use crate::reading::committed::missing;

/// The references of some `events` of a committed transaction. `decimals` are the coin's.
pub(super) fn of_events(
    reader: &Reader,
    id: &TransactionId,
    events: &[Event],
    decimals: u8,
) -> Result<Vec<PaymentReferences>, ReadError> {
    if !events.iter().any(PaymentReferences::needs_lookup) {
        return Ok(events.iter().map(PaymentReferences::of_event).collect());
    }
    // The order comes first, because the node keeps it as long as the receipt, while it may delete old states.
    let transaction = reader.transaction(id)?.ok_or_else(|| missing(id))?;
    let header = &transaction.header;
    let ticket = Ticket::decode(&header.family_name, &header.family_version, &transaction.payload);
    if let Some(order) = ticket.as_ref().and_then(|ticket| ticket.instruction.order()) {
        return Ok(events.iter().map(|event| PaymentReferences::of_order(event, order)).collect());
    }
    Ok(PaymentReferences::of_records(events, &changed_records(reader, id)?, decimals))
}

/// The holds and targets that a transaction changed. Without the state before its block, only new holds are complete.
fn changed_records(reader: &Reader, id: &TransactionId) -> Result<Vec<RecordChange>, ReadError> {
    let groups = [RecordGroup::Holds, RecordGroup::Targets].map(RecordGroup::prefix);
    let mut changes = reader.receipt(id)?.ok_or_else(|| missing(id))?.state_changes;
    changes.retain(|change| groups.iter().any(|group| group.covers(&change.address)));
    let addresses: Vec<Address> = changes.iter().map(|change| change.address).collect();
    let earlier = match reader.values_before(id, &addresses) {
        Err(ReadError::NoState { .. }) => vec![None; addresses.len()],
        earlier => earlier?.ok_or_else(|| missing(id))?,
    };
    Ok(changes
        .into_iter()
        .zip(earlier)
        .map(|(change, before)| RecordChange { before, after: change.value })
        .collect())
}
