//! Compares a retry's private values with those of the attempt that has used its key, and confirms the copies
//! of a write's private values.
//!
//! The record contains only a hash of that attempt's commitments, whose salts are random. So the client gets the rows'
//! bodies from a holder, checks that they are the recorded ones, and compares the values in them.

use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::ErrorKind;
use ledger_types::Address;
use txfamilies::container::{Definition, Identifier, Row, RowError, StoredRow};
use txfamilies::request::private_digest;

use super::outcome::{WriteError, Written};
use super::plan::{Operation, Plan};
use super::record::{Usage, is_lasting};
use crate::client::Client;
use crate::error::{Error, Refusal, Result};

/// For this long after a commit, a holder that is missing a body is expected to get it from another holder.
const COPYING_MS: u64 = 600_000;

pub(super) enum Comparison {
    Equal,
    Different,
    Impossible { reason: String },
}

/// Like [`Definition::seal`], but the error never quotes a private value.
pub(super) fn seal(container: &Definition, row: &Row, salt: [u8; 32]) -> Result<(Row, Vec<u8>), RowError> {
    container.seal(row.clone(), salt).map_err(|error| {
        let mut private = container.options.private.iter().flat_map(|privacy| &privacy.columns);
        match private.find(|column| error.column.as_ref() == Some(&column.name)) {
            Some(column) => {
                let required = if column.not_null { " NOT NULL" } else { "" };
                RowError {
                    reason: format!("the private value does not fit {}{required}", column.kind),
                    ..error
                }
            }
            None => error,
        }
    })
}

/// The private rows of one put, and how many holders must store them.
pub(super) struct CopyCheck {
    container: Identifier,
    rows: Vec<Address>,
    wanted: Option<usize>,
}

/// A write that has taken effect, but whose private values may have too few copies.
#[must_use = "call `confirm_copies`"]
pub struct UncheckedWrite {
    pub(super) written: Written,
    pub(super) checks: Vec<CopyCheck>,
    pub(super) client: Client,
    /// What the write has left of the signer's timeout.
    pub(super) time_left: Duration,
}

impl UncheckedWrite {
    pub fn needs_copies(&self) -> bool {
        !self.checks.is_empty()
    }

    /// The copies are then checked once, without waiting for them.
    pub fn without_waiting(self) -> Self {
        Self { time_left: Duration::ZERO, ..self }
    }

    /// A repeat is checked too, because the first attempt may have ended with too few copies.
    pub fn confirm_copies<E>(self) -> Result<Written, WriteError<E>> {
        let began = Instant::now();
        for CopyCheck { container, rows, wanted } in self.checks {
            let time_left = self.time_left.saturating_sub(began.elapsed());
            let reason = match self.client.confirm_copies(container.as_str(), &rows, wanted, time_left) {
                Ok(()) => continue,
                Err(Error::TooFewCopies { reason }) => reason,
                Err(error) => error.to_string(),
            };
            return Err(WriteError::TooFewCopies { reason, written: Box::new(self.written) });
        }
        Ok(self.written)
    }
}

pub(super) fn copy_checks(plan: &Plan) -> Vec<CopyCheck> {
    let mut checks = Vec::new();
    for operation in &plan.operations {
        let Operation::Put { container, rows, copies, .. } = operation else { continue };
        // The node that accepts the batch stores the first copy.
        if container.options.private.is_none() || matches!(copies, Some(0 | 1)) {
            continue;
        }
        // A row that cannot be sealed fails the write.
        let sealed = rows.values.iter().filter_map(|row| seal(container, row, [0; 32]).ok());
        let rows = sealed.map(|(row, _)| container.row_address(&container.schema.key_of(&row))).collect();
        checks.push(CopyCheck { container: container.name.clone(), rows, wanted: *copies });
    }
    checks
}

/// The public digests must be equal. Fails only if a retry may get further.
pub(super) fn compare(client: &Client, plan: &Plan, usage: &Usage) -> Result<Comparison> {
    let impossible = |reason: String| Ok(Comparison::Impossible { reason });
    let changed = || impossible("its private rows have been changed or erased since".to_owned());
    let (mut commitments, mut is_equal) = (Vec::new(), true);
    for operation in &plan.operations {
        let Operation::Put { container, rows, .. } = operation else { continue };
        let Some(privacy) = &container.options.private else { continue };
        if usage.digests.private.is_none() {
            return Ok(Comparison::Different);
        }
        let own = match rows
            .values
            .iter()
            .map(|row| seal(container, row, [0; 32]))
            .collect::<Result<Vec<_>, _>>()
        {
            Ok(own) => own,
            Err(error) => return impossible(error.to_string()),
        };
        let addresses =
            Vec::from_iter(own.iter().map(|(row, _)| container.row_address(&container.schema.key_of(row))));
        let bodies = match stored_bodies(client, container, &addresses, usage.time_ms) {
            Ok(Some(bodies)) => bodies,
            Ok(None) => return changed(),
            Err(error) if is_lasting(&error) => {
                return impossible(format!("its private values cannot be read: {error}"));
            }
            Err(error) => return Err(error),
        };
        for ((address, body), (_, own_body)) in addresses.iter().zip(&bodies).zip(&own) {
            commitments.push(container.commitment_of(address, body));
            // Another client may encode the same values differently.
            is_equal &= privacy.open(Some(body)) == privacy.open(Some(own_body));
        }
    }
    if private_digest(commitments) != usage.digests.private {
        return changed();
    }
    Ok(if is_equal { Comparison::Equal } else { Comparison::Different })
}

/// `None` if a row is gone, or if its body is lost.
fn stored_bodies(
    client: &Client,
    container: &Definition,
    rows: &[Address],
    committed_ms: u64,
) -> Result<Option<Vec<Bytes>>> {
    client.fresh().on_any(|node| {
        let bodies = node.bodies(container.name.as_str(), rows)?;
        let Some(missing) = bodies.iter().position(Option::is_none) else {
            return Ok(bodies.into_iter().collect());
        };
        let now_ms = node.now_ms()?;
        let row = node.state(&rows[missing])?.and_then(|stored| StoredRow::decode(&stored).ok());
        if row.is_some_and(|row| container.holds(&row, now_ms))
            && now_ms.saturating_sub(committed_ms) < COPYING_MS
        {
            let reason = "the node has not received the row's private values from another holder yet";
            return Err(Refusal::of(ErrorKind::PrivateUnavailable, reason).into());
        }
        Ok(None)
    })
}
