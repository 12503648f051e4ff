//! `dgt dec cancel`: a rejection of one transfer id, or the withdrawal of the signer's own approval.

use std::io::Write;

use anyhow::{Result, anyhow};
use clap::Args;
use dgt_client::PaymentError;
use txfamilies::dec::{Label, Payer, Transfer, TransferStatus};

use super::namesakes::PendingNames;
use super::reject::{Owner, RejectIds};
use super::standing::{self, can_reject, command_line, report_of};
use super::wallet::{Wallet, transfer_id};
use crate::outcome::{Outcome, Report};
use crate::writing::commit::print_if_pending;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(crate) struct Cancel {
    /// The transfer id.
    #[arg(value_parser = transfer_id)]
    tid: Label,
    /// Only take back your own approval. The order can still pay, if other owners approve it. If the account needs one
    /// signature, the id is void for 7 days. This works under any protocol.
    #[arg(long)]
    withdraw: bool,
    #[command(flatten)]
    owner: Owner,
}

impl Cancel {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        if !self.withdraw {
            return RejectIds::one(self.tid, self.owner).run(out);
        }
        let wallet =
            self.owner.choose_payer(self.owner.key.wallet_to_withdraw()?, std::slice::from_ref(&self.tid))?;
        let wallet = Wallet { tid: Some(self.tid.clone()), ..wallet };
        let now_ms = wallet.node.0.stopping_ms()?;
        match wallet.writer()?.withdraw_at(wallet.payer(), &self.tid, now_ms) {
            Ok(transfer) => print_withdrawal(out, &wallet, &transfer),
            Err(PaymentError::Unknown { .. }) if print_if_pending(out, wallet.wait)? => {
                Ok(Report::default().and("nothing is withdrawn until the batch is committed"))
            }
            Err(PaymentError::AlreadyPaid(transfer)) => {
                let report = Report::of(Outcome::Incomplete).id_checked().or(report_of(&transfer));
                Err(report.failing(anyhow!("too late to withdraw: {}", standing::explain_use(&transfer))))
            }
            Err(PaymentError::StillPending { reason, transfer }) => {
                let report = Report::default().id_checked().or(report_of(&transfer));
                Err(report
                    .and(standing::explain_use(&transfer))
                    .failing(anyhow!("nothing was withdrawn: {reason}")))
            }
            Err(PaymentError::Rejected { code, reason, .. }) => Err(Report::default()
                .and(format!("{} was not withdrawn, so a signed order with this id can still pay", self.tid))
                .failing(wallet.rejection(code, &reason))),
            Err(error) => Err(wallet.undecided(error)),
        }
    }
}

fn print_withdrawal(out: &mut dyn Write, wallet: &Wallet<'_>, transfer: &Transfer) -> Result<Report> {
    let Transfer { payer, tid, .. } = transfer;
    let report = Report::default().id_checked().or(report_of(transfer));
    // A line of a pending run reads as free, but the run's next approval may pay it.
    if let Payer::Account(account) = *payer
        && transfer.status() == TransferStatus::Free
        && can_reject(wallet.node)
    {
        let pending = PendingNames::of(wallet.node, account);
        let danger = match (pending.run_with_line(tid), &pending.gap) {
            (Some(_), _) => pending.describe(wallet.node, account, tid),
            (None, gap) => {
                gap.as_ref().map(|gap| format!("dgt cannot check whether a pending run has it: {gap}"))
            }
        };
        if let Some(danger) = danger {
            let error = anyhow!("{tid} can still be paid: {danger}");
            return Err(Report::of(Outcome::Incomplete).or(report).failing(error));
        }
    }
    let line = match (&transfer.pending, &transfer.offer, &transfer.cancellation) {
        (Some(pending), ..) => format!(
            "your approval does not count, but {}, and can still pay",
            standing::pending_state(transfer, pending.tally())
        ),
        (None, Some(opening), _) => standing::explain_offer(transfer, opening, None),
        (None, None, Some(_)) if transfer.is_used_for_ever() => format!("{tid} is void for ever for {payer}"),
        (None, None, Some(_)) => format!("{tid} is void for {payer} until {}", utc(transfer.free_ms)),
        (None, None, None) => format!("{tid} is not pending for {payer}, and nothing was paid"),
    };
    writeln!(out, "{line}")?;
    if transfer.is_used_for_ever() || !can_reject(wallet.node) {
        return Ok(report);
    }
    Ok(report.and(format!(
        "to void the id for ever, run:\n  {}",
        command_line(wallet.node, "reject", *payer, tid)
    )))
}
