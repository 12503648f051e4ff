//! What the maker and the checker see before they sign: every bad line at once, or else the run's count and sum.

use std::io::Write;

use anyhow::{Error, Result};
use data_encoding::HEXLOWER;
use dgt_client::api::{LineEffect, PartState, RunPlan, RunProblem, RunProblemKind};
use dgt_client::{RunPurpose, RunSteps, Wallet as Library};
use import::LineFault;
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, Label};

use super::file::RunList;
use super::left_out;
use super::progress::Progress;
use super::reused_ids::ReusedIds;
use super::spellings;
use super::wording::{NAMED, counted, refusal};
use crate::ask::tell;
use crate::commands::dec::wallet::Wallet;
use crate::outcome::{RefusalCode, Report};
use crate::output::{command_with, printable};
use crate::parties::names::with_names;

/// The flags that the message of a bad line can offer.
const LINE_FLAGS: [&str; 6] = [
    "--decimal point",
    "--decimal comma",
    "--totals skip",
    "--totals keep",
    "--separator comma",
    "--ids-as-read",
];

/// A payable run, whose figures the user has been shown.
pub(super) struct Review<'a> {
    pub(super) id: &'a Label,
    pub(super) list: &'a RunList,
    pub(super) steps: RunSteps<'a>,
    account: AccountId,
    /// The lines that other orders have paid, for the command's JSON.
    pub(super) left_out: Vec<Value>,
}

impl<'a> Review<'a> {
    /// Has the node plan the list. Fails with all faults of the file and of the plan.
    pub(super) fn of(
        wallet: &Wallet<'_>,
        library: &'a Library,
        id: &'a Label,
        list: &'a RunList,
        purpose: RunPurpose,
    ) -> Result<Self> {
        // The good lines of a bad file are planned too, so that one correction is enough.
        // A node that is behind would plan lines that are paid.
        let plan = library.fresh().plan_run(id.as_str(), &list.lines)?;
        let respelled = spellings::find(library, list, &plan)?;
        let reused = ReusedIds::find(list, &plan, purpose);
        let has_faults =
            !list.faults.is_empty() || !list.departed_payees(&plan).is_empty() || !respelled.is_empty();
        if !plan.payable || has_faults || reused.paid > 0 {
            return Err(refuse(wallet, library, id, list, &plan, &respelled, &reused));
        }
        // Even with `--now`, a part that the signer has approved is not signed again, but reported as pending.
        let mut steps = RunSteps::new(library, (id, &list.lines), &plan, false)?;
        let skips_paid = list.rules.as_ref().is_some_and(|rules| rules.skips_paid);
        if !skips_paid {
            steps.fix_lines();
        }
        let left_out = left_out::report(wallet.node, list, &plan);
        let review = Self { id, list, steps, account: wallet.account(), left_out };
        note_new_accounts(list, &plan);
        tell(with_names(wallet.node.0, &review.summary(&plan)));
        Ok(review)
    }

    pub(super) fn digest(&self) -> String {
        HEXLOWER.encode(&self.steps.digest())
    }

    /// As in `2000 payments, sum 5100.5`. It is computed from the lines that are signed.
    pub(super) fn figures(&self) -> String {
        let outcome = self.steps.outcome();
        format!("{}, sum {}", counted(outcome.count, "payment"), outcome.total)
    }

