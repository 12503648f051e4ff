//! Decides the outcome of a command from its report and its batches, and the exit code from that outcome.

use anyhow::{Error, Result, anyhow};
use dgt_client::api::{BatchState, RejectionCode, WaitingCode};
use dgt_client::{Delivery, LoggedBatch};
use serde_json::{Value, json};

use super::{Invocation, Outcome, RefusalCode, Report};

/// All that is known when a command ends.
pub(crate) struct Conclusion<'a> {
    invocation: &'a Invocation,
    report: Report,
    batches: Vec<LoggedBatch>,
    has_failed: bool,
    pub(crate) outcome: Outcome,
}

impl<'a> Conclusion<'a> {
    /// Fails a write that has found nothing to do at a node that may be behind, because the network may have changed
    /// since. A paid transfer id or a used idempotency key is final at any node.
    pub(crate) fn unless_stale(
        invocation: &Invocation,
        report: Report,
        batches: &[LoggedBatch],
        may_be_behind: bool,
    ) -> Result<Report> {
        let claims_effect = invocation.is_write && invocation.has_outcome && !invocation.only_prepares;
        let has_posted = batches.iter().any(|batch| batch.delivery != Delivery::Unsent);
        let is_final = report.is_id_checked && report.outcome != Some(Outcome::AwaitingApproval);
        if !claims_effect || has_posted || is_final || !may_be_behind {
            return Ok(report);
        }
        Err(Report::of(Outcome::Unknown).failing(anyhow!(
            "nothing was sent, because the node's data shows nothing to do, but that data may be out of date. Retry, \
             or use another node"
        )))
    }

    pub(crate) fn of_success(invocation: &'a Invocation, report: Report, batches: Vec<LoggedBatch>) -> Self {
        // A rejected batch was then tried again, or did not matter.
        let outcome = match report.outcome {
            Some(outcome) if report.is_id_checked => outcome,
            _ if last(&batches, Delivery::is_open).is_some() => Outcome::Pending,
            Some(outcome) => outcome,
            None if last(&batches, is_committed).is_some() => Outcome::Committed,
            None => Outcome::Unchanged,
        };
        Self { invocation, report, batches, has_failed: false, outcome }
    }

    pub(crate) fn of_failure(invocation: &'a Invocation, error: &Error, batches: Vec<LoggedBatch>) -> Self {
        let mut report = Report::of_error(error);
        if let Some(cause) = Report::client_error(error) {
            report = report.or(report_of_cause(cause));
        } else if report.outcome == Some(Outcome::Unknown)
            && let Some(cause) = super::batch_log().last_failure()
        {
            report = report.or(report_of_cause(&cause));
        }
        let is_stopped = matches!(report.refusal, Some(RefusalCode::Strict | RefusalCode::Cancelled));
        let is_last_rejected = batches.last().is_some_and(|batch| is_rejected(batch.delivery));
        let outcome = match report.outcome {
            Some(outcome) if report.is_id_checked && outcome != Outcome::Unreachable => outcome,
            _ if last(&batches, Delivery::is_open).is_some() => Outcome::Unknown,
            Some(outcome @ (Outcome::Unknown | Outcome::Incomplete)) => outcome,
            _ if last(&batches, is_committed).is_some() => Outcome::Incomplete,
            Some(outcome) => outcome,
            None if !is_stopped && (is_last_rejected || report.rejection.is_some()) => Outcome::Rejected,
            None => Outcome::Refused,
        };
        Self { invocation, report, batches, has_failed: true, outcome }
    }

    /// The table in docs/build/scripts.md.
    pub(crate) fn exit_code(&self) -> u8 {
        let Self { invocation, report, .. } = self;
        if !invocation.has_outcome {
            return match (report.outcome, report.refusal) {
                _ if !self.has_failed => 0,
                (Some(Outcome::Incomplete), _) => 5,
                (_, Some(RefusalCode::Usage)) => 2,
                _ => 1,
            };
        }
        match (self.outcome, report.refusal) {
            (Outcome::Committed | Outcome::AlreadyDone | Outcome::Unchanged, _) => 0,
            (Outcome::AwaitingApproval, _) if report.is_step_only || invocation.is_for_approval => 0,
            (Outcome::Pending, _) if !invocation.waits => 0,
            (Outcome::AwaitingApproval | Outcome::Pending, _) => 4,
            (_, Some(RefusalCode::Interrupted | RefusalCode::NodeBusy)) => 3,
            (Outcome::Incomplete, _) | (_, Some(RefusalCode::NotComparable | RefusalCode::Sealed)) => 5,
            (Outcome::Refused, Some(RefusalCode::Usage)) => 2,
            (Outcome::Unknown | Outcome::Unreachable, _) => 3,
            (Outcome::Rejected | Outcome::Refused, _) if self.is_id_unchecked() => 3,
            (Outcome::Rejected | Outcome::Refused, _) => 1,
        }
    }

    /// Whether the command has failed without learning what earlier runs with its id have done.
    pub(crate) fn is_id_unchecked(&self) -> bool {
        self.has_failed && self.invocation.has_id && !self.report.is_id_checked
    }

    /// Whether the same failure will recur until somebody changes something.
    pub(crate) fn needs_correction(&self) -> bool {
        let passes = matches!(self.report.refusal, Some(RefusalCode::NodeBusy | RefusalCode::Interrupted));
        self.outcome == Outcome::Refused && !passes
    }

