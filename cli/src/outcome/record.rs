//! Derives a command's outcome from its batches.

use std::collections::BTreeMap;

use dgt_client::Error;
use dgt_client::api::{BatchState, BatchStatus, RejectionCode, WaitingCode};
use serde::Serialize;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Committed,
    /// The signer's approval or vote counts, but others must add theirs.
    AwaitingApproval,
    /// An earlier run has done it.
    AlreadyDone,
    /// There was nothing to post.
    Unchanged,
    /// A node has accepted it, and the command has not waited.
    Pending,
    Rejected,
    /// The command or a node has turned it away before it reached a block.
    Refused,
    /// No node has answered, or taken anything.
    Unreachable,
    /// The command has failed after some batches were committed.
    Incomplete,
    /// It may still be committed.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RefusalCode {
    Usage,
    Strict,
    /// A person has answered no.
    Cancelled,
    Interrupted,
    /// The node may take it later.
    NodeBusy,
    Node,
    /// The command's own check, of its arguments, its files or the ledger.
    Invalid,
    /// Another request has used the idempotency key.
    KeyUsed,
    KeyCancelled,
    /// The idempotency key is used, perhaps by the same request.
    NotComparable,
    /// The idempotency key that was to be cancelled is used.
    TooLate,
    /// No node belongs to the pinned network.
    OtherNetwork,
}

/// What is known of a batch.
pub(super) enum Delivery {
    Unsent,
    Open,
    Waiting(BatchState, Option<WaitingCode>),
    Committed,
    Rejected { code: RejectionCode, is_final: bool },
}

impl Delivery {
    pub(super) fn of(status: &BatchStatus) -> Self {
        match (status.status, status.rejected_for()) {
            (BatchState::Committed, _) => Self::Committed,
            (_, Some(code)) => Self::Rejected { code, is_final: status.is_final },
            (state, None) => Self::Waiting(state, status.waits_for()),
        }
    }

    fn is_open(&self) -> bool {
        matches!(self, Self::Open | Self::Waiting(..))
    }

    fn code(&self) -> Option<&'static str> {
        match self {
            Self::Waiting(_, code) => code.map(WaitingCode::name),
            Self::Rejected { code, .. } => Some(code.name()),
            _ => None,
        }
    }

    fn status(&self, has_failed: bool) -> Option<BatchState> {
        match self {
            Self::Unsent => None,
            Self::Open if has_failed => Some(BatchState::Unknown),
            Self::Open => Some(BatchState::Pending),
            Self::Waiting(state, _) => Some(*state),
            Self::Committed => Some(BatchState::Committed),
            Self::Rejected { .. } => Some(BatchState::Invalid),
        }
    }
}

pub(super) struct Record {
    /// In the order of their first posts.
    batches: Vec<(String, Delivery)>,
    /// Their positions, by id.
    positions: BTreeMap<String, usize>,
    pub(super) declared: Option<Outcome>,
    /// An outcome that overrides the batches, and the committed batch behind it.
    settled: Option<(Outcome, Option<(String, Delivery)>)>,
    pub(super) foreseen: Option<RejectionCode>,
    pub(super) refusal: Option<RefusalCode>,
    pub(super) is_reopened: bool,
    pub(super) headline: Option<String>,
    is_unreachable: bool,
    pub(super) details: BTreeMap<String, Value>,
}

impl Record {
    pub(super) const EMPTY: Self = Self {
        batches: Vec::new(),
        positions: BTreeMap::new(),
        declared: None,
        settled: None,
        foreseen: None,
        refusal: None,
        is_reopened: false,
        headline: None,
        is_unreachable: false,
        details: BTreeMap::new(),
    };

    pub(super) fn set(&mut self, id: &str, delivery: Delivery) {
        match self.positions.get(id) {
            Some(at) => self.batches[*at].1 = delivery,
            None => {
                self.positions.insert(id.to_owned(), self.batches.len());
                self.batches.push((id.to_owned(), delivery));
            }
        }
    }

    pub(super) fn settle(&mut self, outcome: Outcome, committed: Option<String>) {
        if let Some(own) = committed.as_ref().filter(|id| self.positions.contains_key(*id)) {
            self.set(own, Delivery::Committed);
        }
        self.settled = Some((outcome, committed.map(|id| (id, Delivery::Committed))));
    }

