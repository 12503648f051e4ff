//! Lets a checker refuse an order, a maker recall one, and anybody who owns a transfer id close that id for ever. From
//! protocol 7 on, a `cancel` with the family's version 1.1 is such a *rejection*. Contracts cannot send that version.
//! For a payout, the issuers are the owners.
//!
//! 1. A rejection withdraws its owner's approval of the id. The id is then *closed* if no other owner's approval counts,
//!    or if so many have rejected the order that the rest cannot approve it.
//! 2. Otherwise the order stays pending, and that owner cannot approve it again. A rejection counts only for that order,
//!    and during the owner's term. Afterwards it only stops the replay of approvals that the owner signed before it.
//! 3. A closed id is used for ever. The id is *void*, with a cancellation in its record, unless that would make clients
//!    report a payment as unpaid. Such an id is *sealed* instead: one that has been used and has no pending order, or
//!    that an owner has rejected with `used`.
//! 4. Any one owner closes an open offer, as with `cancel`.
//! 5. A repeat, or the rejection of an id that is used for ever, commits and changes nothing. So a batch of many
//!    rejections can be retried.
//!
//! A rejection writes the id's record and one side record with at most 16 entries. It rewrites the payer's approvals
//! only if they change, and never takes a place in an account's list of ids.
//!
//! # Invariants
//!
//! - **D6** An id that is closed never executes afterwards, whichever client sends it. Every order and payout with an id
//!   first passes [`Act::free_record`], and nothing lowers a record's `free_ms` from "never".
//! - **D7** No rejection closes an id that another owner has approved, while the owners who have not rejected it are
//!   enough. This does not protect the lines of a pending run, whose ids have no approvals of their own, nor
//!   its later parts, which end with the id of the first.

use ledger_types::Rule;

use super::Act;
use super::authority::payout_approvals;
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approvals, Board, PendingCommand};
use crate::dec::book::{Applied, Book};
use crate::dec::names::{AccountId, Label};
use crate::dec::records::{Account, PayoutApprovals};
use crate::dec::rejection::{Reject, RejectionEntry, Rejections};
use crate::dec::side_records::SideRecord;
use crate::dec::transfer_record::TransferRecord;
use crate::dec::violation::{Violation, require};

/// What a rejection has made of its transfer id.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IdState {
    Pending,
    Void,
    Sealed,
}

impl IdState {
    fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Void => "void",
            Self::Sealed => "sealed",
        }
    }
}

