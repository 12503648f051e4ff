//! Events that other threads send to the driver.

use consensus::{Input, VerifiedMessage};
use ledger_types::ValidatorId;

use crate::quota::Permit;

pub(super) enum EngineEvent {
    Input(Box<Input>),
    Message {
        /// The peer on whose link the message arrived.
        from: ValidatorId,
        message: Box<VerifiedMessage>,
        /// Counts the message against the peer's quota until it is handled.
        permit: Permit,
    },
    /// The pool may have a batch to propose.
    PoolChanged,
    Stop,
    /// Makes the driver panic, to simulate a bug.
    #[cfg(test)]
    Panic,
}

impl From<Input> for EngineEvent {
    fn from(input: Input) -> Self {
        Self::Input(Box::new(input))
    }
}
