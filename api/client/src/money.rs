//! Reads of pending orders, offers, holds and tokens.

use dgt_api_types::{BalanceChange, Holding, Offer, OpenHold, PendingOrder, Token, TokenHolder, TokenItem};
use txfamilies::dec::{AccountId, Label, TokenId};

use crate::client::Client;
use crate::error::Result;
use crate::items::Items;
use crate::request::Request;

impl Client {
    /// The orders that await approval: of one account, or of those that have `owner` among their owners, or of all.
    pub fn pending_orders(
        &self,
        account: Option<&AccountId>,
        owner: Option<&AccountId>,
    ) -> Items<PendingOrder> {
        let request = with_account(self.reading("/dec/pending"), "account", account);
        self.list(with_account(request, "owner", owner))
    }

    /// The open offers from and to an account, or all. Those that end first come first.
    pub fn offers(&self, account: Option<&AccountId>) -> Items<Offer> {
        self.list(with_account(self.reading("/dec/offers"), "account", account))
    }

    /// The open holds that an account has made.
    pub fn holds_from(&self, payer: &AccountId) -> Items<OpenHold> {
        self.list(self.reading("/dec/holds").query("payer", payer))
    }

    /// The open holds of which an account is the payee.
    pub fn holds_for(&self, payee: &AccountId) -> Items<OpenHold> {
        self.list(self.reading("/dec/holds").query("payee", payee))
    }

    /// The tokens that an account holds.
    pub fn holdings(&self, account: &AccountId) -> Items<Holding> {
        self.list(self.reading(format!("/dec/accounts/{account}/holdings")))
    }

    /// The items of all unique tokens that an account holds.
    pub fn items_of(&self, holder: &AccountId) -> Items<TokenItem> {
        self.list(self.reading(format!("/dec/accounts/{holder}/items")))
    }

    /// The items of a unique token: those of one holder, or all, including the burnt ones.
    pub fn token_items(&self, token: &TokenId, holder: Option<&AccountId>) -> Items<TokenItem> {
        self.list(with_account(self.reading(format!("/dec/tokens/{token}/items")), "holder", holder))
    }

    /// An item with its holder. `None` if the item was never minted.
    pub fn token_item(&self, token: &TokenId, item: &Label) -> Result<Option<TokenItem>> {
        let request = self.reading(format!("/dec/tokens/{token}/items")).query("item", item.as_str());
        self.list(request).next().transpose()
    }

    pub fn tokens(&self) -> Items<Token> {
        self.list(self.reading("/dec/tokens"))
    }

    pub fn token(&self, token: &TokenId) -> Result<Token> {
        self.data(&self.reading(format!("/dec/tokens/{token}")))
    }

    /// The accounts that have some of a token, all as of one block.
    pub fn token_holders(&self, token: &TokenId) -> Items<TokenHolder> {
        self.list(self.reading(format!("/dec/tokens/{token}/holders")))
    }

    /// The changes to an account's holding of a token since the vote for protocol 6, newest first.
    pub fn holding_changes(&self, account: &AccountId, token: &TokenId) -> Result<Items<BalanceChange>> {
        // An unknown token fails here, and not only when the first item is read.
        self.token(token)?;
        let request = self.reading(format!("/dec/accounts/{account}/history")).query("token", token);
        Ok(self.list(request))
    }
}

fn with_account(request: Request, name: &str, account: Option<&AccountId>) -> Request {
    account.into_iter().fold(request, |request, account| request.query(name, account))
}
