//! What a command knows about its outcome beyond the statuses of its batches.

use std::collections::BTreeMap;
use std::fmt::Display;

use anyhow::{Error, Result, anyhow};
use dgt_client::api::RejectionCode;
use serde::Serialize;
use serde_json::Value;

use super::{Outcome, RefusalCode};

/// A command returns this if it succeeds, and [attaches](Report::failing) it to its error otherwise. The default leaves
/// the outcome to the batches and the error.
#[derive(Clone, Debug, Default)]
#[must_use = "the exit code follows from it"]
pub(crate) struct Report {
    pub(super) outcome: Option<Outcome>,
    pub(super) refusal: Option<RefusalCode>,
    pub(super) rejection: Option<RejectionCode>,
    /// The committed batch that has the effect, which an earlier run may have posted.
    pub(super) batch: Option<String>,
    pub(super) is_id_checked: bool,
    pub(super) is_step_only: bool,
    pub(super) fields: BTreeMap<String, Value>,
    pub(super) notes: Vec<String>,
}

/// An error with its report.
#[derive(Debug, thiserror::Error)]
#[error("{}", dgt::reason::reason(cause))]
pub(super) struct Failure {
    pub(super) report: Report,
    pub(super) cause: Error,
}

impl Report {
    pub(crate) fn of(outcome: Outcome) -> Self {
        Self { outcome: Some(outcome), ..Self::default() }
    }

    /// Records why a command has stopped. If it has posted batches before, these still decide the outcome.
    pub(crate) fn refused(code: RefusalCode) -> Self {
        Self::default().with_code(code)
    }

    /// The ledger has rejected the write, or a simulation or a read has shown that it would.
    pub(crate) fn rejected(code: RejectionCode) -> Self {
        Self { rejection: Some(code), ..Self::default() }
    }

    pub(crate) fn with_code(self, code: RefusalCode) -> Self {
        Self { refusal: Some(code), ..self }
    }

    /// Adds a field to the object of `-F json`.
    pub(crate) fn with(mut self, name: &str, value: impl Serialize) -> Self {
        self.fields.insert(name.to_owned(), serde_json::to_value(value).unwrap_or(Value::Null));
        self
    }

    /// Adds a line for a person. It goes to standard error, after the error's text if there is one.
    pub(crate) fn and(mut self, note: impl Into<String>) -> Self {
        self.notes.push(note.into());
        self
    }

    /// Names the committed batch that has the effect.
    pub(crate) fn in_batch(self, id: impl Display) -> Self {
        Self { batch: Some(id.to_string()), ..self }
    }

    /// Records that the outcome rests on the current status of the command's transfer id or idempotency key. It then holds
    /// whatever becomes of this run's own batches. Without this, the failure of a command with an id has the exit code 3.
    pub(crate) fn id_checked(self) -> Self {
        Self { is_id_checked: true, ..self }
    }

    /// Records that the command names only one step, such as a vote. It then succeeds although others must add theirs.
    pub(crate) fn step_only(self) -> Self {
        Self { is_step_only: true, ..self }
    }

    /// Attaches the report to an error. This hides the error's type from `downcast_ref`, so examine the error first.
    /// An earlier report of the same error has priority.
    pub(crate) fn failing(self, mut error: Error) -> Error {
        let Some(failure) = error.downcast_mut::<Failure>() else {
            return Failure { report: self, cause: error }.into();
        };
        failure.report = std::mem::take(&mut failure.report).or(self);
        error
    }

    /// Fills in what this report leaves open from another one.
    pub(crate) fn or(mut self, other: Self) -> Self {
        self.notes.extend(other.notes);
        Self {
            outcome: self.outcome.or(other.outcome),
            refusal: self.refusal.or(other.refusal),
            rejection: self.rejection.or(other.rejection),
            batch: self.batch.or(other.batch),
            is_id_checked: self.is_id_checked || other.is_id_checked,
            is_step_only: self.is_step_only || other.is_step_only,
            fields: other.fields.into_iter().chain(self.fields).collect(),
            notes: self.notes,
        }
    }

    /// The report that is attached to an error, or the default.
    pub(crate) fn of_error(error: &Error) -> Self {
        error.downcast_ref::<Failure>().map(|failure| failure.report.clone()).unwrap_or_default()
    }

    pub(crate) fn outcome(&self) -> Option<Outcome> {
        self.outcome
    }

    pub(crate) fn rejection(&self) -> Option<RejectionCode> {
        self.rejection
    }

    pub(crate) fn is_id_checked(&self) -> bool {
        self.is_id_checked
    }

    /// The error of this type behind a command's, with or without a report.
    pub(crate) fn cause<E: std::error::Error + 'static>(error: &Error) -> Option<&E> {
        let cause = error.downcast_ref::<Failure>().map_or(error, |failure| &failure.cause);
        cause.chain().find_map(|link| link.downcast_ref())
    }

    pub(crate) fn client_error(error: &Error) -> Option<&dgt_client::Error> {
        Self::cause(error)
    }
}

/// For the commands whose batches show everything.
impl From<()> for Report {
    fn from((): ()) -> Self {
        Self::default()
    }
}

/// Adds to the report of a result, whether that is a success or a failure.
pub(crate) trait WithReport {
    fn with_report(self, report: Report) -> Self;
}

impl WithReport for Result<Report> {
    fn with_report(self, report: Report) -> Self {
        match self {
            Ok(own) => Ok(own.or(report)),
            Err(error) => Err(report.failing(error)),
        }
    }
}

/// The error of a command that stops for the reason `code`.
pub(crate) fn refusal(code: RefusalCode, message: impl Display) -> Error {
    Report::refused(code).failing(anyhow!("{message}"))
}
