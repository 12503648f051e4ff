//! Says what a command's error means for its payment, which may have been made before, or may still be.

use anyhow::Result;
use dgt_client::Standing;
use dgt_client::api::{ErrorKind, RejectionCode};
use txfamilies::dec::{AccountId, Label, Payer, PendingTransfer, Ticket, Transfer};

use super::outcome::{Failure, SignedCommand, has_price, is_payment};
use super::standing::{self, command_line};
use super::wallet::Wallet;
use crate::connection::client::postdated_ms;
use crate::outcome::{self, Outcome};
use crate::writing::attempt::AlreadyDone;
use crate::writing::in_flight;
use crate::writing::open_orders::OpenOrders;
use crate::writing::submit::{Fate, NotCommitted};
use dgt::clock::utc;

impl Wallet<'_> {
    /// What has become of the transfer id of a command that has failed, unless it is free. The repeat of a payment that
    /// was made may fail for any reason, for example because of a policy.
    fn earlier_use(
        &self,
        ticket: &Ticket,
        (payer, tid): (Payer, &Label),
        error: &anyhow::Error,
    ) -> Result<Option<String>> {
        let wallet = self.of_library()?;
        let explain = |transfer: &Transfer| {
            let rejection = NotCommitted::rejection(error);
            match dgt_client::Wallet::standing(transfer, ticket, rejection) {
                Standing::Pending(pending)
                    if rejection.is_some_and(|it| is_impossible(pending, ticket, it)) =>
                {
                    Some(standing::explain_impossible(self.node, transfer, pending.tally()))
                }
                standing => {
                    if let Standing::Pending(pending) = standing
                        && self.has_approved(pending, ticket, rejection)
                    {
                        super::wallet::declare_approval(pending.tally());
                    }
                    standing::explain(self.node, transfer, standing, Some(&ticket.instruction))
                }
            }
        };
        if let Some(verdict) = NotCommitted::verdict(error) {
            return Ok(explain(&wallet.transfer_after(payer, tid, verdict)?));
        }
        if self.tid.is_none() || in_flight::advice().is_some() {
            return Ok(None);
        }
        if let Some(known) = explain(&self.node.transfer(payer, tid)?) {
            return Ok(Some(known));
        }
        // A node that refuses batches may also be behind, for example after a restore.
        match self.node.0.client()?.fresh().transfer(payer, tid) {
            Err(error) if error.is(ErrorKind::FreshUnsupported) => Ok(None),
            confirmed => Ok(explain(&confirmed?)),
        }
    }

    /// Whether an earlier run has approved this very order. A hold's duration gives each run another end, so the ledger
    /// takes its repeat for another order.
    fn has_approved(
        &self,
        pending: &PendingTransfer,
        ticket: &Ticket,
        rejection: Option<RejectionCode>,
    ) -> bool {
        let is_repeat = pending.instruction.as_ref().is_some_and(|first| ticket.instruction.repeats(first));
        rejection == Some(RejectionCode::AlreadyApproved)
            || (is_repeat && pending.approved_by.contains(&AccountId::of_key(&self.key.seen)))
    }

    /// Whether this run's order can still take effect, or that of another run with the same transfer id.
    fn fate(&self, orders: Option<&OpenOrders>, error: &anyhow::Error) -> Fate {
        let own = NotCommitted::fate(error);
        let Some(orders) = orders.filter(|_| in_flight::advice().is_none()) else { return own };
        if let Some(verdict) = NotCommitted::verdict(error) {
            orders.remove(&verdict.id.to_string());
        }
        if orders.are_over(self.node.0).unwrap_or(false) { own } else { Fate::Open }
    }

    /// Adds to an error what it means for the payment.
    pub(super) fn explain(
        &self,
        signed: &SignedCommand,
        orders: Option<&OpenOrders>,
        error: anyhow::Error,
    ) -> anyhow::Error {
        if error.is::<AlreadyDone>() {
            return error;
        }
        let Ticket { instruction: command, tid, .. } = &signed.ticket;
        let rejection = NotCommitted::rejection(&error);
        let is = |code: RejectionCode| rejection == Some(code);
        let transfer = Payer::of(command, signed.account).zip(tid.as_ref());
        if let Some(orders) = orders.filter(|_| is(RejectionCode::TransferIdUsed)) {
            orders.clear();
        }
        let fate = self.fate(orders, &error);
        let earlier = transfer.map_or(Ok(None), |id| self.earlier_use(&signed.ticket, id, &error));
        let words = Failure::of(command);
        let check_key = match is(RejectionCode::NotAuthorized) {
            true => {
                "\nonly an owner can approve, so check --key, --as and --by; `dgt dec account show` lists the owners"
            }
            false => "",
        };
        let unpaid = match (earlier, fate) {
            (Ok(Some(used)), _) => return NotCommitted::explained(&error, &format!("{check_key}\n{used}")),
            (Err(_), _) => words.unknown,
            (_, Fate::Never) => words.never,
            (_, Fate::IfPostedAgain) if postdated_ms().is_none() => words.so_far,
            _ => words.open,
        };
        if rejection.is_some() && (unpaid == words.unknown || fate == Fate::Open) {
            outcome::declare(Outcome::Unknown);
        }
        let hint = match transfer {
            Some((_, tid)) if rejection.is_some() && command.is_cancel() => {
                format!("\n{tid} was not cancelled, so a payment with this id can be made until it expires")
            }
            Some((payer, tid)) if fate == Fate::Open && rejection.is_some() && self.tid.is_some() => format!(
                "\n{unpaid}. Repeat it with the same id, or stop it, with the same --key and --as, by:\n  {}",
                command_line(self.node, "cancel", payer, tid)
            ),
            _ if unpaid != words.unknown && is(RejectionCode::OfferAccepted) => {
                "\nit was paid for under another transfer id, and not paid again".to_owned()
            }
            _ if is(RejectionCode::TransferIdMissing) && !has_price(command) => {
                format!("\n{unpaid}: co-signers are needed, so choose an id with --tid")
            }
            Some((_, tid))
                if rejection.is_some()
                    && fate != Fate::Never
                    && self.tid.is_none()
                    && is_payment(command, signed.account) =>
            {
                format!("\n{unpaid}; to pay at most once, try again with --tid {tid}")
            }
            _ if (rejection.is_some() || in_flight::advice().is_none())
                && is_payment(command, signed.account) =>
            {
                format!("\n{unpaid}")
            }
            // A gateway's error reads like a refusal.
            _ if error.is::<dgt_client::Error>() && in_flight::advice().is_some() => {
                "\nthe outcome is unknown".to_owned()
            }
            _ => String::new(),
        };
        let hint = check_key.to_owned() + &hint;
        if fate == Fate::Never {
            return NotCommitted::explained(&error, &hint);
        }
        // Even a batch that was refused may have been seen.
        let expires = utc(signed.ticket.expires_ms());
        let validity = format!(
            "the signed command stays valid until {expires}, and anyone who has it can post it again"
        );
        NotCommitted::explained(&error, &format!("{hint}\n{validity}"))
    }
}

/// Whether the very order that is pending was rejected for what it does, and not for who approved it or how.
fn is_impossible(pending: &PendingTransfer, ticket: &Ticket, rejection: RejectionCode) -> bool {
    use RejectionCode::{AlreadyApproved, ApprovalVoid, ApprovalsMissing, NotAuthorized};
    pending.instruction.as_ref() == Some(&ticket.instruction)
        && !matches!(rejection, AlreadyApproved | NotAuthorized | ApprovalVoid | ApprovalsMissing)
        && !has_price(&ticket.instruction)
}