impl Act<'_> {
    pub(super) fn reject(&self, book: &mut Book<'_>, reject: &Reject) -> Applied {
        if reject.of_payout {
            self.reject_as_issuer(book, reject)
        } else {
            self.reject_as_owner(book, reject)
        }
    }

    fn reject_as_owner(&self, book: &mut Book<'_>, reject: &Reject) -> Applied {
        let (mut account, owners) = self.acting_account(book)?;
        if self.record_rejection(book, reject, &mut account.approvals, &owners)?.is_none() {
            return Ok(());
        }
        // A batch that seals thousands of ids would exceed its limits if each rewrote the account.
        if book.get::<Account>(&RecordName::Account(account.id))?.as_ref() == Some(&account) {
            return Ok(());
        }
        book.put(account)
    }

    fn reject_as_issuer(&self, book: &mut Book<'_>, reject: &Reject) -> Applied {
        let (tid, issuers) = (self.tid()?, book.coin()?.issuers);
        let before = payout_approvals(book, tid)?;
        let mut approvals = before.clone();
        if self.record_rejection(book, reject, &mut approvals, &issuers)? == Some(IdState::Void) {
            // Released clients look for a payout's status only here.
            approvals.list_as_used(tid, self.by.now_ms)?;
        }
        if approvals == before { Ok(()) } else { book.put(PayoutApprovals { tid: tid.clone(), approvals }) }
    }

    /// Writes the id's records and the event. Returns `None` if the rejection changes nothing.
    fn record_rejection(
        &self,
        book: &mut Book<'_>,
        reject: &Reject,
        approvals: &mut Approvals,
        owners: &Board,
    ) -> Applied<Option<IdState>> {
        let (payer, tid, signer) = (reject.payer(self.account), self.tid()?, self.by.signer);
        let term = *owners.terms.get(&signer).ok_or(Violation::NotASigner)?;
        let mut record = book.transfer(payer.account(), tid)?;
        if record.is_used_for_ever() && record.unanswered_offer().is_none() {
            return Ok(None);
        }
        let order = approvals.pending_at(tid, owners, self.by.now_ms);
        let mut rejections = stored_rejections(book, payer.account(), tid)?;
        let counts = |entry: &RejectionEntry| entry.counts(order.as_ref(), owners);
        let earlier = rejections.of_owner(signer).filter(|entry| counts(entry)).cloned();
        let is_repeat = earlier.is_some();
        let own = earlier.unwrap_or_else(|| self.entry(reject, term, order.as_ref()));
        let others = Vec::from_iter(
            rejections.entries.iter().filter(|entry| entry.owner != signer && counts(entry)).cloned(),
        );

        let state = if order.as_ref().is_some_and(|order| self.can_proceed(order, owners, others.len())) {
            if is_repeat {
                return Ok(None);
            }
            approvals.withdraw(tid, signer);
            rejections.entries.retain(|entry| {
                entry.owner != signer
                    && (counts(entry) || entry.guards_against_replay(owners, self.by.now_ms))
            });
            IdState::Pending
        } else {
            let is_declared_used = reject.is_used || own.is_used || others.iter().any(|entry| entry.is_used);
            // A pending order shows that the owners mean that order, whatever the id did before.
            let was_used = order.is_none() && record.may_have_paid(approvals);
            // The record keeps the rejected order, but not one that had lapsed.
            record.proposal = record.proposal.take().filter(|_| order.is_some());
            let state = self.close(book, &mut record, is_declared_used || was_used);
            approvals.pending.remove(tid);
            (rejections.has_closed, rejections.entries) = (true, others);
            state
        };
        book.emit(own.event(payer, tid, state.as_str()));
        rejections.entries.push(own);
        rejections.entries.sort_by_key(|entry| entry.time_ms);
        book.put_side_record(&SideRecord::Rejections(rejections));
        Ok(Some(state))
    }

    /// Whether the order can still be executed without the signer, and without the others who have rejected it (D7).
    fn can_proceed(&self, order: &PendingCommand, owners: &Board, other_rejections: usize) -> bool {
        let has_other_approval = order.approved_by.keys().any(|owner| *owner != self.by.signer);
        has_other_approval && owners.terms.len() > owners.needed + other_rejections
    }

    fn close(&self, book: &mut Book<'_>, record: &mut TransferRecord, may_have_paid: bool) -> IdState {
        let offer = record.unanswered_offer();
        // Only a cancellation ends an offer, and the record shows that nobody has accepted this one.
        let is_void = offer.is_some() || !may_have_paid;
        record.close(is_void.then_some(&self.by));
        book.put_transfer(record);
        if let Some(offer) = offer {
            super::trades::close(book, offer, "cancelled");
        }
        if is_void { IdState::Void } else { IdState::Sealed }
    }

    fn entry(&self, reject: &Reject, term: u64, order: Option<&PendingCommand>) -> RejectionEntry {
        RejectionEntry {
            owner: self.by.signer,
            term,
            order: order.map_or([0; 64], |order| order.transaction),
            signed_ms: self.by.signed_ms,
            is_used: reject.is_used,
            transaction: self.by.transaction,
            time_ms: self.by.now_ms,
            reason: reject.reason.clone(),
        }
    }

    /// Refuses the approval of an owner that has rejected the id. `order` is what is pending under the id.
    pub(super) fn check_not_rejected(
        &self,
        book: &mut Book<'_>,
        record: &TransferRecord,
        order: Option<&PendingCommand>,
        owners: &Board,
    ) -> Applied {
        // The rejection of a sole owner always closes the id, so its payments need not read another record.
        if !book.protocol().has(Rule::RejectedTransferIds) || owners.terms.len() == 1 {
            return Ok(());
        }
        if let Some(entry) = stored_rejections(book, record.account, &record.tid)?.of_owner(self.by.signer) {
            require!(!entry.counts(order, owners), RejectedBySigner { tid: record.tid.clone() });
            require!(entry.signed_ms < self.by.signed_ms, Cancelled);
        }
        Ok(())
    }
}

fn stored_rejections(book: &mut Book<'_>, account: AccountId, tid: &Label) -> Applied<Rejections> {
    match book.side_record(&Rejections::address(account, tid))? {
        None => Ok(Rejections::none(account, tid.clone())),
        Some(SideRecord::Rejections(stored)) if stored.account == account && stored.tid == *tid => Ok(stored),
        Some(_) => Err(Violation::Unreadable.into()),
    }
}
