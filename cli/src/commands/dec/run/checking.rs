//! `dgt dec approve` for a run. It approves all parts, and signs the very lines whose figures it shows.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::api::{LineEffect, PaymentRun, RunStatus};
use dgt_client::{RunPurpose, Wallet as Library};
use ledger_types::TransactionId;
use txfamilies::dec::{AccountId, Label, Payer, RunLine, Tally};

use super::file::{FileFlags, RunList};
use super::progress::Progress;
use super::review::{Review, refuse_lines};
use super::wording::{counted, refusal};
use super::{export, posting};
use crate::ask::{has_person, tell};
use crate::commands::dec::payers::{EXAMINED, KnownId, Stage};
use crate::commands::dec::standing::{command_line, payer_flag};
use crate::commands::dec::wallet::Wallet;
use crate::outcome::{self, RefusalCode, Report};
use crate::output::{printable, shell_word};

#[derive(Debug, Args)]
#[command(next_help_heading = "Payment runs")]
pub(in crate::commands::dec) struct Checking {
    /// Approve the run only if it has exactly the payments in this CSV file or workbook, apart from those that
    /// --skip-paid leaves out. This also works if the node no longer stores the run's lines.
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Approve the run only if it has this digest, which --dry-run and --export show. A script needs this flag or
    /// --file.
    #[arg(long, value_name = "HEX")]
    digest: Option<String>,
    /// Write the run's lines to a new .csv or .xlsx file, and approve nothing.
    #[arg(long, value_name = "FILE", conflicts_with = "file")]
    export: Option<PathBuf>,
    /// Check the run and show its count and sum, but approve nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    reading: FileFlags,
}

/// The account for which the signer means the run `id`, or `None` if the id is not a run's. The first part may be paid
/// already, if an earlier command was interrupted.
pub(in crate::commands::dec) fn payer_of_run(
    wallet: &Wallet<'_>,
    found: &[KnownId],
    is_payer_named: bool,
) -> Result<Option<AccountId>> {
    let own = found.iter().filter(|known| is_payer_named || known.has_signer(wallet.account()));
    let (pending, others): (Vec<_>, Vec<_>) = own.partition(|known| matches!(known.stage, Stage::Pending(_)));
    if pending.len() > 1 {
        return Ok(None);
    }
    let mut payers = Vec::new();
    for known in if pending.is_empty() { others } else { pending }.into_iter().take(EXAMINED) {
        let Payer::Account(account) = known.payer else { continue };
        let transfer = wallet.node.transfer(known.payer, &known.tid)?;
        payers.extend(transfer.run().map(|_| account));
    }
    ensure!(
        payers.len() <= 1,
        "nothing was approved: several accounts have a run with this id; choose one with --by: {}",
        Vec::from_iter(payers.iter().map(AccountId::to_string)).join(", ")
    );
    Ok(payers.pop())
}

impl Checking {
    fn is_unused(&self) -> bool {
        self.file.is_none() && self.digest.is_none() && self.export.is_none() && !self.dry_run
    }

    /// Another order must not be approved by a command that was meant to check a run first.
    pub(in crate::commands::dec) fn require_unused(&self, id: &Label, found: &[KnownId]) -> Result<()> {
        if self.is_unused() {
            return Ok(());
        }
        ensure!(
            found.iter().any(|known| matches!(known.stage, Stage::Pending(_))),
            "nothing was approved: no run {id} is pending for this key. The run has lapsed after 7 days, was withdrawn, \
             had nothing left to pay, or was never entered. If payments are due, the maker runs `dgt dec run` again. \
             Otherwise check the id, --by, --key and --as"
        );
        bail!(
            "nothing was approved: --file, --digest, --export and --dry-run are only for payment runs, and this key \
             has no single pending run {id}. Check --by, --key and --as, or list the orders with `dgt dec approvals`"
        )
    }

