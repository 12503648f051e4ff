//! `dgt dec sell` and `dgt dec buy`.

use std::io::{Write, sink};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use txfamilies::dec::{AccountId, Command, Invoice, Label, Listing, Order, Purchase, RecordName, Target};

use super::deadline::Deadline;
use super::wallet::{AsKey, AsSigner, Wallet};
use crate::families::TypedAmount;
use crate::outcome::Report;

#[derive(Debug, Args)]
pub(crate) struct Sell {
    /// A name for the item, or its id (0x...) if you are reselling an item that you bought.
    target: Label,
    /// The price.
    #[arg(required_unless_present = "withdraw")]
    price: Option<TypedAmount>,
    /// An invoice number, which the buyer must provide.
    #[arg(long, value_name = "NUMBER")]
    invoice: Option<Label>,
    /// Sell only to this account.
    #[arg(long, value_name = "ACCOUNT")]
    customer: Option<String>,
    /// When the offer ends: a day such as 2030-01-31 (its end, in UTC), a time such as 2030-01-31T12:00+01:00, or a
    /// duration such as 14d.
    #[arg(long, value_name = "TIME", value_parser = Deadline::parse)]
    until: Option<Deadline>,
    /// End the offer now.
    #[arg(long, conflicts_with_all = ["price", "invoice", "customer", "until"])]
    withdraw: bool,
    #[command(flatten)]
    key: AsKey,
}

#[derive(Debug, Args)]
pub(crate) struct Buy {
    /// The id that `sell` printed.
    target: AccountId,
    /// The price. The purchase fails if the seller's price is different.
    price: TypedAmount,
    /// The invoice number, if the seller set one.
    #[arg(long, value_name = "NUMBER")]
    invoice: Option<Label>,
    #[command(flatten)]
    signer: AsSigner,
}

impl Sell {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let mut wallet = self.key.wallet()?;
        let name = self.target;
        let is_id = name.as_str().starts_with("0x");
        let id = if is_id { name.as_str().parse()? } else { AccountId::of_target(&wallet.key.seen, &name) };
        let customer = wallet.node.optional_party(self.customer.as_deref())?;
        let until_ms = self.until.map(|until| until.time_ms(wallet.node)).transpose()?;
        let price = self.price.map(|price| price.coins(wallet.node.0)).transpose()?;
        let invoice = price.map(|price| Invoice { price, number: self.invoice, customer, until_ms });
        let command = match (wallet.node.record::<Target>(&RecordName::Target(id))?, invoice) {
            (Some(_), Some(invoice)) => Command::Invoice { target: id, invoice },
            (Some(target), None) => {
                let current = target.invoice.with_context(|| format!("{name} is not for sale"))?;
                Command::Invoice { target: id, invoice: Invoice { until_ms: Some(0), ..current } }
            }
            (None, Some(invoice)) if !is_id => {
                let listing = Listing { name, price: invoice.price, texts: [].into() };
                Order::Target { id, listing, invoice: Some(invoice) }.into()
            }
            (None, _) => bail!("there is no target {name}"),
        };
        // A script takes the item's id from the output, so that is the only line.
        let report = if wallet.wait.is_zero() {
            wallet.send(out, command)?
        } else {
            wallet.send(&mut sink(), command)?
        };
        writeln!(out, "{id}")?;
        Ok(report)
    }
}

impl Buy {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let wallet = self.signer.wallet()?;
        // Only a key's own account can buy, so no other can be meant.
        Wallet { by: Some(wallet.account()), ..wallet }.order(out, |wallet| {
            let target = wallet.node.record::<Target>(&RecordName::Target(self.target))?;
            let target = target.with_context(|| format!("there is no target {}", self.target))?;
            let purchase = Some(Purchase { target: target.id, number: self.invoice.clone() });
            let amount = self.price.coins(wallet.node.0)?;
            Ok(Order::Pay { to: first_seller(wallet, &target)?.unwrap_or(target.owner), amount, purchase })
        })
    }
}

/// Whom the transfer id has paid for this target, if the buyer now owns the target. A retry must not look like a payment
/// to the buyer itself, which is refused.
fn first_seller(wallet: &Wallet<'_>, target: &Target) -> Result<Option<AccountId>> {
    let Some(tid) = wallet.tid.as_ref().filter(|_| target.owner == wallet.account()) else { return Ok(None) };
    let execution = wallet.node.transfer(wallet.account().into(), tid)?.execution;
    Ok(match execution.as_ref().and_then(|execution| execution.instruction.order()) {
        Some(Order::Pay { to, purchase: Some(purchase), .. }) if purchase.target == target.id => Some(*to),
        _ => None,
    })
}
