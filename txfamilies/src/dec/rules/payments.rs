//! The only code that changes the balance of an account.

use std::fmt::Display;

use ledger_types::TransactionId;

use super::Act;
use crate::dec::book::{Applied, Book};
use crate::dec::decimal::Decimal;
use crate::dec::events::BalanceChange;
use crate::dec::names::AccountId;
use crate::dec::records::Account;
use crate::dec::violation::{Violation, require};

impl Act<'_> {
    pub(super) fn pay(&self, book: &mut Book<'_>, to: AccountId, amount: Decimal) -> Applied {
        if to == self.account {
            // A payment from an account to itself is validated but moves no coins, so it adds no history entry.
            return book.dry_run(|book| self.debit(book, amount, to).map(drop));
        }
        let units = self.debit(book, amount, to)?;
        self.credit(book, to, units, &self.account)
    }

    /// Debits `amount` from the acting account. Returns that amount in the coin's smallest unit.
    pub(super) fn debit(&self, book: &mut Book<'_>, amount: Decimal, payee: AccountId) -> Applied<u64> {
        let mut account = book.account(self.account)?;
        let units = amount.positive_units(account.decimals)?;
        check_payment(&account, units, self.by.now_ms)?;
        account.balance -= units;
        account.last_payment_ms = Some(self.by.now_ms);
        self.record_change(book, account, format!("-{amount}"), &payee)?;
        Ok(units)
    }

    pub(super) fn credit(
        &self,
        book: &mut Book<'_>,
        to: AccountId,
        units: u64,
        from: &dyn Display,
    ) -> Applied {
        let mut account = book.account(to)?;
        // No balance exceeds the coin's total supply, so this cannot overflow.
        account.balance += units;
        account.last_income = Some((self.by.now_ms, units));
        let change = account.amount(units).to_string();
        self.record_change(book, account, change, from)
    }

    fn record_change(
        &self,
        book: &mut Book<'_>,
        mut account: Account,
        change: String,
        with: &dyn Display,
    ) -> Applied {
        let change = BalanceChange {
            account: account.id,
            change,
            balance: account.amount(account.balance).to_string(),
            with: with.to_string(),
            verb: self.ticket.instruction.verb().to_owned(),
            tid: self.ticket.tid.as_ref().map(|tid| tid.as_str().to_owned()),
            previous: account.last_transaction.replace(self.by.transaction).map(TransactionId),
        };
        book.emit(change.event());
        book.put(account)
    }
}

fn check_payment(account: &Account, units: u64, now_ms: u64) -> Result<(), Violation> {
    let Account { balance, limits, .. } = *account;
    require!(account.is_on, SwitchedOff);
    require!(units <= balance, BalanceTooLow { has: account.amount(balance), needs: account.amount(units) });
    require!(limits.allow(units), AboveLimit { limit: account.amount(limits.limit) });
    let period = limits.spend_period;
    let has_waited = |last_ms| now_ms.saturating_sub(last_ms) / 1_000 >= period;
    require!(account.last_payment_ms.is_none_or(has_waited), TooSoon { period });
    Ok(())
}
