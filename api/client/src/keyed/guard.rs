//! The conditions under which the puts of a write [erase no omitted column](crate::omissions).
//!
//! They name the versions of the rows that were checked, and each container's definition, because a column may be added
//! and filled after that was read. They are no part of the request's digest.

use txfamilies::container::{Condition, Definition};

use super::plan::{Operation, Plan};
use super::steps::Rows;
use super::{StepProblem, WriteError};
use crate::client::Client;
use crate::omissions::{Finding, PartialRow};

/// At most one condition for each put. All come first in the batch, where no step has changed a row yet.
#[derive(PartialEq)]
pub(super) struct Guard(pub(super) Vec<Condition>);

impl Guard {
    /// Takes the plan's definitions as current, so a put that names all their columns needs no request.
    pub(super) fn new<E>(client: &Client, plan: &Plan) -> Result<Self, WriteError<E>> {
        match Self::read(client, plan, |planned| Ok(Some(planned.clone()))) {
            // The node may be behind.
            Err(WriteError::InvalidStep { .. }) => Self::fresh(client, plan),
            guard => guard,
        }
    }

    /// Reads the newest definitions and rows.
    pub(super) fn fresh<E>(client: &Client, plan: &Plan) -> Result<Self, WriteError<E>> {
        let client = client.fresh();
        Self::read(&client, plan, |planned| client.definition(&planned.name))
    }

    fn read<E>(
        client: &Client,
        plan: &Plan,
        current_of: impl Fn(&Definition) -> crate::Result<Option<Definition>>,
    ) -> Result<Self, WriteError<E>> {
        let mut conditions: Vec<Condition> = Vec::new();
        for (step, operation) in plan.operations.iter().enumerate() {
            let Operation::Put { container, rows, replaces: false, .. } = operation else { continue };
            if container.options.insert_only || rows.are_all_new() {
                continue;
            }
            // The ledger rejects a put into a container that is gone, or whose name has passed to another.
            let Some(current) = current_of(container)?.filter(|current| current.id == container.id) else {
                continue;
            };
            let versions = match client.find_erasure(&current, partial_rows(container, &current, rows))? {
                Finding::Safe(versions) => versions,
                Finding::Erases { row, column } => {
                    return Err(StepProblem::Erases { row, column }.in_step(step));
                }
            };
            let digest = Some(current.digest());
            let is_named = conditions.iter().any(|condition| condition.was == digest);
            if !is_named || !versions.is_empty() {
                let was = if is_named { None } else { digest };
                conditions.push(Condition { name: current.name, was, rows: versions });
            }
        }
        Ok(Self(conditions))
    }
}

/// The rows that omit a public column of the `current` definition. They were built for the `planned` one.
fn partial_rows(planned: &Definition, current: &Definition, rows: &Rows) -> Vec<PartialRow> {
    let (commitment, planned_columns) = (planned.commitment_position(), planned.schema.columns().len());
    let on_ledger = |at: &usize| match commitment {
        Some(commitment) if *at >= commitment => at + 1,
        _ => *at,
    };
    let mut partial = Vec::new();
    for (index, row) in rows.values.iter().enumerate() {
        let expected = match rows.versions.as_ref().and_then(|versions| versions.get(index)) {
            // The row must not exist.
            Some(None) => continue,
            Some(version) => *version,
            None => None,
        };
        // A row with private values has all the columns of its definition.
        let end = if commitment.is_some() { planned_columns } else { row.len() };
        let gaps = rows.gaps.get(index).into_iter().flatten().map(on_ledger).filter(|at| *at < end);
        let omitted: Vec<usize> = gaps.chain(end..current.schema.columns().len()).collect();
        // An invalid key is reported when the put is signed.
        if !omitted.is_empty()
            && let Ok(key) = planned.schema.check_key(planned.schema.key_of(row))
        {
            partial.push(PartialRow { index, key, omitted, expected });
        }
    }
    partial
}
