//! Executes a [payment run](crate::dec::run). Every approval checks all lines, and the last one pays them.
//!
//! Nothing is changed before all lines have passed, and a failed transaction changes nothing anyway (D8).

use ledger_types::Rule;

use super::Act;
use super::payments::check_payment;
use crate::dec::approvals::{Approvals, Board};
use crate::dec::book::{Applied, Book};
use crate::dec::command::Order;
use crate::dec::names::Label;
use crate::dec::run::Run;
use crate::dec::run::checks::{LineChecks, PartIds};
use crate::dec::transfer_record::{IdTerms, Proposal, Reuse};
use crate::dec::violation::{Violation, require};

/// The steps to look up a line's id and its payee, which cost no bytes if they are new. It affects which batches are
/// rejected.
const LINE_STEPS: usize = 20_000;
/// The steps to look up what a pending order is. An account can have 1,600, and those must fit into a batch.
const ORDER_STEPS: usize = 5_000;

impl Act<'_> {
    pub(super) fn pay_run(&self, book: &mut Book<'_>, run: &Run) -> Applied {
        let (summary, lines) = (run.summary(), run.lines().ok_or(Violation::RunLength)?);
        book.count_steps(LINE_STEPS * lines.len())?;
        let id = summary.run_id(self.tid()?).ok_or(Violation::PartId { part: summary.part })?;
        let part_ids = PartIds::new(&id, summary.parts)?;
        let payer = book.account(self.account)?;
        if summary.part > 1 {
            self.check_run_is_open(book, &payer.approvals, id, summary.parts)?;
        }
        let mut checks = LineChecks::new(&payer, &self.by);
        let mut payments = Vec::with_capacity(lines.len());
        let mut records = Vec::with_capacity(lines.len());
        for (index, line) in lines.iter().enumerate() {
            let record = book.transfer(self.account, &line.tid)?;
            let checked = part_ids.check(line).and_then(|()| checks.check_payment(line));
            let checked = checked.and_then(|units| checks.check_unused(&record).map(|()| units));
            payments.push((line, checked.map_err(|cause| cause.in_line(index))?));
            records.push(record);
        }
        check_payment(&payer, summary.total.units(payer.decimals)?, self.by.now_ms)?;
        // The run's own record has an execution only if this approval was the last.
        let Some(execution) = book.transfer(self.account, self.tid()?)?.execution else { return Ok(()) };
        let terms = IdTerms { reuse: Reuse::Never, is_record_only: true };
        for (line, mut record) in lines.iter().zip(records) {
            let instruction = Order::Pay { to: line.to, amount: line.amount, purchase: None }.into();
            record.execute(Proposal { terms, instruction }, &self.by, execution.approved_by.clone());
            book.put_transfer(&record);
        }
        self.pay_lines(book, payer, &payments)
    }

    /// Whoever closes a list's id may not know its parts, which can still be on their way. So that id stops them all (D6).
    fn check_run_is_open(&self, book: &mut Book<'_>, list: &Approvals, id: Label, parts: u8) -> Applied {
        let first = book.transfer(self.account, &id)?;
        let paid = first.execution.as_ref().and_then(|execution| execution.instruction.run());
        let has_paid = paid.map(Run::summary).is_some_and(|paid| (paid.part, paid.parts) == (1, parts));
        let is_free = first.is_free(&self.by, Reuse::Never) && list.check_unused(&id, &self.by).is_ok();
        require!(has_paid || is_free, RunClosed { id });
        Ok(())
    }

    /// Clients report a committed `cancel` as proof that no earlier approval of its signer will pay the id. If several
    /// approvals are needed, the id stays free, so a pending run could still pay it. The state does not have a pending
    /// run's lines, so any run that the signer has approved counts. A `cancel` that withdraws an approval is never refused.
    pub(super) fn check_cancel_beside_runs(
        &self,
        book: &mut Book<'_>,
        approvals: &Approvals,
        owners: &Board,
    ) -> Applied {
        if !book.protocol().has(Rule::PaymentRuns) || owners.needed == 1 {
            return Ok(());
        }
        let is_approved = |tid: &&Label| {
            let order = approvals.pending_at(tid, owners, self.by.now_ms);
            order.is_some_and(|order| order.approved_by.contains_key(&self.by.signer))
        };
        let approved = Vec::from_iter(approvals.pending.keys().filter(is_approved));
        // A contract cannot approve a run, so it is spared the fuel for reading each record.
        if approved.is_empty() || approved.contains(&self.tid()?) || book.call_hash()?.is_some() {
            return Ok(());
        }
        book.count_steps(ORDER_STEPS * approved.len())?;
        for tid in approved {
            let proposal = book.transfer(self.account, tid)?.proposal;
            require!(proposal.is_none_or(|proposal| proposal.instruction.run().is_none()), CancelBesideRun);
        }
        Ok(())
    }
}