    fn summary(&self, plan: &RunPlan) -> String {
        let (steps, id, account) = (self.steps.steps(), self.id, self.account);
        let mut lines = vec![format!("run {id} from {account}: {}", self.figures())];
        for (step, part) in
            steps.iter().zip(&plan.parts).filter(|(_, part)| steps.len() > 1 || part.state != PartState::New)
        {
            let summary = step.run.summary();
            let mut state = match step.tally {
                None => "paid".to_owned(),
                Some(_) if part.approved_by.is_empty() => "new".to_owned(),
                Some(tally) => {
                    format!(
                        "approved by {} ({} of {})",
                        part.approved_by.join(", "),
                        tally.approvals,
                        tally.needed
                    )
                }
            };
            if !part.rejected_by.is_empty() {
                state += &format!(", REJECTED by {}", part.rejected_by.join(", "));
            }
            let (count, total) = (counted(summary.count, "payment"), summary.total);
            lines.push(format!(
                "  part {} of {}: {count}, sum {total}; {}",
                summary.part,
                summary.parts,
                printable(&state)
            ));
        }
        if !steps.is_empty() {
            lines.push(format!(
                "still to pay: {}, of a balance of {}",
                self.steps.remaining(),
                printable(&plan.balance)
            ));
            lines.push(format!("digest: {}", self.digest()));
        }
        lines.join("\n")
    }

    /// The run as it stands now, for the command's JSON.
    pub(super) fn report(&self) -> Report {
        let run = self.steps.outcome();
        let parts = run.parts.iter().map(|part| {
            json!({
                "approvals": part.tally.map(|tally| tally.approvals),
                "count": part.count,
                "id": part.id.as_str(),
                "paid": part.tally.is_none(),
                "total": part.total.to_string(),
            })
        });
        let document = json!({
            "account": self.account.to_string(),
            "count": run.count,
            "digest": self.digest(),
            "left_out": self.left_out,
            "parts": Value::from_iter(parts),
            "remaining": self.steps.remaining().to_string(),
            "total": run.total.to_string(),
        });
        Report::default().with("run", document)
    }

    pub(super) fn conclude_dry_run(&self, out: &mut dyn Write) -> Result<Report> {
        writeln!(out, "{}: {}; nothing was signed", self.id, self.figures())?;
        Ok(self.report())
    }
}

/// An account id has a checksum, so a payee without an account is no reason to stop, as for `dgt dec send`.
fn note_new_accounts(list: &RunList, plan: &RunPlan) {
    let doubts = Vec::from_iter(list.noted(plan, LineEffect::Doubt));
    for (line, note) in doubts.iter().take(NAMED) {
        tell(format_args!("note: line {line}: {}", printable(&list.explain(note))));
    }
    if doubts.len() > NAMED {
        tell(format_args!("note: and {} like these", counted(doubts.len() - NAMED, "more line")));
    }
}

/// The error for bad lines alone.
pub(super) fn refuse_lines(faults: Vec<LineFault>) -> Error {
    refuse_with(faults, &[], Vec::new())
}

/// The whole command for each flag that resolves all bad lines.
fn commands_for(faults: &[LineFault]) -> Vec<String> {
    let is_named =
        |flag: &&str| !faults.is_empty() && faults.iter().all(|fault| fault.message.contains(flag));
    let command = |flag: &str| format!("  {}", command_with(&flag.split(' ').collect::<Vec<_>>()));
    let mut lines: Vec<String> = LINE_FLAGS.into_iter().filter(is_named).map(command).collect();
    match lines.len() {
        0 => {}
        1 => lines.insert(0, "if the file is right as it is, run:".to_owned()),
        _ => lines.insert(0, "if the file is right as it is, run one of:".to_owned()),
    }
    lines
}

