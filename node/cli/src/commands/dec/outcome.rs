//! Says who pays whom how much: before a command is posted, and from its receipt afterwards.

use std::fmt;

use anyhow::Result;
use ledger_types::contract::Callee;
use ledger_types::proto::client as proto;
use ledger_types::{PublicKey, Transaction, TransactionId};
use txfamilies::dec::{
    AccountId, BalanceChange, Command, Label, Order, Payer, Payload, Reuse, Settlement, Tally,
};

use super::lookup::{Lookup, unless_pruned};
use dgt::clock::utc;

/// Why the command in a committed transaction cannot be read. The text stands for the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hidden {
    /// The payload is not the command that the contract gave, even if it looks like one. The ledger has only its hash.
    OfContract,
    Pruned,
}

impl fmt::Display for Hidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OfContract => "a contract's command, which the ledger does not show",
            Self::Pruned => "a command in a block that this node no longer has",
        })
    }
}

/// A command in a transaction.
pub(super) struct SignedCommand {
    id: TransactionId,
    pub(super) signer: PublicKey,
    pub(super) payload: Payload,
    /// The acting account.
    pub(super) account: AccountId,
    reuse: Reuse,
}

/// A command, with all that its description needs.
pub(super) struct Request {
    pub(super) command: Command,
    pub(super) payer: Payer,
    pub(super) tid: Option<Label>,
    pub(super) reuse: Reuse,
}

/// What a committed command did.
pub(super) enum Outcome {
    /// It only counted as an approval.
    Approval(Tally),
    /// It moved coins or tokens, as the text says.
    Moved(String),
    Other,
}

impl SignedCommand {
    pub(super) fn of(transaction: &proto::Transaction) -> Result<Self> {
        let transaction = Transaction::from_proto(transaction.clone())?;
        Self::new(
            transaction.id,
            &transaction.header.family_version,
            &transaction.payload,
            &transaction.signer,
        )
    }

    pub(super) fn fetch(node: Lookup<'_>, id: TransactionId) -> Result<Result<Self, Hidden>> {
        let Some(found) = node.0.ask(|node| unless_pruned(node.transaction(&id)))? else {
            return Ok(Err(Hidden::Pruned));
        };
        if found.header.family_name != Callee::Dec.name() {
            return Ok(Err(Hidden::OfContract));
        }
        let signer = found.header.signer_public_key.parse()?;
        Self::new(id, &found.header.family_version, &found.payload.0, &signer).map(Ok)
    }

    fn new(id: TransactionId, version: &str, payload: &[u8], signer: &PublicKey) -> Result<Self> {
        let payload = Payload::decode(payload)?;
        Ok(Self {
            id,
            signer: *signer,
            account: payload.by.unwrap_or_else(|| AccountId::of_key(signer)),
            payload,
            reuse: Reuse::of_version(version).unwrap_or_default(),
        })
    }

    pub(super) fn request(&self) -> Request {
        let Payload { command, tid, .. } = self.payload.clone();
        Request { command, payer: self.account.into(), tid, reuse: self.reuse }
    }

    /// Reads the receipt. A node that lags behind first waits for the batch `after`.
    pub(super) fn outcome(&self, node: Lookup<'_>, after: Option<&str>) -> Result<Outcome> {
        let events = node.events(&self.id.to_string(), after)?;
        if let Some(tally) = events.iter().find_map(Tally::of_event) {
            return Ok(Outcome::Approval(tally));
        }
        let change = events.iter().find_map(BalanceChange::of).map(|change| change.change);
        Ok(self.request().moved(change.as_deref()).map_or(Outcome::Other, Outcome::Moved))
    }
}

/// `held` is the amount of the hold that the command settles, which no payload has.
impl Request {
    /// What the command asks for.
    pub(super) fn asks(&self, held: Option<&str>) -> String {
        let command = &self.command;
        self.with_tid(match (movement(command, self.payer, held), command) {
            (Some(([verb, _], what)), _) => format!("{verb} {what}"),
            (None, Command::Order(_) | Command::Cancel) => format!("{command}, by {}", self.payer),
            (None, _) => command.to_string(),
        })
    }

    /// What its execution has moved, if it is a payment.
    pub(super) fn moved(&self, held: Option<&str>) -> Option<String> {
        if matches!(self.command, Command::Order(Order::Pay { to, .. }) if self.payer == to.into()) {
            return Some(format!("nothing was paid: {} is both payer and payee", self.payer));
        }
        let ([_, verb], what) = movement(&self.command, self.payer, held)?;
        Some(self.with_tid(format!("{verb} {what}")))
    }

    fn with_tid(&self, text: String) -> String {
        self.tid.iter().fold(text, |text, tid| format!("{text}, transfer id {tid}{}", self.reuse.remark()))
    }
}

/// Whether a command moves coins or tokens.
pub(super) fn is_payment(command: &Command, account: AccountId) -> bool {
    movement(command, account.into(), None).is_some()
}

/// A verb in the present and the past tense, and what follows it. Co-signers approve these words, so they must have
/// everything that the command does.
fn movement(command: &Command, by: Payer, held: Option<&str>) -> Option<([&'static str; 2], String)> {
    const PAY: [&str; 2] = ["pay", "paid"];
    const BURN: [&str; 2] = ["burn", "burnt"];
    let order = match command {
        Command::Payout { pool, to, amount } => {
            return Some((PAY, format!("{amount} from the {pool} pool to {to}")));
        }
        Command::Faucet { to, amount } => return Some((PAY, format!("{amount} from the faucet to {to}"))),
        Command::Order(order) => order,
        _ => return None,
    };
    Some(match order {
        Order::Pay { to, amount, purchase } => {
            let target = purchase.as_ref().map(|it| format!(" for the target {}", it.target));
            (PAY, format!("{amount} from {by} to {to}{}", target.unwrap_or_default()))
        }
        Order::Burn { amount } => (BURN, format!("{amount} from the foundation pool")),
        Order::Hold { name, payee, amount, until_ms, arbiter } => {
            let arbiter = arbiter.map_or_else(|| "no arbiter".to_owned(), |it| format!("arbiter {it}"));
            let until = utc(*until_ms);
            (["hold", "held"], format!("{amount} from {by} for {payee} as {name} until {until}, {arbiter}"))
        }
        Order::Settle { how, name, payer, payee, .. } => {
            let coins = held.unwrap_or("the coins");
            match how {
                Settlement::Release => (PAY, format!("{coins} of the hold {name} from {payer} to {payee}")),
                Settlement::Refund => {
                    (["refund", "refunded"], format!("{coins} of the hold {name} for {payee} to {payer}"))
                }
            }
        }
        Order::TokenMint { token, to, quantity } => {
            (["mint", "minted"], format!("{quantity} of {token} from its issuer {by} to {to}"))
        }
        Order::TokenTransfer { token, to, quantity, .. } => {
            (PAY, format!("{quantity} of {token} from {by} to {to}"))
        }
        Order::TokenBurn { token, quantity } => (BURN, format!("{quantity} of {token} from {by}")),
        Order::Options(_) | Order::Target { .. } | Order::Govern { .. } | Order::TokenDefine { .. } => {
            return None;
        }
    })
}
