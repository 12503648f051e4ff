//! Pays a list, such as a payroll, as a run. The node plans the run, so the rules for its lines are not repeated here.

use dgt_api_types::{self as shape, LineEffect, PartState, PaymentRun, RunPlan, RunPlanRequest};
use ledger_types::TransactionId;
use serde_json::json;
use txfamilies::dec::{Decimal, Instruction, Label, PendingTransfer, Run, RunLine, Tally};

use super::giving::unknown;
use super::run_steps::{Recovery, RunStep, RunSteps};
use super::{Approval, Intent, PaymentError, Wallet};
use crate::client::Client;
use crate::error::{Result, escaped};
use crate::request::Request;

/// How often a call continues with other parts, because other orders have paid some of its lines meanwhile.
const CHANGES: usize = 3;
/// How many bad lines an error's text names.
const NAMED_LINES: usize = 10;

/// The signer's approval counts for every part of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "an approval may have paid nothing yet"]
#[non_exhaustive]
pub struct RunOutcome {
    pub id: Label,
    /// Whether every line is paid, by this run or by another order.
    pub is_paid: bool,
    /// Whether earlier calls had left nothing to sign.
    pub is_repeat: bool,
    /// The number of lines in the parts.
    pub count: usize,
    /// The sum of the parts.
    pub total: Decimal,
    /// The positions of the lines that are in no part, because another order has paid them.
    pub left_out: Vec<usize>,
    pub parts: Vec<RunPartOutcome>,
}

/// One part of a run, which pays all its lines or none.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunPartOutcome {
    pub id: Label,
    pub count: usize,
    pub total: Decimal,
    /// The approvals so far, or `None` if the part is paid.
    pub tally: Option<Tally>,
}

/// What a signer wants of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunPurpose {
    /// An approval that pays nothing is not enough.
    Pay,
    Approve,
    /// The lines were read from the pending run, so the caller must not enter them anew.
    ApprovePending,
}

impl Wallet {
    /// Checks a list without signing anything. The plan names every bad line, and the lines that are already paid.
    pub fn plan_run(&self, id: &str, lines: &[RunLine]) -> Result<RunPlan> {
        self.plan_at(&self.reader(), &self.checked(id)?, lines)
    }

    /// Pays a list, and succeeds only if every line is paid. If more approvals are needed, it is rejected.
    ///
    /// The run's id and the id of each line pay only once, for ever. So repeat the call after any failure or a crash.
    /// Lines that another order has paid with the same payee and amount are left out. More than 500 lines become several
    /// parts, after their sum was checked against the balance; a later part can still [fail](PaymentError::RunIncomplete).
    pub fn pay_run(&self, id: &str, lines: &[RunLine]) -> Result<RunOutcome, PaymentError> {
        self.give_run(&self.checked(id)?, lines, RunPurpose::Pay)
    }

    /// Like [`Wallet::pay_run`], for an account with several owners. The last approval that is needed pays.
    ///
    /// The maker passes the lines. A checker passes its own copy of them, or those from [`Wallet::run_lines`] that it has
    /// checked. `None` is refused, because the maker could replace the run between a check and its approval.
    pub fn approve_run(&self, id: &str, lines: Option<&[RunLine]>) -> Result<RunOutcome, PaymentError> {
        let refusal =
            "an approval must name the run's lines; read them with `run_lines`, check them, and pass them";
        let lines = lines.ok_or_else(|| self.signer.client.unsigned(&refusal))?;
        self.give_run(&self.checked(id)?, lines, RunPurpose::Approve)
    }

    /// The status of all parts of a run. Unless the run is paid, the read is [fresh](Client::fresh).
    pub fn run(&self, id: &str) -> Result<PaymentRun> {
        self.reader().current_run(&self.account(), &self.checked(id)?)
    }

    /// Like [`Wallet::run`], as far as the node knows. It is for the steps of a write, and after a fresh read.
    #[doc(hidden)]
    pub fn known_run(&self, id: &str) -> Result<PaymentRun> {
        self.reader().known_run(&self.account(), &self.checked(id)?, None)
    }

