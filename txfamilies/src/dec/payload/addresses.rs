//! The input and output addresses that a transaction declares. The coin's record is an output only for commands that
//! change it.

use std::collections::BTreeSet;

use super::{Additions, Payload};
use crate::client::UnsignedTransaction;
use crate::dec::address::RecordName::{
    self, Account, Alias, Coin, CoinVotes, Hold, Holding, PayoutApprovals, Target, Token, TokenItem,
};
use crate::dec::command::{Command, Order, Quantity};
use crate::dec::names::{AccountId, TokenId};
use crate::dec::transfer_record::Reuse;

impl Payload {
    /// Builds the transaction. `signer` is the account of the key that will sign it.
    pub fn transaction(&self, signer: AccountId) -> UnsignedTransaction {
        self.declare(signer, Reuse::AfterAWeek, self.encode(signer))
    }

    /// Like [`Self::transaction`], but says `record_only` with a transfer id. From protocol 6 on, such an id does not
    /// count towards the 1,000 that an account can list.
    pub fn recorded_transaction(&self, signer: AccountId, reuse: Reuse) -> UnsignedTransaction {
        self.transaction_with(signer, reuse, Additions::default())
    }

    pub(in crate::dec) fn transaction_with(
        &self,
        signer: AccountId,
        reuse: Reuse,
        additions: Additions,
    ) -> UnsignedTransaction {
        let additions = Additions { is_record_only: self.tid.is_some(), ..additions };
        self.declare(signer, reuse, self.encode_with(signer, &additions))
    }

    pub(in crate::dec) fn declare(
        &self,
        signer: AccountId,
        reuse: Reuse,
        encoded: Vec<u8>,
    ) -> UnsignedTransaction {
        let token = match &self.command {
            Command::Order(Order::TokenTransfer { token, .. }) => Some(token),
            _ => None,
        };
        let transaction = UnsignedTransaction::new("dec", reuse.version(), &[], encoded);
        declaring(transaction, self.outputs(self.by.unwrap_or(signer)), token)
    }

    fn outputs(&self, by: AccountId) -> Vec<RecordName> {
        let approvals = self.tid.iter().cloned().map(PayoutApprovals);
        match &self.command {
            Command::Emission(_) => vec![Coin, CoinVotes],
            Command::Appoint(new) => new.admin.into_iter().map(Account).chain([Coin, CoinVotes]).collect(),
            Command::Payout { to, .. } => approvals.chain([Coin, Account(*to)]).collect(),
            Command::CancelPayout => approvals.collect(),
            Command::Faucet { to, .. } => vec![Coin, Account(*to)],
            Command::Open { .. } | Command::Cancel => vec![Account(by)],
            Command::Alias { alias, .. } => vec![Alias(*alias)],
            Command::Invoice { target, .. } => vec![Target(*target)],
            Command::Order(order) => [vec![Account(by)], of_order(order, by)].concat(),
        }
    }
}

/// The inputs are the outputs, the coin and any token that is only read.
pub(in crate::dec) fn declaring(
    transaction: UnsignedTransaction,
    outputs: Vec<RecordName>,
    token: Option<&TokenId>,
) -> UnsignedTransaction {
    let inputs = outputs.iter().cloned().chain([Coin]).chain(token.cloned().map(Token)).collect();
    let [inputs, outputs] = [inputs, outputs]
        .map(|names| BTreeSet::from_iter(names).iter().map(|name| name.address().to_string()).collect());
    UnsignedTransaction { inputs, outputs, ..transaction }
}

fn of_order(order: &Order, by: AccountId) -> Vec<RecordName> {
    match order {
        Order::Options(_) => Vec::new(),
        Order::Pay { to, purchase, .. } => {
            purchase.iter().map(|it| Target(it.target)).chain([Account(*to)]).collect()
        }
        Order::Target { id, .. } => vec![Target(*id)],
        Order::Burn { .. } => vec![Coin],
        Order::Govern { account, .. } => vec![Account(*account)],
        Order::Hold { name, .. } => vec![Hold(by, name.clone())],
        Order::Settle { name, payer, payee, .. } => {
            vec![Hold(*payer, name.clone()), Account(*payer), Account(*payee)]
        }
        Order::TokenDefine { token, .. } => vec![Token(token.clone())],
        Order::TokenMint { token, to, quantity } => {
            [vec![Token(token.clone())], of_holder(*to, token, quantity)].concat()
        }
        Order::TokenTransfer { token, to, quantity, .. } => {
            [by, *to].map(|holder| of_holder(holder, token, quantity)).concat()
        }
        Order::TokenBurn { token, quantity } => {
            [vec![Token(token.clone())], of_holder(by, token, quantity)].concat()
        }
    }
}

pub(in crate::dec) fn of_holder(holder: AccountId, token: &TokenId, quantity: &Quantity) -> Vec<RecordName> {
    let mut names = vec![Account(holder), Holding(holder, token.clone())];
    if let Quantity::Item(item) = quantity {
        names.push(TokenItem(token.clone(), item.clone()));
    }
    names
}
