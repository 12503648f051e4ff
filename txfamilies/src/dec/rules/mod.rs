//! The rules of the dec family. This module runs the checks common to all commands, then dispatches each command to a
//! submodule.

mod accounts;
mod authority;
mod claims;
mod coin;
mod holds;
mod payments;
mod rejections;
mod runs;
mod sales;
mod tokens;
mod trades;
mod transfer_ids;

use ledger_types::family::{Context, FamilyDescription, TransactionFamily};
use ledger_types::transfer::{CLAIM_FAMILY, RUN_FAMILY, TRADE_FAMILY};
use ledger_types::{Protocol, PublicKey, Rule, Transaction, TransactionId};

use super::address::NAMESPACE;
use super::approvals::Approver;
use super::book::{Applied, Book};
use super::claim::ClaimPayload;
use super::command::{Command, Order};
use super::instruction::Instruction;
use super::names::AccountId;
use super::payload::VERBS;
use super::run::payload as run_payload;
use super::ticket::{DecodedTicket, Ticket};
use super::transfer_record::{IdTerms, Reuse, TransferRecord};
use super::violation::{Violation, require};
pub(super) use payments::payment_obstacles;

/// How far a client's clock may be ahead of the block's time.
pub(super) const CLOCK_SKEW_MS: u64 = 300_000;

#[derive(Clone, Copy, Debug)]
pub struct Dec;