    /// The lines of the parts that are pending or paid, in their order, each part verified against its digest. `None` if
    /// the node has pruned the block of a part.
    pub fn run_lines(&self, run: &PaymentRun) -> Result<Option<Vec<RunLine>>> {
        let (id, mut lines) = (self.checked(&run.id)?, Vec::new());
        for part in run.parts.iter().filter(|part| matches!(part.state, PartState::Pending | PartState::Paid))
        {
            let summary = part.transfer.run.as_ref().or_else(|| part.transfer.pending.as_ref()?.run.as_ref());
            let listed = summary.and_then(|summary| Instruction::from_bytes(&summary.encoded.0).ok());
            let listed = listed.as_ref().and_then(Instruction::run);
            let listed =
                listed.ok_or_else(|| self.signer.client.unexpected("/dec/accounts", "expected a run"))?;
            let Some(whole) = self.with_lines(&id, listed)? else { return Ok(None) };
            lines.extend_from_slice(whole.lines().unwrap_or_default());
        }
        Ok(Some(lines))
    }

    pub(super) fn plan_at(&self, client: &Client, id: &Label, lines: &[RunLine]) -> Result<RunPlan> {
        let line = |line: &RunLine| shape::RunLine {
            amount: line.amount.to_string(),
            id: line.tid.as_str().to_owned(),
            to: line.to.to_string(),
        };
        let body = RunPlanRequest {
            id: id.as_str().to_owned(),
            lines: lines.iter().map(line).collect(),
            signer: Some(self.signer.account().to_string()),
        };
        let request = Request::post(format!("/dec/accounts/{}/run-plan", self.account()), &json!(body));
        client.data(&client.waiting(request))
    }

    /// Approves the one part that was listed.
    pub(super) fn approve_run_part(&self, pending: &PendingTransfer) -> Result<Approval, PaymentError> {
        let refused = |reason: &str| self.signer.client.unsigned(&reason);
        let listed = pending.instruction.as_ref().and_then(Instruction::run);
        let listed = listed.ok_or_else(|| refused("the pending order is not a run"))?;
        self.give_part(
            &pending.tid,
            self.run_with_lines(&pending.tid, listed)?,
            Some(pending.transaction),
            false,
        )
    }

    /// Like [`Self::with_lines`], for a part that is to be signed.
    pub(super) fn run_with_lines(&self, id: &Label, listed: &Run) -> Result<Run> {
        self.with_lines(id, listed)?.ok_or_else(|| {
            self.signer.client.unsigned(
                &"this node cannot show the lines of the run; pass your own copy of them to approve_run",
            )
        })
    }

