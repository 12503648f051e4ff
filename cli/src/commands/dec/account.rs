//! `dgt dec account`.

use std::io::Write;

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::AccountSummary;
use serde_json::Value;
use txfamilies::dec::{Account, AccountOptions, Command, Order, Owners, RecordName, Signers};

use super::claim;
use super::lookup::Lookup;
use super::possessions::{self, WantedItems};
use super::reports::{Listing, Source, Whose};
use super::wallet::{AsKey, AsOwner, Wallet};
use crate::ask::refuse_incomplete;
use crate::connection::client::Connection;
use crate::families::TypedAmount;
use crate::outcome::Report;
use crate::output::{Cell, Column, DocumentStyle, Row, print_document};
use crate::parties::sole_control::SoleApproval;

const COLUMNS: &[Column] = &[
    Column { key: "account", heading: "ACCOUNT" },
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "status", heading: "STATUS" },
];

#[derive(Debug, Subcommand)]
pub(crate) enum Accounts {
    /// Open an account for the signing key. This is needed only if the account should have owners other than that key.
    Open {
        /// The number of owners who must sign, followed by the list of all owners. Neither can be changed later, except by
        /// a member's `claim`.
        #[arg(long, num_args = 2.., value_names = ["M", "ACCOUNT"])]
        owners: Vec<String>,
        #[command(flatten)]
        options: Options,
        #[command(flatten)]
        sole_approval: SoleApproval,
        #[command(flatten)]
        key: AsKey,
    },
    /// Change an account's limits, or enable or disable the account.
    Set {
        #[command(flatten)]
        options: Options,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// As a member, assign new owners to your own account or to a role's account, or vote for another member's claim.
    ///
    /// A claim bypasses the account's approvals, so it needs as many members' votes as a change of settings, and at
    /// least two. On a network where one vote changes a setting, the member can also complete the claim alone, by
    /// running this command again after 7 days.
    Claim(claim::Claim),
    #[command(flatten)]
    Read(Reads),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Reads {
    /// Show an account with its owners, holds and tokens.
    Show {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        block: crate::connection::chosen_block::BlockFlag,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// List the open holds that an account has made, or those for the account.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    Holds {
        /// List the holds of which the account is the payee.
        #[arg(long)]
        incoming: bool,
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        listing: Listing,
    },
    /// List the tokens that an account holds.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    Tokens {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        listing: Listing,
    },
    /// List the items of unique tokens that an account holds.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    Items {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        listing: Listing,
    },
    /// Print the account id for a key or an alias.
    Id(Whose),
    /// List all accounts.
    List {
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        listing: Listing,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Options {
    /// The maximum amount per payment; 0 for no limit.
    #[arg(long, value_name = "AMOUNT")]
    limit: Option<TypedAmount>,
    /// The minimum time between two payments.
    #[arg(long, value_name = "SECONDS")]
    spend_period: Option<u64>,
    /// Whether coins and tokens can leave the account.
    #[arg(long, value_parser = ["on", "off"])]
    status: Option<String>,
}

impl Options {
    fn checked(self, node: Lookup<'_>) -> Result<AccountOptions> {
        let Self { limit, spend_period, status } = self;
        let limit = limit.map(|limit| limit.coins(node.0)).transpose()?;
        Ok(AccountOptions { limit, spend_period, is_on: status.map(|status| status == "on") })
    }
}

impl Accounts {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Open { owners, options, sole_approval, key } => {
                let mut wallet = key.wallet()?;
                let (owners, options) = (wallet.node.signers(&owners)?, options.checked(wallet.node)?);
                if options == AccountOptions::default() && is_open_with(&wallet, owners.as_ref())? {
                    writeln!(out, "the account {} is already open with these owners", wallet.account())?;
                    return Ok(Report::default());
                }
                sole_approval.check_signers(wallet.node.0, &[("owners", owners.as_ref())])?;
                wallet.send(out, Command::Open { options, owners })
            }
            Self::Claim(claim) => claim.run(out),
            Self::Set { options, owner } => {
                let is_given =
                    options.limit.is_some() || options.spend_period.is_some() || options.status.is_some();
                ensure!(is_given, "pass --limit, --spend-period or --status");
                owner.wallet()?.order(out, |wallet| Ok(Order::Options(options.checked(wallet.node)?)))
            }
            Self::Read(read) => read.run(out).map(Report::from),
        }
    }
}

impl Reads {
    fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Show { whose, block, style } => {
                let account = whose.id()?;
                let answer: Value =
                    block.pin(&whose.connection)?.data(&format!("/dec/accounts/{account}"), &[])?;
                print_document(out, style.format, &answer)?;
                if answer["truncated"] == true {
                    refuse_incomplete(
                        "the account has more holds or tokens than are shown. To list all, use `dgt dec account holds` \
                         and `dgt dec account tokens`",
                    )?;
                }
                if answer["claim"].is_null() || block.head.is_some() {
                    Ok(())
                } else {
                    claim::warn_of(Lookup(&whose.connection), account)
                }
            }
            Self::Holds { incoming, whose, listing } => {
                possessions::holds(out, Lookup(&whose.connection), (whose.id()?, incoming), listing)
            }
            Self::Tokens { whose, listing } => {
                possessions::holdings(out, Lookup(&whose.connection), whose.id()?, listing)
            }
            Self::Items { whose, listing } => {
                WantedItems::OfAccount(whose.id()?).print(out, Lookup(&whose.connection), listing)
            }
            Self::Id(whose) => Ok(writeln!(out, "{}", whose.id_offline()?)?),
            Self::List { connection, listing } => {
                listing.print(out, &connection, Source::at("/dec/accounts"), COLUMNS, row)
            }
        }
    }
}

fn is_open_with(wallet: &Wallet<'_>, owners: Option<&Signers>) -> Result<bool> {
    let account = wallet.node.record::<Account>(&RecordName::Account(wallet.account()))?;
    let Some(account) = account.filter(|account| account.is_opened) else { return Ok(false) };
    Ok(match (&account.owners, owners) {
        (Owners::Key, None) => true,
        (Owners::Several(present), Some(wanted)) => claim::are_same(present, wanted),
        _ => false,
    })
}

fn row(account: &AccountSummary) -> Row {
    let status = match (account.frozen, account.on) {
        (true, _) => "frozen",
        (false, true) => "on",
        (false, false) => "off",
    };
    vec![Cell::shown(&account.account), Cell::shown(&account.balance), Cell::Text(status.to_owned())]
}
