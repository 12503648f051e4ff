//! Says who pays whom how much: before a command is posted, and from its receipt afterwards.

use std::fmt;

use anyhow::{Context as _, Result};
use ledger_types::proto::client as proto;
use ledger_types::{PublicKey, Transaction, TransactionId};
use txfamilies::dec::{
    AccountId, Command, ContractCall, Instruction, Label, Order, Payer, Reuse, RunSummary, Settlement,
    Ticket, Trade,
};

use super::lookup::{Lookup, unless_pruned};
use crate::connection::decodable::has_tickets;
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
    pub(super) ticket: Ticket,
    /// The acting account.
    pub(super) account: AccountId,
}

/// A command, with all that its description needs.
pub(super) struct Request {
    pub(super) instruction: Instruction,
    pub(super) payer: Payer,
    pub(super) tid: Option<Label>,
    pub(super) reuse: Reuse,
    /// The call that a hold is for, if it is known.
    pub(super) call: Option<ContractCall>,
}

impl SignedCommand {
    pub(super) fn of(transaction: &proto::Transaction) -> Result<Self> {
        let transaction = Transaction::from_proto(transaction.clone())?;
        let header = &transaction.header;
        let ticket = Ticket::decode(&header.family_name, &header.family_version, &transaction.payload);
        Ok(Self::new(ticket.context("the transaction is not a valid dec command")?, transaction.signer))
    }

    pub(super) fn fetch(node: Lookup<'_>, id: TransactionId) -> Result<Result<Self, Hidden>> {
        let Some(found) = node.0.ask(|node| unless_pruned(node.transaction(&id)))? else {
            return Ok(Err(Hidden::Pruned));
        };
        let header = &found.header;
        let Some(ticket) = Ticket::decode(&header.family_name, &header.family_version, &found.payload.0)
        else {
            if has_tickets(&header.family_name) {
                node.0.require_known_protocol(format_args!("cannot decode the transaction {id}"))?;
            }
            return Ok(Err(Hidden::OfContract));
        };
        Ok(Ok(Self::new(ticket, header.signer_public_key.parse()?)))
    }

    fn new(ticket: Ticket, signer: PublicKey) -> Self {
        Self { account: ticket.by.unwrap_or_else(|| AccountId::of_key(&signer)), ticket }
    }

    pub(super) fn request(&self) -> Request {
        let Ticket { instruction, tid, reuse, call, .. } = self.ticket.clone();
        Request { instruction, payer: self.account.into(), tid, reuse, call }
    }
}

/// `held` is the amount of the hold that the command settles, which no payload has.
impl Request {
    /// What the command asks for.
    pub(super) fn asks(&self, held: Option<&str>) -> String {
        let instruction = &self.instruction;
        self.with_tid(match movement(instruction, self.payer, held) {
            Some(([verb, _], what)) => format!("{verb} {what}"),
            None if instruction.is_order() || instruction.command() == Some(&Command::Cancel) => {
                format!("{instruction}, by {}", self.payer)
            }
            None => instruction.to_string(),
        })
    }

    /// What its execution has moved, if it is a payment. An offer is executed when its buyer accepts it.
    pub(super) fn moved(&self, held: Option<&str>) -> Option<String> {
        if matches!(self.instruction.order(), Some(Order::Pay { to, .. }) if self.payer == (*to).into()) {
            return Some(format!("nothing was paid: {} is both payer and payee", self.payer));
        }
        if let Instruction::Trade(Trade::Offer { buyer, terms, .. }) = &self.instruction {
            return Some(self.with_tid(format!("sold {terms} from {} to {buyer}", self.payer)));
        }
        let ([_, verb], what) = movement(&self.instruction, self.payer, held)?;
        Some(self.with_tid(format!("{verb} {what}")))
    }

    /// The line about a command that this run has executed.
    pub(super) fn done(&self, held: Option<&str>) -> String {
        self.moved(held).unwrap_or_else(|| format!("done: {}", self.asks(held)))
    }

    fn with_tid(&self, text: String) -> String {
        let is_reusable = self.reuse == Reuse::AfterAWeek && !self.instruction.is_cancel();
        let remark = if is_reusable { ", free again after 7 days" } else { "" };
        self.tid.iter().fold(text, |text, tid| format!("{text}, transfer id {tid}{remark}"))
    }
}

/// Whether an instruction is one side of an exchange by files. By itself, it gives the tokens away.
pub(super) fn has_price(instruction: &Instruction) -> bool {
    matches!(instruction.order(), Some(Order::TokenTransfer { price: Some(_), .. }))
}

/// Whether a command moves coins or tokens, or lets a buyer move them.
pub(super) fn is_payment(instruction: &Instruction, account: AccountId) -> bool {
    movement(instruction, account.into(), None).is_some()
}

/// A verb in the present and the past tense, and what follows it. Co-signers approve these words, so they must have
/// everything that the command does.
fn movement(instruction: &Instruction, by: Payer, held: Option<&str>) -> Option<([&'static str; 2], String)> {
    const PAY: [&str; 2] = ["pay", "paid"];
    const BURN: [&str; 2] = ["burn", "burnt"];
    let order = match instruction {
        Instruction::Command(Command::Payout { pool, to, amount }) => {
            return Some((PAY, format!("{amount} from the {pool} pool to {to}")));
        }
        Instruction::Command(Command::Faucet { to, amount }) => {
            return Some((PAY, format!("{amount} from the faucet to {to}")));
        }
        Instruction::Trade(Trade::Offer { buyer, terms, until_ms }) => {
            return Some((
                ["offer", "offered"],
                format!("{terms} from {by} to {buyer} until {}", utc(*until_ms)),
            ));
        }
        Instruction::Trade(Trade::Accept { seller, offer, terms }) => {
            return Some((
                ["buy", "bought"],
                format!("{terms} from {seller} for {by}, by its offer {offer}"),
            ));
        }
        Instruction::Run(run) => {
            let RunSummary { count, total, part, parts, .. } = run.summary();
            let lines = if *count == 1 { "line" } else { "lines" };
            let which =
                if *parts > 1 { format!("part {part} of {parts} of a run") } else { "a run".to_owned() };
            return Some((PAY, format!("{total} from {by} in {which}, with {count} {lines}")));
        }
        other => other.order()?,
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
