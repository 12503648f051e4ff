//! `dgt dec run`, and the part of `dgt dec approve` that is about runs.
//!
//! Neither command keeps notes on this machine. The node's plan shows what an earlier process has done, so a command that
//! was killed continues when it is run again, from anywhere.

mod checking;
mod export;
mod file;
mod left_out;
mod payees;
mod posting;
mod progress;
mod review;
mod wording;
mod wrong_account;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use dgt_client::check_transfer_id;
use txfamilies::dec::{Label, Reuse};

pub(super) use self::checking::{Checking, payer_of_run};
use self::file::FileFlags;
use self::review::Review;
use super::guards::check_own;
use super::wallet::{AsKey, Wallet};
use crate::outcome;

#[derive(Debug, Args)]
pub(crate) struct PayRun {
    /// A CSV file or an .xlsx workbook with the payee, the amount and the transfer id of each payment; - for standard
    /// input.
    file: PathBuf,
    /// The run's own transfer id, such as payroll-2027-01. It pays only once, so the command is safe to retry.
    #[arg(long, value_parser = check_transfer_id)]
    tid: Label,
    /// The account to pay from [default: the signing key's account].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    /// Check the file and show what would be paid, but sign nothing.
    #[arg(long)]
    dry_run: bool,
    /// If the run needs more approvals, have it rejected instead of leaving it pending.
    #[arg(long)]
    now: bool,
    #[command(flatten)]
    key: AsKey,
    #[command(flatten)]
    reading: FileFlags,
}

impl PayRun {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        outcome::add("transfer_id", self.tid.as_str());
        let wallet = Wallet { now: self.now, ..self.key.wallet()?.acting_for(self.by.as_deref())? };
        let list = self.reading.read(wallet.node, &self.file)?;
        let library = wallet.of_library()?;
        let review = Review::of(&wallet, &library, &self.tid, &list)?;
        if wallet.by.is_none()
            && let Some(first) = review.steps.steps().first()
        {
            check_own(wallet.node, &wallet.key, &self.tid, &first.run.clone().into(), Reuse::Never)?;
            let unsigned = review.steps.steps().iter().filter(|step| step.is_to_sign);
            let lines = Vec::from_iter(unsigned.filter_map(|step| step.run.lines()).flatten().cloned());
            wrong_account::check_own_lines(&wallet, &lines)?;
        }
        if self.dry_run {
            review.conclude_dry_run(out)
        } else {
            posting::sign_open_parts(out, &wallet, review)
        }
    }
}
