//! Tokens, which any account may define. A token is either fungible or unique (non-fungible). Each item of a unique
//! token counts as one unit, so both kinds track their supply and holdings in the same way.

use ledger_types::{Rule, TransactionId};

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::book::{Applied, Book};
use crate::dec::command::{Quantity, TokenKind};
use crate::dec::decimal::{Decimal, MAX_UNITS};
use crate::dec::events::{BalanceChange, HoldingChange};
use crate::dec::names::{AccountId, Label, TokenId};
use crate::dec::records::{Holding, Token, TokenItem};
use crate::dec::side_records::{LastMove, SideRecord};
use crate::dec::violation::{Violation, require};

/// Tokens that change their holder.
pub(super) struct Move<'a> {
    pub(super) token: &'a Token,
    pub(super) quantity: &'a Quantity,
    /// `None` if they are minted.
    pub(super) from: Option<AccountId>,
    /// `None` if they are burnt.
    pub(super) to: Option<AccountId>,
    /// The transfer id of the order by which they leave.
    pub(super) tid: Option<&'a Label>,
}

impl Act<'_> {
    pub(super) fn define_token(
        &self,
        book: &mut Book<'_>,
        id: &TokenId,
        kind: TokenKind,
        cap: Option<Decimal>,
    ) -> Applied {
        let imitates_coin = book.coin()?.charter.name.as_str().eq_ignore_ascii_case(&id.to_string());
        require!(
            !imitates_coin && !book.has(&RecordName::Token(id.clone()))?,
            TokenExists { token: id.clone() }
        );
        let cap = cap.map_or(Ok(MAX_UNITS), |cap| cap.positive_units(kind.decimals()))?;
        book.put(Token { id: id.clone(), issuer: self.account, kind, cap, supply: 0 })
    }

    pub(super) fn mint_token(
        &self,
        book: &mut Book<'_>,
        id: &TokenId,
        to: AccountId,
        quantity: &Quantity,
    ) -> Applied {
        let mut token = find(book, id)?;
        require!(token.issuer == self.account, NotTheIssuer);
        token.supply += units(&token, quantity)?;
        require!(token.supply <= token.cap, AboveCap { cap: token.amount(token.cap) });
        if let Quantity::Item(item) = quantity {
            require!(
                !book.has(&RecordName::TokenItem(id.clone(), item.clone()))?,
                ItemExists { item: item.clone() }
            );
        }
        self.move_tokens(book, &Move { from: None, to: Some(to), ..self.own_move(&token, quantity) })?;
        book.put(token)
    }

    pub(super) fn transfer_token(
        &self,
        book: &mut Book<'_>,
        id: &TokenId,
        to: AccountId,
        quantity: &Quantity,
    ) -> Applied {
        let token = find(book, id)?;
        self.move_tokens(book, &Move { to: Some(to), ..self.own_move(&token, quantity) })
    }

    pub(super) fn burn_token(&self, book: &mut Book<'_>, id: &TokenId, quantity: &Quantity) -> Applied {
        let mut token = find(book, id)?;
        self.move_tokens(book, &self.own_move(&token, quantity))?;
        token.supply -= units(&token, quantity)?;
        book.put(token)
    }

    /// The only code that changes a holding.
    pub(super) fn move_tokens(&self, book: &mut Book<'_>, moved: &Move<'_>) -> Applied {
        let Move { token, quantity, from, to, .. } = *moved;
        from.into_iter().try_for_each(|from| take(book, token, from, quantity))?;
        to.into_iter().try_for_each(|to| give(book, token, to, quantity))?;
        if book.protocol().has(Rule::TokenHistory) && from != to {
            from.into_iter().chain(to).try_for_each(|holder| self.record_move(book, moved, holder))?;
        }
        Ok(())
    }

    fn own_move<'a>(&'a self, token: &'a Token, quantity: &'a Quantity) -> Move<'a> {
        Move { token, quantity, from: Some(self.account), to: None, tid: self.ticket.tid.as_ref() }
    }

    fn record_move(&self, book: &mut Book<'_>, moved: &Move<'_>, account: AccountId) -> Applied {
        let Move { token, quantity, from, to, tid } = *moved;
        let (sign, other) = if from == Some(account) { ("-", to) } else { ("", from) };
        let previous = match book.side_record(&LastMove::address(account, &token.id))? {
            Some(SideRecord::LastMove(last)) => Some(TransactionId(last.transaction)),
            _ => None,
        };
        let change = BalanceChange {
            account,
            change: format!("{sign}{}", token.amount(units(token, quantity)?)),
            balance: holding(book, token, account)?.amount().to_string(),
            with: other.map_or_else(|| HoldingChange::SUPPLY.to_owned(), |other| other.to_string()),
            verb: self.ticket.instruction.verb().to_owned(),
            tid: tid.map(|tid| tid.as_str().to_owned()),
            previous,
        };
        let item = quantity.item().map(|item| item.as_str().to_owned());
        book.emit_exempt(HoldingChange { token: token.id.clone(), item, change }.event());
        let last = LastMove { account, token: token.id.clone(), transaction: self.by.transaction };
        book.put_side_record(&SideRecord::LastMove(last));
        Ok(())
    }
}

