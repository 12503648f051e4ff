//! The family's invariant: `accounts + holds + pools + burnt = total`, and each token's holdings add up to its supply.
//! These equations are linear, so they apply to the changes made by one transaction as well as to the whole state.

use std::collections::BTreeMap;

use super::names::TokenId;
use super::records::DecRecord;

/// The total amounts in a set of records, by category, in the smallest unit of the coin or token.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Supply {
    pub total: i128,
    pub accounts: i128,
    pub holds: i128,
    pub pools: i128,
    pub burnt: i128,
    /// For each token, the total amount held minus its supply.
    excess: BTreeMap<TokenId, i128>,
}

impl Supply {
    pub fn add(&mut self, record: &DecRecord) {
        self.count(record, 1);
    }

    pub(super) fn subtract(&mut self, record: &DecRecord) {
        self.count(record, -1);
    }

    pub fn coins_add_up(&self) -> bool {
        self.accounts + self.holds + self.pools + self.burnt == self.total
    }

    /// Returns a token whose holdings do not add up to its supply, if there is one.
    pub fn unbalanced_token(&self) -> Option<&TokenId> {
        self.excess.iter().find(|(_, excess)| **excess != 0).map(|(token, _)| token)
    }

    fn count(&mut self, record: &DecRecord, sign: i128) {
        let signed = |units: u64| sign * i128::from(units);
        match record {
            DecRecord::Coin(coin) => {
                self.total += signed(coin.total);
                self.pools += coin.pools.into_iter().map(signed).sum::<i128>();
                self.burnt += signed(coin.burnt);
            }
            DecRecord::Account(account) => self.accounts += signed(account.balance),
            DecRecord::Hold(hold) => self.holds += signed(hold.units),
            DecRecord::Token(token) => {
                *self.excess.entry(token.id.clone()).or_default() -= signed(token.supply);
            }
            DecRecord::Holding(held) => {
                *self.excess.entry(held.token.clone()).or_default() += signed(held.units);
            }
            DecRecord::CoinVotes(_)
            | DecRecord::PayoutApprovals(_)
            | DecRecord::Alias(_)
            | DecRecord::Target(_)
            | DecRecord::TokenItem(_) => {}
        }
    }
}
