//! `dgt dec reject`: closes transfer ids for ever. The client's wallet finds the parts of a run, posts the batches, and
//! decides what each rejection has achieved.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write, stdin};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use dgt::text_file::read_text;
use dgt_client::PaymentError;
use txfamilies::dec::{Label, Payer, Reject};

use super::guards::{only_payer, other_candidate};
use super::namesakes::has_order;
use super::reject_checks::{advise_withdrawal, before_rejecting, before_sealing};
use super::reject_report::Closures;
use super::wallet::{AsKey, Wallet, transfer_id};
use crate::outcome::{self, Outcome, RefusalCode, Report};
use crate::writing::commit::print_if_pending;

const FILE_BYTES: u64 = 16 << 20;

#[derive(Debug, Args)]
pub(crate) struct RejectIds {
    /// The transfer ids, as given to --tid. The name of a hold, an item or an invoice is not a transfer id. The id of a
    /// payment run stands for all its parts.
    #[arg(value_name = "TID", value_parser = transfer_id, required_unless_present = "file")]
    tids: Vec<Label>,
    /// Read the transfer ids from this UTF-8 file, one per line. `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with = "tids")]
    file: Option<PathBuf>,
    /// Why you reject the order, in at most 200 bytes. Every member can read the reason.
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Seal ids that paid before the ledger remembered ids. They can never pay again, and are never reported as unpaid.
    #[arg(long)]
    used: bool,
    /// With --used, do not prompt, and also seal ids whose orders are still pending.
    #[arg(long, requires = "used")]
    yes: bool,
    #[command(flatten)]
    owner: Owner,
}

/// Whose transfer ids a command closes, and who signs.
#[derive(Debug, Args)]
pub(crate) struct Owner {
    /// The account that the ids belong to [default: the only account that can be meant].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    /// The ids are those of pool payouts, and not of an account's orders.
    #[arg(long, conflicts_with = "by")]
    payout: bool,
    #[command(flatten)]
    pub(super) key: AsKey,
}

impl Owner {
    /// An id can be closed on any account of the signer, so a wrong guess would pass for a stopped payment.
    pub(super) fn choose_payer<'a>(&self, wallet: Wallet<'a>, tids: &[Label]) -> Result<Wallet<'a>> {
        let payer = match (wallet.node.optional_account(self.by.as_deref())?, tids) {
            (Some(account), _) => account.into(),
            (None, _) if self.payout => Payer::Pools,
            (None, [tid]) => only_payer(wallet.node, &wallet.key, tid)?,
            (None, _) => {
                let message =
                    "nothing was sent: for several transfer ids, name the payer with --by or --payout";
                return Err(outcome::refusal(RefusalCode::Usage, message));
            }
        };
        Ok(wallet.of_payer(payer))
    }
}

impl RejectIds {
    pub(super) fn one(tid: Label, owner: Owner) -> Self {
        Self { tids: vec![tid], file: None, reason: None, used: false, yes: false, owner }
    }

    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let tids = self.distinct_ids().map_err(|error| Report::refused(RefusalCode::Usage).failing(error))?;
        let wallet = self.owner.key.wallet_to_reject();
        let wallet = if self.used { wallet? } else { wallet.map_err(advise_withdrawal)? };
        let wallet = self.owner.choose_payer(wallet, &tids)?;
        let payer = wallet.payer();
        let reject = if payer == Payer::Pools { Reject::payout() } else { Reject::order() };
        let reject = reject.because(self.reason.as_deref().unwrap_or_default()).map_err(|violation| {
            outcome::refusal(RefusalCode::Usage, format_args!("invalid --reason: {violation}"))
        })?;
        let reject = if self.used { reject.used() } else { reject };
        let before = tids.iter().map(|tid| wallet.node.transfer(payer, tid)).collect::<Result<Vec<_>>>()?;
        let checked = if self.used {
            before_sealing(wallet.node, payer, &before, self.yes).map(|()| None)
        } else {
            before_rejecting(wallet.node, payer, &before)
        };
        let gap = checked.map_err(|error| Report::default().id_checked().failing(error))?;

        let with_order: BTreeSet<Label> =
            before.into_iter().filter(has_order).map(|transfer| transfer.tid).collect();
        let is_guessed = self.owner.by.is_none() && !self.owner.payout && with_order.is_empty();
        let unless_other_order = |report: Report| {
            let order = if is_guessed { other_candidate(wallet.node, &wallet.key, &tids[0])? } else { None };
            let unchecked = gap.as_ref().map(|gap| {
                format!(
                    "the rejection was sent, but an id without an order may be a line or a hold of a pending order, \
                     which can still pay. The search of the pending orders is incomplete: {gap}"
                )
            });
            match order.or(unchecked) {
                Some(problem) => {
                    Err(Report::of(Outcome::Incomplete).id_checked().or(report).failing(anyhow!(problem)))
                }
                None => Ok(report),
            }
        };
        wallet.node.0.stopping_ms()?;
        let mut closures = Closures::new(wallet.node, self.used, tids.len(), with_order);
        let error = match wallet.writer()?.close_all(&reject, &tids, |parts| closures.add(parts)) {
            Ok(()) if !wallet.wait.is_zero() => return unless_other_order(closures.print(out)?),
            Ok(()) if print_if_pending(out, wallet.wait)? => {
                let report = Report::default().and("nothing is rejected until the batch is committed");
                return unless_other_order(report);
            }
            Ok(()) => anyhow!("a node has not confirmed the batch"),
            Err(PaymentError::Rejected { code, reason, .. }) => wallet.rejection(code, &reason),
            Err(PaymentError::NotSent(cause)) => cause.into(),
            Err(error) => Report::of(Outcome::Unknown).failing(error.into()),
        };
        let state = match &tids[..] {
            [tid] => format!("{tid} is not confirmed as closed, so an order with this id may still pay"),
            _ => format!("{} of {} transfer ids are confirmed as closed", closures.closed(), tids.len()),
        };
        Err(Report::default().and(format!("{state}. The command is safe to repeat")).failing(error))
    }

    fn distinct_ids(&self) -> Result<Vec<Label>> {
        let mut tids = match &self.file {
            Some(file) => read_ids(file).with_context(|| file.display().to_string())?,
            None => self.tids.clone(),
        };
        let mut seen = BTreeSet::new();
        tids.retain(|tid| seen.insert(tid.clone()));
        Ok(tids)
    }
}

/// Accepts the encodings and the line ends that Windows programs write, and skips empty lines.
fn read_ids(file: &Path) -> Result<Vec<Label>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(stdin().lock()) } else { Box::new(File::open(file)?) };
    let text = read_text(source, FILE_BYTES)?;
    let lines = text.lines().zip(1u64..);
    let parse = |(line, number): (&str, u64)| {
        // A row or a quoted cell of a CSV file would close an id that nobody uses, and leave the real one open.
        ensure!(
            !line.contains([',', ';', '\t']) && !line.starts_with('"'),
            "line {number} contains a separator or a quotation mark, but the file must have one bare transfer id per \
             line. Pass an id with such a character as an argument"
        );
        transfer_id(line).map_err(|problem| anyhow!("line {number}: {problem}"))
    };
    let tids: Vec<Label> = lines.filter(|(line, _)| !line.is_empty()).map(parse).collect::<Result<_>>()?;
    ensure!(!tids.is_empty(), "the file contains no transfer ids");
    Ok(tids)
}