    /// Whether this id may be that of a line of a pending run. Such an id looks unused, but closing it stops the whole run.
    #[doc(hidden)]
    pub fn may_be_pending_line(&self, id: &Label) -> Result<bool> {
        for pending in self.pending() {
            let pending = pending?;
            let Some(instruction) = &pending.instruction else { return Ok(true) };
            let Some(listed) = instruction.run() else { continue };
            let run = self.with_lines(&pending.tid, listed)?;
            if run.as_ref().and_then(Run::lines).is_none_or(|lines| lines.iter().any(|line| line.tid == *id))
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Fetches the lines of a part of which only the summary is known. `id` is that of any part.
    fn with_lines(&self, id: &Label, listed: &Run) -> Result<Option<Run>> {
        let (client, summary) = (self.client(), listed.summary());
        let Some(lines) = client.known_run(&self.account(), id, Some(summary.part))?.lines else {
            return Ok(None);
        };
        let typed = |line: &shape::RunLine| {
            Some(RunLine {
                to: line.to.parse().ok()?,
                amount: line.amount.parse().ok()?,
                tid: line.id.parse().ok()?,
            })
        };
        let run = lines.iter().map(typed).collect::<Option<_>>();
        let run = run.and_then(|lines| Run::new(lines, summary.part, summary.parts).ok());
        let changed =
            || client.unexpected("/dec/accounts", "the lines are not those of the run that was listed");
        run.filter(|run| run == listed).map(Some).ok_or_else(changed)
    }

    fn give_run(
        &self,
        id: &Label,
        lines: &[RunLine],
        purpose: RunPurpose,
    ) -> Result<RunOutcome, PaymentError> {
        self.require_protocol()?;
        let must_pay = purpose == RunPurpose::Pay;
        let plan = self.plan_at(&self.reader().retrying_for(self.time_left()), id, lines)?;
        let mut steps = RunSteps::new(self, (id, lines), &plan, must_pay)?;
        self.give_steps(&mut steps, purpose)?;
        Ok(steps.outcome())
    }

    /// Signs the open parts of a run whose plan the caller has reviewed. `steps` shows how far it has come, also after an error.
    #[doc(hidden)]
    pub fn give_steps(&self, steps: &mut RunSteps<'_>, purpose: RunPurpose) -> Result<(), PaymentError> {
        let (must_pay, mut changes) = (purpose == RunPurpose::Pay, 0);
        while let Some(at) = steps.next_to_sign() {
            let RunStep { id, run, approves, tally, .. } = steps.steps()[at].clone();
            if purpose == RunPurpose::ApprovePending && approves.is_none() {
                let error = self.signer.client.unsigned(&format_args!("the run {id} is no longer pending"));
                return Err(unless_partly_paid(steps, error.into()));
            }
            let error = match self.give_part(&id, run, approves, must_pay) {
                Ok(Approval::Pending(tally)) => {
                    steps.note(at, Some(tally), false);
                    continue;
                }
                Ok(Approval::Paid(payment) | Approval::Offered(payment)) => {
                    steps.note(at, None, payment.is_repeat);
                    continue;
                }
                Err(PaymentError::Unknown { .. }) if !self.signer.client.awaits_verdicts => {
                    steps.note(at, tally, false);
                    continue;
                }
                Err(error @ PaymentError::NotSent(_)) => return Err(unless_partly_paid(steps, error)),
                Err(error) => error,
            };
            match steps.recover(at) {
                Ok(Recovery::Done) => {}
                // The batch may still commit, so other parts under the same ids would race with it.
                _ if matches!(error, PaymentError::Unknown { .. }) => return Err(error),
                Ok(Recovery::Changed) if changes < CHANGES => changes += 1,
                Ok(_) => return Err(unless_partly_paid(steps, error)),
                Err(cause) => {
                    return Err(unknown(format_args!("{error}, and the run's status is not known: {cause}")));
                }
            }
        }
        Ok(())
    }

    fn give_part(
        &self,
        id: &Label,
        run: Run,
        approves: Option<TransactionId>,
        must_pay: bool,
    ) -> Result<Approval, PaymentError> {
        if !self.companions.is_empty() {
            return Err(self
                .signer
                .client
                .unsigned(&"a run cannot share its batches with other transactions")
                .into());
        }
        let mut ticket = self.ticket(run.into(), Some(id.clone()), self.signing_time_ms()?)?;
        ticket.now = must_pay;
        self.give(Intent { approves, ..ticket.into() }, Vec::new())
    }
}

/// The error of one part alone would read as if nothing had been paid, or could still be.
fn unless_partly_paid(steps: &RunSteps<'_>, mut error: PaymentError) -> PaymentError {
    if let PaymentError::Rejected { is_final, .. } = &mut error {
        *is_final &= steps.steps().iter().filter_map(|step| step.tally).all(|tally| tally.approvals == 0);
    }
    match steps.paid_parts() {
        0 => error,
        paid_parts => {
            PaymentError::RunIncomplete { paid_parts, parts: steps.steps().len(), reason: error.to_string() }
        }
    }
}

/// The text of [`PaymentError::RunRefused`]. Lines are counted from 1.
pub(super) fn refusal_text(plan: &RunPlan) -> String {
    let faults = Vec::from_iter(plan.notes.iter().filter(|note| note.effect == LineEffect::Fault));
    let named = faults
        .iter()
        .take(NAMED_LINES)
        .map(|note| format!("line {}: {}", note.index.saturating_add(1), note.message));
    let mut reasons =
        Vec::from_iter(plan.problems.iter().map(|problem| problem.message.clone()).chain(named));
    if faults.len() > NAMED_LINES {
        reasons.push(format!("and {} more bad lines", faults.len() - NAMED_LINES));
    }
    let paid = plan.parts.iter().filter(|part| part.state == PartState::Paid).count();
    if paid > 0 {
        reasons.push(format!("{paid} of the run's {} parts were paid earlier", plan.parts[0].parts));
    }
    escaped(&format!("the run {} cannot be paid: {}", plan.id, reasons.join("; ")))
}
