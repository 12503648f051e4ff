//! Signs and posts the open parts of a reviewed run, one batch each, and reports how far the run has come.

use std::io::Write;

use anyhow::{Error, Result, anyhow};
use dgt_client::api::{RejectionCode, RunProblemKind};
use dgt_client::{Recovery, RunStep};
use txfamilies::BatchSigner as _;
use txfamilies::dec::{Tally, Ticket};

use super::left_out;
use super::progress::Progress;
use super::review::{Review, faults_in};
use super::wording::counted;
use crate::ask::{confirm_routine, is_strict, tell};
use crate::commands::dec::claim;
use crate::commands::dec::conclusion::Conclusion;
use crate::commands::dec::standing::command_line;
use crate::commands::dec::wallet::Wallet;
use crate::connection::in_flight::{self, Enforced};
use crate::connection::slowdown;
use crate::outcome::Outcome;
use crate::output::printable;
use crate::writing::submit::{self, NotCommitted, Reach};

const REPEAT: &str = "fix the cause, and run the same command again; it pays nothing twice";

pub(super) fn sign_open_parts(
    out: &mut dyn Write,
    wallet: &Wallet<'_>,
    mut review: Review<'_>,
) -> Result<()> {
    if let Some(first) = review.steps.next_to_sign() {
        claim::warn_of(wallet.node, wallet.account())?;
        let is_last =
            review.steps.steps()[first].tally.is_some_and(|tally| tally.approvals + 1 >= tally.needed);
        // Nothing that `--strict` refuses is left: the file's doubts are faults, and a checker has identified the run.
        if !is_strict() {
            confirm_routine(if is_last { "Pay the run?" } else { "Approve the run?" })?;
        }
        in_flight::repeat_with(&wallet.repeat_with, Enforced::ForEver);
    }
    while let Some(at) = review.steps.next_to_sign() {
        let step = review.steps.steps()[at].clone();
        let posted = post(out, wallet, &step).map(|tally| review.steps.note(at, tally, false));
        let failure = posted.err().and_then(|error| after_failure(wallet, &mut review, at, error));
        review.record();
        if let Some(conclusion) = failure {
            return conclusion.publish();
        }
    }
    conclude(out, wallet, &review).publish()
}

/// Returns the part's approvals, or `None` if it is paid. Without waiting, the approvals are those from before.
fn post(out: &mut dyn Write, wallet: &Wallet<'_>, step: &RunStep) -> Result<Option<Tally>> {
    let ticket = Ticket { tid: Some(step.id.clone()), ..wallet.ticket(step.run.clone())? };
    let transaction = wallet.of_library()?.sign_approval(&ticket, step.approves, dgt_client::new_nonce()?)?;
    let transaction_id = transaction.header_signature.clone();
    let batch = wallet.key.round_of(vec![transaction], 1)?;
    let (batch_id, summary) = (batch.header_signature.clone(), step.run.summary());
    let what = format!("{}, {}, sum {}", step.id, counted(summary.count, "payment"), summary.total);
    submit::post(out, wallet.node.0, batch, &what, wallet.wait)?;
    if wallet.wait.is_zero() {
        return Ok(step.tally);
    }
    let events =
        wallet.node.events(&transaction_id, &batch_id).map_err(|error| error.context(UnreadReceipt))?;
    Ok(events.iter().find_map(Tally::of_event))
}

#[derive(Debug, thiserror::Error)]
#[error("the batch is committed, but its receipt cannot be read")]
struct UnreadReceipt;

