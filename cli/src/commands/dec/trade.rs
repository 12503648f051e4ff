//! `dgt dec trade`: delivery against payment. Each side is an order of its account, which co-signers approve as any other.

use std::io::Write;

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::Offer;
use ledger_types::Rule;
use txfamilies::dec::{AccountId, Instruction, Label, Reuse, Trade, TradeTerms, TransferStatus};

use super::deadline::Deadline;
use super::lookup::Lookup;
use super::reports::{Listing, Source, chosen_text};
use super::token::Lot;
use super::wallet::{AsOwner, Wallet};
use crate::connection::client::Connection;
use crate::connection::settings::require_rule;
use crate::families::TypedAmount;
use crate::outcome::Report;
use crate::output::{Cell, Column, Format, Row};
use dgt::clock::utc;

const OFFERS: &[Column] = &[
    Column { key: "id", heading: "OFFER" },
    Column { key: "token", heading: "TOKEN" },
    Column { key: "amount", heading: "AMOUNT" },
    Column { key: "item", heading: "ITEM" },
    Column { key: "price", heading: "PRICE" },
    Column { key: "until", heading: "UNTIL" },
    Column { key: "seller", heading: "SELLER" },
    Column { key: "buyer", heading: "BUYER" },
    Column { key: "issuer", heading: "ISSUER" },
];

const OFFER_ID_HELP: &str =
    "A transfer id, which names the offer. The id can never be used again, so the command is safe to retry";
const ACCEPTANCE_ID_HELP: &str = "The buyer's transfer id. The id can never be used again, so the command is safe to retry [default: the \
     offer's id]";

#[derive(Debug, Subcommand)]
pub(crate) enum Trades {
    /// As the seller, offer tokens to one buyer. Nothing moves or is reserved yet.
    ///
    /// Co-signers use `dgt dec approve`. Until the offer is accepted, any one owner can close it with `dgt dec reject`.
    #[command(mut_arg("tid", |tid| tid.required(true).help(OFFER_ID_HELP)))]
    #[command(mut_arg("once", |once| once.hide(true)))]
    Offer {
        #[command(flatten)]
        terms: Terms,
        /// The buyer.
        #[arg(long, value_name = "ACCOUNT")]
        to: String,
        /// When the offer ends: a day such as 2030-01-31 (its end, in UTC), a time such as 2030-01-31T12:00+01:00, or
        /// a duration such as 1d. Leave time for the approvals of both sides.
        #[arg(long, value_name = "TIME", value_parser = Deadline::parse)]
        until: Deadline,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// As the buyer, accept an open offer. The last approval moves the tokens and the coins together.
    ///
    /// Give the terms that you agreed to: if the offer's terms differ, it is not accepted. Co-signers use `dgt dec
    /// approve`.
    #[command(mut_arg("tid", |tid| tid.help(ACCEPTANCE_ID_HELP)))]
    #[command(mut_arg("once", |once| once.hide(true)))]
    Accept {
        /// The seller's account.
        seller: String,
        /// The seller's transfer id.
        offer: Label,
        /// Accept only if this account issued the token. A script needs this, because anybody can issue a token under an
        /// unused id.
        #[arg(long, value_name = "ACCOUNT")]
        issuer: Option<String>,
        #[command(flatten)]
        terms: Terms,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// List the open offers, ordered by when they end.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    List {
        /// List only the offers from and to this account.
        account: Option<String>,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        listing: Listing,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Terms {
    #[command(flatten)]
    lot: Lot,
    /// The price of the whole lot, in coins.
    #[arg(long, value_name = "AMOUNT")]
    price: TypedAmount,
}

impl Terms {
    fn typed(self, node: Lookup<'_>) -> Result<TradeTerms> {
        Ok(TradeTerms {
            quantity: self.lot.quantity(node)?,
            token: self.lot.token,
            price: self.price.coins(node.0)?,
        })
    }
}

impl Trades {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Offer { terms, to, until, owner } => trading(&owner)?.order(out, |wallet| {
                let (buyer, terms) = (wallet.payee(&to)?, terms.typed(wallet.node)?);
                let own = Instruction::from(Trade::Offer { buyer, terms, until_ms: wallet.end_ms(until)? });
                // Approvals must be for the same end, but a duration gives a co-signer a later one than the first signer.
                let pending = wallet.pending_like(own.clone())?.and_then(|pending| pending.instruction);
                Ok(pending.unwrap_or(own))
            }),
            Self::Accept { seller, offer, issuer, terms, owner } => {
                let mut wallet = trading(&owner)?;
                wallet.tid.get_or_insert_with(|| offer.clone());
                wallet.order(out, |wallet| {
                    let seller = wallet.node.account(&seller)?;
                    check_buyer(wallet, seller, &offer)?;
                    let terms = terms.typed(wallet.node)?;
                    if let Some(expected) = wallet.node.optional_account(issuer.as_deref())? {
                        let issuer = wallet.node.token(&terms.token)?.issuer;
                        ensure!(
                            issuer == expected,
                            "nothing was paid: the issuer of {} is {issuer}",
                            terms.token
                        );
                        wallet.knows_issuer = true;
                    }
                    Ok(Trade::Accept { seller, offer, terms })
                })
            }
            Self::List { account, connection, listing } => {
                require_rule(&connection, Rule::Trades, "a trade needs")?;
                let account = Lookup(&connection).optional_account(account.as_deref())?;
                let account = account.map(|id| id.to_string());
                let source = Source {
                    path: "/dec/offers",
                    query: account.as_deref().map(|account| ("account", account)),
                    named: &["seller", "buyer", "issuer"],
                };
                let format = listing.style.format;
                listing.print(out, &connection, source, OFFERS, |offer| row(offer, format)).map(Report::from)
            }
        }
    }
}

fn trading(owner: &AsOwner) -> Result<Wallet<'_>> {
    Ok(Wallet { reuse: Reuse::Never, ..owner.wallet()? })
}

/// The ledger gives one rejection for a mistyped id, an offer that is not approved yet, and a forgotten `--by`.
fn check_buyer(wallet: &Wallet<'_>, seller: AccountId, id: &Label) -> Result<()> {
    let transfer = wallet.node.transfer(seller.into(), id)?;
    let Some(Instruction::Trade(Trade::Offer { buyer, .. })) =
        transfer.offer.as_ref().map(|it| &it.instruction)
    else {
        ensure!(
            transfer.status() != TransferStatus::Pending,
            "nothing was sent: {id} still awaits the approval of the seller's owners"
        );
        bail!(
            "nothing was sent: {seller} has opened no offer {id}; `dgt dec trade list` shows the open offers"
        );
    };
    ensure!(
        *buyer == wallet.account(),
        "nothing was sent: the offer {id} is for {buyer}, but this command acts for {}. To act for the buyer, add \
         --by {buyer}, or name the buyer's role with --as",
        wallet.account()
    );
    Ok(())
}

fn row(offer: &Offer, format: Format) -> Row {
    vec![
        chosen_text(Some(&offer.id), format),
        Cell::shown(&offer.token),
        Cell::Json(offer.amount.clone().into()),
        chosen_text(offer.item.as_deref(), format),
        Cell::shown(&offer.price),
        Cell::Text(utc(offer.until_ms.0)),
        Cell::shown(&offer.seller),
        Cell::shown(&offer.buyer),
        Cell::shown(&offer.issuer),
    ]
}
