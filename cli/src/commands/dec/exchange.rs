//! `dgt dec exchange`. The seller and the buyer exchange files that contain one base64-encoded signed transaction per
//! line.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use clap::{Args, Subcommand};
use dgt_client::Request;
use dgt_client::api::Data;
use ledger_types::Transaction;
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde::de::IgnoredAny;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{Offer, Order, Reuse};

use super::cautions::check_exchange;
use super::lookup::{Lookup, unless_pruned};
use super::outcome::SignedCommand;
use super::token::Lot;
use super::wallet::{AsOwner, Wallet};
use crate::connection::client::Connection;
use crate::families::TypedAmount;
use crate::outcome::{Outcome, Report};
use crate::writing::commit::{BatchRejected, Sent, commit};
use crate::writing::signing::Signing;
use dgt::clock::utc;
use dgt::text_file::read_text_file;

#[derive(Debug, Subcommand)]
pub(crate) enum Exchange {
    /// As the seller, print a signed offer. Nothing is posted.
    #[command(mut_arg("valid", |valid| valid.default_value("3600")))]
    #[command(mut_arg("once", |once| once.hide(true)))]
    Offer {
        #[command(flatten)]
        lot: Lot,
        /// The buyer.
        #[arg(long, value_name = "ACCOUNT")]
        to: String,
        /// The price of the whole lot, in coins.
        #[arg(long, value_name = "AMOUNT")]
        price: TypedAmount,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// Check an offer, and show its terms and the token's issuer.
    Show {
        /// A file with the output of `offer`.
        file: PathBuf,
        #[command(flatten)]
        connection: Connection,
    },
    /// As the buyer, print the offer together with a signed payment. Nothing is posted.
    Accept {
        /// A file with the output of `offer`.
        file: PathBuf,
        #[command(flatten)]
        deal: Deal,
        /// The buyer's account [default: the signing key's account].
        #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
        by: Option<String>,
        #[command(flatten)]
        signing: Signing,
    },
    /// As the seller, check the payment and post both transactions.
    Settle {
        /// A file with the output of `accept`.
        file: PathBuf,
        #[command(flatten)]
        deal: Deal,
        #[command(flatten)]
        signing: Signing,
    },
}

/// The terms that the user agreed to. The offer file is checked against them, because the other party could have
/// substituted a different valid offer.
#[derive(Debug, Args)]
pub(crate) struct Deal {
    #[command(flatten)]
    lot: Lot,
    /// The agreed price of the whole lot. An offer with a different token, quantity or price is refused.
    #[arg(long, value_name = "AMOUNT")]
    price: TypedAmount,
}

impl Deal {
    fn check(&self, node: Lookup<'_>, offer: &Offer) -> Result<()> {
        let token = &self.lot.token;
        let (quantity, price) = (self.lot.quantity(node)?, self.price.coins(node.0)?);
        ensure!(
            offer.token == *token && offer.quantity == quantity,
            "the offer is for {} of {}, but this command expects {quantity} of {token}",
            offer.quantity,
            offer.token
        );
        ensure!(offer.price == price, "the offer's price is {}, not {price}", offer.price);
        Ok(())
    }
}

impl Exchange {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Offer { lot, to, price, owner } => {
                // An offer settles at most once anyway, and its buyer reads only this form of it.
                let wallet = Wallet { now: true, reuse: Reuse::AfterAWeek, ..owner.wallet()? };
                let price = price.coins(wallet.node.0)?;
                price.positive_units(wallet.node.coin()?.charter.decimals).context("--price")?;
                let to = wallet.node.party(&to)?;
                let quantity = lot.quantity(wallet.node)?;
                check_exchange(wallet.node, [wallet.account(), to])?;
                let order = Order::TokenTransfer { token: lot.token, to, quantity, price: Some(price) };
                let transfer = wallet.sign(&wallet.ticket(order)?, dgt_client::new_nonce()?)?;
                eprintln!("{}", terms(wallet.node, &checked(wallet.node, &transfer)?)?);
                eprintln!("nothing was paid yet: the buyer must accept the offer, and you must settle it");
                print(out, &[transfer]).map(Report::from)
            }
            Self::Show { file, connection } => {
                let (node, [transfer]) = (Lookup(&connection), read(&file, "offer")?);
                Ok(writeln!(out, "{}", terms(node, &checked(node, &transfer)?)?)?.into())
            }
            Self::Accept { file, deal, by, signing } => {
                accept(out, &Wallet::new(&signing)?.acting_for(by.as_deref())?, &file, &deal)
                    .map(Report::from)
            }
            Self::Settle { file, deal, signing } => settle(out, &Wallet::new(&signing)?, &file, &deal),
        }
    }
}

