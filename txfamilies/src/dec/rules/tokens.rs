//! Tokens, which any account may define. A token is either fungible or unique (non-fungible). Each item of a unique
//! token counts as one unit, so both kinds track their supply and holdings in the same way.

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::book::{Applied, Book};
use crate::dec::command::{Quantity, TokenKind};
use crate::dec::decimal::{Decimal, MAX_UNITS};
use crate::dec::names::{AccountId, TokenId};
use crate::dec::records::{Holding, Token, TokenItem};
use crate::dec::violation::{Violation, require};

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
        give(book, &token, to, quantity)?;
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
        take(book, &token, self.account, quantity)?;
        give(book, &token, to, quantity)
    }

    pub(super) fn burn_token(&self, book: &mut Book<'_>, id: &TokenId, quantity: &Quantity) -> Applied {
        let mut token = find(book, id)?;
        take(book, &token, self.account, quantity)?;
        token.supply -= units(&token, quantity)?;
        book.put(token)
    }
}

fn take(book: &mut Book<'_>, token: &Token, from: AccountId, quantity: &Quantity) -> Applied {
    require!(book.account(from)?.is_on, SwitchedOff);
    let units = units(token, quantity)?;
    if let Quantity::Item(name) = quantity {
        let item = book.get::<TokenItem>(&RecordName::TokenItem(token.id.clone(), name.clone()))?;
        require!(item.is_some_and(|item| item.holder == Some(from)), NotTheHolder { item: name.clone() });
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

fn units(token: &Token, quantity: &Quantity) -> Result<u64, Violation> {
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

fn find(book: &mut Book<'_>, id: &TokenId) -> Applied<Token> {
    Ok(book.get(&RecordName::Token(id.clone()))?.ok_or_else(|| Violation::NoToken { token: id.clone() })?)
}
