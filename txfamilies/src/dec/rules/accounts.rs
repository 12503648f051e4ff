//! Rules for opening an account, for setting its options, and for the operations that the coin's admin performs on
//! accounts.

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::approvals::Signers;
use crate::dec::book::{Applied, Book};
use crate::dec::command::AccountOptions;
use crate::dec::decimal::Decimal;
use crate::dec::names::AccountId;
use crate::dec::records::{Alias, Owners};
use crate::dec::violation::{Violation, require};

impl Act<'_> {
    /// Opens an account, even if an incoming payment has already created its record. Otherwise anyone could block the
    /// creation of a multi-owner account by sending it a tiny payment first.
    pub(super) fn open(
        &self,
        book: &mut Book<'_>,
        options: &AccountOptions,
        owners: Option<&Signers>,
    ) -> Applied {
        require!(self.account == self.by.signer, NotTheOwner { account: self.account });
        let mut account = book.account(self.account)?;
        require!(account.owners != Owners::Consortium, OpensConsortium);
        require!(!account.is_opened, AlreadyOpen);
        require!(!account.is_frozen, Frozen { account: account.id });
        if let Some(owners) = owners.filter(|owners| **owners != Signers::only(account.id)) {
            owners.check()?;
            account.owners = Owners::Several(owners.clone());
        }
        account.is_opened = true;
        book.put(account)?;
        self.set_options(book, options)
    }

    pub(super) fn set_options(&self, book: &mut Book<'_>, options: &AccountOptions) -> Applied {
        let mut account = book.account(self.account)?;
        let bounds = account.bounds;
        if let Some(limit) = options.limit {
            account.limits.limit = limit.units(account.decimals)?;
            require!(bounds.allow(account.limits.limit), LimitBound { bound: account.amount(bounds.limit) });
        }
        if let Some(period) = options.spend_period {
            require!(period >= bounds.spend_period, PeriodBound { bound: bounds.spend_period });
            account.limits.spend_period = period;
        }
        account.is_on = options.is_on.unwrap_or(account.is_on);
        book.put(account)
    }

    pub(super) fn govern(
        &self,
        book: &mut Book<'_>,
        id: AccountId,
        limit: Option<Decimal>,
        frozen: Option<bool>,
    ) -> Applied {
        let charter = book.coin()?.charter;
        require!(self.account == charter.admin, NotTheAdmin);
        require!(id != charter.admin && id != charter.consortium, Ungovernable);
        let mut account = book.account(id)?;
        if let Some(limit) = limit {
            account.bounds.limit = limit.units(account.decimals)?;
            account.limits.limit = account.bounds.limit;
        }
        account.is_frozen = frozen.unwrap_or(account.is_frozen);
        book.put(account)
    }

    /// Creates or disables an alias. The transaction must be signed with the key from which the admin's account id is
    /// derived. The owners of the admin's account are ignored: the legacy client does not declare that account as an
    /// input, so the transaction cannot read it.
    pub(super) fn alias(&self, book: &mut Book<'_>, id: AccountId, account: Option<AccountId>) -> Applied {
        require!(self.by.signer == book.coin()?.charter.admin, NotTheAdmin);
        match (book.get::<Alias>(&RecordName::Alias(id))?, account) {
            (None, Some(_)) => book.put(Alias { id, account, created_ms: self.by.now_ms }),
            (Some(_), Some(_)) => Err(Violation::AliasTaken.into()),
            (Some(alias), None) if alias.account.is_some() => book.put(Alias { account: None, ..alias }),
            (_, None) => Err(Violation::NoAlias.into()),
        }
    }
}