    /// `wallet` acts for the run's payer. `transaction` is the one that the user has named, as the payer may be.
    pub(in crate::commands::dec) fn approve(
        &self,
        out: &mut dyn Write,
        wallet: &Wallet<'_>,
        id: &Label,
        transaction: Option<TransactionId>,
        is_payer_named: bool,
    ) -> Result<Report> {
        let library = wallet.of_library()?;
        let run = library.known_run(id.as_str())?;
        require_whole(wallet, id, &run)?;
        if run.status == RunStatus::Paid && !is_payer_named {
            require_own_approval(wallet, id, &run)?;
        }
        tell_signers(&run);
        transaction.map_or(Ok(()), |transaction| require_transaction(&run, transaction))?;
        let own = self.file.as_ref().map(|path| self.reading.read(wallet.node, path)).transpose()?;
        let own = match own {
            Some(own) if !own.faults.is_empty() => return Err(refuse_lines(own.faults)),
            own => own,
        };
        let list = match (library.run_lines(&run)?, own) {
            (Some(mut lines), own) => {
                if let Some(own) = &own {
                    // With the file's paid lines, the review makes the same checks as for the maker.
                    let paid = compare(&library, id, &lines, own)?;
                    lines.extend(paid);
                }
                RunList::numbered_like(lines, own.as_ref())
            }
            // The plan compares the file with the digests of the parts.
            (None, Some(own)) => own,
            (None, None) if run.status == RunStatus::Paid && self.is_unused() => {
                let figures = format!("{}, sum {}", counted(run.count, "payment"), printable(&run.total));
                return posting::print_repeat(out, wallet, id, &figures);
            }
            (None, None) => bail!(
                "nothing was approved: this node no longer stores the lines of the run {id}. Pass your own copy of \
                 the list with --file, or use a node with a longer history"
            ),
        };
        if let Some(path) = &self.export {
            export::write(path, &list.lines, wallet.node.coin()?.charter.decimals)?;
            tell(format_args!("wrote {} to {}", counted(list.lines.len(), "line"), path.display()));
        }
        let review = Review::of(wallet, &library, id, &list, RunPurpose::ApprovePending)?;
        self.require_checked(&review, transaction.is_some())
            .map_err(|error| review.report().failing(error))?;
        if self.dry_run || self.export.is_some() {
            return review.conclude_dry_run(out);
        }
        posting::sign_open_parts(out, wallet, review, RunPurpose::ApprovePending)
    }

    fn require_checked(&self, review: &Review<'_>, is_transaction_named: bool) -> Result<()> {
        let (id, digest) = (review.id, review.digest());
        let is_begun = |tally: Tally| tally.approvals > 0;
        ensure!(
            review.steps.steps().iter().all(|step| step.tally.is_none_or(is_begun)),
            "nothing was approved: a part of the run {id} has just lapsed or been withdrawn; its maker must enter it again"
        );
        ensure!(
            self.digest.as_ref().is_none_or(|expected| expected.eq_ignore_ascii_case(&digest)),
            "nothing was approved: the run {id} has the digest {digest}, so it is not the run that you have checked"
        );
        let is_identified = self.file.is_some() || self.digest.is_some() || is_transaction_named;
        let signs = !self.dry_run && self.export.is_none() && review.steps.next_to_sign().is_some();
        if signs && !is_identified && !has_person() {
            let message = format!(
                "nothing was approved: a script must name the run that it has checked, because the maker can replace \
                 it. Add --file FILE, or --digest {digest}"
            );
            return Err(outcome::refusal(RefusalCode::Usage, message));
        }
        Ok(())
    }
}

/// Stops the checker unless every part is pending or paid, since the figures would be those of a fragment.
fn require_whole(wallet: &Wallet<'_>, id: &Label, run: &PaymentRun) -> Result<()> {
    let payer = Payer::Account(wallet.account());
    if run.id != id.as_str() {
        let whole = command_line(wallet.node, "approve", payer, &run.id.parse()?);
        bail!("nothing was approved: {id} is one part of a run. To approve all parts, run:\n  {whole}");
    }
    let (word, by) = (shell_word(id.as_str()), payer_flag(payer).join(" "));
    let cause = match run.status {
        RunStatus::Pending | RunStatus::Paid => return Ok(()),
        RunStatus::Incomplete => {
            "the maker was interrupted, or some approvals have lapsed after 7 days".to_owned()
        }
        RunStatus::None => format!("the run {id} has lapsed or was withdrawn; its maker must enter it again"),
        _ => format!(
            "the run {id} was rejected or withdrawn, or the id of a part is used for something else. See `dgt dec \
             transfer {word} {by}`"
        ),
    };
    let progress = Progress::of(run);
    let lines = [vec![cause], progress.lines(wallet, id)].concat();
    Err(progress.refusal().failing(anyhow!("nothing was approved: {}", lines.join("\n"))))
}

