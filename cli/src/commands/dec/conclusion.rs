//! What has become of a command of `dgt dec`. Its text, its JSON and its exit code all follow from this one value.

use anyhow::{Error, Result};
use ledger_types::TransactionId;
use txfamilies::dec::{OrderRejection, Tally, Transfer};

use super::status_fields;
use crate::ask::{NoDoubt, tell, warn};
use crate::outcome::{self, Outcome};
use crate::writing::submit::NotCommitted;

#[derive(Default)]
#[must_use = "nothing is reported until it is published"]
pub(super) struct Conclusion {
    /// `None` if the command's batches show it: committed, pending, rejected or not sent.
    pub(super) outcome: Option<Outcome>,
    pub(super) tally: Option<Tally>,
    pub(super) transfer_status: Option<&'static str>,
    /// The rejections that count against the pending order, or that have closed the id.
    pub(super) rejections: Vec<OrderRejection>,
    pub(super) is_void: bool,
    /// The earlier transaction that has executed the order.
    pub(super) transaction: Option<TransactionId>,
    /// The last batch that was committed, or posted without waiting.
    pub(super) batch: Option<String>,
    pub(super) warning: Option<String>,
    pub(super) lines: Vec<String>,
    /// The first line reports that an earlier run succeeded. It precedes the error, which alone reads like a failed payment.
    pub(super) is_retry: bool,
    /// With an error, the command fails, and the other lines follow the error's text.
    pub(super) error: Option<Error>,
}

impl Conclusion {
    pub(super) fn of(outcome: Outcome) -> Self {
        Self { outcome: Some(outcome), ..Self::default() }
    }

    pub(super) fn saying(line: impl Into<String>) -> Self {
        Self::default().and(line)
    }

    pub(super) fn awaiting(tally: Tally) -> Self {
        Self { tally: Some(tally), ..Self::of(Outcome::AwaitingApproval) }
    }

    /// For a committed batch whose effect cannot be read. Failing instead could make a script pay twice.
    pub(super) fn unknown(question: &str, cause: &Error) -> Self {
        Self { warning: Some(format!("cannot tell {question}: {cause:#}")), ..Self::of(Outcome::Unknown) }
    }

    /// Adds the state of the command's transfer id.
    pub(super) fn about(self, transfer: &Transfer) -> Self {
        Self {
            transfer_status: Some(status_fields::status(transfer)),
            rejections: transfer.rejections.clone(),
            is_void: transfer.is_void(),
            ..self
        }
    }

    pub(super) fn and(mut self, line: impl Into<String>) -> Self {
        self.lines.push(line.into());
        self
    }

    pub(super) fn failing(self, error: Error) -> Self {
        Self { error: Some(error), ..self }
    }

    pub(super) fn publish(self) -> Result<()> {
        self.outcome.into_iter().for_each(outcome::declare);
        if let Some(Tally { approvals, needed }) = self.tally {
            outcome::add("approvals", approvals);
            outcome::add("approvals_needed", needed);
        }
        self.transfer_status.iter().for_each(|status| outcome::add("transfer_status", status));
        if !self.rejections.is_empty() {
            outcome::add("rejections", status_fields::rejections(&self.rejections));
            outcome::add("void", self.is_void);
        }
        self.transaction.iter().for_each(|id| outcome::add("transaction_id", id));
        self.warning.iter().for_each(|warning| warn(NoDoubt::TooLate, warning));
        let Some(error) = self.error else {
            self.lines.iter().for_each(tell);
            return Ok(());
        };
        let mut lines = self.lines.into_iter();
        if self.is_retry
            && let Some(headline) = lines.next()
        {
            tell(&headline);
            outcome::note_headline(headline);
        }
        let lines = String::from_iter(lines.map(|line| format!("\n{line}")));
        Err(NotCommitted::explained(&error, &lines))
    }
}
