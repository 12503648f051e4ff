//! The parts of a planned run, and how far a caller has come with them. The wallet uses this to decide which
//! part is next and what a failure means, and `dgt dec run` to show the run before it is signed.
//!
//! Each part is built from the caller's own lines. The node's plan only selects them, so a node cannot add or change a
//! payment.

use dgt_api_types::{LineEffect, PartState, PlannedPart, RunPlan};
use ledger_types::TransactionId;
use ledger_types::hash::sha256;
use txfamilies::dec::{Decimal, Label, Run, RunLine, Tally};

use super::runs::{RunOutcome, RunPartOutcome};
use super::{PaymentError, Wallet};
use crate::error::Result;

/// One part of a run.
#[derive(Clone, Debug)]
pub struct RunStep {
    pub id: Label,
    pub run: Run,
    /// `None` if the part is paid. A part that nobody has begun has no approvals.
    pub tally: Option<Tally>,
    pub is_to_sign: bool,
    /// The first transaction of the part, if it is pending. An approval must not enter the part again once it is withdrawn.
    pub approves: Option<TransactionId>,
}

/// What a new plan shows after a part has failed.
#[derive(Clone, Copy, Debug)]
pub(super) enum Recovery {
    /// Another batch has done what the part was to do, such as the batch of a process that was killed.
    Done,
    /// The list is payable, but has other parts now, because another order has paid some of its lines.
    Changed,
    /// The part has failed for a reason of its own.
    Failed,
}

/// A payable list.
pub struct RunSteps<'a> {
    wallet: &'a Wallet,
    id: Label,
    lines: &'a [RunLine],
    /// Whether an approval that pays nothing is not enough.
    must_pay: bool,
    steps: Vec<RunStep>,
    left_out: Vec<usize>,
    total: Decimal,
    has_signed: bool,
    has_fixed_lines: bool,
}