/// Anyone can open an account that names the key as an owner, and pay a run with the same id. That must not pass for the
/// payment of the run that the checker means.
fn require_own_approval(wallet: &Wallet<'_>, id: &Label, run: &PaymentRun) -> Result<()> {
    let signer = AccountId::of_key(&wallet.key.seen).to_string();
    let mut payments = run.parts.iter().filter_map(|part| part.transfer.run.as_ref()?.payment.as_ref());
    ensure!(
        payments.any(|payment| payment.approved_by.contains(&signer)),
        "nothing to approve: no run {id} is pending for this key. The account {} has paid a run with that id without \
         this key's approval. Name the account that you mean with --by",
        wallet.account()
    );
    Ok(())
}

/// Names the users behind the approvals, and the reasons of owners who have rejected the run. Each is named once, although
/// every part has its own.
fn tell_signers(run: &PaymentRun) {
    let mut lines = BTreeSet::new();
    for pending in run.parts.iter().filter_map(|part| part.transfer.pending.as_ref()) {
        for signer in &pending.signers {
            lines
                .extend(signer.user.as_ref().map(|user| format!("{user} has approved for {}", signer.owner)));
        }
        for rejection in &pending.rejections {
            let reason = rejection.reason.as_ref().map(|reason| format!(": {reason:?}")).unwrap_or_default();
            lines.insert(format!("rejected by {}{reason}", rejection.owner));
        }
    }
    lines.iter().for_each(|line| tell(printable(line)));
}

/// A transaction identifies only its own part.
fn require_transaction(run: &PaymentRun, expected: TransactionId) -> Result<()> {
    let [only] = &run.parts[..] else {
        bail!(
            "nothing was approved: --transaction cannot identify a run of several parts; use --digest or --file"
        );
    };
    let first = only.transfer.pending.as_ref().map(|pending| pending.transaction_id);
    ensure!(
        first.is_some(),
        "nothing was approved: the run is no longer pending. To check that it is the run you mean, use --digest or --file"
    );
    ensure!(
        first == Some(expected),
        "nothing was approved: the run did not begin with the transaction {expected}"
    );
    Ok(())
}

/// Requires the same payments in any order. The file may also have lines that other orders have paid, which are returned.
fn compare(library: &Library, id: &Label, lines: &[RunLine], own: &RunList) -> Result<Vec<RunLine>> {
    let payment = |line: &RunLine| format!("{} to {}", line.amount, line.to);
    let (mut unmatched, mut repeated) = (BTreeMap::new(), Vec::new());
    // The ledger finds an id in two parts only when the second part is approved.
    for line in lines {
        repeated.extend(unmatched.insert(&line.tid, line).map(|_| format!("the run has {} twice", line.tid)));
    }
    let (mut differences, mut extra) = (Vec::new(), Vec::new());
    for (row, line) in own.rows.iter().zip(&own.lines) {
        match unmatched.remove(&line.tid) {
            Some(theirs) if theirs == line => {}
            Some(theirs) => differences.push((
                *row,
                format!(
                    "line {row}: {} is {} in the file, but {} in the run",
                    line.tid,
                    payment(line),
                    payment(theirs)
                ),
            )),
            None => extra.push((*row, line.clone())),
        }
    }
    let extra: RunList = extra.into_iter().collect();
    if !extra.lines.is_empty() {
        let plan = library.plan_run(id.as_str(), &extra.lines)?;
        let mut missing = BTreeMap::from_iter(extra.rows.iter().zip(&extra.lines).enumerate());
        for note in plan.notes.iter().filter(|note| note.effect == LineEffect::LeftOut) {
            missing.remove(&note.index);
        }
        differences.extend(missing.into_values().map(|(row, line)| {
            (*row, format!("line {row}: {} ({}) is not in the run", line.tid, payment(line)))
        }));
    }
    differences.sort();
    let added = unmatched
        .values()
        .map(|line| format!("the run pays {} ({}), which is not in the file", line.tid, payment(line)));
    let differences =
        Vec::from_iter(differences.into_iter().map(|(_, text)| text).chain(added).chain(repeated));
    if !differences.is_empty() {
        let report = Report::default().with("differences", &differences);
        return Err(report.failing(refusal(&format!("the run {id} differs from the file"), differences)));
    }
    tell(format_args!("the run {id} agrees with the file"));
    Ok(extra.lines)
}
