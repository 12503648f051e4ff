//! `dgt dec reject`: closes transfer ids for ever. The library's wallet finds the parts of a run, and decides what the
//! rejection has achieved.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{Read, Write, stdin};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::api::RejectionCode;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{Label, Payer, Reject, Ticket};

use super::conclusion::Conclusion;
use super::failure::key_advice;
use super::guards::{has_had_coins, other_payers};
use super::namesakes::has_order;
use super::payers::EXAMINED;
use super::reject_checks::{advise_cancel, before_rejecting, before_sealing};
use super::reject_report::Report;
use super::run_lines::runs_with_line;
use super::standing::{self, command_line};
use super::wallet::{AsKey, Wallet, check_spelling, transfer_id};
use crate::connection::in_flight::{self, Enforced};
use crate::outcome::{self, Outcome};
use crate::writing::submit::{self, NotCommitted};

/// Rejecting a pending order rewrites its account's record, and a batch may write only so much. All parts of a run fit.
const IDS_PER_BATCH: usize = 100;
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
    /// The account that the ids belong to [default: the only account that can be meant].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    /// Reject pool payouts instead of an account's orders.
    #[arg(long, conflicts_with = "by")]
    payout: bool,
    #[command(flatten)]
    key: AsKey,
}

impl RejectIds {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let tids = self.distinct_ids()?;
        if let [tid] = &tids[..] {
            outcome::add("transfer_id", tid.as_str());
        }
        let wallet =
            self.key.wallet().map_err(|error| if self.used { error } else { advise_cancel(error) })?;
        let wallet = wallet.acting_for(self.by.as_deref())?;
        let payer = match (wallet.by, &tids[..]) {
            (Some(account), _) => account.into(),
            (None, _) if self.payout => Payer::Pools,
            (None, [tid]) => only_payer(&wallet, tid)?,
            (None, _) => {
                bail!("nothing was sent: for several transfer ids, name the payer with --by or --payout")
            }
        };
        let reject = if payer == Payer::Pools { Reject::payout() } else { Reject::order() };
        let reject =
            reject.because(self.reason.as_deref().unwrap_or_default()).context("invalid --reason")?;
        let reject = if self.used { reject.used() } else { reject };
        let by = if let Payer::Account(account) = payer { Some(account) } else { None };
        let wallet = Wallet { by, ..wallet };
        let before = tids.iter().map(|tid| wallet.node.transfer(payer, tid)).collect::<Result<Vec<_>>>()?;
        if self.used {
            before_sealing(wallet.node, payer, &before, self.yes)?;
        } else {
            before_rejecting(wallet.node, payer, &before)?;
        }
        let with_order = before.into_iter().filter(has_order).map(|transfer| transfer.tid).collect();
        let report = Report::new(wallet.node, self.used, tids.len(), with_order);
        let is_payer_named = self.by.is_some() || self.payout;
        let added = if is_payer_named { Vec::new() } else { standing::payer_flag(payer) };
        in_flight::repeat_with(&added, Enforced::ForEver);
        Rejecting { wallet, payer, reject }.all(out, &tids, report).publish()
    }

    fn distinct_ids(&self) -> Result<Vec<Label>> {
        let mut tids = match &self.file {
            Some(file) => read_ids(file).with_context(|| file.display().to_string())?,
            None => self.tids.clone(),
        };
        let mut seen = BTreeSet::new();
        tids.retain(|tid| seen.insert(tid.clone()));
        tids.iter().try_for_each(check_spelling)?;
        Ok(tids)
    }
}

struct Rejecting<'a> {
    wallet: Wallet<'a>,
    payer: Payer,
    reject: Reject,
}