    pub(crate) fn notes(&self) -> &[String] {
        &self.report.notes
    }

    pub(crate) fn batches(&self) -> impl Iterator<Item = (&LoggedBatch, Option<BatchState>)> {
        self.batches.iter().map(|batch| (batch, self.status(batch)))
    }

    /// The object of `-F json`. `printed` is what the command has written for a person.
    pub(crate) fn document(&self, printed: &str, message: Option<&str>) -> Value {
        let Self { invocation, report, .. } = self;
        let batch = self.deciding_batch();
        let code_of_batch = batch.and_then(|batch| code(batch.delivery));
        let code_of_outcome = match self.outcome {
            Outcome::Refused => json!(report.refusal.unwrap_or(RefusalCode::Invalid)),
            Outcome::Rejected => json!(report.rejection.map(RejectionCode::name).or(code_of_batch)),
            Outcome::Unknown if report.refusal == Some(RefusalCode::Sealed) => json!(report.refusal),
            Outcome::Unknown | Outcome::Incomplete => {
                code_of_batch.map_or(json!(report.refusal), Value::from)
            }
            _ => Value::Null,
        };
        let listed = |batch: &LoggedBatch| json!({"code": code(batch.delivery), "id": batch.id, "status": self.status(batch)});
        let mut document = json!({
            "batch_id": batch.map(|batch| &batch.id),
            "batches": self.batches.iter().map(listed).collect::<Value>(),
            "code": code_of_outcome,
            "exit_code": self.exit_code(),
            "message": message,
            "outcome": self.outcome,
            "printed": printed.lines().collect::<Value>(),
            "status": batch.and_then(|batch| self.status(batch)),
        });
        if let Some(id) = &report.batch {
            document["batch_id"] = json!(id);
            document["status"] = json!(BatchState::Committed);
        }
        if self.outcome == Outcome::Rejected {
            let is_final =
                |batch: &LoggedBatch| matches!(batch.delivery, Delivery::Rejected { is_final: true, .. });
            document["final"] = batch.is_none_or(is_final).into();
        }
        if let Some(id) = &invocation.transfer_id {
            document["transfer_id"] = id.as_str().into();
        }
        if let Some(key) = &invocation.idempotency_key {
            document["idempotency_key"] = key.as_str().into();
        }
        for (name, value) in &report.fields {
            document[name] = value.clone();
        }
        document
    }

    fn deciding_batch(&self) -> Option<&LoggedBatch> {
        let batches = &self.batches;
        let (open, committed) = (last(batches, Delivery::is_open), last(batches, is_committed));
        match self.outcome {
            Outcome::Committed | Outcome::AlreadyDone | Outcome::Unchanged | Outcome::AwaitingApproval => {
                committed
            }
            Outcome::Pending | Outcome::Unknown => open.or(batches.last()),
            Outcome::Rejected => last(batches, is_rejected),
            Outcome::Incomplete => last(batches, is_rejected).or(committed).or(batches.last()),
            Outcome::Refused | Outcome::Unreachable => batches.last(),
        }
    }

    fn status(&self, batch: &LoggedBatch) -> Option<BatchState> {
        // The record of an idempotency key can show a commit although the batch's status could not be read.
        if self.report.batch.as_ref() == Some(&batch.id) {
            return Some(BatchState::Committed);
        }
        match batch.delivery {
            Delivery::Unsent => None,
            Delivery::Unconfirmed => Some(BatchState::Unknown),
            Delivery::Waiting(state, _) => Some(state),
            Delivery::Committed => Some(BatchState::Committed),
            Delivery::Rejected { .. } => Some(BatchState::Invalid),
        }
    }
}

/// What the failure of a request implies for the command.
fn report_of_cause(cause: &dgt_client::Error) -> Report {
    use dgt_client::Error;
    match cause {
        Error::Undecided { cause: Some(cause), .. } => report_of_cause(cause),
        Error::Refused(refusal) => {
            let mut error = json!({"cause": refusal.cause, "code": refusal.code, "title": refusal.title});
            if let Some(over_budget) = &refusal.over_budget {
                error["over_budget"] = json!(over_budget);
            }
            let code = if cause.is_temporary() { RefusalCode::NodeBusy } else { RefusalCode::Node };
            Report::refused(code).with("error", error)
        }
        Error::OtherNetwork { .. } => Report::refused(RefusalCode::OtherNetwork),
        Error::NoAnswer { .. }
        | Error::BrokenAnswer { .. }
        | Error::Http { .. }
        | Error::Unexpected { .. } => Report::of(Outcome::Unreachable),
        _ => Report::default(),
    }
}

fn last(batches: &[LoggedBatch], is_wanted: impl Fn(Delivery) -> bool) -> Option<&LoggedBatch> {
    batches.iter().rfind(|batch| is_wanted(batch.delivery))
}

fn is_committed(delivery: Delivery) -> bool {
    delivery == Delivery::Committed
}

fn is_rejected(delivery: Delivery) -> bool {
    matches!(delivery, Delivery::Rejected { .. })
}

fn code(delivery: Delivery) -> Option<&'static str> {
    match delivery {
        Delivery::Waiting(_, code) => code.map(WaitingCode::name),
        Delivery::Rejected { code, .. } => Some(code.name()),
        _ => None,
    }
}
