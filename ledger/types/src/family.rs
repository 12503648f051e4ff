//! The interface between the ledger and transaction families. A family sees only its transaction and a context: no
//! files, network, clock, environment or randomness. It must compute with integers only.

use bytes::Bytes;
use thiserror::Error;

use crate::address::Address;
use crate::ids::NetworkId;
use crate::protocol::Protocol;
use crate::transaction::Transaction;

/// Deterministic code that turns a payload into state changes.
pub trait TransactionFamily: Send + Sync {
    /// Describes the family for display and for the route `/tx_families`.
    fn describe(&self) -> FamilyDescription;

    /// The protocol that introduced the family. Under earlier protocols the family counts as unknown, matching older
    /// versions of dgt.
    fn since(&self) -> Protocol {
        Protocol::V1
    }

    /// Applies one transaction. Its changes take effect only if the whole batch succeeds. An [`ApplyError`] makes
    /// the batch invalid.
    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FamilyDescription {
    /// The family's names: the primary name first, then any aliases.
    pub names: &'static [&'static str],
    /// The only version implemented.
    pub version: &'static str,
    /// The namespaces that the family writes, 6 hex characters each.
    pub namespaces: &'static [&'static str],
    /// The command names used in payloads.
    pub commands: &'static [&'static str],
}

pub trait FamilyRegistry: Send + Sync {
    /// The family with exactly this name and version.
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily>;

    /// As [`Self::find`], among the families that exist under a protocol.
    fn find_under(&self, protocol: Protocol, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        self.find(name, version).filter(|family| family.since() <= protocol)
    }

    fn describe_all(&self) -> Vec<FamilyDescription>;
}

/// The state and the receipt, as one transaction may read and change them.
pub trait Context {
    /// Reads the value at an address. A declared input must cover it.
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError>;

    /// Sets the value at an address. A declared output must cover it.
    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError>;

    /// Deletes the value at an address, if there is one. A declared output must cover the address.
    fn delete(&mut self, address: Address) -> Result<(), ContextError>;

    /// Adds an event to the receipt.
    fn add_event(
        &mut self,
        event_type: &str,
        attributes: Vec<(String, String)>,
        data: Bytes,
    ) -> Result<(), ContextError>;

    /// Adds opaque data to the receipt.
    fn add_receipt_data(&mut self, data: Bytes) -> Result<(), ContextError>;

    /// Reads a network setting from the state after the parent block; no input needs to cover it. Changes within
    /// the block stay invisible, so all its transactions read the same value in whatever order they are executed.
    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError>;

    /// The rules by which the block is executed.
    fn protocol(&self) -> Protocol;

    /// The network id in the block's header. It changes with each rollback.
    fn network_id(&self) -> NetworkId;

    /// The block's time in milliseconds since 1970. A family has no other clock.
    fn block_time_ms(&self) -> u64;
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ApplyError {
    /// The transaction breaks a rule of the family. The message goes into the rejection.
    #[error("{0}")]
    Invalid(String),
    #[error("{0}")]
    Context(#[from] ContextError),
}

impl ApplyError {
    pub fn invalid(message: impl Into<String>) -> Self {
        Self::Invalid(message.into())
    }
}

/// Why a context refused an operation. The messages match Sawtooth's wherever Sawtooth has the same error.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ContextError {
    #[error("Tried to get unauthorized address: ['{0}']")]
    GetUnauthorized(Address),
    #[error("Tried to set unauthorized address: ['{0}']")]
    SetUnauthorized(Address),
    #[error("Tried to delete unauthorized address: ['{0}']")]
    DeleteUnauthorized(Address),
    #[error("{what} exceeds the limit of {limit}")]
    Limit { what: &'static str, limit: usize },
    /// The state could not be read: a fault of this node, never of the transaction. Execution of the block stops.
    #[error("state could not be read: {0}")]
    State(String),
}
