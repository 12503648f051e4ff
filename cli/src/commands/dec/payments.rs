//! The commands that move an account's coins.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use txfamilies::dec::{AccountId, Command, Hold, Label, Order, RecordName, Settlement};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::wallet::{AsKey, AsOwner, Gift, Wallet};
use crate::families::TypedAmount;
use crate::outcome::Report;

#[derive(Debug, Subcommand)]
pub(crate) enum Payments {
    /// Pay coins to an account.
    Send {
        /// The recipient's account.
        to: String,
        /// The amount, such as 10.25.
        amount: TypedAmount,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// Put coins in escrow (a hold) to pay for goods that are delivered outside the ledger.
    Hold {
        /// A name for the hold, such as an order number.
        name: Label,
        /// The account that receives the coins if the hold is released.
        payee: String,
        /// The amount.
        amount: TypedAmount,
        /// When the payer may take the coins back: a day such as 2030-01-31 (its end, in UTC), or a time such as
        /// 2030-01-31T12:00+01:00. If the payer's account has a single owner, you can also give a duration such as 14d.
        #[arg(long, value_name = "TIME", value_parser = Deadline::parse)]
        until: Deadline,
        /// An account that can release or refund the hold. It may be the payee.
        #[arg(long, value_name = "ACCOUNT")]
        arbiter: Option<String>,
        /// Call the contract that is the arbiter (--arbiter contract:NAME) with this payload, in the same batch. If the
        /// contract rejects the call, no hold is made.
        #[arg(long, value_name = "JSON", requires = "arbiter")]
        call: Option<String>,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        owner: AsOwner,
    },
    /// As the payer or arbiter, release a hold's coins to the payee.
    Release {
        #[command(flatten)]
        hold: Settle,
        #[command(flatten)]
        gift: Gift,
    },
    /// Return a hold's coins to the payer. The payee or arbiter can do this at any time, the payer only after the
    /// deadline.
    Refund(Settle),
    /// Get coins from the faucet of a test network. Requires the setting dgt.dec.faucet.
    Faucet {
        /// The recipient's account.
        to: String,
        /// The amount.
        amount: TypedAmount,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        key: AsKey,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Settle {
    /// The hold's name.
    name: Label,
    /// The account that created the hold [default: the acting account].
    #[arg(long, value_name = "ACCOUNT")]
    payer: Option<String>,
    #[command(flatten)]
    owner: AsOwner,
}

impl Payments {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Send { to, amount, gift, owner } => owner.wallet()?.allowing(gift).order(out, |wallet| {
                let (to, amount) = (wallet.payee(&to)?, amount.coins(wallet.node.0)?);
                Ok(Order::Pay { to, amount, purchase: None })
            }),
            Self::Hold { name, payee, amount, until, arbiter, call, gift, owner } => {
                owner.wallet()?.allowing(gift).order(out, |wallet| {
                    if let (Some(arbiter), Some(json)) = (&arbiter, call) {
                        wallet.delivery = Some(Delivery::typed(wallet.node, arbiter, json)?);
                    }
                    let payee = wallet.payee(&payee)?;
                    let arbiter = wallet.node.optional_party(arbiter.as_deref())?;
                    let (amount, until_ms) = (amount.coins(wallet.node.0)?, wallet.end_ms(until)?);
                    Ok(Order::Hold { name, payee, amount, until_ms, arbiter })
                })
            }
            Self::Release { hold, gift } => hold
                .owner
                .wallet()?
                .allowing(gift)
                .order(out, |wallet| hold.order(wallet, Settlement::Release)),
            Self::Refund(hold) => {
                hold.owner.wallet()?.order(out, |wallet| hold.order(wallet, Settlement::Refund))
            }
            Self::Faucet { to, amount, gift, key } => key.wallet()?.allowing(gift).order(out, |wallet| {
                Ok(Command::Faucet { to: wallet.payee(&to)?, amount: amount.coins(wallet.node.0)? })
            }),
        }
    }
}

impl Settle {
    fn order(&self, wallet: &Wallet<'_>, how: Settlement) -> Result<Order> {
        let (payer, name) = (wallet.account_or_own(self.payer.as_deref())?, self.name.clone());
        let hold = wallet.node.record::<Hold>(&RecordName::Hold(payer, name.clone()))?;
        if let Some(Hold { payee, made_by, .. }) = hold {
            return Ok(Order::Settle { how, name, payer, payee, made_by: Some(made_by) });
        }
        let payee = earlier_payee(wallet)?.with_context(|| {
            format!(
                "{payer} has no hold named {name}. Either the hold has already been released or refunded, or another \
                 account created it. If another account created the hold, name that account with --payer"
            )
        })?;
        Ok(Order::Settle { how, name, payer, payee, made_by: None })
    }
}

/// A retry finds no hold any more, but the record of its transfer id has the payee.
fn earlier_payee(wallet: &Wallet<'_>) -> Result<Option<AccountId>> {
    let Some(tid) = &wallet.tid else { return Ok(None) };
    let execution = wallet.node.transfer(wallet.payer(), tid)?.execution;
    Ok(match execution.as_ref().and_then(|execution| execution.instruction.order()) {
        Some(Order::Settle { payee, .. }) => Some(*payee),
        _ => None,
    })
}
