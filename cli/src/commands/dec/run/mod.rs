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
mod reused_ids;
mod review;
mod spellings;
mod wording;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use dgt_client::RunPurpose;
use txfamilies::dec::Label;

pub(super) use self::checking::{Checking, payer_of_run};
use self::file::FileFlags;
use self::review::Review;
use super::guards::check_payer;
use super::wallet::{AsKey, Wallet};
use crate::outcome::Report;
use crate::writing::new_ids::new_transfer_id;

#[derive(Debug, Args)]
pub(crate) struct PayRun {
    /// A CSV file or an .xlsx workbook with the payee, the amount and the transfer id of each payment; - for standard
    /// input.
    file: PathBuf,
    /// The run's own transfer id, such as payroll-2027-01. It pays only once, so the command is safe to retry.
    #[arg(long, value_parser = new_transfer_id)]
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
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let wallet = self.key.wallet()?.acting_for(self.by.as_deref())?;
        let wallet = Wallet { tid: Some(self.tid.clone()), now: self.now, ..wallet };
        let list = self.reading.read(wallet.node, &self.file).map_err(|error| wallet.before_order(error))?;
        if wallet.by.is_none() {
            let line_ids = list.lines.iter().map(|line| line.tid.clone());
            check_payer(
                wallet.node,
                &wallet.key,
                &std::iter::once(self.tid.clone()).chain(line_ids).collect::<Vec<_>>(),
            )?;
        }
        let library = wallet.of_library()?;
        let purpose = if self.now { RunPurpose::Pay } else { RunPurpose::Approve };
        let review = Review::of(&wallet, &library, &self.tid, &list, purpose)?;
        if self.dry_run {
            return review.conclude_dry_run(out);
        }
        posting::sign_open_parts(out, &wallet, review, purpose)
    }
}