/// Whether the account could give these tokens.
pub(super) fn has(
    book: &mut Book<'_>,
    token: &Token,
    account: AccountId,
    quantity: &Quantity,
) -> Applied<bool> {
    let Quantity::Item(name) = quantity else {
        return Ok(units(token, quantity)? <= holding(book, token, account)?.units);
    };
    let item = book.get::<TokenItem>(&RecordName::TokenItem(token.id.clone(), name.clone()))?;
    Ok(item.is_some_and(|item| item.holder == Some(account)))
}

fn take(book: &mut Book<'_>, token: &Token, from: AccountId, quantity: &Quantity) -> Applied {
    require!(book.account(from)?.is_on, SwitchedOff);
    let units = units(token, quantity)?;
    if let Quantity::Item(name) = quantity {
        require!(has(book, token, from, quantity)?, NotTheHolder { item: name.clone() });
        book.put(TokenItem { token: token.id.clone(), name: name.clone(), holder: None })?;
    }
    let holding = holding(book, token, from)?;
    require!(units <= holding.units, BalanceTooLow { has: holding.amount(), needs: token.amount(units) });
    match holding.units - units {
        0 => book.delete(&RecordName::Holding(from, token.id.clone())),
        units => book.put(Holding { units, ..holding }),
    }
}

fn give(book: &mut Book<'_>, token: &Token, to: AccountId, quantity: &Quantity) -> Applied {
    // Create the receiver's account if it is missing, because wallets find tokens through the holder's account.
    if !book.has(&RecordName::Account(to))? {
        let account = book.account(to)?;
        book.put(account)?;
    }
    if let Quantity::Item(name) = quantity {
        book.put(TokenItem { token: token.id.clone(), name: name.clone(), holder: Some(to) })?;
    }
    let holding = holding(book, token, to)?;
    book.put(Holding { units: holding.units + units(token, quantity)?, ..holding })
}

pub(super) fn units(token: &Token, quantity: &Quantity) -> Result<u64, Violation> {
    match (token.kind, quantity) {
        (TokenKind::Fungible { decimals }, Quantity::Amount(amount)) => amount.positive_units(decimals),
        (TokenKind::Unique, Quantity::Item(_)) => Ok(1),
        _ => Err(Violation::WrongKind),
    }
}

fn holding(book: &mut Book<'_>, token: &Token, account: AccountId) -> Applied<Holding> {
    let holding = book.get(&RecordName::Holding(account, token.id.clone()))?;
    Ok(holding.unwrap_or_else(|| Holding { account, token: token.id.clone(), kind: token.kind, units: 0 }))
}

pub(super) fn find(book: &mut Book<'_>, id: &TokenId) -> Applied<Token> {
    Ok(book.get(&RecordName::Token(id.clone()))?.ok_or_else(|| Violation::NoToken { token: id.clone() })?)
}
