//! The commands for voters, issuers, the consortium's signers and the coin's admin.

use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use clap::{ArgGroup, Args, Subcommand};
use txfamilies::dec::{AccountId, Appointment, CoinPool, Command, Label, Order, Payer};

use super::emission::Emission;
use super::lookup::direct_account;
use super::wallet::{AsKey, AsSigner, Gift};
use crate::ask::tell;
use crate::families::TypedAmount;
use crate::outcome::Report;
use crate::parties::contract_keys;
use crate::parties::sole_control::SoleApproval;

#[derive(Debug, Subcommand)]
pub(crate) enum Governance {
    /// Vote to issue the coin. It is issued only once, as soon as enough voters have voted for the same terms.
    #[command(after_help = concat!("Example file:\n\n", include_str!("coin.toml")))]
    Emission(Emission),
    /// Vote to replace the coin's admin, its issuers or the consortium's signers.
    Appoint(Appoint),
    /// As an issuer, pay coins out of one of the coin's pools.
    Payout {
        /// The pool to pay from: foundation, minting or sale.
        pool: CoinPool,
        /// The amount.
        amount: TypedAmount,
        /// The recipient [default for the foundation pool: the consortium's account].
        #[arg(long, value_name = "ACCOUNT")]
        to: Option<String>,
        #[command(flatten)]
        gift: Gift,
        #[command(flatten)]
        signer: AsSigner,
    },
    /// As a signer of the consortium's account, destroy coins in the foundation pool.
    Burn {
        /// The amount to burn.
        #[arg(requires = "tid")]
        amount: TypedAmount,
        #[command(flatten)]
        signer: AsSigner,
    },
    /// As the coin's admin, freeze an account or set its payment limit.
    Govern(Govern),
    /// As the coin's admin, give an account an alias.
    Alias {
        /// The name, such as alice@example.org.
        name: Label,
        /// The account that the alias refers to.
        #[arg(required_unless_present = "disable")]
        account: Option<String>,
        /// Disable the alias permanently.
        #[arg(long, conflicts_with = "account")]
        disable: bool,
        /// Publish the name permanently on the ledger, so that lists can show it. Otherwise the ledger stores only
        /// its hash.
        #[arg(long, conflicts_with = "disable")]
        listed: bool,
        #[command(flatten)]
        key: AsKey,
    },
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true))]
pub(crate) struct Appoint {
    /// The new admin.
    #[arg(long, group = "change", value_name = "ACCOUNT")]
    admin: Option<String>,
    /// The number of issuers who must sign, followed by the full list of issuers.
    #[arg(long, group = "change", num_args = 2.., value_names = ["M", "ACCOUNT"])]
    issuers: Vec<String>,
    /// The number of signatures that the consortium's account requires, followed by the full list of its signers.
    #[arg(long, group = "change", num_args = 2.., value_names = ["M", "ACCOUNT"])]
    signers: Vec<String>,
    #[command(flatten)]
    sole_approval: SoleApproval,
    #[command(flatten)]
    key: AsKey,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true))]
pub(crate) struct Govern {
    /// The account to change.
    account: String,
    /// The account's payment limit, which its owners cannot exceed or raise; 0 for no limit.
    #[arg(long, group = "change", value_name = "AMOUNT")]
    limit: Option<TypedAmount>,
    /// Freeze the account, so that its orders are rejected.
    #[arg(long, group = "change")]
    freeze: bool,
    /// Unfreeze the account, so that its orders are accepted again.
    #[arg(long, group = "change", conflicts_with = "freeze")]
    unfreeze: bool,
    #[command(flatten)]
    signer: AsSigner,
}

impl Governance {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Emission(emission) => emission.run(out),
            Self::Appoint(appoint) => appoint.run(out),
            Self::Payout { pool, amount, to, gift, signer } => {
                signer.wallet()?.of_payer(Payer::Pools).allowing(gift).order(out, |wallet| {
                    let default =
                        (pool == CoinPool::Foundation).then_some(wallet.node.coin()?.charter.consortium);
                    let to = to.map(|to| wallet.payee(&to)).transpose()?.or(default);
                    let to = to.with_context(|| format!("a payout from the {pool} pool needs --to"))?;
                    Ok(Command::Payout { pool, to, amount: amount.coins(wallet.node.0)? })
                })
            }
            Self::Burn { amount, signer } => {
                let wallet = signer.wallet()?;
                let consortium = wallet.node.coin()?.charter.consortium;
                wallet
                    .of_payer(consortium.into())
                    .order(out, |wallet| Ok(Order::Burn { amount: amount.coins(wallet.node.0)? }))
            }
            Self::Govern(govern) => govern.run(out),
            Self::Alias { name, account, listed, key, .. } => {
                let is_usable = direct_account(name.as_str(), Path::new("")).is_none();
                ensure!(is_usable, "an alias must not look like an account, a public key or a .pub file");
                ensure!(
                    account.is_none() || contract_keys::name_in(name.as_str()).is_none(),
                    "an alias must not begin with `contract:`, which names a contract's account"
                );
                let wallet = key.wallet()?;
                let account = wallet.node.optional_party(account.as_deref())?;
                let mut nonce = dgt_client::new_nonce()?;
                // The command has only the name's hash. Lists find the name in the nonce, and check it against the hash.
                if listed {
                    nonce = format!("{nonce}:alias={}", name.as_str());
                } else if account.is_some() {
                    tell(
                        "the ledger stores only the name's hash, so lists cannot show the name; to publish \
                         it, add --listed",
                    );
                }
                let ticket =
                    wallet.ticket(Command::Alias { alias: AccountId::of_text(name.as_str()), account })?;
                wallet.commit(out, vec![wallet.sign(&ticket, nonce)?], &[&ticket])?;
                Ok(Report::default())
            }
        }
    }
}

impl Appoint {
    fn run(self, out: &mut dyn Write) -> Result<Report> {
        let mut wallet = self.key.wallet()?;
        let appointment = Appointment {
            admin: wallet.node.optional_party(self.admin.as_deref())?,
            issuers: wallet.node.signers(&self.issuers)?,
            signers: wallet.node.signers(&self.signers)?,
        };
        let groups = [("issuers", appointment.issuers.as_ref()), ("signers", appointment.signers.as_ref())];
        self.sole_approval.check_signers(wallet.node.0, &groups)?;
        wallet.send(out, Command::Appoint(appointment))
    }
}

impl Govern {
    fn run(self, out: &mut dyn Write) -> Result<Report> {
        let wallet = self.signer.wallet()?;
        let admin = wallet.node.coin()?.charter.admin;
        wallet.of_payer(admin.into()).order(out, |wallet| {
            let account = wallet.node.account(&self.account)?;
            let frozen = (self.freeze || self.unfreeze).then_some(self.freeze);
            let limit = self.limit.map(|limit| limit.coins(wallet.node.0)).transpose()?;
            Ok(Order::Govern { account, limit, frozen })
        })
    }
}
