//! Words what has become of a transfer id.

use dgt_client::api::RejectionCode;
use ledger_types::{Rule, TransactionId};
use txfamilies::dec::{
    AccountId, Execution, Instruction, Label, Order, OrderRejection, Payer, PendingTransfer, Quantity, Reuse,
    Tally, Trade, TradeTerms, Transfer, TransferStatus,
};

use super::lookup::Lookup;
use super::outcome::{Request, has_price};
use super::status_fields::{self, status};
use crate::outcome::{Outcome, Report};
use crate::output::shell_word;
use crate::parties::names::with_names;
use dgt::clock::utc;

/// The arguments that select a payer in `approve`, `reject`, `cancel` and `transfer`.
pub(super) fn payer_flag(payer: Payer) -> Vec<String> {
    match payer {
        Payer::Pools => vec!["--payout".to_owned()],
        Payer::Account(id) => vec!["--by".to_owned(), id.to_string()],
    }
}

/// The line that runs `dgt dec VERB` for a payer's transfer id.
pub(super) fn command_line(node: Lookup<'_>, verb: &str, payer: Payer, tid: &Label) -> String {
    let (word, flags) = (shell_word(tid.as_str()), payer_flag(payer).join(" ") + &node.0.flag());
    match tid.as_str().starts_with('-') {
        true => format!("dgt dec {verb} {flags} -- {word}"),
        false => format!("dgt dec {verb} {word} {flags}"),
    }
}

/// Whether advice may name `dgt dec reject`. If the node does not respond, the advice is left out.
pub(super) fn can_reject(node: Lookup<'_>) -> bool {
    node.0.protocol().is_ok_and(|protocol| protocol.has(Rule::RejectedTransferIds))
}

/// Ends a sentence with the way to stop a pending order.
fn how_to_stop(node: Lookup<'_>, Transfer { payer, tid, .. }: &Transfer) -> String {
    format!("reject the order:\n  {}", command_line(node, "reject", *payer, tid))
}

/// The rejections that count against an order. Those of an id that has paid or is sealed have stopped none.
pub(super) fn objections(transfer: &Transfer) -> &[OrderRejection] {
    if transfer.pending.is_some() || transfer.is_void() { &transfer.rejections } else { &[] }
}

/// One line for each rejection. The reason is quoted and escaped, because another person has chosen it.
pub(super) fn rejection_lines(node: Lookup<'_>, rejections: &[OrderRejection]) -> Vec<String> {
    let line = |OrderRejection { owner, time_ms, reason, .. }: &OrderRejection| {
        let reason = reason.as_ref().map(|reason| format!(": {reason:?}")).unwrap_or_default();
        with_names(node.0, &format!("rejected by {owner} at {}", utc(*time_ms))) + &reason
    };
    rejections.iter().map(line).collect()
}

/// The line with which the buyer accepts an offer. It names no node, since the buyer has its own.
pub(super) fn acceptance_line(
    (seller, id): (AccountId, &Label),
    buyer: AccountId,
    TradeTerms { token, quantity, price }: &TradeTerms,
) -> String {
    let mut words = format!("{seller} {} {token}", shell_word(id.as_str()));
    let mut flags = format!("--price {price} --by {buyer}");
    match quantity {
        Quantity::Amount(amount) => words = format!("{words} {amount}"),
        Quantity::Item(item) => flags = format!("--item={} {flags}", shell_word(item.as_str())),
    }
    match id.as_str().starts_with('-') {
        true => format!("dgt dec trade accept {flags} -- {words}"),
        false => format!("dgt dec trade accept {words} {flags}"),
    }
}

pub(super) fn executed(transfer: &Transfer, execution: &Execution) -> Request {
    let reuse = if transfer.is_used_for_ever() { Reuse::Never } else { Reuse::AfterAWeek };
    Request {
        instruction: execution.instruction.clone(),
        payer: transfer.payer,
        tid: Some(transfer.tid.clone()),
        reuse,
        call: None,
    }
}

/// `None` unless a command is pending, and the node knows which.
pub(super) fn pending(transfer: &Transfer) -> Option<Request> {
    let pending = transfer.pending.clone()?;
    Some(Request {
        instruction: pending.instruction?,
        payer: transfer.payer,
        tid: Some(transfer.tid.clone()),
        reuse: pending.reuse,
        call: pending.call,
    })
}

/// The fields of a command's outcome that show the state of its transfer id.
pub(super) fn report_of(transfer: &Transfer) -> Report {
    let mut report = Report::default().with("transfer_status", status(transfer));
    if !transfer.rejections.is_empty() {
        report = report
            .with("rejections", status_fields::rejections(&transfer.rejections))
            .with("void", transfer.is_void());
    }
    if let Some(execution) = &transfer.execution {
        report = report
            .with("transaction_id", TransactionId(execution.transaction))
            .with("executed", utc(execution.time_ms));
    }
    report
}

