//! Words what has become of a transfer id.

use dgt_client::Standing;
use txfamilies::dec::{
    Command, Execution, Instruction, Label, Payer, Reuse, Tally, Transfer, TransferStatus,
};

use super::lookup::Lookup;
use super::outcome::Request;
use crate::output::shell_word;
use dgt::clock::utc;

/// The arguments that select a payer in `approve`, `cancel` and `transfer`.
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

pub(super) fn status(transfer: &Transfer) -> &'static str {
    match transfer.status() {
        TransferStatus::Free => "free",
        TransferStatus::Pending => "pending",
        TransferStatus::Offered => "offered",
        TransferStatus::Expired => "expired",
        TransferStatus::Cancelled => "cancelled",
        TransferStatus::Done => "done",
        TransferStatus::Used => "used",
    }
}

pub(super) fn executed(transfer: &Transfer, execution: &Execution) -> Request {
    let reuse = if transfer.is_used_for_ever() { Reuse::Never } else { Reuse::AfterAWeek };
    Request {
        instruction: execution.instruction.clone(),
        payer: transfer.payer,
        tid: Some(transfer.tid.clone()),
        reuse,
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
    })
}

/// Says what has become of an id, unless it is free.
pub(super) fn describe(node: Lookup<'_>, payer: Payer, tid: &Label) -> anyhow::Result<Option<String>> {
    let transfer = node.transfer(payer, tid)?;
    Ok(explain(node, &transfer, Standing::of(&transfer, Reuse::AfterAWeek, false), None))
}

/// Says what the standing of its id means for the command that was `sent`, unless the id is free.
pub(super) fn explain(
    node: Lookup<'_>,
    transfer: &Transfer,
    standing: Standing<'_>,
    sent: Option<&Instruction>,
) -> Option<String> {
    let Transfer { payer, tid, .. } = transfer;
    Some(match standing {
        Standing::Unused => return None,
        Standing::Executed(execution)
            if sent.and_then(Instruction::command) == Some(&Command::Cancel)
                && transfer.status() != TransferStatus::Done =>
        {
            format!(
                "warning: the transfer id {tid} is {} now, but {}",
                status(transfer),
                earlier_execution(transfer, execution)
            )
        }
        Standing::Executed(execution) => explain_execution(transfer, execution, sent),
        Standing::Cancelled(cancellation) => {
            let (from, until) = (utc(cancellation.time_ms), utc(transfer.free_ms));
            let cancelled =
                format!("the transfer id {tid} was cancelled at {from}, and is void until {until}");
            match &transfer.execution {
                Some(earlier) => format!("{cancelled}; {}", earlier_execution(transfer, earlier)),
                None => format!("nothing was paid: {cancelled}"),
            }
        }
        Standing::Pending(first) => explain_pending(node, transfer, first.tally(), sent),
        Standing::Offered(opening) => {
            format!(
                "{tid} is {}, and has moved nothing: {}",
                status(transfer),
                executed(transfer, opening).asks(None)
            )
        }
        Standing::Unknown => format!(
            "the outcome is unknown: {payer} used the transfer id {tid} earlier, but this node cannot tell for what. \
             Ask one with a longer history, and do not pay under another id"
        ),
    })
}

fn explain_pending(
    node: Lookup<'_>,
    transfer: &Transfer,
    tally: Tally,
    sent: Option<&Instruction>,
) -> String {
    let Transfer { payer, tid, .. } = transfer;
    let request = pending(transfer);
    let what = request.as_ref().map(|request| format!(": {}", request.asks(None))).unwrap_or_default();
    let state = format!("{tid} is still pending, {} of {}{what}", tally.approvals, tally.needed);
    let line = |verb: &str| command_line(node, verb, *payer, tid);
    match sent {
        Some(cancel) if cancel.is_cancel() => {
            format!(
                "{state}\nit can be paid until each signer who has approved it has run:\n  {}",
                line("cancel")
            )
        }
        Some(other) if request.is_some_and(|request| !other.repeats(&request.instruction)) => format!(
            "{state}\nthis command differs from that one, and was not counted. If that one is right, approve it by:\n  {}",
            line("approve")
        ),
        _ => format!(
            "{state}\na signer who has not approved it does so, with its own --key and any --as, by:\n  {}",
            line("approve")
        ),
    }
}

/// An execution after which the id has been free again. It may or may not be the payment that the user means.
fn earlier_execution(transfer: &Transfer, execution: &Execution) -> String {
    format!("it was used at {} to {}", utc(execution.time_ms), executed(transfer, execution).asks(None))
}

fn explain_execution(transfer: &Transfer, execution: &Execution, sent: Option<&Instruction>) -> String {
    let time = utc(execution.time_ms);
    let request = executed(transfer, execution);
    let (done, what) =
        request.moved(None).map_or_else(|| ("done", request.asks(None)), |what| ("paid", what));
    match sent {
        Some(cancel) if cancel.is_cancel() => {
            format!("too late to cancel: already {done} at {time}: {what}")
        }
        Some(other) if !other.repeats(&execution.instruction) => format!(
            "this command was NOT executed. {} belongs to a different one, of {time}: {what}\n\
             check whether that was for the same invoice, before you pay under another id",
            transfer.tid
        ),
        _ => format!("already {done} at {time}, and not {done} again: {what}"),
    }
}