impl<'a> RunSteps<'a> {
    /// `plan` is the node's response for this id and these lines.
    pub fn new(
        wallet: &'a Wallet,
        (id, lines): (&Label, &'a [RunLine]),
        plan: &RunPlan,
        must_pay: bool,
    ) -> Result<Self, PaymentError> {
        if !plan.payable {
            return Err(PaymentError::RunRefused(Box::new(plan.clone())));
        }
        let misfit =
            || wallet.signer.client.unexpected("/dec/accounts", "the plan does not fit the run's lines");
        let notes = plan.notes.iter().filter(|note| note.effect == LineEffect::LeftOut);
        let left_out = Vec::from_iter(notes.map(|note| note.index));
        let mut covered =
            Vec::from_iter(plan.parts.iter().flat_map(|part| &part.lines).chain(&left_out).copied());
        covered.sort_unstable();
        if !covered.into_iter().eq(0..lines.len()) {
            return Err(misfit().into());
        }
        let step = |(at, part): (usize, &PlannedPart)| {
            let is_in_place = usize::from(part.part) == at + 1 && usize::from(part.parts) == plan.parts.len();
            RunStep::of(id, lines, part, plan.needed, must_pay).filter(|_| is_in_place)
        };
        let steps: Vec<RunStep> =
            plan.parts.iter().enumerate().map(step).collect::<Option<_>>().ok_or_else(misfit)?;
        let total = sum(steps.iter()).ok_or_else(misfit)?;
        Ok(Self {
            wallet,
            id: id.clone(),
            lines,
            must_pay,
            steps,
            left_out,
            total,
            has_signed: false,
            has_fixed_lines: false,
        })
    }

    /// Makes the run fail if another order pays one of its lines from now on, instead of continuing without that line.
    pub fn fix_lines(&mut self) {
        self.has_fixed_lines = true;
    }

    pub fn steps(&self) -> &[RunStep] {
        &self.steps
    }

    /// The position of the first part that still needs the signer's approval.
    pub fn next_to_sign(&self) -> Option<usize> {
        self.steps.iter().position(|step| step.is_to_sign)
    }

    pub fn paid_parts(&self) -> usize {
        self.steps.iter().filter(|step| step.tally.is_none()).count()
    }

    /// The sum of the parts that are not paid.
    pub fn remaining(&self) -> Decimal {
        sum(self.steps.iter().filter(|step| step.tally.is_some())).unwrap_or(self.total)
    }

    /// Identifies all lines of all parts: the SHA-256 of the parts' digests.
    pub fn digest(&self) -> [u8; 32] {
        sha256(&Vec::from_iter(self.steps.iter().map(|step| &step.run.summary().digest[..]))).0
    }

    /// Records that the signer's approval of a part counts. `is_repeat` is whether an earlier call gave it.
    pub(super) fn note(&mut self, at: usize, tally: Option<Tally>, is_repeat: bool) {
        (self.steps[at].tally, self.steps[at].is_to_sign) = (tally, false);
        self.has_signed |= !is_repeat;
    }

    /// Plans again after a part has failed. The client's position makes the plan include the block that rejected it.
    pub(super) fn recover(&mut self, at: usize) -> Result<Recovery> {
        let plan = self.wallet.plan_at(&self.wallet.client(), &self.id, self.lines)?;
        let again = match Self::new(self.wallet, (&self.id, self.lines), &plan, self.must_pay) {
            Ok(again) if !self.has_fixed_lines || again.digest() == self.digest() => again,
            Err(PaymentError::NotSent(error)) => return Err(error),
            Ok(_) | Err(_) => {
                // Only the count of paid parts matters from here on.
                for step in &mut self.steps {
                    let is_paid =
                        |part: &PlannedPart| part.id == step.id.as_str() && part.state == PartState::Paid;
                    step.tally = step.tally.filter(|_| !plan.parts.iter().any(is_paid));
                }
                return Ok(Recovery::Failed);
            }
        };
        let is_same = again.digest() == self.digest();
        *self = Self { has_signed: self.has_signed, has_fixed_lines: self.has_fixed_lines, ..again };
        Ok(if !is_same {
            Recovery::Changed
        } else if self.steps[at].is_to_sign {
            Recovery::Failed
        } else {
            Recovery::Done
        })
    }

    pub fn outcome(&self) -> RunOutcome {
        let part = |step: &RunStep| {
            let summary = step.run.summary();
            RunPartOutcome {
                id: step.id.clone(),
                count: summary.count,
                total: summary.total,
                tally: step.tally,
            }
        };
        RunOutcome {
            id: self.id.clone(),
            is_paid: self.paid_parts() == self.steps.len(),
            is_repeat: !self.has_signed,
            count: self.lines.len() - self.left_out.len(),
            total: self.total,
            left_out: self.left_out.clone(),
            parts: self.steps.iter().map(part).collect(),
        }
    }
}

impl RunStep {
    /// `None` if the node's state of the part is about other lines than the caller's.
    fn of(id: &Label, lines: &[RunLine], part: &PlannedPart, needed: usize, must_pay: bool) -> Option<Self> {
        let own = part.lines.iter().map(|index| lines.get(*index).cloned()).collect::<Option<_>>()?;
        let run = Run::new(own, part.part, part.parts).ok()?;
        let tally = match part.state {
            PartState::Paid => None,
            PartState::New | PartState::Pending => Some(Tally { approvals: part.approved_by.len(), needed }),
            _ => return None,
        };
        let digest = String::from_iter(run.summary().digest.iter().map(|byte| format!("{byte:02x}")));
        let is_to_sign = tally.is_some() && (part.to_sign || must_pay || part.state == PartState::New);
        let approves = part.transaction_id.filter(|_| part.state == PartState::Pending);
        let step = Self { id: Run::part_id(id, part.part).ok()?, run, tally, is_to_sign, approves };
        (digest == part.digest).then_some(step)
    }
}

fn sum<'s>(mut steps: impl Iterator<Item = &'s RunStep>) -> Option<Decimal> {
    steps.try_fold(Decimal::default(), |sum, step| sum.checked_add(step.run.summary().total))
}