pub(super) fn awaiting(Tally { approvals, needed }: Tally) -> Report {
    Report::of(Outcome::AwaitingApproval).with("approvals", approvals).with("approvals_needed", needed)
}

/// The line for a retry. `None` if the id has neither executed an order nor opened an offer.
pub(super) fn explain_repeat(transfer: &Transfer) -> Option<String> {
    let Some(execution) = &transfer.execution else {
        return Some(explain_offer(transfer, transfer.offer.as_ref()?, None));
    };
    let (time, (done, what)) = (utc(execution.time_ms), describe(transfer, execution));
    if execution.instruction.is_offer() {
        return Some(format!("the offer was accepted and paid at {time}: {what}"));
    }
    match execution.instruction.order() {
        Some(Order::Pay { to, amount, purchase: None }) => Some(format!(
            "already paid at {time}: {amount} from {} to {to}, transfer id {}",
            transfer.payer, transfer.tid
        )),
        _ => Some(format!("already {done} at {time}: {what}")),
    }
}

/// Describes what an id that is not free stands for.
pub(super) fn explain_use(transfer: &Transfer) -> String {
    let tid = &transfer.tid;
    match (&transfer.pending, &transfer.execution, &transfer.offer) {
        (Some(pending), None, _) => pending_state(transfer, pending.tally()),
        (_, Some(execution), _) => format!(
            "the transfer id {tid} was used at {} to {}",
            utc(execution.time_ms),
            executed(transfer, execution).asks(None)
        ),
        (None, None, Some(opening)) => explain_offer(transfer, opening, None),
        (None, None, None) => explain_unknown_use(transfer),
    }
}

/// Explains why the order that was `sent` can never be executed under its id.
pub(super) fn explain_other_use(transfer: &Transfer, sent: &Instruction) -> String {
    let tid = &transfer.tid;
    match (&transfer.cancellation, &transfer.execution, &transfer.offer) {
        (_, None, Some(opening)) => explain_offer(transfer, opening, Some(sent)),
        (Some(cancellation), execution, _) => {
            let from = utc(cancellation.time_ms);
            let cancelled = if transfer.is_void() {
                format!(
                    "the transfer id {tid} was rejected for ever at {from}, so a new order needs another id"
                )
            } else {
                let until = utc(transfer.free_ms);
                format!("the transfer id {tid} was cancelled at {from}, and cannot be used until {until}")
            };
            match execution {
                Some(_) => format!("{cancelled}; {}", explain_use(transfer)),
                None => format!("nothing was paid: {cancelled}"),
            }
        }
        (None, Some(execution), _) => explain_execution(transfer, execution, sent),
        (None, None, None) => explain_unknown_use(transfer),
    }
}

pub(super) fn explain_unknown_use(transfer: &Transfer) -> String {
    let Transfer { payer, tid, .. } = transfer;
    if transfer.is_sealed() {
        return format!(
            "the transfer id {tid} of {payer} is sealed as already used, and can never pay again. The ledger does not \
             show the earlier order. Do not pay under another id; check your own records"
        );
    }
    format!(
        "the outcome is unknown: {payer} used the transfer id {tid} earlier, but this node no longer \
         stores the details. Do not pay under another id; query a node with a longer history"
    )
}

/// Says how an offer stands that was not accepted, and that it is not what was `sent`, or has ended.
pub(super) fn explain_offer(transfer: &Transfer, opening: &Execution, sent: Option<&Instruction>) -> String {
    let (tid, what) = (&transfer.tid, executed(transfer, opening).asks(None));
    let state = match (&transfer.cancellation, transfer.status()) {
        (Some(cancellation), _) => format!("was cancelled at {}", utc(cancellation.time_ms)),
        (None, TransferStatus::Expired) => "has expired".to_owned(),
        (None, _) => format!("has been open since {}", utc(opening.time_ms)),
    };
    let state = format!("the offer {tid} {state}, and has moved nothing: {what}");
    match sent.filter(|sent| !sent.is_cancel()) {
        Some(sent) if transfer.status() != TransferStatus::Offered && sent.repeats(&opening.instruction) => {
            format!("{state}\nthe offer's transfer id is used permanently, so a new offer needs another id")
        }
        Some(_) => format!("this command was NOT executed, and needs another transfer id: {state}"),
        None => state,
    }
}

