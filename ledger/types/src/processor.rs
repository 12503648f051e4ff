//! The interface to transaction processors: programs beside a node that run the rules of external families.

use std::time::Duration;

use thiserror::Error;

use crate::family::Context;
use crate::transaction::Transaction;

/// The processors that are connected to this node.
pub trait Processors: Send + Sync {
    /// Whether a processor would be asked about this family and version now.
    fn serves(&self, family: &str, version: &str) -> bool;

    /// Asks a processor about one transaction, and relays its requests to `context`. A request that the context refuses
    /// is refused to the processor, which still gives the verdict. Returns after `within` at the latest.
    fn process(
        &self,
        transaction: &Transaction,
        context: &mut dyn Context,
        within: Duration,
    ) -> Result<ProcessorVerdict, ProcessorFailure>;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProcessorVerdict {
    Valid,
    /// The processor's explanation. It may differ from node to node.
    Invalid(String),
}

/// Why a processor gave no verdict. This says nothing about the transaction, and is never recorded in a block.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ProcessorFailure {
    #[error("no processor is connected")]
    Absent,
    #[error("the processor did not answer in time")]
    Silent,
    #[error("the processor closed its connection")]
    Disconnected,
    #[error("the processor reported an internal error: {0}")]
    Internal(String),
    /// The engine of contracts is this node's own processor. The text names the contract.
    #[error("{0}")]
    Engine(String),
}

/// For a node without a component port, and for everything that only replays blocks.
#[derive(Clone, Copy, Debug)]
pub struct NoProcessors;

impl Processors for NoProcessors {
    fn serves(&self, _: &str, _: &str) -> bool {
        false
    }

    fn process(
        &self,
        _: &Transaction,
        _: &mut dyn Context,
        _: Duration,
    ) -> Result<ProcessorVerdict, ProcessorFailure> {
        Err(ProcessorFailure::Absent)
    }
}
