//! The commands that move an account's coins.

use std::io::Write;

use anyhow::{Result, anyhow, bail};
use clap::{Args, Subcommand};
use txfamilies::dec::{Command, Hold, Instruction, Label, Order, RecordName, Settlement};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::wallet::{AsKey, AsOwner, Wallet, check_spelling};
use crate::families::TypedAmount;

#[derive(Debug, Subcommand)]
pub(crate) enum Payments {
    /// Pay coins to an account.
    Send {
        /// The recipient's account.
        to: String,
        /// The amount, such as 10.25.
        amount: TypedAmount,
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
        owner: AsOwner,
    },
    /// As the payer or arbiter, release a hold's coins to the payee.
    Release(Settle),
    /// Return a hold's coins to the payer. The payee or arbiter can do this at any time, the payer only after the
    /// deadline.
    Refund(Settle),
    /// Withdraw your own approval of a pending order. To stop the order, use `reject`.
    ///
    /// If the account needs only one signature, this instead voids the transfer id for 7 days. Any one owner can also
    /// close an open offer in this way. Unlike `reject`, this command works before protocol 7.
    Cancel {
        /// The transfer id.
        tid: Label,
        /// The account to act for [default: the signing key's account].
        #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
        by: Option<String>,
        /// Cancel a pool payout instead of an account's order.
        #[arg(long, conflicts_with = "by")]
        payout: bool,
        #[command(flatten)]
        key: AsKey,
    },
    /// Get coins from the faucet of a test network. Requires the setting dgt.dec.faucet.
    Faucet {
        /// The recipient's account.
        to: String,
        /// The amount.
        amount: TypedAmount,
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
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Send { to, amount, owner } => {
                let wallet = owner.wallet()?;
                let (to, amount) = (wallet.node.party(&to)?, amount.coins(wallet.node.0)?);
                wallet.send(out, Order::Pay { to, amount, purchase: None })
            }
            Self::Hold { name, payee, amount, until, arbiter, call, owner } => {
                let mut wallet = owner.wallet()?;
                if let (Some(arbiter), Some(json)) = (&arbiter, call) {
                    // The call must not run after a mere approval of the hold.
                    wallet.now = true;
                    wallet.delivery = Some(Delivery::typed(wallet.node, arbiter, json)?);
                }
                let payee = wallet.node.party(&payee)?;
                let arbiter = wallet.node.optional_party(arbiter.as_deref())?;
                let (amount, until_ms) = (amount.coins(wallet.node.0)?, wallet.end_ms(until)?);
                wallet.send(out, Order::Hold { name, payee, amount, until_ms, arbiter })
            }
            Self::Release(settle) => settle.run(out, Settlement::Release),
            Self::Refund(settle) => settle.run(out, Settlement::Refund),
            Self::Cancel { tid, by, payout, key } => {
                check_spelling(&tid)?;
                let wallet = Wallet { tid: Some(tid), ..key.wallet_to_cancel()?.acting_for(by.as_deref())? };
                wallet.send(out, if payout { Command::CancelPayout } else { Command::Cancel })
            }
            Self::Faucet { to, amount, key } => {
                let wallet = key.wallet()?;
                let (to, amount) = (wallet.node.party(&to)?, amount.coins(wallet.node.0)?);
                wallet.send(out, Command::Faucet { to, amount })
            }
        }
    }
}

impl Settle {
    fn run(self, out: &mut dyn Write, how: Settlement) -> Result<()> {
        let wallet = self.owner.wallet()?;
        let payer = wallet.account_or_own(self.payer.as_deref())?;
        let name = self.name;
        let hold = wallet.node.record::<Hold>(&RecordName::Hold(payer, name.clone()))?;
        if let Some(Hold { payee, made_by, .. }) = hold {
            return wallet.send(out, Order::Settle { how, name, payer, payee, made_by: Some(made_by) });
        }
        if let Some(tid) = &wallet.tid {
            // Only the hold had the payee, so the user has not asked for one.
            let meant = |earlier: &Instruction| {
                let payee =
                    if let Some(Order::Settle { payee, .. }) = earlier.order() { *payee } else { payer };
                Some(Order::Settle { how, name: name.clone(), payer, payee, made_by: None }.into())
            };
            let earlier = wallet.earlier_use((wallet.account().into(), tid), meant)?;
            if earlier.transfer_status.is_some() {
                return earlier.failing(anyhow!("{payer} has no hold named {name}")).publish();
            }
        }
        bail!(
            "{payer} has no hold named {name}. Either the hold has already been released or refunded, or another \
             account created it. If another account created the hold, name that account with --payer"
        )
    }
}
