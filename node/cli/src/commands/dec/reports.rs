//! Commands that show balances, histories and the supply.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::BalanceChange;
use ledger_types::PublicKey;
use ledger_types::signature::Curve;
use serde::de::DeserializeOwned;
use serde_json::json;
use txfamilies::dec::{Account, AccountId, Decimal, NAMESPACE, RecordName, Supply};

use super::lookup::{Lookup, direct_account, direct_key};
use crate::acting::Signer;
use crate::client::Connection;
use crate::member_ids::{as_id, as_id_if_known};
use crate::output::{
    Cell, Column, DocumentFormat, DocumentStyle, Format, List, ListStyle, Row, print_document, printable,
};
use crate::pages::{Window, read_list};
use dgt::clock::utc;
use dgt::home::keys::{KeyFiles, client_folder, read_private};

const HISTORY: &[Column] = &[
    Column { key: "time", heading: "TIME" },
    Column { key: "change", heading: "CHANGE" },
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "verb", heading: "VERB" },
    Column { key: "with", heading: "WITH" },
    Column { key: "transaction_id", heading: "TRANSACTION" },
    Column { key: "tid", heading: "TRANSFER_ID" },
];

#[derive(Debug, Subcommand)]
pub(crate) enum Reports {
    /// Print an account's balance.
    Balance {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// List all changes to an account's balance, newest first.
    #[command(mut_arg("reverse", |reverse| reverse.hide(true)))]
    History {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        listing: Listing,
        /// Add each payment's transfer id to CSV, as the last column. One that looks like a formula gets a leading
        /// apostrophe. The other formats always have the exact id.
        #[arg(long)]
        ids: bool,
    },
    /// Show the coin's details, including its supply and pools.
    Supply {
        /// Add up all holdings, and fail unless the totals match the supply of the coin and of every token.
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: DocumentStyle,
    },
}

/// The arguments that select the account to read.
#[derive(Debug, Args)]
pub(crate) struct Whose {
    /// The account [default: the key's account].
    account: Option<String>,
    /// The private key file [default: ~/.dgt/keys/default.priv].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// The account of this role of the key's member, such as treasurer.
    #[arg(long = "as", value_name = "ROLE", conflicts_with = "account")]
    acting: Option<String>,
    #[command(flatten)]
    pub(super) connection: Connection,
}

impl Whose {
    pub(super) fn id(&self) -> Result<AccountId> {
        self.id_by(as_id)
    }

    /// Like [`Self::id`], but a key's account is given without a node, too.
    pub(super) fn id_offline(&self) -> Result<AccountId> {
        self.id_by(|node, key| Ok(as_id_if_known(node, key)))
    }

    /// `owner` says whose account a key uses.
    fn id_by(&self, owner: fn(&Connection, PublicKey) -> Result<PublicKey>) -> Result<AccountId> {
        let file = match (&self.account, &self.key) {
            (Some(name), _) => {
                let here = Path::new("");
                return match direct_account(name, here).transpose()?.and_then(|_| direct_key(name, here)) {
                    Some(key) => Ok(AccountId::of_key(&owner(&self.connection, key)?)),
                    None => Lookup(&self.connection).account(name),
                };
            }
            (None, Some(file)) => file.clone(),
            (None, None) => KeyFiles::new(&client_folder()?, "default").private,
        };
        let key = read_private(&file, Curve::Ed25519)?;
        let seen = match &self.acting {
            Some(role) => Signer::new(&self.connection, key, Some(role))?.seen,
            None => owner(&self.connection, key.public_key())?,
        };
        Ok(AccountId::of_key(&seen))
    }
}

#[derive(Debug, Args)]
pub(crate) struct Listing {
    #[command(flatten)]
    pub(super) window: Window,
    #[command(flatten)]
    pub(super) style: ListStyle,
}

impl Listing {
    pub(super) fn print<T: DeserializeOwned>(
        self,
        out: &mut dyn Write,
        connection: &Connection,
        path: &str,
        columns: &'static [Column],
        row: fn(&T) -> Row,
    ) -> Result<()> {
        let mut list = List::new(out, self.style.format, columns);
        let end = read_list(connection, path, &[], &self.window.printed(self.style.format), |items| {
            list.print(&Vec::from_iter(items.iter().map(row)))
        })?;
        end.finish(list)
    }
}

impl Reports {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Balance { whose, style } => balance(out, &whose, style.format),
            Self::History { whose, listing, ids } => {
                let path = format!("/dec/accounts/{}/history", whose.id()?);
                let (columns, row): (_, fn(&BalanceChange) -> Row) = match (listing.style.format, ids) {
                    // Scripts count the columns of CSV.
                    (Format::Csv, false) => (&HISTORY[..HISTORY.len() - 1], history_row),
                    (Format::Csv, true) => (HISTORY, |entry| with_id(entry, entry.tid.as_deref().map(inert))),
                    _ => (HISTORY, |entry| with_id(entry, entry.tid.clone())),
                };
                listing.print(out, &whose.connection, &path, columns, row)
            }
            Self::Supply { check: true, connection, style } => {
                check_supply(out, Lookup(&connection), style.format)
            }
            Self::Supply { check: false, connection, style } => {
                print_document(out, style.format, &connection.data("/dec", &[])?)
            }
        }
    }
}

