//! `dgt dec`: a wallet for the network's coin and the members' tokens.

mod account;
mod approvals;
mod approve;
pub(super) mod call_approval;
mod cancel;
mod cautions;
mod charter;
mod claim;
mod deadline;
mod delivery;
mod emission;
mod exchange;
mod failure;
mod governance;
mod guards;
mod id_uses;
mod lookup;
mod namesakes;
mod outcome;
mod payers;
mod payments;
mod possessions;
mod reject;
mod reject_checks;
mod reject_report;
mod reports;
mod run;
mod sales;
mod sending;
mod standing;
mod statement;
mod status_fields;
mod token;
mod trade;
mod transfer;
mod wallet;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

use crate::outcome::Report;

#[derive(Debug, Subcommand)]
#[command(
    after_help = "An account is given as 0x..., a public key, a .pub file, an alias, contract:NAME or member:NAME[:ROLE]."
)]
pub(super) enum Dec {
    #[command(flatten)]
    Payments(payments::Payments),
    /// Pay a list of payments from a CSV file or a workbook, such as a payroll, as one order.
    Run(run::PayRun),
    #[command(flatten)]
    Reports(reports::Reports),
    /// Print an account's statement for a period: its opening balance, all changes and its closing balance.
    Statement(statement::Statement),
    /// Show whether a transfer id has been paid, or prove the payment to an auditor. To pay, use `send`.
    Transfer(transfer::ShowTransfer),
    /// Show the orders that are waiting for approvals, and who has approved them so far.
    Approvals(approvals::ShowApprovals),
    /// Show the pending order or payment run with a transfer id, and approve it. In a terminal, prompts first.
    Approve(approve::Approve),
    /// Reject a pending order, or close a transfer id for ever. Fails if the id has paid or can still pay.
    Reject(reject::RejectIds),
    /// Stop an order, as `reject` does. With --withdraw, only take back your own approval.
    Cancel(cancel::Cancel),
    /// Open, change, show, list and regain accounts.
    #[command(subcommand)]
    Account(account::Accounts),
    /// Offer an item for sale, and print its id.
    Sell(sales::Sell),
    /// Buy an item from its owner.
    Buy(sales::Buy),
    /// Define, mint, transfer, burn and show the members' tokens.
    #[command(subcommand)]
    Token(token::Tokens),
    /// Sell tokens for coins: both move together, once the owners of both accounts have approved.
    #[command(subcommand)]
    Trade(trade::Trades),
    /// Exchange tokens for coins by passing files, between accounts that need one signature each. See also `trade`.
    #[command(subcommand)]
    Exchange(exchange::Exchange),
    #[command(flatten)]
    Governance(governance::Governance),
}

impl Dec {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Payments(command) => command.run(out),
            Self::Run(command) => command.run(out),
            Self::Reports(command) => command.run(out).map(Report::from),
            Self::Statement(command) => command.run(out).map(Report::from),
            Self::Transfer(command) => command.run(out).map(Report::from),
            Self::Approvals(command) => command.run(out).map(Report::from),
            Self::Approve(command) => command.run(out),
            Self::Reject(command) => command.run(out),
            Self::Cancel(command) => command.run(out),
            Self::Account(command) => command.run(out),
            Self::Sell(command) => command.run(out),
            Self::Buy(command) => command.run(out),
            Self::Token(command) => command.run(out),
            Self::Trade(command) => command.run(out),
            Self::Exchange(command) => command.run(out),
            Self::Governance(command) => command.run(out),
        }
    }
}
