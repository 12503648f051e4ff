//! Checks that an account's transfer id is free, and records what a command does with it.

use ledger_types::Protocol;

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approvals, Board, Tally};
use crate::dec::book::{Applied, Book};
use crate::dec::command::Command;
use crate::dec::instruction::Instruction;
use crate::dec::records::Account;
use crate::dec::transfer_record::{IdTerms, Proposal, Reuse, TransferRecord};
use crate::dec::violation::require;

impl Act<'_> {
    /// The record of the command's transfer id, if it gets one. This check comes before all others, so that the repeat
    /// of a payment is never taken for one that failed.
    pub(super) fn free_record(&self, book: &mut Book<'_>) -> Applied<Option<TransferRecord>> {
        if book.protocol() < Protocol::V6 {
            return Ok(None);
        }
        let is_cancel = self.ticket.instruction.command() == Some(&Command::Cancel);
        let has_record =
            self.ticket.instruction.is_order() || (is_cancel && self.terms.reuse == Reuse::AfterAWeek);
        let Some(tid) = self.ticket.tid.as_ref().filter(|_| has_record) else {
            require!(self.terms.reuse == Reuse::AfterAWeek, OnceWithoutOrder);
            return Ok(None);
        };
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
        approvals: &mut Approvals,
        owners: &Board,
        instruction: Instruction,
        record: &mut TransferRecord,
    ) -> Applied<Tally> {
        approvals.prune(owners, self.by.now_ms);
        let terms = match (approvals.pending.contains_key(&record.tid), &record.proposal) {
            (false, _) => self.terms,
            (true, Some(proposal)) => self.terms.and(proposal.terms),
            // It was begun before protocol 6, perhaps by a released client.
            (true, None) => self.terms.and(IdTerms::default()),
        };
        let approved_by = approvals.approve(owners, &self.by, Some(&record.tid), instruction.digest())?;
        let tally = owners.tally(&approved_by);
        let proposal = Proposal { terms, instruction: instruction.abridged() };
        if !tally.is_complete() {
            record.proposal = Some(proposal);
            return Ok(tally);
        }
        // An earlier signer may look for the id in the list. But a full list stops only a signer who needs it.
        let is_wanted = !terms.is_record_only && approvals.tids_left(self.by.now_ms) > 0;
        if is_wanted || !self.terms.is_record_only {
            approvals.list_as_used(&record.tid, self.by.now_ms)?;
        }
        record.execute(proposal, &self.by, approved_by);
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