    pub(super) fn note_cause(&mut self, cause: &Error) {
        match cause {
            Error::Refused(refusal) => {
                self.refusal =
                    Some(if cause.is_temporary() { RefusalCode::NodeBusy } else { RefusalCode::Node });
                let (code, title) = (refusal.code, &refusal.title);
                let mut error = json!({"cause": refusal.cause, "code": code, "title": title});
                if let Some(over_budget) = &refusal.over_budget {
                    error["over_budget"] = json!(over_budget);
                }
                self.details.insert("error".to_owned(), error);
            }
            Error::OtherNetwork { .. } => self.refusal = Some(RefusalCode::OtherNetwork),
            Error::NoAnswer { .. }
            | Error::BrokenAnswer { .. }
            | Error::Http { .. }
            | Error::Unexpected { .. } => {
                self.is_unreachable = true;
            }
            _ => {}
        }
    }

    fn last(&self, is_wanted: impl Fn(&Delivery) -> bool) -> Option<&(String, Delivery)> {
        self.batches.iter().rfind(|(_, delivery)| is_wanted(delivery))
    }

    /// The outcome, and the batch that decides it.
    fn judge(&self, has_failed: bool) -> (Outcome, Option<&(String, Delivery)>) {
        if let Some((outcome, batch)) = &self.settled {
            // A later step can fail, such as the wait for copies of private values.
            let is_incomplete = has_failed && *outcome != Outcome::Refused;
            return (if is_incomplete { Outcome::Incomplete } else { *outcome }, batch.as_ref());
        }
        let open = self.last(Delivery::is_open);
        let committed = self.last(|it| matches!(it, Delivery::Committed));
        let rejected = self.last(|it| matches!(it, Delivery::Rejected { .. }));
        let newest = self.batches.last();
        if !has_failed {
            // A rejected batch was then tried again, or did not matter.
            let done = if committed.is_some() { Outcome::Committed } else { Outcome::Unchanged };
            let outcome = if open.is_some() { Outcome::Pending } else { self.declared.unwrap_or(done) };
            return (outcome, open.or(committed));
        }
        let is_last_rejected = newest.is_some_and(|(_, it)| matches!(it, Delivery::Rejected { .. }));
        let is_stopped = matches!(self.refusal, Some(RefusalCode::Strict | RefusalCode::Cancelled));
        match self.declared.or(self.is_reopened.then_some(Outcome::Unknown)) {
            Some(Outcome::AlreadyDone) if open.is_none() => (Outcome::AlreadyDone, committed.or(newest)),
            _ if open.is_some() => (Outcome::Unknown, open),
            Some(outcome @ (Outcome::Unknown | Outcome::Incomplete)) => (outcome, newest),
            _ if committed.is_some() => (Outcome::Incomplete, rejected.or(committed)),
            Some(Outcome::AwaitingApproval) => (Outcome::AwaitingApproval, newest),
            _ if is_stopped => (Outcome::Refused, newest),
            _ if is_last_rejected || self.foreseen.is_some() => (Outcome::Rejected, rejected),
            _ if self.is_unreachable => (Outcome::Unreachable, newest),
            _ => (Outcome::Refused, newest),
        }
    }

    pub(super) fn document(&self, printed: &str, failure: Option<&str>) -> Value {
        let has_failed = failure.is_some();
        let (outcome, batch) = self.judge(has_failed);
        let of_batch = batch.and_then(|(_, delivery)| delivery.code());
        let code = match outcome {
            Outcome::Refused => json!(self.refusal.unwrap_or(RefusalCode::Invalid)),
            Outcome::Rejected => json!(of_batch.or(self.foreseen.map(RejectionCode::name))),
            Outcome::Unknown | Outcome::Incomplete => of_batch.map_or(json!(self.refusal), Value::from),
            _ => Value::Null,
        };
        let listed = |(id, delivery): &(String, Delivery)| json!({"code": delivery.code(), "id": id, "status": delivery.status(has_failed)});
        let message = failure.map(|failure| match &self.headline {
            Some(headline) => format!("{failure}\n{headline}"),
            None => failure.to_owned(),
        });
        let mut document = json!({
            "batch_id": batch.map(|(id, _)| id),
            "batches": Value::from_iter(self.batches.iter().map(listed)),
            "code": code,
            "message": message,
            "outcome": outcome,
            "printed": Value::from_iter(printed.lines()),
            "status": batch.and_then(|(_, delivery)| delivery.status(has_failed)),
        });
        if outcome == Outcome::Rejected {
            let is_final =
                batch.is_none_or(|(_, it)| matches!(it, Delivery::Rejected { is_final: true, .. }));
            document["final"] = is_final.into();
        }
        for (name, value) in &self.details {
            document[name] = value.clone();
        }
        document
    }
}
