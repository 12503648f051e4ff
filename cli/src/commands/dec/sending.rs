//! Checks an order, hands it to the client, and prints what the client returns.

use std::io::Write;

use anyhow::{Error, Result, anyhow};
use dgt_client::{Approval, Intent, Payment, PaymentError};
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{
    Account, BalanceChange, Command, Instruction, Label, Payer, RecordName, Tally, Ticket, Trade,
    TransferStatus,
};

use super::cautions;
use super::delivery::Delivery;
use super::guards::check_payer;
use super::outcome::{Request, has_price, is_payment};
use super::standing::{self, acceptance_line, command_line};
use super::wallet::{Given, Wallet};
use crate::ask::confirm_at_terminal;
use crate::outcome::{self, Outcome, RefusalCode, Report};
use crate::reading::readable::events_of;
use crate::writing::commit::{Sent, commit, print_if_pending};
use crate::writing::unfinished::{PAYMENT, RunId};
use dgt::clock::utc;

impl Wallet<'_> {
    /// Gives a command, with a transfer id if it has or needs one.
    pub(super) fn give(&mut self, out: &mut dyn Write, command: Instruction) -> Result<Given> {
        match Payer::of(&command, self.account()) {
            Some(payer) if is_payment(&command, self.account()) => self.pay(out, payer, command),
            Some(_) if self.tid.is_some() => self.give_with_id(out, command),
            _ => self.give_without_id(out, command),
        }
    }

    fn pay(&mut self, out: &mut dyn Write, payer: Payer, command: Instruction) -> Result<Given> {
        PAYMENT.require_id_or_person(self.tid.as_ref().map(Label::as_str))?;
        // Co-signers must agree on an id. If each got its own, they would begin one payment each.
        if self.tid.is_none() && self.approvals_needed(payer)? > 1 {
            let message = "nothing was sent: co-signers are needed for this order, and they approve it by its transfer \
                           id. Choose an id with --tid";
            return Err(outcome::refusal(RefusalCode::Usage, message));
        }
        let run =
            RunId::choose(PAYMENT, &self.request_text(&command)?, self.tid.as_ref().map(Label::as_str))?;
        self.tid = Some(run.id.parse()?);
        let mut approval = None;
        let result = self.give_with_id(out, command).map(|given| {
            approval = given.approval;
            given.report
        });
        Ok(Given { report: run.finish(result)?, approval })
    }

    fn give_with_id(&mut self, out: &mut dyn Write, command: Instruction) -> Result<Given> {
        let checked = self.check(&command);
        // Only now, because a person may have taken longer than a signed command is valid.
        let intent = self.intent(command)?;
        let result = match checked {
            Ok(()) => match self.writer()?.send(intent.clone()) {
                Err(PaymentError::NotSent(error)) => self.unless_repeat(&intent, error.into())?,
                result => result,
            },
            Err(error) => self.unless_repeat(&intent, error)?,
        };
        match result {
            Ok(approval) => {
                Ok(Given { report: self.print(out, &intent.ticket, &approval)?, approval: Some(approval) })
            }
            Err(PaymentError::Unknown { .. }) if print_if_pending(out, self.wait)? => Ok(pending()),
            Err(error) => Err(self.explain(&intent.ticket, error)),
        }
    }

    /// The repeat of a payment that was made may fail for any reason, such as a policy, or a payee who has left since.
    /// So `error` is the command's only if the transfer id has no other outcome.
    fn unless_repeat(&self, intent: &Intent, error: Error) -> Result<Result<Approval, PaymentError>> {
        match self.of_library()?.recall(intent).transpose() {
            None => Err(Report::default().id_checked().failing(error)),
            Some(Err(PaymentError::NotSent(_))) => Err(error),
            Some(result) => Ok(result),
        }
    }

    fn give_without_id(&mut self, out: &mut dyn Write, command: Instruction) -> Result<Given> {
        self.check(&command)?;
        let ticket = self.ticket(command)?;
        if matches!(ticket.instruction.command(), Some(Command::Emission(_) | Command::Appoint(_))) {
            return Ok(Given { report: self.vote(out, &ticket)?, approval: None });
        }
        let transaction = self.sign(&ticket, dgt_client::new_nonce()?)?;
        if self.commit(out, vec![transaction], &[&ticket])? == Sent::Pending {
            return Ok(pending());
        }
        Ok(Given { report: Report::default(), approval: None })
    }

    /// Commits a member's vote. Only its receipt shows whether the command is executed, or needs more votes.
    pub(super) fn vote(&self, out: &mut dyn Write, ticket: &Ticket) -> Result<Report> {
        let batch = self.key.round_of(vec![self.sign(ticket, dgt_client::new_nonce()?)?], 1)?;
        let sent = commit(out, self.node.0, &batch, &[], self.wait).map_err(super::failure::with_advice)?;
        if sent == Sent::Pending {
            return Ok(pending().report);
        }
        let events = self.node.events(&batch.transactions[0].header_signature, &batch.header_signature);
        let events = events.map_err(|error| {
            let problem = "the vote is committed, but dgt cannot tell whether more votes are needed";
            Report::of(Outcome::Unknown).failing(error.context(problem))
        })?;
        let request = self.request(ticket);
        let Some(tally) = events.iter().find_map(Tally::of_event) else {
            writeln!(out, "{}", request.done(None))?;
            return Ok(Report::default());
        };
        let Tally { approvals, needed } = tally;
        writeln!(out, "{approvals} of {needed} have voted, nothing changed yet: {}", request.asks(None))?;
        Ok(standing::awaiting(tally).step_only())
    }

    /// Commits signed commands in one batch, and prints what their `tickets` have done.
    pub(super) fn commit(
        &self,
        out: &mut dyn Write,
        transactions: Vec<proto::Transaction>,
        tickets: &[&Ticket],
    ) -> Result<Sent> {
        let batch = self.key.round_of(transactions, 1)?;
        let sent = commit(out, self.node.0, &batch, &[], self.wait).map_err(super::failure::with_advice)?;
        if sent == Sent::Committed {
            for ticket in tickets {
                writeln!(out, "{}", self.request(ticket).done(None))?;
            }
        }
        Ok(sent)
    }

    /// Refuses what is probably a slip, and prompts a person where that is due.
    fn check(&mut self, command: &Instruction) -> Result<()> {
        if let Some(objection) = self.objection.take() {
            return Err(objection);
        }
        if let Some(tid) = &self.tid
            && self.by.is_none()
            && command.is_order()
        {
            check_payer(self.node, &self.key, std::slice::from_ref(tid))?;
        }
        cautions::check_order(self, command)?;
        self.question.map_or(Ok(()), confirm_at_terminal)
    }

    /// Identifies a payment without its id. The notes of 0.6.0 are named after the same text.
    fn request_text(&self, command: &Instruction) -> Result<String> {
        let requested = match command.as_requested() {
            Instruction::Command(command) => format!("{command:?}"),
            other => format!("{other:?}"),
        };
        let network = Some(self.node.0.network_id()?);
        let call = self.delivery.as_ref().and_then(Delivery::json).unwrap_or_default();
        Ok(format!("dec {network:?} {} {} {requested}{call}", self.key.seen, self.account()))
    }

    fn approvals_needed(&self, payer: Payer) -> Result<usize> {
        let coin = self.node.coin()?;
        let Payer::Account(id) = payer else { return Ok(coin.issuers.needed) };
        let account =
            self.node.record(&RecordName::Account(id))?.unwrap_or_else(|| Account::new(id, &coin, 0));
        Ok(account.signers(|| anyhow::Ok(coin))?.needed)
    }

    pub(super) fn request(&self, ticket: &Ticket) -> Request {
        let Ticket { instruction, tid, reuse, call, by, .. } = ticket.clone();
        let account = by.unwrap_or_else(|| self.account());
        let payer = Payer::of(&instruction, account).unwrap_or_else(|| account.into());
        Request { instruction, payer, tid, reuse, call }
    }

    /// Prints the line about an order that the client reports as a success.
    pub(super) fn print(&self, out: &mut dyn Write, ticket: &Ticket, approval: &Approval) -> Result<Report> {
        let request = self.request(ticket);
        let report = match approval {
            Approval::Paid(payment) | Approval::Offered(payment) if payment.is_repeat => {
                self.print_repeat(out, &request, payment)?
            }
            Approval::Paid(payment) => self.print_payment(out, &request, payment)?,
            Approval::Offered(_) => self.print_offer(out, &request)?,
            Approval::Pending(tally) => self.print_approval(out, &request, *tally)?,
        };
        Ok(report.id_checked())
    }

    fn print_payment(&self, out: &mut dyn Write, request: &Request, payment: &Payment) -> Result<Report> {
        let events = payment.order_receipt.clone().map(events_of).unwrap_or_default();
        let change = events.iter().find_map(BalanceChange::of).map(|change| change.change);
        writeln!(out, "{}", request.done(change.as_deref()))?;
        if let (Some(delivery), Some(receipt)) = (&self.delivery, &payment.receipt) {
            let events = events_of(receipt.clone());
            writeln!(out, "{}", delivery.outcome(self.account(), &request.instruction, &events))?;
        }
        Ok(Report::of(Outcome::Committed).with("transaction_id", payment.transaction))
    }

    fn print_repeat(&self, out: &mut dyn Write, request: &Request, payment: &Payment) -> Result<Report> {
        let time = payment.first_time_ms.map(utc);
        let report = Report::of(Outcome::AlreadyDone)
            .with("transaction_id", payment.transaction)
            .with("executed", &time);
        // Only the ledger's record has the end of the first order, and the state of an offer.
        let transfer = request.tid.as_ref().and_then(|tid| self.node.transfer(request.payer, tid).ok());
        let Some((line, transfer)) =
            transfer.and_then(|transfer| Some((standing::explain_repeat(&transfer)?, transfer)))
        else {
            writeln!(out, "already done at {}: {}", time.unwrap_or_default(), request.asks(None))?;
            return Ok(report);
        };
        writeln!(out, "{line}")?;
        Ok(report.or(standing::report_of(&transfer)))
    }

    fn print_offer(&self, out: &mut dyn Write, request: &Request) -> Result<Report> {
        writeln!(out, "the offer is open: {}", request.asks(None))?;
        let report = Report::of(Outcome::Committed).with("transfer_status", "offered");
        let (Instruction::Trade(Trade::Offer { buyer, terms, .. }), Some(tid)) =
            (&request.instruction, &request.tid)
        else {
            return Ok(report);
        };
        Ok(report.and(format!(
        "nothing moves until the buyer accepts. The buyer runs this with their own --key, and --as if needed:\n  {}",
        acceptance_line((self.account(), tid), *buyer, terms)
    )))
    }

    fn print_approval(&self, out: &mut dyn Write, request: &Request, tally: Tally) -> Result<Report> {
        let done = match &request.instruction {
            command if command.is_offer() => "offered",
            command if is_payment(command, self.account()) => "paid",
            _ => "changed",
        };
        let Tally { approvals, needed } = tally;
        let Some(tid) = &request.tid else { return Ok(standing::awaiting(tally)) };
        writeln!(
            out,
            "{approvals} of {needed} have approved {tid}, nothing {done} yet: {}",
            request.asks(None)
        )?;
        let report = standing::awaiting(tally).with("transfer_status", "pending");
        if has_price(&request.instruction) {
            return Ok(report);
        }
        Ok(report.and(format!(
            "to approve it, a co-signer runs this with their own --key, and --as if needed:\n  {}",
            command_line(self.node, "approve", request.payer, tid)
        )))
    }

    /// The error of a command that could not build its order, and so cannot compare it with an earlier use of its id.
    pub(super) fn before_order(&self, error: Error) -> Error {
        let Some(tid) = &self.tid else { return error };
        // After a failed request, a retry can still build the order and compare it.
        if let Some(cause) = Report::client_error(&error)
            && (cause.is_temporary() || cause.may_have_arrived())
        {
            return error;
        }
        let Ok(transfer) = self.node.0.ask(|node| node.transfer(self.payer(), tid)) else { return error };
        let is_unused = matches!(transfer.status(), TransferStatus::Free | TransferStatus::Cancelled);
        if is_unused && transfer.execution.is_none() {
            return Report::default().id_checked().failing(error);
        }
        let report = Report::of(Outcome::Refused).with_code(RefusalCode::NotComparable).id_checked();
        let note = format!("an earlier run may have given this order: {}", standing::explain_use(&transfer));
        report.or(standing::report_of(&transfer)).and(note).failing(anyhow!(dgt::reason::reason(&error)))
    }
}

fn pending() -> Given {
    Given {
        report: Report::default().and("nothing is paid or changed until the batch is committed"),
        approval: None,
    }
}
