//! Decides who may authorize a command: the owners of an account, the issuers (for payouts from the pools), or the
//! network's voters. Counts their approvals, and executes the command as soon as there are enough.

use ledger_types::Rule;

use super::{Act, holds};
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approvals, Board, PendingCommand, Tally};
use crate::dec::book::{Applied, Book};
use crate::dec::command::{Command, Order};
use crate::dec::instruction::Instruction;
use crate::dec::names::Label;
use crate::dec::records::{Account, CoinVotes, Owners, PayoutApprovals};
use crate::dec::transfer::Payer;
use crate::dec::transfer_record::TransferRecord;
use crate::dec::violation::{Violation, require};
use crate::dec::voters::Voters;

impl Act<'_> {
    pub(super) fn as_owner(
        &self,
        book: &mut Book<'_>,
        record: Option<TransferRecord>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        if let Some(Order::Options(_)) = self.ticket.instruction.order() {
            // The account must already exist. Creating it would read the coin's record, but the legacy client's `opts`
            // transaction does not declare that record as an input.
            require!(book.has(&RecordName::Account(self.account))?, NoAccount { account: self.account });
        }
        let (mut account, owners) = self.acting_account(book)?;
        let instruction = as_approved(book, &self.ticket.instruction)?;
        let tally = match record {
            Some(record) => {
                self.approve_recorded(book, &mut account.approvals, &owners, instruction, record)?
            }
            None => self.approve_listed(&mut account.approvals, &owners, instruction.digest())?,
        };
        book.put(account)?;
        self.conclude(book, tally, action)
    }

    pub(super) fn cancel_as_owner(&self, book: &mut Book<'_>, record: Option<TransferRecord>) -> Applied {
        let (mut account, owners) = self.acting_account(book)?;
        let Some(mut record) = record else {
            self.cancel_listed(&mut account.approvals, &owners)?;
            return book.put(account);
        };
        match record.unanswered_offer() {
            Some(offer) => self.cancel_offer(book, &owners, offer, &mut record)?,
            None => {
                self.check_cancel_beside_runs(book, &account.approvals, &owners)?;
                self.cancel_recorded(&mut account.approvals, &owners, &mut record)?;
            }
        }
        book.put_transfer(&record);
        book.put(account)
    }

    pub(super) fn as_issuer(
        &self,
        book: &mut Book<'_>,
        record: Option<TransferRecord>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        let issuers = book.coin()?.issuers;
        let tid = self.ticket.tid.as_ref();
        let mut approvals = tid.map(|tid| payout_approvals(book, tid)).transpose()?.unwrap_or_default();
        let payout = &self.ticket.instruction;
        let tally = match record {
            Some(record) => self.approve_recorded(book, &mut approvals, &issuers, payout.clone(), record)?,
            None => self.approve_listed(&mut approvals, &issuers, payout.digest())?,
        };
        if let Some(tid) = tid {
            book.put(PayoutApprovals { tid: tid.clone(), approvals })?;
        }
        self.conclude(book, tally, action)
    }

    pub(super) fn cancel_as_issuer(&self, book: &mut Book<'_>, record: Option<TransferRecord>) -> Applied {
        let tid = self.tid()?;
        let mut approvals = payout_approvals(book, tid)?;
        let issuers = book.coin()?.issuers;
        match record {
            Some(mut record) => {
                self.cancel_recorded(&mut approvals, &issuers, &mut record)?;
                book.put_transfer(&record);
            }
            None => self.cancel_listed(&mut approvals, &issuers)?,
        }
        book.put(PayoutApprovals { tid: tid.clone(), approvals })
    }

    /// Records the signer's vote, and executes `action` once enough voters agree. Only each voter's latest vote counts.
    /// Executing the action clears all votes, because they were based on the previous state.
    pub(super) fn as_voter(
        &self,
        book: &mut Book<'_>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        let voters = Voters::read(|key| book.setting(key))?;
        require!(voters.members.contains(&self.by.signer), NotAVoter);
        let CoinVotes(mut votes) = book.get(&RecordName::CoinVotes)?.unwrap_or_default();
        votes.retain(|voter, vote| voters.members.contains(voter) && self.by.now_ms < vote.lapses_ms);
        let digest = self.ticket.instruction.digest();
        votes.insert(self.by.signer, PendingCommand::new(digest, &self.by));
        let approvals = votes.values().filter(|vote| vote.digest == digest).count();
        let tally = Tally { approvals, needed: voters.needed };
        if tally.is_complete() {
            votes.clear();
        }
        book.put(CoinVotes(votes))?;
        self.conclude(book, tally, action)
    }

    /// Executes the action if it has enough approvals. Otherwise does a dry run, so that nobody collects approvals for
    /// a command that cannot succeed.
    fn conclude(
        &self,
        book: &mut Book<'_>,
        tally: Tally,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        if tally.is_complete() {
            return action(book);
        }
        require!(!self.ticket.now, NotNow { approvals: tally.approvals, needed: tally.needed });
        book.emit(tally.event());
        if book.protocol().has(Rule::SubjectInApprovalEvents)
            && let Some((payer, tid)) =
                Payer::of(&self.ticket.instruction, self.account).zip(self.ticket.tid.as_ref())
        {
            book.emit_exempt_attributes(Tally::subject(payer, tid, self.ticket.instruction.verb()));
        }
        book.dry_run(action)
    }

    pub(super) fn acting_account(&self, book: &mut Book<'_>) -> Applied<(Account, Board)> {
        let account = book.account(self.account)?;
        require!(
            account.owners != Owners::Key || account.id == self.by.signer,
            NotTheOwner { account: account.id }
        );
        // Its orders and offers would otherwise revive when it is unfrozen.
        let may_be_frozen =
            self.ticket.instruction.is_cancel() && book.protocol().has(Rule::CancelWhileFrozen);
        require!(!account.is_frozen || may_be_frozen, Frozen { account: account.id });
        let owners = account.signers(|| book.coin())?;
        Ok((Account { is_opened: true, ..account }, owners))
    }

    pub(super) fn tid(&self) -> Result<&Label, Violation> {
        self.ticket.tid.as_ref().ok_or(Violation::NoTid)
    }
}

/// The order that owners approve. When a hold is released or refunded, it includes the id of the transaction that
/// created the hold, so approvals do not carry over to a later hold with the same name.
fn as_approved(book: &mut Book<'_>, instruction: &Instruction) -> Applied<Instruction> {
    let mut instruction = instruction.clone();
    if let Instruction::Command(Command::Order(Order::Settle { name, payer, made_by, .. })) = &mut instruction
    {
        *made_by = Some(holds::find(book, *payer, name)?.made_by);
    }
    Ok(instruction)
}

pub(super) fn payout_approvals(book: &mut Book<'_>, tid: &Label) -> Applied<Approvals> {
    let record = book.get::<PayoutApprovals>(&RecordName::PayoutApprovals(tid.clone()))?;
    Ok(record.map(|record| record.approvals).unwrap_or_default())
}