fn balance(out: &mut dyn Write, whose: &Whose, format: DocumentFormat) -> Result<()> {
    let node = Lookup(&whose.connection);
    let id = whose.id()?;
    let units = node.record::<Account>(&RecordName::Account(id))?.map_or(0, |account| account.balance);
    let balance = node.coin()?.amount(units).to_string();
    match format {
        DocumentFormat::Default => Ok(writeln!(out, "{balance}")?),
        format => print_document(out, format, &json!({"account": id.to_string(), "balance": balance})),
    }
}

fn history_row(entry: &BalanceChange) -> Row {
    let texts =
        [&utc(entry.time_ms.0), &entry.change, &entry.balance, &entry.verb, &entry.with].map(Cell::shown);
    texts.into_iter().chain([Cell::id(&entry.transaction_id)]).collect()
}

fn with_id(entry: &BalanceChange, tid: Option<String>) -> Row {
    let mut row = history_row(entry);
    row.push(Cell::Json(tid.into()));
    row
}

/// Any payer chooses the ids in a payee's history, so neither a spreadsheet nor a terminal may execute one.
fn inert(tid: &str) -> String {
    let is_formula = tid.trim_start().starts_with(['=', '+', '-', '@']);
    format!("{}{}", if is_formula { "'" } else { "" }, printable(tid))
}

fn check_supply(out: &mut dyn Write, node: Lookup<'_>, format: DocumentFormat) -> Result<()> {
    let decimals = node.coin()?.charter.decimals;
    let mut supply = Supply::default();
    node.scan(NAMESPACE.parse()?, &Window::default(), |records| {
        records.iter().for_each(|record| supply.add(record));
        Ok(())
    })?;
    report_supply(out, &supply, decimals, format)
}

fn report_supply(out: &mut dyn Write, supply: &Supply, decimals: u8, format: DocumentFormat) -> Result<()> {
    let coins = |units: i128| -> Result<String> {
        Ok(Decimal::of(units.try_into().context("the sum of the coin amounts is out of range")?, decimals)
            .to_string())
    };
    let total = coins(supply.total)?;
    let accounts = coins(supply.accounts)?;
    let holds = coins(supply.holds)?;
    let pools = coins(supply.pools)?;
    let burnt = coins(supply.burnt)?;
    let sum = format!("accounts {accounts} + holds {holds} + pools {pools} + burnt {burnt}");
    ensure!(supply.coins_add_up(), "the total supply ({total}) does not equal {sum}");
    if let Some(token) = supply.unbalanced_token() {
        bail!("the holdings of the token {token} differ from its supply");
    }
    match format {
        DocumentFormat::Default => Ok(writeln!(out, "total {total} = {sum}")?),
        format => {
            let sums =
                json!({"accounts": accounts, "burnt": burnt, "holds": holds, "pools": pools, "total": total});
            print_document(out, format, &sums)
        }
    }
}
