//! Compares what the owners of an account were told about rejections and runs with the chain's own history.

use std::collections::BTreeMap;

use serde_json::Value;
use tests::user::assert_says;

use crate::clients::guarantees::drivers::Kind;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Report {
    Paid,
    /// Every line of a run is paid, by that run or by another order.
    RunPaid,
    /// A rejection has succeeded, so the id never pays.
    Void,
    /// An order has failed because its id is void.
    IdVoid,
    /// The id pays no more.
    Sealed,
    TooLate,
    /// The id had not paid when the call began.
    NotPaid,
    /// The order awaits approval, or a run's plan is not payable. Neither promises anything about the id.
    Pending,
    Refused,
    Unknown,
}

impl Report {
    /// An id always has the same order, so `id used` can only mean that the id is void.
    pub(super) fn of(order: &Value, answer: &Value) -> Self {
        let (is_run, is_payment) = (order.get("lines").is_some(), order.get("amount").is_some());
        match answer["ok"].as_str().or(answer["error"].as_str()).unwrap() {
            "paid" if is_run => Self::RunPaid,
            "paid" => Self::Paid,
            "void" => Self::Void,
            "id used" => Self::IdVoid,
            "sealed" => Self::Sealed,
            "too late" => Self::TooLate,
            "not paid" if is_run || is_payment => Self::NotPaid,
            "pending" | "still pending" => Self::Pending,
            "refused" => Self::Refused,
            "not paid" | "rejected" | "undecided" | "failed" | "invalid" => Self::Unknown,
            _ => panic!("{order} should not give {answer}"),
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) kind: Kind,
    pub(super) order: Value,
    pub(super) answer: Value,
    pub(super) report: Report,
    pub(super) begun_ms: u64,
    pub(super) ended_ms: u64,
}

impl Call {
    pub(super) fn id(&self) -> &str {
        self.order["id"].as_str().unwrap()
    }

    fn line_ids(&self) -> impl Iterator<Item = &str> {
        self.order["lines"].as_array().into_iter().flatten().map(|line| line["id"].as_str().unwrap())
    }
}

/// A payment on the chain. No two accounts use the same id.
#[derive(Clone, Debug)]
pub(super) struct Payment {
    pub(super) id: String,
    pub(super) run: Option<String>,
    pub(super) block_ms: u64,
}

#[derive(Clone)]
pub(super) struct Books {
    pub(super) calls: Vec<Call>,
    pub(super) payments: Vec<Payment>,
}

impl Books {
    pub(super) fn audit(&self) -> Result<(), String> {
        let mut paid_ms = BTreeMap::new();
        for payment in &self.payments {
            if let Some(other_ms) = paid_ms.insert(payment.id.as_str(), payment.block_ms) {
                return Err(format!("D1: an id has paid twice: at {other_ms}, and {payment:?}"));
            }
        }
        for Payment { run, block_ms, .. } in &self.payments {
            let Some(run) = run else { continue };
            if paid_ms.insert(run, *block_ms).is_some_and(|other_ms| other_ms != *block_ms) {
                return Err(format!("D8: the run {run} has paid in two blocks"));
            }
        }
        for call in &self.calls {
            let own_ms = paid_ms.get(call.id()).copied();
            let are_lines_paid_by = |time_ms| {
                call.line_ids().all(|id| paid_ms.get(id).is_some_and(|line_ms| *line_ms <= time_ms))
            };
            if own_ms.is_some_and(|time_ms| !are_lines_paid_by(time_ms)) {
                return Err(format!("D8: a run has paid only some of its lines: {}", call.order));
            }
            let is_true = match call.report {
                Report::Paid | Report::TooLate => own_ms.is_some(),
                Report::RunPaid => are_lines_paid_by(u64::MAX),
                Report::Void | Report::IdVoid => own_ms.is_none(),
                Report::Sealed => own_ms.is_none_or(|time_ms| time_ms <= call.ended_ms),
                Report::NotPaid => own_ms.is_none_or(|time_ms| call.begun_ms <= time_ms),
                Report::Pending | Report::Refused | Report::Unknown => true,
            };
            if !is_true {
                return Err(format!(
                    "{:?} is false, paid at {own_ms:?}:\n{}",
                    call.report,
                    self.story_of(call.id())
                ));
            }
        }
        Ok(())
    }

    fn story_of(&self, id: &str) -> String {
        let line = |Call { kind, order, answer, begun_ms, ended_ms, .. }: &Call| {
            format!("{begun_ms}..{ended_ms} {kind:?}: {order} gave {answer}\n")
        };
        self.calls.iter().filter(|call| call.id() == id).map(line).collect()
    }

    /// Breaks each rule once, in copies of these books.
    pub(super) fn assert_refuses_forgeries(&self) {
        let first = |report| self.calls.iter().find(|call| call.report == report).unwrap();
        let refuses = |calls: Vec<Call>, payments: Vec<Payment>, words: &str| {
            assert_says(&Self { calls, payments }.audit().expect_err(words), words);
        };
        let with = |payment: Payment| [self.payments.clone(), vec![payment]].concat();
        for report in [Report::Void, Report::IdVoid, Report::Sealed] {
            let call = first(report);
            let late = |id: &str| Payment { id: id.to_owned(), run: None, block_ms: call.ended_ms + 1 };
            // Without its lines, a forged run would break another rule first.
            let payments = call.line_ids().chain([call.id()]).map(late).collect();
            refuses(vec![call.clone()], payments, &format!("{report:?} is false"));
        }
        for report in [Report::Paid, Report::RunPaid, Report::TooLate] {
            refuses(vec![first(report).clone()], Vec::new(), &format!("{report:?} is false"));
        }
        let denial = Call { report: Report::NotPaid, begun_ms: u64::MAX, ..first(Report::Paid).clone() };
        refuses(vec![denial], self.payments.clone(), "NotPaid is false");

        let line = self.payments.iter().find(|payment| payment.run.is_some()).unwrap();
        refuses(Vec::new(), with(Payment { run: None, ..line.clone() }), "paid twice");
        refuses(
            Vec::new(),
            with(Payment { id: "late".to_owned(), block_ms: 0, ..line.clone() }),
            "two blocks",
        );
        let is_its_run = |call: &&Call| Some(call.id()) == line.run.as_deref() && call.line_ids().count() > 1;
        let run = self.calls.iter().find(is_its_run).unwrap();
        refuses(vec![run.clone()], vec![line.clone()], "only some of its lines");
    }
}
