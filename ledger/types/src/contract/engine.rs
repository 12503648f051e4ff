//! The interface between the ledger and the engine that runs contracts.

use std::sync::Arc;

use bytes::Bytes;
use thiserror::Error;

use super::{Contract, Tables};
use crate::family::{ApplyError, Context, FamilyRegistry};
use crate::{Address, Hash, Protocol, Rule, Transaction};

/// Turns stored code into modules that can run.
pub trait ContractEngine: Send + Sync {
    /// The module that consists of these parts. The engine may remember its answer, so the caller must first check that
    /// the state has all parts. `read` gives a part; if it gives none, the answer is a [`LoadError::Fault`].
    fn load(
        &self,
        parts: &[Hash],
        read: &mut dyn FnMut(&Hash) -> Option<Bytes>,
    ) -> Result<Arc<dyn ContractModule>, LoadError>;
}

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum LoadError {
    /// Every node refuses this module. The text is for people, and never reaches a block.
    #[error("{0}")]
    Invalid(String),
    /// This node cannot tell.
    #[error("{0}")]
    Fault(String),
}

/// A module that is valid, metered and compiled.
pub trait ContractModule: Send + Sync {
    /// Applies one transaction in a fresh instance.
    fn run(&self, invocation: &Invocation<'_>, context: &mut dyn Context) -> Run;

    /// The same for a contract that may open these tables.
    fn run_with(&self, invocation: &Invocation<'_>, _tables: &Tables, context: &mut dyn Context) -> Run {
        self.run(invocation, context)
    }

    /// The custom section `dgt.schema`: by convention, the JSON Schema of the payloads.
    fn schema(&self) -> Option<&str>;

    /// The first protocol that has all its imports. Under an earlier one it is invalid. The caller checks that, because
    /// an engine remembers a module by its hashes alone.
    fn since(&self) -> Protocol {
        Rule::Contracts.since()
    }
}

/// A transaction on its way to a contract.
#[derive(Clone, Copy)]
pub struct Invocation<'a> {
    pub name: &'a str,
    pub contract: &'a Contract,
    pub transaction: &'a Transaction,
    /// The version and the payload are the transaction's, or those that a transaction of `sabre` carries.
    pub version: &'a str,
    pub payload: &'a Bytes,
    /// Has the families that the contract calls.
    pub families: &'a dyn FamilyRegistry,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The fuel used, at most the allowance.
    pub fuel: u64,
    pub outcome: Result<(), ContractError>,
}

/// Why a contract did not apply a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ContractError {
    OutOfFuel,
    TooDeep,
    MayNotWrite(Address),
    /// Has the family's name, or that and a verb.
    MayNotCall(String),
    /// An error of the context or of a family that it called.
    Apply(ApplyError),
    /// The contract's own message.
    Rejected(String),
    /// The result of a Sabre module, other than 1.
    Returned(i32),
    /// A trap or a bad argument. The text is the engine's: it is for people, and never reaches a block.
    Failed(String),
    /// This node could not run the contract, for example for lack of memory. It says nothing about the transaction.
    Fault(String),
}

impl ContractError {
    /// The message of the rejection, which is hashed into the block.
    pub fn message(&self, name: &str) -> String {
        match self {
            Self::OutOfFuel => format!("Contract {name} ran out of fuel"),
            Self::TooDeep => format!("Contract {name} nests calls too deeply"),
            Self::MayNotWrite(address) => format!("Contract {name} may not write {address}"),
            Self::MayNotCall(family) => format!("Contract {name} may not call {family}"),
            Self::Apply(error) => error.to_string(),
            Self::Rejected(text) => format!("{name}: {text}"),
            Self::Returned(result) => format!("Contract {name} returned {result}"),
            Self::Failed(_) | Self::Fault(_) => format!("Contract {name} failed"),
        }
    }
}

impl<E: Into<ApplyError>> From<E> for ContractError {
    fn from(error: E) -> Self {
        Self::Apply(error.into())
    }
}