fn refuse(
    wallet: &Wallet<'_>,
    library: &Library,
    id: &Label,
    list: &RunList,
    plan: &RunPlan,
    respelled: &[LineFault],
    reused: &ReusedIds,
) -> Error {
    // Without its bad lines, the list is not the one that the user means.
    let is_about_lines =
        |problem: &RunProblem| matches!(problem.kind, RunProblemKind::Empty | RunProblemKind::Changed);
    let problems = plan.problems.iter().filter(|problem| list.faults.is_empty() || !is_about_lines(problem));
    let problems = Vec::from_iter(problems.cloned());
    let has = |kind| problems.iter().any(|problem| problem.kind == kind);
    let (mut hints, mut report) = (Vec::new(), Report::default());
    if has(RunProblemKind::Balance) || has(RunProblemKind::NotOwner) {
        hints.push(payer_hint(wallet, has(RunProblemKind::NotOwner)));
    }
    if reused.paid > 0 {
        hints.push(format!(
            "the file has {} that other orders have already paid",
            counted(reused.paid, "line")
        ));
    }
    if has(RunProblemKind::Changed) || reused.paid > 0 {
        hints.extend(left_out::earlier_payments(wallet.node, list, plan));
    }
    // A plan lacks the parts that do not match the list, and the reasons of rejections.
    match library.known_run(id.as_str()) {
        Ok(run) => {
            let progress = Progress::of(&run);
            report = progress.refusal();
            hints.extend(progress.lines(wallet, id));
            // The plan advises a new id, which is safe only if the lines have kept theirs.
            if has(RunProblemKind::Changed) && run.paid != "0" {
                hints.push(
                    "a line whose transfer id has changed would be paid AGAIN under a new --tid. First check that \
                     --id-prefix is the same as before, and that no spreadsheet has altered the ids. If the paid \
                     lines are the same payments again, add --skip-paid to the new --tid"
                        .to_owned(),
                );
            }
        }
        Err(cause) => {
            hints.push(format!("parts may have paid earlier; the run's status cannot be read: {cause}"));
        }
    }
    if reused.paid > 0 {
        let run = json!({"left_out": left_out::entries(list, plan)});
        report = Report::refused(RefusalCode::Usage).id_checked().with("run", run);
    }
    hints.extend(reused.next_steps());
    let mut faults: Vec<LineFault> = list.faults.iter().cloned().chain(faults_in(list, plan)).collect();
    faults.extend_from_slice(respelled);
    report.failing(refuse_with(faults, &problems, hints))
}

/// A forgotten or mistyped `--by` shows as a low balance, or as a signer who is no owner.
fn payer_hint(wallet: &Wallet<'_>, is_stranger: bool) -> String {
    let account = wallet.account();
    let payer = with_names(wallet.node.0, &account.to_string());
    if wallet.by.is_none() {
        let owner = if is_stranger { ", and one of its owners with --key and --as" } else { "" };
        format!("the payer is the signer's own account {payer}; name the paying account with --by{owner}")
    } else if wallet.node.has_account(account).is_ok_and(|exists| !exists) {
        format!("--by names the account {payer}, which does not exist; check the spelling")
    } else {
        format!("the payer is {payer}{}", if is_stranger { "; check --by, --key and --as" } else { "" })
    }
}

pub(super) fn faults_in(list: &RunList, plan: &RunPlan) -> Vec<LineFault> {
    let faults = list.noted(plan, LineEffect::Fault);
    let faults = faults.map(|(line, note)| LineFault { line, message: list.explain(note) });
    faults.chain(list.departed_payees(plan)).collect()
}

fn refuse_with(mut faults: Vec<LineFault>, problems: &[RunProblem], hints: Vec<String>) -> Error {
    faults.sort_by_key(|fault| fault.line);
    let bad_lines = faults.iter().map(|fault| json!({"line": fault.line, "message": fault.message}));
    let report = Report::default().with("bad_lines", Value::from_iter(bad_lines)).with("problems", problems);
    let reasons = faults.iter().map(|fault| format!("line {}: {}", fault.line, fault.message));
    let reasons = reasons.chain(problems.iter().map(|problem| problem.message.clone())).chain(hints);
    let reasons = reasons.chain(commands_for(&faults));
    let mut reasons = reasons.map(|reason| printable(&reason));
    report.failing(match faults.chunk_by(|one, other| one.line == other.line).count() {
        0 => refusal(
            &reasons.next().unwrap_or_else(|| "the node reports that the run cannot be paid".to_owned()),
            reasons,
        ),
        count => refusal(&format!("the run has {}", counted(count, "bad line")), reasons),
    })
}
