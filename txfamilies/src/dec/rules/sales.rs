//! The rules for selling and buying targets (things for sale).
//!
//! The legacy client's `invoice` transaction does not declare the address of the seller's account, so the rules cannot
//! check that account's owners or whether it is frozen. Therefore only single-key accounts can own targets, and a
//! frozen seller is detected only at the time of purchase.

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::book::{Applied, Book};
use crate::dec::command::{Invoice, Listing, Purchase};
use crate::dec::decimal::Decimal;
use crate::dec::names::AccountId;
use crate::dec::records::{Owners, Target};
use crate::dec::violation::{Violation, require};

impl Act<'_> {
    pub(super) fn create_target(
        &self,
        book: &mut Book<'_>,
        id: AccountId,
        listing: &Listing,
        invoice: Option<&Invoice>,
    ) -> Applied {
        let owner = book.account(self.account)?;
        require!(owner.owners == Owners::Key, SharedTarget);
        require!(id == AccountId::of_target(self.key, &listing.name), ForeignTargetId);
        require!(!book.has(&RecordName::Target(id))?, TargetExists);
        listing.price.units(owner.decimals)?;
        book.put(Target {
            id,
            creator: owner.id,
            owner: owner.id,
            listing: listing.clone(),
            invoice: None,
            created_ms: self.by.now_ms,
        })?;
        invoice.map_or(Ok(()), |invoice| self.invoice(book, id, invoice))
    }

    /// Replaces the target's invoice. If the new invoice has already expired, the target is no longer for sale.
    pub(super) fn invoice(&self, book: &mut Book<'_>, id: AccountId, invoice: &Invoice) -> Applied {
        invoice.price.positive_units(book.coin()?.charter.decimals)?;
        let target = find(book, id)?;
        require!(target.owner == self.by.signer, NotTheSeller);
        book.put(Target { invoice: Some(invoice.clone()).filter(|it| self.is_current(it)), ..target })
    }

    pub(super) fn buy(
        &self,
        book: &mut Book<'_>,
        seller: AccountId,
        amount: Decimal,
        purchase: &Purchase,
    ) -> Applied {
        require!(book.account(self.account)?.owners == Owners::Key, SharedTarget);
        let mut target = find(book, purchase.target)?;
        let invoice = target.invoice.take().filter(|it| self.is_current(it)).ok_or(Violation::NotForSale)?;
        require!(seller == target.owner, WrongPayee);
        require!(!book.account(seller)?.is_frozen, Frozen { account: seller });
        require!(amount == invoice.price, WrongPrice { price: invoice.price });
        require!(purchase.number == invoice.number, WrongInvoice);
        require!(invoice.customer.is_none_or(|customer| customer == self.account), WrongCustomer);
        book.put(Target { owner: self.account, ..target })?;
        self.pay(book, seller, amount)
    }

    fn is_current(&self, invoice: &Invoice) -> bool {
        invoice.until_ms.is_none_or(|until_ms| self.by.now_ms <= until_ms)
    }
}

fn find(book: &mut Book<'_>, id: AccountId) -> Applied<Target> {
    Ok(book.get(&RecordName::Target(id))?.ok_or(Violation::NoTarget)?)
}
