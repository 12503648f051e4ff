//! Where the effects of an external transaction come from: a processor, or the block's record of what one answered.
//!
//! The rules of an external family run in a processor, a program beside the node. The state must follow from the blocks
//! alone, even if that program is absent or has changed. So processors are asked only before a vote, and the receipts
//! that result are stored in the batch's entry as its *record*.
//!
//! - A leader that builds a block gives its processors `processor_ms` for each batch, and starts no external batch
//!   after 100 ms. If they fail, it leaves out the batch and the family's later ones.
//! - A voter that checks the block asks its own processors, for twice `processor_ms` in all. Receipts and rejections
//!   must equal the leader's, except for the text of a processor's rejection. No verdict is a *failure*, and a
//!   different one a *disagreement*. Neither proves the block invalid.
//! - A replay applies the record. If that goes wrong, the block is invalid.
//!
//! A batch with an external transaction is executed alone, between the parallel runs of the others. If its record does
//! not fit into the block, it waits for the next.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use ledger_types::family::{ApplyError, Context, ContextError};
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors};
use ledger_types::receipt::{Receipt, StateChange};
use ledger_types::{BatchId, Transaction, TransactionId};
use thiserror::Error;

use super::confined::Confined;
use super::outcome::Outcome;
use super::pace::Pace;

/// A batch on which a processor or the engine of contracts gave no verdict. This says nothing about the batch.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("family {family}, transaction {transaction}: {}", .cause.to_string().escape_debug())]
pub struct FailedBatch {
    pub batch: BatchId,
    /// The transaction that got no verdict.
    pub transaction: TransactionId,
    pub family: String,
    /// `Silent` also means that the time was used up before the processor was asked.
    pub cause: ProcessorFailure,
    /// How long the batch was executed in vain.
    pub lost_ms: u64,
    /// How many of the batch's external transactions had been answered.
    pub answered: usize,
}

pub(super) enum Answers<'a> {
    /// Processors are asked until they have used up `left_ms`.
    Asked { processors: &'a dyn Processors, left_ms: u64 },
    /// The receipts of the batch's record that have not been applied yet.
    Recorded(&'a [Receipt]),
}

impl Answers<'_> {
    /// Applies an external transaction to its context, and returns the verdict.
    pub(super) fn apply(
        &mut self,
        transaction: &Transaction,
        mut context: Confined<'_, '_>,
        pace: &dyn Pace,
    ) -> Outcome {
        let answer = match self {
            Self::Asked { processors, left_ms } => {
                let began_ms = pace.elapsed_ms();
                let answer = ask(*processors, transaction, &mut context, *left_ms);
                *left_ms = left_ms.saturating_sub(pace.elapsed_ms().saturating_sub(began_ms));
                answer
            }
            Self::Recorded(receipts) => Outcome::from(match receipts.split_off_first() {
                Some(receipt) if receipt.transaction == transaction.id => {
                    repeat(receipt, &mut context).map_err(ApplyError::from)
                }
                _ => Err(ApplyError::invalid(format!("the record lacks transaction {}", transaction.id))),
            }),
        };
        match (context.into_violation(), answer) {
            // Sawtooth's SDKs report an internal error when an event or receipt data is refused.
            (
                Some(violation),
                Outcome::Applied | Outcome::Rejected(_) | Outcome::Unanswered(ProcessorFailure::Internal(_)),
            ) => Outcome::Rejected(ApplyError::from(violation).into()),
            (_, answer) => answer,
        }
    }
}

fn ask(
    processors: &dyn Processors,
    transaction: &Transaction,
    context: &mut dyn Context,
    within_ms: u64,
) -> Outcome {
    if within_ms == 0 {
        return Outcome::Unanswered(ProcessorFailure::Silent);
    }
    let process = || processors.process(transaction, context, Duration::from_millis(within_ms));
    // Unlike a family's panic, this one need not happen on other nodes, so it is no verdict.
    let panicked = |_| Err(ProcessorFailure::Internal("the node's code for processors panicked".to_owned()));
    match catch_unwind(AssertUnwindSafe(process)).unwrap_or_else(panicked) {
        Ok(ProcessorVerdict::Valid) => Outcome::Applied,
        Ok(ProcessorVerdict::Invalid(message)) => Outcome::Rejected(ApplyError::Invalid(message).into()),
        Err(failure) => Outcome::Unanswered(failure),
    }
}

/// Makes the requests that lead to this receipt.
fn repeat(receipt: &Receipt, context: &mut dyn Context) -> Result<(), ContextError> {
    for StateChange { address, value } in &receipt.state_changes {
        match value {
            Some(value) => context.set(*address, value.clone())?,
            None => context.delete(*address)?,
        }
    }
    for event in &receipt.events {
        context.add_event(&event.event_type, event.attributes.clone(), event.data.clone())?;
    }
    receipt.data.iter().try_for_each(|data| context.add_receipt_data(data.clone()))
}
