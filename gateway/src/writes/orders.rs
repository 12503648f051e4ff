//! `/orders`: hands an order to the caller's wallet, and turns the wallet's result into a status.

use std::time::Instant;

use dgt_client::api::{self, PartState, RejectionCode, U64};
use dgt_client::{Approval, ListedOrder, Payment, PaymentError, StatusCode, Wallet, check_transfer_id};
use ledger_types::TransactionId;
use txfamilies::dec::{Label, Tally, Transfer, TransferStatus, refuse_placeholder_id};

use super::budget::wait_for_budget;
use super::json::parse_body;
use super::order_request::OrderRequest;
use super::outcome::{CallResult, Reply};
use super::payees::check_payee;
use super::problem::Problem;
use super::rights::{
    check_contract, check_order_right, check_owners, check_right_to_reject, is_hold_for_call, order_of,
    right_to,
};
use crate::caller::Caller;

pub(crate) fn put_order(caller: &Caller, id: &str, body: &[u8]) -> Reply {
    let parse = |id: Label| -> Result<(bool, ListedOrder), Problem> {
        let request = parse_body::<OrderRequest>(body, &caller.values)?.0;
        let (without_call, order) = (request.without_call, request.into_order(&id)?);
        if order.approves.is_none() {
            refuse_placeholder_id(id.as_str()).map_err(|error| Problem::Malformed(error.to_string()))?;
        }
        Ok((without_call, order))
    };
    let (without_call, order) = match checked_id(id).and_then(parse) {
        Ok(parsed) => parsed,
        Err(problem) => return problem.into(),
    };
    let (wallet, deadline) = (caller.wallet.with_deadline(), Instant::now() + caller.timeout);
    let result = match check_rights(caller, &order, without_call) {
        Ok(()) => within_budget(caller, deadline, || wallet.approve_listed(&order, id)),
        Err(Problem::Client(error)) => return Reply::undecided(error),
        // An earlier attempt may have been allowed. Its retry must not look like a payment that has failed.
        Err(problem) => match wallet.recall_listed(&order, id).transpose() {
            Some(earlier) => earlier,
            None => return problem.into(),
        },
    };
    if let Err(PaymentError::StillPending { reason, transfer }) = &result {
        match wallet.is_listed_pending(&order, id) {
            // The ledger has rejected this approval of the order that is pending, for example for a lack of coins.
            Ok(true) => return Reply::rejected(RejectionCode::of_text(reason), reason).about(transfer),
            Ok(false) => {}
            Err(error) => return reply_to_failure(error),
        }
    }
    reply_to_approval(&order, result)
}

pub(crate) fn get_order(caller: &Caller, id: &str) -> Reply {
    status_of(&caller.wallet.with_deadline(), id).unwrap_or_else(Reply::from)
}

fn status_of(wallet: &Wallet, id: &str) -> Result<Reply, Problem> {
    checked_id(id)?;
    let transfer = wallet.fresh().transfer(id)?;
    // The hold for a call counts as done only if the call ran.
    if let Some(execution) = transfer.execution.as_ref().filter(|done| is_hold_for_call(&done.instruction)) {
        let order = ListedOrder::new(execution.instruction.clone());
        if let Some(result) = wallet.recall_listed(&order, id).transpose() {
            return Ok(reply_to_approval(&order, result));
        }
    }
    if order_of(&transfer).is_none_or(|order| order.run().is_some())
        && let Some(reply) = status_of_split_run(wallet, &transfer)?
    {
        return Ok(reply);
    }
    let reply = match transfer.status() {
        TransferStatus::Pending => awaiting_approval(),
        TransferStatus::Used => {
            Reply::undecided("the id is in use, but the ledger does not show for which order")
        }
        // That execution had no `once`, and the id has been free since. The caller may mean a later payment.
        TransferStatus::Free | TransferStatus::Cancelled if transfer.execution.is_some() => {
            return Ok(reply_to_failure(PaymentError::TransferIdLapsed(transfer.into())));
        }
        TransferStatus::Done | TransferStatus::Offered => Reply::done(true),
        TransferStatus::Cancelled | TransferStatus::Expired => Reply::new(StatusCode::CONFLICT, "cancelled"),
        TransferStatus::Free => Reply::unused(),
    };
    Ok(reply.about(&transfer))
}

/// The id of a split run is also that of its first part. `None` if the status of that part is the whole truth.
fn status_of_split_run(wallet: &Wallet, first: &Transfer) -> Result<Option<Reply>, Problem> {
    let run = wallet.known_run(first.tid.as_str())?;
    if run.id != first.tid.as_str() || run.parts.len() < 2 {
        return Ok(None);
    }
    let count = |states: &[PartState]| run.parts.iter().filter(|part| states.contains(&part.state)).count();
    let (paid, open) = (count(&[PartState::Paid]), count(&[PartState::Pending, PartState::New]));
    let parts = run.parts.len();
    if paid == parts || paid == 0 && first.status() == TransferStatus::Cancelled {
        return Ok(None);
    }
    let progress = format!("{paid} of the run's {parts} parts are paid");
    if paid + open < parts {
        let message = format!("{progress}, and at least one part can never be paid");
        return Ok(Some(Reply::new(StatusCode::CONFLICT, "incomplete").with_message(message)));
    }
    let mut reply = awaiting_approval().with_message(progress);
    reply.body.transfer_status = Some(api::TransferStatus::Pending);
    Ok(Some(match &first.pending {
        Some(pending) => reply.with_tally(pending.tally()),
        None => reply,
    }))
}

