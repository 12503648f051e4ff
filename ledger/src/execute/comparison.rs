//! Compares what a leader proposes for a batch with what this node's execution gave.

use ledger_types::block::RejectionReason;
use ledger_types::receipt::{Receipt, Record, StateChange};
use ledger_types::{Address, Batch, Entry, Rejection, TransactionId, limits};
use thiserror::Error;

use super::effects::BatchResult;

/// This node's processor answered differently than the leader claims for its own. Either may be wrong.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("family {family}, transaction {transaction}: the processors disagree on {difference}")]
pub struct Disagreement {
    pub transaction: TransactionId,
    pub family: String,
    pub difference: Difference,
}

/// The first thing in which two answers differ.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Difference {
    #[error("whether it is valid")]
    Verdict,
    #[error("address {0}")]
    Address(Address),
    /// `index` counts the transaction's events from 0. The type is cut to 100 characters.
    #[error("event {index}, of type {event_type:?}")]
    Event { index: usize, event_type: String },
    #[error("the receipt's data")]
    Data,
}

/// Whether execution confirms the entry.
pub(super) fn confirms(ours: &BatchResult, proposed: &Entry) -> bool {
    match (&ours.verdict, proposed.rejection()) {
        (Ok(_), None) => ours.answered.receipts == receipts_of(proposed),
        (Err(own), Some(leaders)) => {
            // Processors put times, process ids and stack traces into their texts.
            let is_processors =
                own.reason == RejectionReason::Family && ours.answered.last_asked == Some(own.transaction);
            let verdict = |it: &Rejection| (it.batch, it.transaction, it.reason, it.is_final);
            verdict(own) == verdict(leaders)
                && leaders.message.len() <= limits::REJECTION_MESSAGE_BYTES
                && (is_processors || own.message == leaders.message)
        }
        _ => false,
    }
}

/// Explains an entry that execution does not confirm. `None` if no answer of a processor is the cause.
pub(super) fn disagreement(batch: &Batch, ours: &BatchResult, proposed: &Entry) -> Option<Disagreement> {
    let answered = &ours.answered;
    let rejections = [ours.verdict.as_ref().err().map(Box::as_ref), proposed.rejection()];
    let mut pairs = answered.receipts.iter().zip(receipts_of(proposed));
    let (id, difference) = match pairs.find(|(own, leaders)| own != leaders) {
        Some((own, leaders)) => (own.transaction, difference(own, leaders)?),
        None => {
            let is_rejected =
                |id: &TransactionId| rejections.iter().flatten().any(|it| it.transaction == *id);
            let id = batch.transactions.iter().map(|it| it.id).find(is_rejected)?;
            let was_asked =
                answered.last_asked == Some(id) || answered.receipts.iter().any(|it| it.transaction == id);
            (was_asked.then_some(id)?, Difference::Verdict)
        }
    };
    let family = batch.transactions.iter().find(|it| it.id == id)?.header.family_name.clone();
    Some(Disagreement { transaction: id, family, difference })
}

fn receipts_of(entry: &Entry) -> &[Receipt] {
    entry.record().map_or(&[], Record::receipts)
}

fn difference(own: &Receipt, leaders: &Receipt) -> Option<Difference> {
    if own.transaction != leaders.transaction {
        return None;
    }
    let by_address = |receipt: &Receipt| {
        let mut changes = receipt.state_changes.clone();
        changes.sort_by_key(|change: &StateChange| change.address);
        changes
    };
    if let Some((_, changes)) = first_unequal(&by_address(own), &by_address(leaders)) {
        return changes.map(|change| change.address).min().map(Difference::Address);
    }
    if let Some((index, mut events)) = first_unequal(&own.events, &leaders.events) {
        let event_type = events.next()?.event_type.chars().take(100).collect();
        return Some(Difference::Event { index, event_type });
    }
    (own.data != leaders.data).then_some(Difference::Data)
}

/// The first index at which two lists differ, and the one or two items there.
fn first_unequal<'a, T: PartialEq>(a: &'a [T], b: &'a [T]) -> Option<(usize, impl Iterator<Item = &'a T>)> {
    let index = (0..a.len().max(b.len())).find(|index| a.get(*index) != b.get(*index))?;
    Some((index, a.get(index).into_iter().chain(b.get(index))))
}
