//! Counts the members' votes for a [claim](crate::dec::claim), and gives the account its new owners.

use ledger_types::Transaction;
use ledger_types::family::Context;

use crate::dec::address::RecordName;
use crate::dec::approvals::Signers;
use crate::dec::book::{Applied, Book};
use crate::dec::claim::{ClaimPayload, ClaimVerb, PendingClaim};
use crate::dec::names::AccountId;
use crate::dec::records::{Account, Owners};
use crate::dec::side_records::SideRecord;
use crate::dec::violation::{Violation, require};
use crate::dec::voters::Voters;

/// One member's transaction about one account.
struct Vote {
    account: AccountId,
    /// The own account of the member whose account is claimed.
    claimant: AccountId,
    voter: AccountId,
    voters: Voters,
    now_ms: u64,
}

pub(super) fn apply(payload: &ClaimPayload, transaction: &Transaction, context: &mut dyn Context) -> Applied {
    let now_ms = context.block_time_ms();
    let mut book = Book::new(context);
    let vote = Vote {
        account: payload.account(),
        claimant: AccountId::of_key(&payload.member),
        voter: AccountId::of_key(&transaction.signer),
        voters: Voters::read(|key| book.setting(key))?,
        now_ms,
    };
    require!(vote.voters.members.contains(&vote.voter), NotAVoter);
    match &payload.verb {
        ClaimVerb::Claim(owners) => vote.claim(&mut book, owners.as_ref()),
        ClaimVerb::Withdraw => vote.withdraw(&mut book),
    }?;
    book.commit()
}

impl Vote {
    fn claim(&self, book: &mut Book<'_>, owners: Option<&Signers>) -> Applied {
        let owners = owners.filter(|owners| **owners != Signers::only(self.account));
        owners.into_iter().try_for_each(Signers::check)?;
        let mut account =
            book.get::<Account>(&RecordName::Account(self.account))?.ok_or(Violation::NotClaimable)?;
        let new_owners = owners.cloned().map_or(Owners::Key, Owners::Several);
        require!(account.owners != new_owners, SameOwners);
        require!(account.owners != Owners::Consortium, NotClaimable);
        let mut claim = match self.pending(book)?.filter(|claim| claim.owners.as_ref() == owners) {
            Some(claim) => claim,
            None => {
                require!(self.voter == self.claimant, NoClaim);
                let Self { account, claimant, now_ms, .. } = *self;
                PendingClaim { account, claimant, owners: owners.cloned(), made_ms: now_ms, votes: [].into() }
            }
        };
        claim.votes.insert(self.voter);
        let has_waited = claim.alone_from_ms(&self.voters).is_some_and(|from_ms| from_ms <= self.now_ms);
        if claim.votes.len() < PendingClaim::votes_needed(&self.voters) && !has_waited {
            keep(book, claim);
            return Ok(());
        }
        (account.owners, account.is_opened) = (new_owners, true);
        // The old owners gave these approvals under another threshold.
        account.approvals.pending.clear();
        end(book, claim, "done");
        book.put(account)
    }

    fn withdraw(&self, book: &mut Book<'_>) -> Applied {
        let mut claim = self.pending(book)?.ok_or(Violation::NoClaim)?;
        claim.votes.remove(&self.voter);
        if self.voter == self.claimant {
            end(book, claim, "withdrawn");
        } else {
            keep(book, claim);
        }
        Ok(())
    }

    fn pending(&self, book: &mut Book<'_>) -> Applied<Option<PendingClaim>> {
        Ok(match book.side_record(&PendingClaim::address(self.account))? {
            Some(SideRecord::Claim(claim)) => claim.in_force(&self.voters, self.now_ms),
            _ => None,
        })
    }
}

fn keep(book: &mut Book<'_>, claim: PendingClaim) {
    book.emit_exempt(claim.event("pending"));
    book.put_side_record(&SideRecord::Claim(claim));
}

fn end(book: &mut Book<'_>, claim: PendingClaim, status: &str) {
    book.emit_exempt(claim.event(status));
    book.delete_side_record(&SideRecord::Claim(claim));
}