impl Rejecting<'_> {
    fn all(&self, out: &mut dyn Write, tids: &[Label], mut report: Report<'_>) -> Conclusion {
        let Err(error) = self.in_batches(out, tids, &mut report) else {
            if self.wallet.wait.is_zero() {
                return Conclusion::saying("nothing is rejected until the batch is committed");
            }
            return report.conclusion();
        };
        let mut conclusion = Conclusion {
            outcome: report.is_unconfirmed.then_some(Outcome::Unknown),
            ..Conclusion::default()
        };
        if NotCommitted::rejection(&error) == Some(RejectionCode::NotAuthorized) {
            conclusion = conclusion.and(key_advice(self.payer == Payer::Pools));
        }
        let state = match tids {
            [tid] => format!("{tid} is not confirmed as closed, so an order with this id may still pay"),
            _ => format!("{} of {} transfer ids are confirmed as closed", report.closed(), tids.len()),
        };
        conclusion.and(format!("{state}. The command is safe to repeat")).failing(error)
    }

    /// The parts of one run share a batch, so that no approval comes between their rejections.
    fn in_batches(&self, out: &mut dyn Write, tids: &[Label], report: &mut Report<'_>) -> Result<()> {
        let library = self.wallet.of_library()?;
        let (mut orders, mut count) = (Vec::new(), 0);
        for tid in tids {
            let parts = library.ids_to_reject(self.payer, tid)?;
            if count + parts.len() > IDS_PER_BATCH && count > 0 {
                self.post(out, &orders, report)?;
                (orders, count) = (Vec::new(), 0);
            }
            count += parts.len();
            orders.push(parts);
        }
        self.post(out, &orders, report)
    }

    /// `orders` has the ids of each order's parts.
    fn post(&self, out: &mut dyn Write, orders: &[Vec<Label>], report: &mut Report<'_>) -> Result<()> {
        let Self { wallet, payer, reject } = self;
        let (library, ids) = (wallet.of_library()?, orders.concat());
        let ticket = wallet.ticket(reject.clone())?;
        let sign = |tid: &Label| {
            let ticket = Ticket { tid: Some(tid.clone()), ..ticket.clone() };
            anyhow::Ok(library.sign(&ticket, dgt_client::new_nonce()?)?)
        };
        let batch = wallet.key.round_of(ids.iter().map(sign).collect::<Result<_>>()?, 1)?;
        let batch_id = batch.header_signature.clone();
        let subject = match &ids[..] {
            [tid] => format!("transfer id {tid}"),
            _ => format!("{} transfer ids", ids.len()),
        };
        submit::post(out, wallet.node.0, batch, &format!("{reject}, by {payer}, {subject}"), wallet.wait)?;
        if wallet.wait.is_zero() {
            return Ok(());
        }
        report.is_unconfirmed = true;
        let verdict = wallet.node.0.ask(|node| node.statuses(&[&batch_id], Duration::ZERO))?.pop();
        let verdict = verdict.context("the node has returned no status for the batch")?;
        for parts in orders {
            report.add(library.after_rejections(*payer, parts, &verdict)?);
        }
        report.is_unconfirmed = false;
        Ok(())
    }
}

/// The payer of a signer who has named none. A rejection succeeds on any account of the signer, so a wrong guess would
/// pass for a stopped payment.
fn only_payer(wallet: &Wallet<'_>, tid: &Label) -> Result<Payer> {
    let (node, own) = (wallet.node, wallet.account());
    let others = other_payers(node, &wallet.key, &node.coin()?, tid)?;
    let mut payers = Vec::from_iter(others.iter().map(|known| known.payer));
    for (account, _) in runs_with_line(node, &wallet.key, tid)? {
        if !payers.contains(&account.into()) {
            payers.push(account.into());
        }
    }
    payers.extend(has_had_coins(node, own)?.then_some(Payer::Account(own)));
    match payers[..] {
        [payer] => Ok(payer),
        [] => bail!(
            "nothing was sent: no account for which this key signs has an order with the transfer id {tid}, and the \
             key's own account has never had coins. Check --key and --as, and name the paying account with --by"
        ),
        _ => {
            let lines =
                payers.iter().rev().take(EXAMINED).map(|payer| command_line(node, "reject", *payer, tid));
            bail!(
                "nothing was sent: {tid} may belong to {} payers; choose one with --by or --payout:\n  {}",
                payers.len(),
                Vec::from_iter(lines).join("\n  ")
            )
        }
    }
}

/// Accepts the byte order mark and the line ends that Windows programs write, and skips empty lines.
fn read_ids(file: &Path) -> Result<Vec<Label>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(stdin().lock()) } else { Box::new(File::open(file)?) };
    let mut bytes = Vec::new();
    source.take(FILE_BYTES + 1).read_to_end(&mut bytes)?;
    ensure!(bytes.len() as u64 <= FILE_BYTES, "the file has more than {} MiB; split it", FILE_BYTES >> 20);
    let text = String::from_utf8(bytes).context("the file is not UTF-8; save it again in that encoding")?;
    let lines = text.strip_prefix('\u{feff}').unwrap_or(&text).lines().zip(1u64..);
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
