//! Reads of pending orders, offers and tokens. Nodes of 0.4.0 and older lack their routes.

use dgt_api_types::{BalanceChange, Offer, PendingOrder, Token, TokenHolder};
use txfamilies::dec::{AccountId, TokenId};

use crate::client::Client;
use crate::error::Result;
use crate::items::Items;
use crate::request::Request;

impl Client {
    /// The orders that await approval: of one account, or of those that have `owner` among their owners, or of all.
    /// Without `account`, the node searches all accounts.
    pub fn pending_orders(
        &self,
        account: Option<&AccountId>,
        owner: Option<&AccountId>,
    ) -> Items<PendingOrder> {
        let request = with_account(self.reading("/dec/pending"), "account", account);
        self.list(with_account(request, "owner", owner)).unknown_to_older_nodes("pending orders")
    }

    /// The open offers from and to an account, or all. Those that end first come first.
    pub fn offers(&self, account: Option<&AccountId>) -> Items<Offer> {
        self.list(with_account(self.reading("/dec/offers"), "account", account))
            .unknown_to_older_nodes("offers")
    }

    pub fn tokens(&self) -> Items<Token> {
        self.list(self.reading("/dec/tokens")).unknown_to_older_nodes("tokens")
    }

    pub fn token(&self, token: &TokenId) -> Result<Token> {
        self.data(&self.reading(format!("/dec/tokens/{token}")))
    }

    /// The accounts that have some of a token, all as of one block.
    pub fn token_holders(&self, token: &TokenId) -> Items<TokenHolder> {
        self.list(self.reading(format!("/dec/tokens/{token}/holders")))
            .unknown_to_older_nodes("a token's holders")
    }

    /// The changes to an account's holding of a token since the vote for protocol 6, newest first.
    pub fn holding_changes(&self, account: &AccountId, token: &TokenId) -> Result<Items<BalanceChange>> {
        // An older node would ignore the parameter, and list the coins. It lacks this route.
        self.token(token)?;
        let request = self.reading(format!("/dec/accounts/{account}/history")).query("token", token);
        Ok(self.list(request))
    }
}

fn with_account(request: Request, name: &str, account: Option<&AccountId>) -> Request {
    account.into_iter().fold(request, |request, account| request.query(name, account))
}