pub(crate) fn delete_order(caller: &Caller, id: &str, reason: Option<&str>) -> Reply {
    let (wallet, deadline) = (caller.wallet.with_deadline(), Instant::now() + caller.timeout);
    if let Err(problem) = checked_id(id).and_then(|_| check_right_to_reject(caller, &wallet, id)) {
        return problem.into();
    }
    match within_budget(caller, deadline, || wallet.reject(id, reason)) {
        Ok(transfer) => Reply::new(StatusCode::OK, "cancelled").about(&transfer),
        // The rejection may count, so this is no refusal.
        Err(ref error @ PaymentError::StillPending { ref transfer, .. }) => {
            awaiting_approval().with_message(error).about(transfer)
        }
        Err(PaymentError::Rejected { code, reason, .. }) => Reply::rejected(code, &reason),
        Err(error) => reply_to_failure(error),
    }
}

/// Repeats an attempt that a budget refuses, as long as [waiting](wait_for_budget) helps.
fn within_budget<T>(
    caller: &Caller,
    deadline: Instant,
    attempt: impl Fn() -> Result<T, PaymentError>,
) -> Result<T, PaymentError> {
    loop {
        match attempt() {
            Err(PaymentError::NotSent(error)) if wait_for_budget(caller, &error, deadline) => {}
            result => return result,
        }
    }
}

fn checked_id(id: &str) -> Result<Label, Problem> {
    check_transfer_id(id).map_err(|problem| Problem::Malformed(format!("invalid id: {problem}")))
}

fn check_rights(caller: &Caller, order: &ListedOrder, without_call: bool) -> Result<(), Problem> {
    check_order_right(caller, right_to(&order.instruction))?;
    if !without_call {
        check_payee(caller, &order.instruction)?;
    }
    if let Some(call) = &order.call {
        check_contract(caller, &call.contract)?;
    }
    check_owners(caller)
}

fn reply_to_approval(order: &ListedOrder, result: Result<Approval, PaymentError>) -> Reply {
    match result {
        Ok(Approval::Paid(payment)) => executed(order, payment, api::TransferStatus::Done),
        Ok(Approval::Offered(opening)) => executed(order, opening, api::TransferStatus::Offered),
        Ok(Approval::Pending(tally)) => awaiting_approval().with_tally(tally),
        Err(error) => reply_to_failure(error),
    }
}

fn executed(order: &ListedOrder, payment: Payment, status: api::TransferStatus) -> Reply {
    let mut reply = Reply::done(payment.is_repeat);
    reply.body.transaction_id = Some(payment.transaction);
    reply.body.first_time_ms = payment.first_time_ms.map(U64);
    reply.body.transfer_status = Some(status);
    reply.body.results = match (&order.call, payment.receipt) {
        (Some(call), receipt) => receipt.map(|receipt| vec![CallResult::new(call.contract.clone(), receipt)]),
        (None, _) => (!is_hold_for_call(&order.instruction)).then(Vec::new),
    };
    reply
}

fn reply_to_failure(error: PaymentError) -> Reply {
    match &error {
        PaymentError::Rejected { code, reason, is_final: true } => Reply::rejected(*code, reason),
        PaymentError::TransferIdUsed(transfer) => {
            let is_cancelled = (transfer.cancellation.is_some()
                || transfer.status() == TransferStatus::Expired)
                && transfer.execution.is_none();
            let code = if is_cancelled { "transfer_id_cancelled" } else { "transfer_id_used" };
            Reply::conflict(code, &error).about(transfer)
        }
        PaymentError::TransferIdLapsed(transfer) => {
            let message = format!(
                "the transfer id {} has executed an order over 7 days ago, without `once`. If you mean that order, it \
                 is paid. For a new payment, use a new id",
                transfer.tid
            );
            Reply::conflict("not_comparable", message).about(transfer)
        }
        PaymentError::StillPending { transfer, .. } => {
            Reply::conflict("transfer_id_pending", &error).about(transfer)
        }
        PaymentError::NotPending(transfer) => Reply::conflict("not_pending", &error).about(transfer),
        PaymentError::AlreadyPaid(transfer) => Reply::conflict("too_late", &error).about(transfer),
        PaymentError::PartlyPaid { .. } => {
            Reply::new(StatusCode::CONFLICT, "incomplete").with_code("too_late").with_message(&error)
        }
        PaymentError::HeldWithoutCall { .. } => Reply::conflict("held_without_call", &error),
        _ => match error {
            PaymentError::NotSent(cause) => Problem::Client(cause).into(),
            doubt => Reply::undecided(doubt),
        },
    }
}

fn awaiting_approval() -> Reply {
    Reply::new(StatusCode::ACCEPTED, "awaiting_approval")
}

impl Reply {
    fn with_tally(mut self, Tally { approvals, needed }: Tally) -> Self {
        self.body.transfer_status = Some(api::TransferStatus::Pending);
        (self.body.approvals, self.body.approvals_needed) = (Some(approvals), Some(needed));
        self
    }

    /// Adds the state of the transfer id.
    fn about(mut self, transfer: &Transfer) -> Self {
        let used_by = transfer.execution.as_ref().or(transfer.offer.as_ref());
        self.body.transaction_id = used_by.map(|execution| TransactionId(execution.transaction));
        self.body.first_time_ms = used_by.map(|execution| U64(execution.time_ms));
        self.body.transfer_status = Some(match transfer.status() {
            TransferStatus::Free => api::TransferStatus::Free,
            TransferStatus::Pending => api::TransferStatus::Pending,
            TransferStatus::Offered => api::TransferStatus::Offered,
            TransferStatus::Expired => api::TransferStatus::Expired,
            TransferStatus::Cancelled => api::TransferStatus::Cancelled,
            TransferStatus::Done => api::TransferStatus::Done,
            TransferStatus::Used => api::TransferStatus::Used,
        });
        match &transfer.pending {
            Some(pending) => self.with_tally(pending.tally()),
            None => self,
        }
    }
}
