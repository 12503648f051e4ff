//! The interface between the ledger and transaction families. A family sees only its transaction and a context: no
//! files, network, clock, environment or randomness. It must compute with integers only.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use thiserror::Error;

use crate::address::Address;
use crate::admin_keys::AdminKeys;
use crate::contract::ContractEngine;
use crate::ids::NetworkId;
use crate::protocol::Protocol;
use crate::receipt::Event;
use crate::signature::PublicKey;
use crate::transaction::Transaction;
use crate::user::User;

/// Deterministic code that turns a payload into state changes.
pub trait TransactionFamily: Send + Sync {
    /// Describes the family for display and for the route `/tx_families`.
    fn describe(&self) -> FamilyDescription;

    /// The protocol version that introduced the family. Under earlier versions the family is treated as unknown.
    fn since(&self) -> Protocol {
        Protocol::OLDEST
    }

    /// The [steps](crate::limits::STEPS) that are counted for each byte of the payload and of what the family reads.
    /// The default covers decoding them once. A family with a lower rate must [count](Context::count_steps) the rest.
    fn steps_per_byte(&self) -> usize {
        16
    }

    /// Whether a transaction may [act for a role](crate::acting). One person then has several signers, which would
    /// defeat a rule that needs two people.
    fn takes_roles(&self) -> bool {
        false
    }

    /// Whether the family may use [`Context::set_exempt`]. A node ignores this for a family that is not built in.
    #[doc(hidden)]
    fn has_exempt_records(&self) -> bool {
        false
    }

    /// Applies one transaction. Its changes take effect only if the whole batch succeeds. An [`ApplyError`] makes
    /// the batch invalid.
    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FamilyDescription {
    /// The family's names: the primary name first, then any aliases.
    pub names: &'static [&'static str],
    /// The family's version. Only this one version is implemented.
    pub version: &'static str,
    /// The namespaces that the family writes to. Each is 6 hex characters long.
    pub namespaces: &'static [&'static str],
    /// The command names used in payloads.
    pub commands: &'static [&'static str],
}

pub trait FamilyRegistry: Send + Sync {
    /// The family with exactly this name and version.
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily>;

    /// Like [`Self::find`], but considers only the families that exist under `protocol`.
    fn find_under(&self, protocol: Protocol, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        self.find(name, version).filter(|family| family.since() <= protocol)
    }

    fn describe_all(&self) -> Vec<FamilyDescription>;

    /// Without an engine, a block that calls a contract cannot be executed.
    fn contracts(&self) -> Option<&dyn ContractEngine> {
        None
    }

    /// The family that executes the block of a relaunch. [`Self::find`] must never return it.
    #[doc(hidden)]
    fn relaunch(&self) -> Option<&dyn TransactionFamily> {
        None
    }
}

/// The interface through which a transaction accesses the state and its own receipt.
pub trait Context {
    /// Reads the value at an address. The transaction's declared inputs must cover the address.
    fn get(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError>;

    /// Sets the value at an address. The transaction's declared outputs must cover the address.
    fn set(&mut self, address: Address, value: Bytes) -> Result<(), ContextError>;

    /// Deletes the value at an address, if there is one. The transaction's declared outputs must cover the address.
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

    /// Reads a network setting from the state as of the parent block. The transaction need not declare the setting as
    /// an input. Changes made in the current block are not visible, so all its transactions read the same value
    /// regardless of execution order.
    fn setting(&mut self, key: &str) -> Result<Option<String>, ContextError>;

    /// The member for which a key acts in this block. Like a setting, it is read from the parent's state and need not
    /// be declared.
    fn user(&mut self, _key: &PublicKey) -> Result<Option<User>, ContextError> {
        Ok(None)
    }

    /// The replaced admin keys, read like a setting.
    #[doc(hidden)]
    fn admin_keys(&mut self) -> Result<Arc<AdminKeys>, ContextError> {
        Ok(Arc::default())
    }

    /// Reads an [exempt record](crate::transfer), which no transaction declares.
    #[doc(hidden)]
    fn get_exempt(&mut self, address: &Address) -> Result<Option<Bytes>, ContextError> {
        Err(ContextError::GetUnauthorized(*address))
    }

    /// Writes an [exempt record](crate::transfer), or deletes it.
    #[doc(hidden)]
    fn set_exempt(&mut self, address: Address, _value: Option<Bytes>) -> Result<(), ContextError> {
        Err(ContextError::SetUnauthorized(address))
    }

    /// Adds an event that is exempt like those records, and that no calling contract gets.
    #[doc(hidden)]
    fn add_exempt_event(&mut self, event: Event) -> Result<(), ContextError> {
        self.add_event(&event.event_type, event.attributes, event.data)
    }

    /// Adds attributes to the latest event, which are exempt in the same way.
    #[doc(hidden)]
    fn add_exempt_attributes(&mut self, _attributes: Vec<(String, String)>) {}

    /// If a contract has called the family, the [hash](crate::contract::call_hash) of the call that it is executing.
    #[doc(hidden)]
    fn call_hash(&mut self) -> Result<Option<crate::Hash>, ContextError> {
        Ok(None)
    }

    /// Counts [steps](crate::limits::STEPS) of computation that the bytes of payload and state do not cover. Fails
    /// once the batch has passed its limit.
    fn count_steps(&mut self, steps: usize) -> Result<(), ContextError>;

    /// The state values that the batch's transactions have decoded so far.
    fn decoded(&mut self) -> &mut DecodedValues;

    /// The rules by which the block is executed.
    fn protocol(&self) -> Protocol;

    /// The network id in the block's header. It changes with each rollback.
    fn network_id(&self) -> NetworkId;

    /// The block's time in milliseconds since 1970. A family has no other clock.
    fn block_time_ms(&self) -> u64;
}

/// Spares a batch from decoding the same large value in each transaction. It begins empty with each batch, so the steps
/// that it saves are the same on every node, however the block is executed.
#[derive(Clone, Debug, Default)]
pub struct DecodedValues(BTreeMap<Address, (Bytes, Arc<dyn Any + Send + Sync>)>);

impl DecodedValues {
    /// Bounds the memory. It affects the steps of a batch, so changing it requires a new protocol version.
    const ADDRESSES: usize = 64;

    /// What was decoded from the value at this address, unless the value has changed since.
    pub fn get<T: Any + Send + Sync>(&self, address: &Address, value: &Bytes) -> Option<Arc<T>> {
        let (_, decoded) = self.0.get(address).filter(|(known, _)| known == value)?;
        decoded.clone().downcast().ok()
    }

    pub fn insert(&mut self, address: Address, value: Bytes, decoded: Arc<dyn Any + Send + Sync>) {
        if self.0.len() < Self::ADDRESSES || self.0.contains_key(&address) {
            self.0.insert(address, (value, decoded));
        }
    }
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
    /// An external family tried to add an event that only the node's own code may add.
    #[error("Event types that begin with {0} are reserved")]
    ReservedEvent(&'static str),
    /// The state could not be read. This is a fault in this node, never in the transaction, so execution of the block
    /// stops.
    #[error("state could not be read: {0}")]
    State(String),
}