impl TransactionFamily for Dec {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &["dec"], version: "1.0", namespaces: &[NAMESPACE], commands: VERBS }
    }

    fn since(&self) -> Protocol {
        Rule::Money.since()
    }

    /// Only accounts grow large, and most of their bytes are hashes, which are merely copied.
    fn steps_per_byte(&self) -> usize {
        8
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn has_exempt_records(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Applied {
        apply(
            Ticket::of_dec(&transaction.payload, Reuse::AfterAWeek, context.protocol()),
            transaction,
            context,
        )
    }
}

/// The families that protocols 6 and 7 add to dec.
pub(crate) enum DecExtension {
    /// Version 1.1: an order that uses its transfer id for ever, or from protocol 7 on a rejection.
    Once,
    Trades,
    Claims,
    Runs,
}

impl TransactionFamily for DecExtension {
    fn describe(&self) -> FamilyDescription {
        let dec = Dec.describe();
        match self {
            Self::Once => FamilyDescription { version: Reuse::Never.version(), ..dec },
            Self::Trades => {
                FamilyDescription { names: &[TRADE_FAMILY], commands: &["offer", "accept"], ..dec }
            }
            Self::Claims => {
                FamilyDescription { names: &[CLAIM_FAMILY], commands: &["claim", "withdraw"], ..dec }
            }
            Self::Runs => FamilyDescription { names: &[RUN_FAMILY], commands: &["run"], ..dec },
        }
    }

    fn since(&self) -> Protocol {
        let rule = match self {
            Self::Once => Rule::PermanentTransferIds,
            Self::Trades => Rule::Trades,
            Self::Claims => Rule::Claims,
            Self::Runs => Rule::PaymentRuns,
        };
        rule.since()
    }

    fn steps_per_byte(&self) -> usize {
        Dec.steps_per_byte()
    }

    fn takes_roles(&self) -> bool {
        !matches!(self, Self::Claims)
    }

    fn has_exempt_records(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Applied {
        let payload = &transaction.payload;
        match self {
            Self::Once => {
                apply(Ticket::of_dec(payload, Reuse::Never, context.protocol()), transaction, context)
            }
            Self::Trades => apply(Ticket::of_trade(payload, context.protocol()), transaction, context),
            Self::Claims => claims::apply(&ClaimPayload::decode(payload)?, transaction, context),
            Self::Runs => apply(run_payload::decode(payload), transaction, context),
        }
    }
}

fn apply(
    decoded: Result<DecodedTicket, Violation>,
    transaction: &Transaction,
    context: &mut dyn Context,
) -> Applied {
    let DecodedTicket { ticket, is_record_only, approves } =
        decoded.map_err(|violation| match violation {
            Violation::TargetName { .. } if !context.protocol().has(Rule::TargetNameRejection) => {
                Violation::InvalidAccount
            }
            other => other,
        })?;
    let key = &transaction.signer;
    let by = Approver {
        signer: AccountId::of_key(key),
        transaction: transaction.id.0,
        signed_ms: ticket.timestamp_ms,
        now_ms: context.block_time_ms(),
    };
    let terms = IdTerms { reuse: ticket.reuse, is_record_only };
    let act = Act { ticket: &ticket, key, by, account: ticket.by.unwrap_or(by.signer), terms, approves };
    let mut book = Book::new(context);
    let record = act.free_record(&mut book)?;
    act.check_validity(&mut book)?;
    // Only an order or a payout with a transfer id can be pending.
    require!(approves.is_none() || (record.is_some() && !ticket.instruction.is_cancel()), NotPending);
    act.check_payee(&mut book)?;
    match &ticket.instruction {
        Instruction::Command(command) => act.run(&mut book, command, record),
        Instruction::Trade(trade) => act.as_owner(&mut book, record, |book| act.trade(book, trade)),
        Instruction::Run(run) => act.as_owner(&mut book, record, |book| act.pay_run(book, run)),
        Instruction::Reject(reject) => act.reject(&mut book, reject),
    }?;
    book.commit()
}

/// A command and its sender.
struct Act<'a> {
    ticket: &'a Ticket,
    key: &'a PublicKey,
    by: Approver,
    /// The account on whose behalf the signer claims to act. The `authority` module checks this claim.
    account: AccountId,
    terms: IdTerms,
    /// See [`Ticket::approval_of`].
    approves: Option<TransactionId>,
}

impl Act<'_> {
    /// Checks that the command is valid for this signer, in this network, at this time.
    fn check_validity(&self, book: &mut Book<'_>) -> Applied {
        let Self { ticket, key, by, .. } = self;
        if let Some(emitter) = ticket.emitter.as_ref().filter(|emitter| **emitter != key.to_string()) {
            // DGT's clients name the key with which they sign.
            require!(*emitter == book.present_key(key)?.to_string(), ForeignEmitter);
        }
        if let Some(named) = ticket.network {
            require!(named == book.network_id(), ForeignNetwork { named });
        }
        require!(by.now_ms <= ticket.expires_ms(), Expired { valid: ticket.valid });
        require!(ticket.timestamp_ms <= by.now_ms.saturating_add(CLOCK_SKEW_MS), Postdated);
        Ok(())
    }

    /// The status of a payout is listed under the reserved account, so people may take it for a way back into the pools.
    ///
    /// A contract is exempt. Deployed code relies on the fact that no payee makes a payment fail, so a caller who names
    /// this account could otherwise block the other payments of a call.
    fn check_payee(&self, book: &mut Book<'_>) -> Applied {
        if book.protocol().has(Rule::PoolsAreNoPayee)
            && self.ticket.instruction.payee() == Some(AccountId::POOLS)
        {
            require!(book.call_hash()?.is_some(), PayeeIsPools);
        }
        Ok(())
    }

    fn run(&self, book: &mut Book<'_>, command: &Command, record: Option<TransferRecord>) -> Applied {
        match command {
            Command::Emission(charter) => self.as_voter(book, |book| self.issue(book, charter)),
            Command::Appoint(appointment) => self.as_voter(book, |book| coin::appoint(book, appointment)),
            Command::Payout { pool, to, amount } => {
                self.as_issuer(book, record, |book| self.pay_out(book, *pool, *to, *amount))
            }
            Command::Order(order) => self.as_owner(book, record, |book| self.execute(book, order)),
            Command::CancelPayout => self.cancel_as_issuer(book, record),
            Command::Cancel => self.cancel_as_owner(book, record),
            Command::Faucet { to, amount } => self.faucet(book, *to, *amount),
            Command::Open { options, owners } => self.open(book, options, owners.as_ref()),
            Command::Alias { alias, account } => self.alias(book, *alias, *account),
            Command::Invoice { target, invoice } => self.invoice(book, *target, invoice),
        }
    }

    fn execute(&self, book: &mut Book<'_>, order: &Order) -> Applied {
        match order {
            Order::Options(options) => self.set_options(book, options),
            Order::Pay { to, amount, purchase: None } => self.pay(book, *to, *amount),
            Order::Pay { to, amount, purchase: Some(purchase) } => self.buy(book, *to, *amount, purchase),
            Order::Target { id, listing, invoice } => {
                self.create_target(book, *id, listing, invoice.as_ref())
            }
            Order::Burn { amount } => self.burn(book, *amount),
            Order::Govern { account, limit, frozen } => self.govern(book, *account, *limit, *frozen),
            Order::Hold { name, payee, amount, until_ms, arbiter } => {
                self.hold(book, name, *payee, *amount, *until_ms, *arbiter)
            }
            Order::Settle { how, name, payer, payee, made_by } => {
                let hold = holds::find(book, *payer, name)?;
                require!(hold.payee == *payee && made_by.is_none_or(|id| id == hold.made_by), DifferentHold);
                self.settle(book, *how, &hold)
            }
            Order::TokenDefine { token, kind, cap } => self.define_token(book, token, *kind, *cap),
            Order::TokenMint { token, to, quantity } => self.mint_token(book, token, *to, quantity),
            Order::TokenTransfer { token, to, quantity, .. } => {
                self.transfer_token(book, token, *to, quantity)
            }
            Order::TokenBurn { token, quantity } => self.burn_token(book, token, quantity),
        }
    }
}
