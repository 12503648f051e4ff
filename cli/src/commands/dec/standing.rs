//! Words what has become of a transfer id.

use dgt_client::Standing;
use ledger_types::{Rule, TransactionId};
use txfamilies::dec::{
    AccountId, Command, Execution, Instruction, Label, Order, OrderRejection, Payer, Quantity, Reuse, Tally,
    Trade, TradeTerms, Transfer, TransferStatus,
};

use super::conclusion::Conclusion;
use super::lookup::Lookup;
use super::outcome::{Request, has_price};
use super::status_fields::status;
use crate::outcome::Outcome;
use crate::output::shell_word;
use crate::parties::names::with_names;
use dgt::clock::utc;

const NOT_TAKEN: &str = "but the contract has NOT taken these coins. Make the same call without --pay, or refund the hold once \
     it has ended";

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

/// Whether advice may name `dgt dec reject`. If the node does not respond, the advice names `cancel`, which always works.
pub(super) fn can_reject(node: Lookup<'_>) -> bool {
    node.0.protocol().is_ok_and(|protocol| protocol.has(Rule::RejectedTransferIds))
}

/// Ends a sentence with the way to stop a pending order.
fn how_to_stop(node: Lookup<'_>, Transfer { payer, tid, .. }: &Transfer) -> String {
    if can_reject(node) {
        format!("reject the order:\n  {}", command_line(node, "reject", *payer, tid))
    } else {
        format!("each signer who has approved it runs:\n  {}", command_line(node, "cancel", *payer, tid))
    }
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

/// What the library's decision on a transfer id means for the command that was `sent`. A free id gives no text.
pub(super) fn conclude(
    node: Lookup<'_>,
    transfer: &Transfer,
    standing: &Standing,
    sent: Option<&Instruction>,
) -> Conclusion {
    let tid = &transfer.tid;
    let is_cancel = sent.and_then(Instruction::command) == Some(&Command::Cancel);
    let repeated = |first: &Execution| explain_execution(transfer, first, sent.filter(|_| is_cancel));
    let done_by = |first: &Execution, outcome, text: String| Conclusion {
        transaction: Some(TransactionId(first.transaction)),
        ..Conclusion::of(outcome).and(text)
    };
    let mut conclusion = match standing {
        // A batch that is on its way may still use a free id, so its status is not reported.
        Standing::Unused | Standing::Contested => return Conclusion::default(),
        Standing::Repeated(first) => Conclusion {
            is_retry: !is_cancel && !first.instruction.is_offer(),
            ..done_by(first, Outcome::AlreadyDone, repeated(first))
        },
        Standing::HeldWithoutCall(first) => {
            done_by(first, Outcome::Incomplete, repeated(first)).and(NOT_TAKEN)
        }
        Standing::StillOffered(first) => {
            done_by(first, Outcome::AlreadyDone, explain_offer(transfer, first, None))
        }
        Standing::NotCalled(first) => Conclusion::saying(format!(
            "this command was NOT executed. An earlier order used the transfer id {tid} at {} to create the same \
             hold, but without this contract call. The earlier order was: {}\ncheck what happened to the hold before \
             you pay under another id",
            utc(first.time_ms),
            executed(transfer, first).asks(None)
        )),
        Standing::Executed(first) if is_cancel && transfer.status() != TransferStatus::Done => {
            let (status, earlier) = (status(transfer), earlier_execution(transfer, first));
            let warning = Some(format!("the transfer id {tid} is {status} now, but {earlier}"));
            Conclusion { warning, ..Conclusion::default() }
        }
        Standing::Executed(first) => Conclusion::saying(explain_execution(transfer, first, sent)),
        Standing::Offered(opening) => Conclusion::saying(explain_offer(transfer, opening, sent)),
        Standing::Cancelled(_) if let Some(opening) = &transfer.offer => {
            Conclusion::saying(explain_offer(transfer, opening, sent))
        }
        Standing::Cancelled(cancellation) => {
            let from = utc(cancellation.time_ms);
            let cancelled = if transfer.is_void() {
                format!(
                    "the transfer id {tid} was rejected for ever at {from}, so a new order needs another id"
                )
            } else {
                let until = utc(transfer.free_ms);
                format!("the transfer id {tid} was cancelled at {from}, and cannot be used until {until}")
            };
            let text = match &transfer.execution {
                Some(earlier) => format!("{cancelled}; {}", earlier_execution(transfer, earlier)),
                None => format!("nothing was paid: {cancelled}"),
            };
            Conclusion { outcome: is_cancel.then_some(Outcome::AlreadyDone), ..Conclusion::saying(text) }
        }
        Standing::Approved(tally) => {
            Conclusion::awaiting(*tally).and(explain_pending(node, transfer, *tally, None))
        }
        Standing::Blocked { tally, .. } => Conclusion::saying(explain_impossible(node, transfer, *tally)),
        Standing::Pending(tally) => Conclusion::saying(explain_pending(node, transfer, *tally, sent)),
        Standing::Unknown => Conclusion::of(Outcome::Unknown).and(explain_unknown_use(transfer)),
    };
    conclusion.lines.extend(rejection_lines(node, objections(transfer)));
    conclusion.about(transfer)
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

/// Says what to do about a pending order that cannot be executed now.
fn explain_impossible(node: Lookup<'_>, transfer: &Transfer, tally: Tally) -> String {
    let first = pending(transfer).map(|request| request.instruction);
    if first.as_ref().is_some_and(|first| closed_offer(node, first).is_some()) {
        return explain_pending(node, transfer, tally, first.as_ref());
    }
    format!(
        "{}\nthis approval was not counted. Fix the cause and approve again. To abandon the order instead, {}",
        pending_state(transfer, tally),
        how_to_stop(node, transfer)
    )
}

pub(super) fn pending_state(transfer: &Transfer, tally: Tally) -> String {
    let what = pending(transfer).map(|request| format!(": {}", request.asks(None))).unwrap_or_default();
    format!("{} is still pending, {} of {}{what}", transfer.tid, tally.approvals, tally.needed)
}

fn explain_pending(
    node: Lookup<'_>,
    transfer: &Transfer,
    tally: Tally,
    sent: Option<&Instruction>,
) -> String {
    let Transfer { payer, tid, .. } = transfer;
    let state = pending_state(transfer, tally);
    let line = |verb: &str| command_line(node, verb, *payer, tid);
    let first = pending(transfer).map(|request| request.instruction);
    let other = sent.filter(|sent| first.as_ref().is_some_and(|first| !sent.repeats(first)));
    match sent {
        _ if let Some(status) = first.as_ref().and_then(|first| closed_offer(node, first)) => format!(
            "{state}\nthis order can no longer pay, because the offer that it accepts is {status}.{} The order will \
             lapse by itself. To end the order sooner, {}",
            if other.is_some() {
                " This command differs from the pending order, so give it another id with --tid."
            } else {
                ""
            },
            how_to_stop(node, transfer)
        ),
        Some(cancel) if cancel.is_cancel() => format!(
            "{state}\nthe order can still be {}. To prevent that, {}",
            if first.as_ref().is_some_and(Instruction::is_offer) { "opened" } else { "paid" },
            how_to_stop(node, transfer)
        ),
        _ if sent.into_iter().chain(&first).any(has_price) => format!(
            "{state}\nthe pending order is not an exchange, so it would take effect without the buyer's payment. To \
             stop the pending order, {}",
            how_to_stop(node, transfer)
        ),
        _ if other.is_some() => format!(
            "{state}\nthis command differs from the pending order, and was not counted. If the pending \
             order is right, approve it with:\n  {}\notherwise, send this command with another id, and \
             stop the pending order first. To do so, {}",
            line("approve"),
            how_to_stop(node, transfer)
        ),
        Some(sent) if has_end(sent) && first.as_ref().is_some_and(|first| first != sent) => format!(
            "{state}\nthis command has a different end time than the pending order, and was not counted. If \
             the pending order is right, approve it with:\n  {}",
            line("approve")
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

/// An execution after which the id has been free again. It may or may not be the payment that the user means.
fn earlier_execution(transfer: &Transfer, execution: &Execution) -> String {
    format!("it was used at {} to {}", utc(execution.time_ms), executed(transfer, execution).asks(None))
}

/// Says what an id has executed, and that this is not what was `sent`.
fn explain_execution(transfer: &Transfer, execution: &Execution, sent: Option<&Instruction>) -> String {
    let (tid, time) = (&transfer.tid, utc(execution.time_ms));
    let request = executed(transfer, execution);
    let (done, what) =
        request.moved(None).map_or_else(|| ("done", request.asks(None)), |what| ("paid", what));
    match sent {
        Some(cancel) if cancel.is_cancel() => {
            format!("too late to cancel: already {done} at {time}: {what}")
        }
        // An offer is accepted only once, under whichever id.
        Some(Instruction::Trade(_)) => format!(
            "this command was NOT executed, and needs another id in --tid. {tid} belongs to a different \
             order, executed at {time}: {what}"
        ),
        Some(_) => format!(
            "this command was NOT executed. {tid} belongs to a different order, executed at {time}: {what}\n\
             check whether that order was for the same invoice before you pay under another id"
        ),
        None if execution.instruction.is_offer() => {
            format!("the offer was accepted and paid at {time}: {what}")
        }
        None => {
            let payer = transfer.payer;
            let what = match execution.instruction.order() {
                Some(Order::Pay { to, amount, purchase: None }) if payer != (*to).into() => {
                    format!("{tid} sent {amount} from {payer} to {to}")
                }
                _ => what,
            };
            format!("already {done} at {time}: {what}. This retry changed nothing.")
        }
    }
}