fn accept(out: &mut dyn Write, wallet: &Wallet<'_>, file: &Path, deal: &Deal) -> Result<()> {
    let [transfer] = read(file, "offer")?;
    let offer = checked(wallet.node, &transfer)?;
    ensure!(offer.buyer == wallet.account(), "the offer is for another account, {}", offer.buyer);
    deal.check(wallet.node, &offer)?;
    check_exchange(wallet.node, [offer.seller, offer.buyer])?;
    eprintln!("{}", terms(wallet.node, &offer)?);
    eprintln!(
        "the payment is valid until {}; its transfer id is {}",
        utc(offer.payment_expires_ms()),
        offer.tid()
    );
    eprintln!("nothing was paid yet: the seller must settle the exchange");
    print(out, &[transfer, wallet.key.sign_transaction(&offer.payment(), &offer.transfer.signer)?])
}

fn settle(out: &mut dyn Write, wallet: &Wallet<'_>, file: &Path, deal: &Deal) -> Result<Report> {
    let [transfer, payment] = read(file, "accept")?;
    if is_settled(wallet.node, &transfer, &payment)? {
        return already_settled(out, &payment);
    }
    let offer = checked(wallet.node, &transfer)?;
    ensure!(offer.transfer.signer == wallet.key.public_key(), "the offer was signed with another key");
    deal.check(wallet.node, &offer)?;
    check_exchange(wallet.node, [offer.seller, offer.buyer])?;
    let paid = offer.check_payment(&Transaction::from_proto(payment.clone())?);
    paid.map_err(|problem| anyhow!("the payment is refused: {problem}"))?;
    let orders = [SignedCommand::of(&transfer)?, SignedCommand::of(&payment)?];
    // Round 0, because a rejection cannot be final for the buyer's payment: this key could put it into a new batch.
    let batch = wallet.key.round_of(vec![transfer.clone(), payment.clone()], 0)?;
    let sent = match commit(out, wallet.node.0, &batch, &[], wallet.wait) {
        // The batch of an earlier run may have been committed since the check above.
        Err(error) if error.is::<BatchRejected>() && is_settled(wallet.node, &transfer, &payment)? => {
            return already_settled(out, &payment);
        }
        sent => sent?,
    };
    if sent == Sent::Committed {
        for order in orders {
            writeln!(out, "{}", order.request().done(None))?;
        }
    }
    Ok(Report::default())
}

fn is_settled(node: Lookup<'_>, transfer: &proto::Transaction, payment: &proto::Transaction) -> Result<bool> {
    Ok(is_committed(node, payment)? == Some(true) && is_committed(node, transfer)? == Some(true))
}

fn already_settled(out: &mut dyn Write, payment: &proto::Transaction) -> Result<Report> {
    writeln!(out, "already settled: {}", SignedCommand::of(payment)?.request().done(None))?;
    Ok(Report::of(Outcome::AlreadyDone).id_checked())
}

/// `None` if the node has pruned the blocks that could have the transaction.
fn is_committed(node: Lookup<'_>, transaction: &proto::Transaction) -> Result<Option<bool>> {
    let request = Request::get("/transactions").query("id", &transaction.header_signature);
    let found = node.0.ask(|node| unless_pruned(node.call::<Data<Vec<IgnoredAny>>>(&request)))?;
    Ok(found.map(|found| !found.data.is_empty()))
}

fn checked(node: Lookup<'_>, transfer: &proto::Transaction) -> Result<Offer> {
    let offer =
        Offer::read(Transaction::from_proto(transfer.clone())?, node.0.network_id()?, node.0.signing_ms()?);
    let offer = offer.map_err(|problem| anyhow!("the offer is refused: {problem}"))?;
    // Refuse a transfer that is already committed. Otherwise a seller could pass off an earlier delivery as a new one.
    ensure!(
        is_committed(node, transfer)? == Some(false),
        "the offer is refused: its tokens have already been transferred"
    );
    Ok(offer)
}

/// Describes an offer. The text names the token's issuer, because anyone can define a token under any unused id.
fn terms(node: Lookup<'_>, offer: &Offer) -> Result<String> {
    let Offer { seller, buyer, token, quantity, price, .. } = offer;
    let issuer = node.token(token)?.issuer;
    Ok(format!("{quantity} of {token} for {price} coins\nissuer {issuer}\nseller {seller}\nbuyer  {buyer}"))
}

fn print(out: &mut dyn Write, transactions: &[proto::Transaction]) -> Result<()> {
    Ok(transactions
        .iter()
        .try_for_each(|it| writeln!(out, "{}", BASE64_STANDARD.encode(it.encode_to_vec())))?)
}

fn read<const N: usize>(file: &Path, printed_by: &str) -> Result<[proto::Transaction; N]> {
    let decode = |line: &str| proto::Transaction::decode(&BASE64_STANDARD.decode(line).ok()?[..]).ok();
    let transactions: Option<Vec<_>> = read_text_file(file)?.split_whitespace().map(decode).collect();
    match transactions.map(TryInto::try_into) {
        Some(Ok(transactions)) => Ok(transactions),
        _ => bail!("{}: not the output of `dgt dec exchange {printed_by}`", file.display()),
    }
}
