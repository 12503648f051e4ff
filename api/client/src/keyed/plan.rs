//! Finds the containers of a request, and computes its digest.
//!
//! A plan needs as little of today's ledger as possible, because a retry must get the digest even if the request could
//! no longer be executed. All other checks come when the plan is signed.

use ledger_types::Hash;
use txfamilies::container::{Definition, RowError};
use txfamilies::request::RequestHasher;

use super::steps::{Call, ContainerRef, Delete, Put, Rows, Step};
use super::{StepProblem, WriteError};
use crate::client::Client;
use crate::error::Result;
use crate::signer::Signer;

pub(super) struct Plan {
    /// One for each step.
    pub(super) operations: Vec<Operation>,
    pub(super) digest: Hash,
}

/// A step with its container's definition.
pub(super) enum Operation {
    Put { container: Box<Definition>, rows: Rows, may_publish: bool, replaces: bool, copies: Option<usize> },
    Delete { container: Box<Definition>, keys: Rows },
    Call(Call),
}

impl Plan {
    pub(super) fn new<E>(client: &Client, signer: &Signer, steps: Vec<Step>) -> Result<Self, WriteError<E>> {
        if steps.is_empty() {
            return Err(WriteError::NoSteps);
        }
        let mut definitions = Definitions { client, read: Vec::new() };
        let (mut operations, mut hasher) = (Vec::new(), RequestHasher::new());
        for (at, step) in steps.into_iter().enumerate() {
            let operation = match step {
                Step::Put(Put { container, rows, may_publish, replaces, copies }) => {
                    let is_named = matches!(container, ContainerRef::Named(_));
                    let container = definitions.resolve(container, at)?;
                    check_private_places(&container, is_named, &rows)
                        .map_err(|problem| problem.in_step(at))?;
                    Operation::Put { container, rows, may_publish, replaces, copies }
                }
                Step::Delete(Delete { container, keys }) => {
                    Operation::Delete { container: definitions.resolve(container, at)?, keys }
                }
                Step::Call(call) => Operation::Call(call),
            };
            operation.hash(&mut hasher, signer).map_err(|problem| problem.in_step(at))?;
            operations.push(operation);
        }
        Ok(Self { operations, digest: hasher.finish() })
    }

    pub(super) fn has_calls(&self) -> bool {
        self.operations.iter().any(|operation| matches!(operation, Operation::Call(_)))
    }

    /// Whether a step's own condition, or a contract, may reject the write with a conflict.
    pub(super) fn may_conflict(&self) -> bool {
        self.operations.iter().any(|operation| match operation {
            Operation::Put { rows, .. } | Operation::Delete { keys: rows, .. } => rows.versions.is_some(),
            Operation::Call(_) => true,
        })
    }

    pub(super) fn containers(&self) -> impl Iterator<Item = &Definition> {
        self.operations.iter().filter_map(|operation| match operation {
            Operation::Put { container, .. } | Operation::Delete { container, .. } => Some(&**container),
            Operation::Call(_) => None,
        })
    }
}

/// Only its place makes a value private. An added column moves the private places, and a name can pass to a container that
/// has none. So the caller must supply the definition, and each row must fill all of its columns.
fn check_private_places(container: &Definition, is_named: bool, rows: &Rows) -> Result<(), StepProblem> {
    if container.options.private.is_none() {
        return Ok(());
    }
    if is_named {
        return Err(StepProblem::NeedsDefinition(container.name.to_string()));
    }
    let columns = container.whole().schema.columns().len();
    let Some((row, values)) = rows.values.iter().enumerate().find(|(_, values)| values.len() != columns)
    else {
        return Ok(());
    };
    let reason = format!(
        "got {} values, but a row with private values needs one for each of the {columns} columns",
        values.len()
    );
    Err(StepProblem::Row { row, error: reason.into() })
}

impl Operation {
    fn hash(&self, hasher: &mut RequestHasher, signer: &Signer) -> Result<(), StepProblem> {
        let in_row = |row: usize| move |error: RowError| StepProblem::Row { row, error };
        match self {
            Self::Put { container, rows, .. } => {
                for (at, row) in rows.values.iter().enumerate() {
                    hasher.put(container, row).map_err(in_row(at))?;
                }
            }
            Self::Delete { container, keys } => {
                for (at, key) in keys.values.iter().enumerate() {
                    hasher.delete(container, key).map_err(in_row(at))?;
                }
            }
            Self::Call(Call { contract, payload, coins, .. }) => {
                if let Some(coins) = coins {
                    hasher.hold(coins.account.unwrap_or_else(|| signer.account()), coins.amount);
                }
                hasher.call(contract, payload);
            }
        }
        Ok(())
    }
}

/// Reads each container once for a plan. A definition is never kept for the next plan: if the name then belonged to a
/// container with private columns, a put for the old one would carry their values to all validators.
struct Definitions<'a> {
    client: &'a Client,
    read: Vec<Definition>,
}

impl Definitions<'_> {
    fn resolve<E>(&mut self, container: ContainerRef, step: usize) -> Result<Box<Definition>, WriteError<E>> {
        let name = match container {
            ContainerRef::Defined(definition) => return Ok(definition),
            ContainerRef::Named(name) => name,
        };
        if let Some(known) = self.read.iter().find(|known| known.name.matches(&name)) {
            return Ok(known.clone().into());
        }
        let found = name.parse().ok().map(|name| self.client.definition(&name)).transpose()?.flatten();
        let definition = found.ok_or_else(|| StepProblem::NoContainer(name).in_step(step))?;
        self.read.push(definition.clone());
        Ok(definition.into())
    }
}
