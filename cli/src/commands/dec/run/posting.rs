//! Has the client sign the open parts of a reviewed run, and reports how far the run has come.

use std::io::Write;

use anyhow::{Error, Result, anyhow, ensure};
use dgt_client::api::{LineEffect, RejectionCode, RunProblemKind};
use dgt_client::{PaymentError, RunPurpose};
use txfamilies::dec::{Label, Tally};

use super::left_out;
use super::progress::Progress;
use super::reused_ids::LASTING;
use super::review::{Review, faults_in};
use crate::ask::confirm_at_terminal;
use crate::commands::dec::claim;
use crate::commands::dec::standing::{awaiting, command_line};
use crate::commands::dec::wallet::Wallet;
use crate::connection::slowdown;
use crate::outcome::{self, Outcome, Report, WithReport as _};
use crate::output::printable;
use crate::writing::commit::print_if_pending;
use dgt::clock::utc;

pub(super) fn sign_open_parts(
    out: &mut dyn Write,
    wallet: &Wallet<'_>,
    mut review: Review<'_>,
    purpose: RunPurpose,
) -> Result<Report> {
    if let Some(first) = review.steps.next_to_sign() {
        claim::warn_of(wallet.node, wallet.account())?;
        let is_last =
            review.steps.steps()[first].tally.is_some_and(|tally| tally.approvals + 1 >= tally.needed);
        confirm_at_terminal(if is_last { "Pay the run?" } else { "Approve the run?" })
            .map_err(|error| review.report().id_checked().failing(error))?;
        if let Err(error) = wallet.writer()?.give_steps(&mut review.steps, purpose) {
            return Err(review.report().failing(explain(wallet, &review, error)));
        }
    }
    print_result(out, wallet, &review).with_report(review.report())
}

/// Adds the state of the run's parts, and the next step.
fn explain(wallet: &Wallet<'_>, review: &Review<'_>, error: PaymentError) -> Error {
    let rejection = outcome::last_rejection();
    let next_step = next_step(&error, rejection);
    let is_unknown = matches!(error, PaymentError::Unknown { .. }) || outcome::has_open_batch();
    let error = match error {
        PaymentError::NotSent(cause) => cause.into(),
        PaymentError::Rejected { code, reason, .. } => wallet.rejection(code, &reason),
        other => anyhow!(other),
    };
    if is_unknown {
        let lines = Progress::of_steps(&review.steps).lines(wallet, review.id);
        let mut report = Report::of(Outcome::Unknown);
        if !lines.is_empty() {
            report = report.and("without the batches that are still open:");
        }
        return lines.into_iter().fold(report, Report::and).failing(error);
    }
    match state_after_failure(wallet, review, rejection.is_some(), next_step) {
        Ok(report) => report.failing(error),
        Err(cause) => Report::of(Outcome::Unknown)
            .and(format!("the outcome is unknown, because the run's status cannot be read: {cause:#}"))
            .failing(error),
    }
}

fn state_after_failure(
    wallet: &Wallet<'_>,
    review: &Review<'_>,
    is_rejected: bool,
    next_step: &str,
) -> Result<Report> {
    let (library, id) = (wallet.of_library()?, review.id.as_str());
    let (mut lines, mut is_repeatable) = (Vec::new(), true);
    if is_rejected {
        // The ledger names only the first fault of a part, and a plan all of them.
        let plan = library.plan_run(id, &review.list.lines)?;
        let faults = faults_in(review.list, &plan).into_iter();
        let faults = faults.map(|fault| format!("line {}: {}", fault.line, fault.message));
        let problems = plan.problems.iter().map(|problem| problem.message.clone());
        lines.extend(faults.chain(problems).map(|reason| printable(&reason)));
        let has = |kind| plan.problems.iter().any(|problem| problem.kind == kind);
        let is_overtaken = review.list.noted(&plan, LineEffect::LeftOut).count() > review.left_out.len();
        if has(RunProblemKind::Changed) || is_overtaken {
            lines.extend(left_out::earlier_payments(wallet.node, review.list, &plan));
        }
        is_repeatable = !LASTING.into_iter().any(has);
    }
    // A plan lacks the parts that do not match the list, and the reasons of rejections.
    let progress = Progress::of(&library.run(id)?);
    lines.extend(progress.lines(wallet, review.id));
    let mut report = progress.refusal();
    if progress.awaits_approval() {
        report = report.with("transfer_status", "pending");
        if is_repeatable {
            lines.push("further approvals can still pay the run".to_owned());
        }
    }
    if is_repeatable && !progress.is_stopped() {
        lines.push(next_step.to_owned());
    }
    Ok(lines.into_iter().fold(report, Report::and))
}

fn next_step(error: &PaymentError, rejection: Option<RejectionCode>) -> &'static str {
    if matches!(error, PaymentError::NotSent(cause) if slowdown::pause_after(cause).is_some()) {
        "run the same command again with a longer --wait, such as --wait 3600; it pays nothing twice"
    } else if matches!(rejection, Some(RejectionCode::Postdated | RejectionCode::Expired)) {
        "check this machine's clock, and run the same command again; it pays nothing twice"
    } else {
        "fix the cause, and run the same command again; it pays nothing twice"
    }
}

fn print_result(out: &mut dyn Write, wallet: &Wallet<'_>, review: &Review<'_>) -> Result<Report> {
    let (run, id, figures) = (review.steps.outcome(), review.id, review.figures());
    if wallet.wait.is_zero() && !run.is_repeat {
        ensure!(print_if_pending(out, wallet.wait)?, "a node has not confirmed a batch of the run");
        return Ok(Report::default().and("nothing is paid or approved until the batches are committed"));
    }
    let fewest = run.parts.iter().filter_map(|part| part.tally).min_by_key(|tally| tally.approvals);
    let (report, line) = match fewest {
        None if run.parts.is_empty() => (
            Report::of(Outcome::AlreadyDone),
            "nobody was paid: other orders had already paid every line".to_owned(),
        ),
        None if run.is_repeat => return print_repeat(out, wallet, id, &figures),
        None => (Report::of(Outcome::Committed), format!("paid {id}: {figures}")),
        Some(tally @ Tally { approvals, needed }) => {
            let approve = command_line(wallet.node, "approve", wallet.account().into(), id);
            let report = awaiting(tally).and(format!(
                "to approve it, a co-signer runs this with their own --key, and --as if needed:\n  {approve}"
            ));
            let line = if run.is_repeat {
                format!("this key has already approved {id}, which is still pending, {approvals} of {needed}")
            } else {
                format!("{approvals} of {needed} have approved {id}: {figures}")
            };
            (report, line)
        }
    };
    writeln!(out, "{line}")?;
    Ok(report.id_checked())
}

/// Reports a run that earlier commands have paid, with the date of its first part.
pub(super) fn print_repeat(
    out: &mut dyn Write,
    wallet: &Wallet<'_>,
    id: &Label,
    figures: &str,
) -> Result<Report> {
    let execution = wallet.node.transfer(wallet.payer(), id)?.execution;
    let time = execution.map(|execution| utc(execution.time_ms));
    let at = time.as_ref().map(|time| format!(" at {time}")).unwrap_or_default();
    writeln!(out, "already paid {id}{at}: {figures}")?;
    Ok(Report::of(Outcome::AlreadyDone).id_checked().with("executed", time))
}
