//! How the rules of a family end for one transaction, whether they are built in, a contract or a processor.

use ledger_types::block::RejectionReason;
use ledger_types::contract::ContractError;
use ledger_types::family::{ApplyError, ContextError};
use ledger_types::processor::ProcessorFailure;

use super::contracts::Deployed;
use crate::store::StoreError;

pub(super) enum Outcome {
    Applied,
    Rejected(Invalid),
    /// The family panics on every node, so this is a verdict, too.
    Panicked,
    /// This node's processor gave no verdict.
    Unanswered(ProcessorFailure),
}

impl From<Result<(), ApplyError>> for Outcome {
    fn from(applied: Result<(), ApplyError>) -> Self {
        applied.map_or_else(|error| Self::Rejected(error.into()), |()| Self::Applied)
    }
}

/// Why a transaction, and with it the batch, is invalid.
pub struct Invalid {
    pub reason: RejectionReason,
    pub message: String,
    /// The engine's own words. They may differ between nodes, so they never reach a block.
    pub detail: Option<String>,
}

impl Invalid {
    pub(super) fn new(reason: RejectionReason, message: impl Into<String>) -> Self {
        Self { reason, message: message.into(), detail: None }
    }

    pub(super) fn because(self, detail: String) -> Self {
        Self { detail: Some(detail), ..self }
    }
}

impl From<ApplyError> for Invalid {
    fn from(error: ApplyError) -> Self {
        Self::new(reason_of(&error), error.to_string())
    }
}

fn reason_of(error: &ApplyError) -> RejectionReason {
    match error {
        ApplyError::Invalid(_) => RejectionReason::Family,
        ApplyError::Context(ContextError::Limit { .. }) => RejectionReason::Limit,
        ApplyError::Context(_) => RejectionReason::Unauthorized,
    }
}

/// Fails if the error is a fault of this node.
pub(super) fn invalid_for(deployed: &Deployed, error: &ContractError) -> Result<Invalid, StoreError> {
    let invalid = |reason| Invalid::new(reason, error.message(&deployed.name));
    Ok(match error {
        ContractError::OutOfFuel | ContractError::TooDeep => invalid(RejectionReason::Limit),
        ContractError::MayNotWrite(_) | ContractError::MayNotCall(_) => {
            invalid(RejectionReason::Unauthorized)
        }
        ContractError::Apply(error) => invalid(reason_of(error)),
        ContractError::Rejected(_) | ContractError::Returned(_) => invalid(RejectionReason::Family),
        ContractError::Failed(detail) => invalid(RejectionReason::Family).because(detail.clone()),
        ContractError::Fault(reason) => return Err(deployed.fault(reason.clone())),
    })
}