/// `None` if the run can go on, because the part has been approved or paid all the same.
fn after_failure(
    wallet: &Wallet<'_>,
    review: &mut Review<'_>,
    at: usize,
    error: Error,
) -> Option<Conclusion> {
    let is_committed = error.is::<UnreadReceipt>();
    let is_rejected = matches!(Reach::of(&error), Reach::Rejected(_));
    let mut conclusion = Conclusion::default();
    let (mut progress, mut is_repeatable) = (None, true);
    // A batch that is still open makes the outcome unknown, whatever a plan shows now.
    if is_committed || is_rejected {
        match review.steps.recover(at) {
            Ok(Recovery::Done) if is_committed => {
                let tally = review.steps.steps()[at].tally;
                review.steps.note(at, tally, false);
                return None;
            }
            Ok(Recovery::Done) => {
                tell(
                    "note: another batch has already done the same for this part, so the rejection does not matter",
                );
                return None;
            }
            // The user has seen other figures.
            Ok(Recovery::Changed) => {
                conclusion.lines.push("another order has just paid some of the lines".to_owned());
            }
            Ok(Recovery::Failed(plan)) => {
                let faults = faults_in(review.list, &plan).into_iter();
                let faults = faults.map(|fault| format!("line {}: {}", fault.line, fault.message));
                let problems = plan.problems.iter().map(|problem| problem.message.clone());
                conclusion.lines.extend(faults.chain(problems).map(|reason| printable(&reason)));
                let has = |kind| plan.problems.iter().any(|problem| problem.kind == kind);
                if has(RunProblemKind::Changed) {
                    conclusion.lines.extend(left_out::earlier_payments(wallet.node, review.list, &plan));
                }
                let lasting = [
                    RunProblemKind::Void,
                    RunProblemKind::Used,
                    RunProblemKind::Changed,
                    RunProblemKind::Rejected,
                ];
                is_repeatable = !lasting.into_iter().any(has);
                // A plan lacks the parts that do not match the list, and the reasons of rejections.
                progress =
                    Some(wallet.of_library().and_then(|library| Ok(library.known_run(review.id.as_str())?)));
            }
            Err(cause) => {
                let unknown =
                    format!("the outcome is unknown, because the run's status cannot be read: {cause}");
                return Some(Conclusion::of(Outcome::Unknown).and(unknown).and(REPEAT).failing(error));
            }
        }
    }
    let progress = match progress {
        None => Progress::of_steps(&review.steps),
        Some(Ok(run)) => Progress::of(&run),
        Some(Err(cause)) => {
            let unknown = format!("the outcome is unknown, because the run's status cannot be read: {cause}");
            return Some(
                Conclusion { outcome: Some(Outcome::Unknown), ..conclusion }.and(unknown).failing(error),
            );
        }
    };
    let lines = progress.lines(wallet, review.id);
    if !in_flight::is_empty() && !lines.is_empty() {
        conclusion.lines.push("without the batches that are still open:".to_owned());
    }
    conclusion.lines.extend(lines);
    if progress.is_partly_paid() {
        conclusion.outcome = Some(Outcome::Incomplete);
    }
    if progress.awaits_approval() {
        conclusion.transfer_status = Some("pending");
        conclusion.lines.extend(is_repeatable.then(|| "further approvals can still pay the run".to_owned()));
    }
    // For an open batch, the advice on batches in flight follows.
    if in_flight::is_empty() && is_repeatable && !progress.is_stopped() {
        conclusion.lines.push(next_step(&error).to_owned());
    }
    Some(conclusion.failing(error))
}

fn next_step(error: &Error) -> &'static str {
    if error.downcast_ref().and_then(slowdown::pause_after).is_some() {
        "run the same command again with a longer --wait, such as --wait 3600; it pays nothing twice"
    } else if matches!(
        NotCommitted::rejection(error),
        Some(RejectionCode::Postdated | RejectionCode::Expired)
    ) {
        "check this machine's clock, and run the same command again; it pays nothing twice"
    } else {
        REPEAT
    }
}

fn conclude(out: &mut dyn Write, wallet: &Wallet<'_>, review: &Review<'_>) -> Conclusion {
    let (run, id, figures) = (review.steps.outcome(), review.id, review.figures());
    if wallet.wait.is_zero() && !run.is_repeat {
        return Conclusion::saying("nothing is paid or approved until the batches are committed");
    }
    let fewest = run.parts.iter().filter_map(|part| part.tally).min_by_key(|tally| tally.approvals);
    let (conclusion, line) = match fewest {
        None if run.parts.is_empty() => (
            Conclusion::of(Outcome::AlreadyDone),
            "nobody was paid: other orders had already paid every line".to_owned(),
        ),
        None if run.is_repeat => {
            (Conclusion::of(Outcome::AlreadyDone), format!("already paid {id}: {figures}"))
        }
        None => (Conclusion::default(), format!("paid {id}: {figures}")),
        Some(tally @ Tally { approvals, needed }) => {
            let approve = command_line(wallet.node, "approve", wallet.account().into(), id);
            let conclusion = Conclusion::awaiting(tally).and(format!(
                "to approve it, a co-signer runs this with their own --key, and --as if needed:\n  {approve}"
            ));
            if run.is_repeat {
                let error = anyhow!(
                    "this key has already approved {id}, which is still pending, {approvals} of {needed}"
                );
                return conclusion.failing(error);
            }
            (conclusion, format!("{approvals} of {needed} have approved {id}: {figures}"))
        }
    };
    // That nobody reads it is no reason to fail a command that has taken effect.
    let _ = writeln!(out, "{line}");
    conclusion
}