/// The status of the offer that an acceptance is for, if that is no longer open. A node that does not answer leaves it at
/// the ledger's own rejection.
fn closed_offer(node: Lookup<'_>, instruction: &Instruction) -> Option<&'static str> {
    let Instruction::Trade(Trade::Accept { seller, offer, .. }) = instruction else { return None };
    let transfer = node.transfer((*seller).into(), offer).ok()?;
    (transfer.offer.is_some() && transfer.status() != TransferStatus::Offered).then(|| status(&transfer))
}

pub(super) fn pending_state(transfer: &Transfer, tally: Tally) -> String {
    let what = pending(transfer).map(|request| format!(": {}", request.asks(None))).unwrap_or_default();
    format!("{} is still pending, {} of {}{what}", transfer.tid, tally.approvals, tally.needed)
}

/// The next step for a pending order, after the ledger has rejected the order that was `sent` with this `code`.
pub(super) fn explain_pending(
    node: Lookup<'_>,
    transfer: &Transfer,
    sent: &Instruction,
    code: RejectionCode,
) -> String {
    use RejectionCode::{AlreadyApproved, ApprovalVoid, ApprovalsMissing, NotAuthorized};
    let Transfer { payer, tid, .. } = transfer;
    let Some(tally) = transfer.pending.as_ref().map(PendingTransfer::tally) else {
        return explain_use(transfer);
    };
    let is_about_approval = matches!(code, AlreadyApproved | ApprovalVoid | ApprovalsMissing | NotAuthorized);
    let state = pending_state(transfer, tally);
    let line = |verb: &str| command_line(node, verb, *payer, tid);
    let first = pending(transfer).map(|request| request.instruction);
    let is_other = first.as_ref().is_some_and(|first| !sent.repeats(first));
    match sent {
        _ if let Some(status) = first.as_ref().and_then(|first| closed_offer(node, first)) => format!(
            "{state}\nthis order can no longer pay, because the offer that it accepts is {status}.{} The order will \
             lapse by itself. To end the order sooner, {}",
            if is_other {
                " This command differs from the pending order, so give it another id with --tid."
            } else {
                ""
            },
            how_to_stop(node, transfer)
        ),
        _ if sent.is_cancel() => format!(
            "{state}\nthe order can still be {}. To prevent that, {}",
            if first.as_ref().is_some_and(Instruction::is_offer) { "opened" } else { "paid" },
            how_to_stop(node, transfer)
        ),
        _ if has_price(sent) || first.as_ref().is_some_and(has_price) => format!(
            "{state}\nthe pending order is not an exchange, so it would take effect without the buyer's payment. To \
             stop the pending order, {}",
            how_to_stop(node, transfer)
        ),
        _ if is_other => format!(
            "{state}\nthis command differs from the pending order, and was not counted. If the pending \
             order is right, approve it with:\n  {}\notherwise, send this command with another id, and \
             stop the pending order first. To do so, {}",
            line("approve"),
            how_to_stop(node, transfer)
        ),
        _ if has_end(sent) && first.as_ref().is_some_and(|first| first != sent) => format!(
            "{state}\nthis command has a different end time than the pending order, and was not counted. If \
             the pending order is right, approve it with:\n  {}",
            line("approve")
        ),
        _ if !is_about_approval => format!(
            "{state}\nthis approval was not counted. Fix the cause and approve again. To abandon the order instead, {}",
            how_to_stop(node, transfer)
        ),
        _ => format!(
            "{state}\nto approve it, a signer who has not yet done so runs this with their own --key, and \
             --as if needed:\n  {}",
            line("approve")
        ),
    }
}

fn has_end(instruction: &Instruction) -> bool {
    instruction.is_offer() || matches!(instruction.order(), Some(Order::Hold { .. }))
}

/// `paid` or `done`, and what an execution did.
pub(super) fn describe(transfer: &Transfer, execution: &Execution) -> (&'static str, String) {
    let request = executed(transfer, execution);
    request.moved(None).map_or_else(|| ("done", request.asks(None)), |what| ("paid", what))
}

/// Says what an id has executed, and that this is not what was `sent`.
fn explain_execution(transfer: &Transfer, execution: &Execution, sent: &Instruction) -> String {
    let (tid, time, (_, what)) = (&transfer.tid, utc(execution.time_ms), describe(transfer, execution));
    // An offer is accepted only once, under whichever id.
    if matches!(sent, Instruction::Trade(_)) {
        return format!(
            "this command was NOT executed, and needs another id in --tid. {tid} belongs to a different order, \
             executed at {time}: {what}"
        );
    }
    if has_end(sent) && sent.repeats(&execution.instruction) {
        return format!(
            "this command was NOT executed. An earlier order used the transfer id {tid} at {time} to create the same \
             hold, but with another end or without this contract call: {what}\ncheck what happened to the hold before \
             you pay under another id"
        );
    }
    format!(
        "this command was NOT executed. {tid} belongs to a different order, executed at {time}: {what}\n\
         check whether that order was for the same invoice before you pay under another id"
    )
}
