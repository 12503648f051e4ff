//! Decides who may authorize a command: the owners of an account, the issuers (for payouts from the pools), or the
//! network's voters. Counts their approvals, and executes the command as soon as there are enough.

use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS};

use super::{Act, holds};
use crate::dec::address::RecordName;
use crate::dec::approvals::{Approvals, Board, PendingCommand, Signers, Tally, digest};
use crate::dec::book::{Applied, Book};
use crate::dec::command::Order;
use crate::dec::names::{AccountId, Label};
use crate::dec::records::{Account, CoinVotes, Owners, PayoutApprovals};
use crate::dec::transfer_record::TransferRecord;
use crate::dec::violation::{Violation, require};
use crate::settings::authorized_keys;

impl Act<'_> {
    pub(super) fn as_owner(
        &self,
        book: &mut Book<'_>,
        order: &Order,
        record: Option<TransferRecord>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        if let Order::Options(_) = order {
            // The account must already exist. Creating it would read the coin's record, but the legacy client's `opts`
            // transaction does not declare that record as an input.
            require!(book.has(&RecordName::Account(self.account))?, NoAccount { account: self.account });
        }
        let (mut account, owners) = self.acting_account(book)?;
        let order = as_approved(book, order)?;
        let tally = match record {
            Some(mut record) => {
                let tally = self.approve_recorded(&mut account.approvals, &owners, order, &mut record)?;
                book.put_transfer(record);
                tally
            }
            None => self.approve_listed(&mut account.approvals, &owners, digest(&order))?,
        };
        book.put(account)?;
        self.conclude(book, tally, action)
    }

    pub(super) fn cancel_as_owner(&self, book: &mut Book<'_>, record: Option<TransferRecord>) -> Applied {
        let (mut account, owners) = self.acting_account(book)?;
        match record {
            Some(mut record) => {
                self.cancel_recorded(&mut account.approvals, &owners, &mut record)?;
                book.put_transfer(record);
            }
            None => self.cancel_listed(&mut account.approvals, &owners)?,
        }
        book.put(account)
    }

    pub(super) fn as_issuer(
        &self,
        book: &mut Book<'_>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        let issuers = book.coin()?.issuers;
        let tid = self.payload.tid.as_ref();
        let mut approvals = tid.map(|tid| payout_approvals(book, tid)).transpose()?.unwrap_or_default();
        let tally = self.approve_listed(&mut approvals, &issuers, digest(&self.payload.command))?;
        if let Some(tid) = tid {
            book.put(PayoutApprovals { tid: tid.clone(), approvals })?;
        }
        self.conclude(book, tally, action)
    }

    pub(super) fn cancel_as_issuer(&self, book: &mut Book<'_>) -> Applied {
        let tid = self.tid()?;
        let mut approvals = payout_approvals(book, tid)?;
        self.cancel_listed(&mut approvals, &book.coin()?.issuers)?;
        book.put(PayoutApprovals { tid: tid.clone(), approvals })
    }

    /// Records the signer's vote, and executes `action` once enough voters agree. Only each voter's latest vote counts.
    /// Executing the action clears all votes, because they were based on the previous state.
    pub(super) fn as_voter(
        &self,
        book: &mut Book<'_>,
        action: impl FnOnce(&mut Book<'_>) -> Applied,
    ) -> Applied {
        let voters = voters(book)?;
        require!(voters.members.contains(&self.by.signer), NotAVoter);
        let CoinVotes(mut votes) = book.get(&RecordName::CoinVotes)?.unwrap_or_default();
        votes.retain(|voter, vote| voters.members.contains(voter) && self.by.now_ms < vote.lapses_ms);
        let digest = digest(&self.payload.command);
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
        require!(!self.payload.now, NotNow { approvals: tally.approvals, needed: tally.needed });
        book.emit(tally.event());
        book.dry_run(action)
    }

    fn acting_account(&self, book: &mut Book<'_>) -> Applied<(Account, Board)> {
        let account = book.account(self.account)?;
        require!(
            account.owners != Owners::Key || account.id == self.by.signer,
            NotTheOwner { account: account.id }
        );
        require!(!account.is_frozen, Frozen { account: account.id });
        let owners = account.signers(|| book.coin())?;
        Ok((Account { is_opened: true, ..account }, owners))
    }

    pub(super) fn tid(&self) -> Result<&Label, Violation> {
        self.payload.tid.as_ref().ok_or(Violation::NoTid)
    }
}

/// The order that owners approve. When a hold is released or refunded, it includes the id of the transaction that
/// created the hold, so approvals do not carry over to a later hold with the same name.
fn as_approved(book: &mut Book<'_>, order: &Order) -> Applied<Order> {
    let mut order = order.clone();
    if let Order::Settle { name, payer, made_by, .. } = &mut order {
        *made_by = Some(holds::find(book, *payer, name)?.made_by);
    }
    Ok(order)
}

fn payout_approvals(book: &mut Book<'_>, tid: &Label) -> Applied<Approvals> {
    let record = book.get::<PayoutApprovals>(&RecordName::PayoutApprovals(tid.clone()))?;
    Ok(record.map(|record| record.approvals).unwrap_or_default())
}

fn voters(book: &mut Book<'_>) -> Applied<Signers> {
    let keys = book.setting(AUTHORIZED_KEYS)?.unwrap_or_default();
    let needed = book.setting(APPROVAL_THRESHOLD)?.map_or(1, |text| text.parse().unwrap_or(usize::MAX));
    Ok(Signers { needed, members: authorized_keys(&keys).map(AccountId::of_text).collect() })
}
