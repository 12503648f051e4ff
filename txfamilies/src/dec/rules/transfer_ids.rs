//! Checks that a payer's transfer id is free, and records what a command does with it.

use ledger_types::Rule;

use super::Act;
use super::authority::payout_approvals;
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approvals, Board, Tally};
use crate::dec::book::{Applied, Book};
use crate::dec::command::Command;
use crate::dec::instruction::Instruction;
use crate::dec::names::{AccountId, Label};
use crate::dec::records::Account;
use crate::dec::transfer_record::{IdTerms, Proposal, Reuse, TransferRecord};
use crate::dec::violation::require;

impl Act<'_> {
    /// The record of the command's transfer id, if it gets one. This check comes before all others, so that the repeat
    /// of a payment is never taken for one that failed. A rejection is valid whatever the id has done, and reads the
    /// record itself.
    pub(super) fn free_record(&self, book: &mut Book<'_>) -> Applied<Option<TransferRecord>> {
        let instruction = &self.ticket.instruction;
        if !book.protocol().has(Rule::TransferRecords) || matches!(instruction, Instruction::Reject(_)) {
            return Ok(None);
        }
        let is_cancel = instruction.command() == Some(&Command::Cancel);
        let is_of_pools = book.protocol().has(Rule::PayoutRecords)
            && matches!(instruction.command(), Some(Command::Payout { .. } | Command::CancelPayout));
        let has_record =
            instruction.is_order() || is_of_pools || (is_cancel && self.terms.reuse == Reuse::AfterAWeek);
        let Some(tid) = self.ticket.tid.as_ref().filter(|_| has_record) else {
            require!(self.terms.reuse == Reuse::AfterAWeek, OnceWithoutOrder);
            return Ok(None);
        };
        if is_of_pools {
            return self.free_payout_record(book, tid).map(Some);
        }
        let record = book.transfer(self.account, tid)?;
        if is_cancel && record.unanswered_offer().is_some() {
            return Ok(Some(record));
        }
        require!(record.is_free(&self.by, self.terms.reuse), TidUsed { tid: tid.clone() });
        if let Some(account) = book.get::<Account>(&RecordName::Account(self.account))? {
            account.approvals.check_unused(tid, &self.by)?;
        }
        Ok(Some(record))
    }

    /// Each id of the pools has a list of its own, which is pruned only when the id is used again. So the record can take
    /// over a use from before protocol 7, however old, and `once` does not repeat that payout.
    fn free_payout_record(&self, book: &mut Book<'_>, tid: &Label) -> Applied<TransferRecord> {
        let mut record = book.transfer(AccountId::POOLS, tid)?;
        record.free_ms = record.free_ms.max(payout_approvals(book, tid)?.free_ms(tid).unwrap_or(0));
        require!(record.is_free(&self.by, self.terms.reuse), TidUsed { tid: tid.clone() });
        Ok(record)
    }

    /// Counts an approval of a command that has no record.
    pub(super) fn approve_listed(
        &self,
        approvals: &mut Approvals,
        signers: &Board,
        digest: [u8; 32],
    ) -> Applied<Tally> {
        let tid = self.ticket.tid.as_ref();
        let tally = signers.tally(&approvals.approve(signers, &self.by, tid, digest)?);
        if let Some(tid) = tid.filter(|_| tally.is_complete()) {
            approvals.list_as_used(tid, self.by.now_ms)?;
        }
        Ok(tally)
    }

    pub(super) fn approve_recorded(
        &self,
        book: &mut Book<'_>,
        approvals: &mut Approvals,
        owners: &Board,
        instruction: Instruction,
        mut record: TransferRecord,
    ) -> Applied<Tally> {
        approvals.prune(owners, self.by.now_ms);
        let pending = approvals.pending.get(&record.tid);
        if let Some(first) = self.approves {
            require!(pending.is_some_and(|order| order.transaction == first.0), NotPending);
        }
        self.check_not_rejected(book, &record, pending, owners)?;
        let terms = match (approvals.pending.contains_key(&record.tid), &record.proposal) {
            (false, _) => self.terms,
            (true, Some(proposal)) => self.terms.and(proposal.terms),
            // It was begun before its id could have a record, perhaps by a released client.
            (true, None) => self.terms.and(IdTerms::default()),
        };
        let approved_by = approvals.approve(owners, &self.by, Some(&record.tid), instruction.digest())?;
        let tally = owners.tally(&approved_by);
        let proposal = Proposal { terms, instruction: instruction.abridged() };
        if !tally.is_complete() {
            record.proposal = Some(proposal);
            book.put_transfer(&record);
            return Ok(tally);
        }
        // An earlier signer may look for the id in the list. But a full list stops only a signer who needs it.
        let is_wanted = !terms.is_record_only && approvals.tids_left(self.by.now_ms) > 0;
        if is_wanted || !self.terms.is_record_only {
            approvals.list_as_used(&record.tid, self.by.now_ms)?;
        }
        record.execute(proposal, &self.by, approved_by);
        book.put_transfer(&record);
        Ok(tally)
    }

    /// Cancels a transfer id that has no record.
    pub(super) fn cancel_listed(&self, approvals: &mut Approvals, signers: &Board) -> Applied {
        let tid = self.tid()?;
        if approvals.cancel(signers, &self.by, tid)? {
            approvals.list_as_used(tid, self.by.now_ms)?;
        }
        Ok(())
    }

    pub(super) fn cancel_recorded(
        &self,
        approvals: &mut Approvals,
        owners: &Board,
        record: &mut TransferRecord,
    ) -> Applied {
        // Clients report a successful cancellation as an order that cannot pay, but know nothing of its other parts.
        let run = record.proposal.as_ref().and_then(|proposal| proposal.instruction.run());
        if run.is_some_and(|run| run.summary().parts > 1)
            && let Some(order) = approvals.pending_at(&record.tid, owners, self.by.now_ms)
        {
            require!(!order.approved_by.contains_key(&self.by.signer), CancelOfPart);
        }
        if approvals.cancel(owners, &self.by, &record.tid)? {
            record.void(&self.by);
            if !self.terms.is_record_only {
                approvals.list_as_used(&record.tid, self.by.now_ms)?;
            }
        }
        if !approvals.pending.contains_key(&record.tid) {
            record.proposal = None;
        }
        Ok(())
    }
}
