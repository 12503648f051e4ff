//! Holds: coins in escrow for goods that are delivered outside the ledger. The payer can release the coins to the
//! payee, the payee can refund them to the payer, and the arbiter can do either. Once the hold expires, the payer can
//! also take them back. From protocol 5 on, the payee may be the arbiter, so that a contract can take a hold.
//! From protocol 6 on, a hold can be [for one call](crate::dec::ContractCall) of that contract.

use ledger_types::Rule;

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::approvals::DAY_MS;
use crate::dec::book::{Applied, Book};
use crate::dec::command::Settlement;
use crate::dec::contract_call::{hold_name, is_hold_name};
use crate::dec::decimal::Decimal;
use crate::dec::names::{AccountId, Label};
use crate::dec::records::Hold;
use crate::dec::violation::{Violation, require};

/// The longest time for a hold or an offer.
pub(super) const LONGEST_MS: u64 = 366 * DAY_MS;

impl Act<'_> {
    pub(super) fn hold(
        &self,
        book: &mut Book<'_>,
        name: &Label,
        payee: AccountId,
        amount: Decimal,
        until_ms: u64,
        arbiter: Option<AccountId>,
    ) -> Applied {
        let payer = self.account;
        require!(payer != payee && arbiter != Some(payer), HoldParties);
        require!(arbiter != Some(payee) || book.protocol().has(Rule::PayeeAsArbiter), HoldParties);
        require!((1..=LONGEST_MS).contains(&until_ms.saturating_sub(self.by.now_ms)), HoldTime);
        require!(!book.has(&RecordName::Hold(payer, name.clone()))?, HoldExists { name: name.clone() });
        let units = self.debit(book, amount, payee)?;
        book.put(Hold {
            name: name.clone(),
            payer,
            payee,
            arbiter,
            units,
            until_ms,
            made_by: self.by.transaction,
        })
    }

    pub(super) fn settle(&self, book: &mut Book<'_>, how: Settlement, hold: &Hold) -> Applied {
        let is_arbiter = hold.arbiter == Some(self.account);
        let is_payer = hold.payer == self.account;
        book.delete(&RecordName::Hold(hold.payer, hold.name.clone()))?;
        match how {
            Settlement::Release => {
                require!(is_arbiter || is_payer, MayNotRelease);
                // The payer chooses the name, so it must not bind an arbiter who releases to somebody else.
                let is_taken = is_arbiter && hold.payee == self.by.signer;
                if is_taken
                    && book.protocol().has(Rule::HoldsForOneCall)
                    && is_hold_name(&hold.name)
                    && let Some(running) = book.call_hash()?
                {
                    require!(hold_name(&running) == hold.name, HoldForCall);
                }
                self.credit(book, hold.payee, hold.units, &hold.payer)
            }
            Settlement::Refund => {
                let is_over = self.by.now_ms >= hold.until_ms;
                require!(is_arbiter || hold.payee == self.account || (is_payer && is_over), MayNotRefund);
                self.credit(book, hold.payer, hold.units, &hold.payee)
            }
        }
    }
}

pub(super) fn find(book: &mut Book<'_>, payer: AccountId, name: &Label) -> Applied<Hold> {
    let hold = book.get(&RecordName::Hold(payer, name.clone()))?;
    Ok(hold.ok_or_else(|| Violation::NoHold { name: name.clone() })?)
}
