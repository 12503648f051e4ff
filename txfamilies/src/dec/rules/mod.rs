//! The rules of the dec family. This module runs the checks common to all commands, then dispatches each command to a
//! submodule.

mod accounts;
mod authority;
mod coin;
mod holds;
mod payments;
mod sales;
mod tokens;
mod transfer_ids;

use ledger_types::family::{Context, FamilyDescription, TransactionFamily};
use ledger_types::{Protocol, PublicKey, Transaction};

use super::address::NAMESPACE;
use super::approvals::Approver;
use super::book::{Applied, Book};
use super::command::{Command, Order};
use super::names::AccountId;
use super::payload::{Payload, VERBS};
use super::transfer_record::{IdTerms, Reuse, TransferRecord};
use super::violation::{Violation, require};

/// How far a client's clock may be ahead of the block's time.
pub(super) const CLOCK_SKEW_MS: u64 = 300_000;

#[derive(Clone, Copy, Debug)]
pub struct Dec;

impl TransactionFamily for Dec {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &["dec"], version: "1.0", namespaces: &[NAMESPACE], commands: VERBS }
    }

    fn since(&self) -> Protocol {
        Protocol::V2
    }

    /// Only accounts grow large, and most of their bytes are hashes, which are merely copied.
    fn steps_per_byte(&self) -> usize {
        8
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn keeps_transfers(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Applied {
        apply(transaction, context, Reuse::AfterAWeek)
    }
}

/// Version 1.1 of the family: an order that uses its transfer id for ever.
pub(crate) struct OnceFamily;

impl TransactionFamily for OnceFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { version: Reuse::Never.version(), ..Dec.describe() }
    }

    fn since(&self) -> Protocol {
        Protocol::V6
    }

    fn steps_per_byte(&self) -> usize {
        Dec.steps_per_byte()
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn keeps_transfers(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Applied {
        apply(transaction, context, Reuse::Never)
    }
}

fn apply(transaction: &Transaction, context: &mut dyn Context, reuse: Reuse) -> Applied {
    let (payload, is_record_only) =
        Payload::decode_with_flag(&transaction.payload).map_err(|violation| match violation {
            Violation::TargetName { .. } if context.protocol() < Protocol::V3 => Violation::InvalidAccount,
            other => other,
        })?;
    let key = &transaction.signer;
    let by = Approver {
        signer: AccountId::of_key(key),
        transaction: transaction.id.0,
        signed_ms: payload.timestamp_ms,
        now_ms: context.block_time_ms(),
    };
    let terms = IdTerms { reuse, is_record_only };
    let act = Act { payload: &payload, key, by, account: payload.by.unwrap_or(by.signer), terms };
    let mut book = Book::new(context);
    let record = act.free_record(&mut book)?;
    act.check_validity(&mut book)?;
    act.run(&mut book, record)?;
    book.commit()
}

/// A command and its sender.
struct Act<'a> {
    payload: &'a Payload,
    key: &'a PublicKey,
    by: Approver,
    /// The account on whose behalf the signer claims to act. The `authority` module checks this claim.
    account: AccountId,
    terms: IdTerms,
}

impl Act<'_> {
    /// Checks that the command is valid for this signer, in this network, at this time.
    fn check_validity(&self, book: &mut Book<'_>) -> Applied {
        let Self { payload, key, by, .. } = self;
        if let Some(emitter) = payload.emitter.as_ref().filter(|emitter| **emitter != key.to_string()) {
            // DGT's clients name the key with which they sign.
            require!(*emitter == book.present_key(key)?.to_string(), ForeignEmitter);
        }
        if let Some(named) = payload.network {
            require!(named == book.network_id(), ForeignNetwork { named });
        }
        require!(by.now_ms <= payload.expires_ms(), Expired { valid: payload.valid });
        require!(payload.timestamp_ms <= by.now_ms.saturating_add(CLOCK_SKEW_MS), Postdated);
        Ok(())
    }

    fn run(&self, book: &mut Book<'_>, record: Option<TransferRecord>) -> Applied {
        match &self.payload.command {
            Command::Emission(charter) => self.as_voter(book, |book| self.issue(book, charter)),
            Command::Appoint(appointment) => self.as_voter(book, |book| coin::appoint(book, appointment)),
            Command::Payout { pool, to, amount } => {
                self.as_issuer(book, |book| self.pay_out(book, *pool, *to, *amount))
            }
            Command::Order(order) => self.as_owner(book, order, record, |book| self.execute(book, order)),
            Command::CancelPayout => self.cancel_as_issuer(book),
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
                self.settle(book, *how, hold)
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
