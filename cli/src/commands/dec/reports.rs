//! Commands that show balances, histories and the supply.

use std::cell::RefCell;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::BalanceChange;
use ledger_types::{PublicKey, Rule};
use serde::de::DeserializeOwned;
use serde_json::json;
use txfamilies::dec::{Account, AccountId, Decimal, NAMESPACE, RecordName, Supply, TokenId};

use super::lookup::{Lookup, direct_account, direct_key};
use crate::ask::refuse_incomplete;
use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list};
use crate::connection::settings::require_rule;
use crate::output::{
    Cell, Column, DocumentFormat, DocumentStyle, Format, List, ListStyle, Row, print_document, printable,
};
use crate::parties::acting::Signer;
use crate::parties::member_ids::{as_id, as_id_if_known};
use crate::parties::names;
use crate::writing::signing::existing_client_key;
use dgt::clock::utc;

/// How many columns name the hold, the invoice and the run. They come last, and CSV has them only on request.
pub(super) const REFERENCE_COLUMNS: usize = 3;

const COIN_HISTORY: &[Column] = &[
    Column { key: "time", heading: "TIME" },
    Column { key: "change", heading: "CHANGE" },
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "verb", heading: "VERB" },
    Column { key: "with", heading: "WITH" },
    Column { key: "transaction_id", heading: "TRANSACTION" },
    Column { key: "tid", heading: "TRANSFER_ID" },
    Column { key: "hold", heading: "HOLD" },
    Column { key: "invoice", heading: "INVOICE" },
    Column { key: "run", heading: "RUN" },
];

const TOKEN_HISTORY: &[Column] = &[
    Column { key: "time", heading: "TIME" },
    Column { key: "change", heading: "CHANGE" },
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "verb", heading: "VERB" },
    Column { key: "with", heading: "WITH" },
    Column { key: "transaction_id", heading: "TRANSACTION" },
    Column { key: "tid", heading: "TRANSFER_ID" },
    Column { key: "item", heading: "ITEM" },
];

#[derive(Debug, Subcommand)]
pub(crate) enum Reports {
    /// Print an account's balance.
    Balance {
        #[command(flatten)]
        whose: Whose,
        #[command(flatten)]
        block: BlockFlag,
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
        /// Add each payment's transfer id to CSV, as the last column. An id that looks like a spreadsheet formula
        /// gets a leading apostrophe. The other formats always contain the exact id.
        #[arg(long)]
        ids: bool,
        /// Add the transfer id and the columns HOLD, INVOICE and RUN to CSV. The other formats always contain them.
        #[arg(long, conflicts_with = "token")]
        references: bool,
        /// List the changes to the account's holding of this token instead. Token histories are recorded from
        /// protocol 6 on.
        #[arg(long)]
        token: Option<TokenId>,
    },
    /// Show the coin's details, including its supply and pools.
    Supply {
        /// Add up all holdings, and fail unless the totals match the supply of the coin and of every token.
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        block: BlockFlag,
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
    /// Use the account of this role of the key's member, such as treasurer.
    #[arg(long = "as", value_name = "ROLE", conflicts_with = "account")]
    acting: Option<String>,
    #[command(flatten)]
    pub(super) connection: Connection,
}

impl Whose {
    pub(super) fn id(&self) -> Result<AccountId> {
        self.id_by(as_id)
    }

    /// Whether any of the arguments was given.
    pub(super) fn is_given(&self) -> bool {
        self.account.is_some() || self.key.is_some() || self.acting.is_some()
    }

    /// Like [`Self::id`], but a key's account is given without a node, too.
    pub(super) fn id_offline(&self) -> Result<AccountId> {
        self.id_by(as_id_if_known)
    }

    /// `owner` says whose account a key uses.
    fn id_by(&self, owner: fn(&Connection, PublicKey) -> Result<PublicKey>) -> Result<AccountId> {
        if let Some(name) = &self.account {
            let here = Path::new("");
            return match direct_account(name, here).transpose()?.and_then(|_| direct_key(name, here)) {
                Some(key) => Ok(AccountId::of_key(&owner(&self.connection, key)?)),
                None => Lookup(&self.connection).account(name),
            };
        }
        let key = existing_client_key(self.key.as_deref())?;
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

/// The route that has a list.
#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) path: &'a str,
    pub(super) query: Option<(&'a str, &'a str)>,
    /// The keys of the columns in which a terminal shows names for accounts.
    pub(super) named: &'a [&'a str],
}

impl<'a> Source<'a> {
    pub(super) fn at(path: &'a str) -> Self {
        Self { path, query: None, named: &[] }
    }
}

impl Listing {
    pub(super) fn print<T: DeserializeOwned>(
        self,
        out: &mut dyn Write,
        connection: &Connection,
        source: Source<'_>,
        columns: &'static [Column],
        row: impl Fn(&T) -> Row,
    ) -> Result<()> {
        self.print_to_end(out, connection, source, columns, row).map(drop)
    }

    /// Like [`Self::print`]. Returns whether the list was printed to its end.
    fn print_to_end<T: DeserializeOwned>(
        self,
        out: &mut dyn Write,
        connection: &Connection,
        source: Source<'_>,
        columns: &'static [Column],
        row: impl Fn(&T) -> Row,
    ) -> Result<bool> {
        let format = self.style.format;
        let (mut list, window) = (List::new(out, format, columns), self.window.printed(format));
        let end = read_list(connection, source.path, source.query.as_slice(), &window, |items| {
            let named = (0..columns.len()).filter(|at| source.named.contains(&columns[*at].key));
            let rows = Vec::from_iter(items.iter().map(&row));
            list.print(&named.fold(rows, |rows, at| names::in_column(connection, format, at, rows)))
        })?;
        let is_whole = end.is_whole();
        end.finish(list).map(|()| is_whole)
    }
}

impl Reports {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Balance { whose, block, style } => balance(out, &whose, &block, style.format),
            Self::History { whose, listing, ids, references, token } => {
                // Scripts count the columns of CSV.
                let left_out = if references || listing.style.format != Format::Csv {
                    0
                } else {
                    REFERENCE_COLUMNS + usize::from(!ids)
                };
                let of_coins = &COIN_HISTORY[..COIN_HISTORY.len() - left_out];
                let columns = if token.is_some() { TOKEN_HISTORY } else { of_coins };
                history(out, &whose, listing, columns, token.as_ref())
            }
            Self::Supply { check: true, block, connection, style } => {
                check_supply(out, Lookup(&block.pin(&connection)?), style.format)
            }
            Self::Supply { check: false, block, connection, style } => {
                print_document(out, style.format, &block.pin(&connection)?.data("/dec", &[])?)
            }
        }
    }
}

fn balance(out: &mut dyn Write, whose: &Whose, block: &BlockFlag, format: DocumentFormat) -> Result<()> {
    let (id, connection) = (whose.id()?, block.pin(&whose.connection)?);
    let node = Lookup(&connection);
    let units = node.record::<Account>(&RecordName::Account(id))?.map_or(0, |account| account.balance);
    let balance = node.coin()?.amount(units).to_string();
    match format {
        DocumentFormat::Default => Ok(writeln!(out, "{balance}")?),
        format => {
            let mut document = json!({"account": id.to_string(), "balance": balance});
            if let Some(head) = connection.chosen_block() {
                document["head"] = json!(head);
            }
            print_document(out, format, &document)
        }
    }
}

fn history(
    out: &mut dyn Write,
    whose: &Whose,
    listing: Listing,
    columns: &'static [Column],
    token: Option<&TokenId>,
) -> Result<()> {
    let (node, format) = (&whose.connection, listing.style.format);
    if token.is_some() {
        require_rule(node, Rule::TokenHistory, "the history of a token needs")?;
    }
    let account = whose.id()?;
    let (path, name) = (format!("/dec/accounts/{account}/history"), token.map(TokenId::to_string));
    let source = Source { path: &path, query: name.as_deref().map(|name| ("token", name)), named: &["with"] };
    let oldest = RefCell::new(None);
    let is_whole = listing.print_to_end(out, node, source, columns, |entry: &BalanceChange| {
        oldest.replace(Some(entry.clone()));
        history_row(entry, format).into_iter().take(columns.len()).collect()
    })?;
    // If an account has tokens but no history, the node itself fails.
    let (Some(token), Some(oldest)) = (token, oldest.into_inner()) else { return Ok(()) };
    if is_whole && oldest.change.trim_start_matches('+') != oldest.balance {
        refuse_incomplete(format_args!(
            "the history is incomplete: the account already held {token} before the network switched to protocol 6. \
             Earlier protocols did not record changes of token balances"
        ))?;
    }
    Ok(())
}

fn history_row(entry: &BalanceChange, format: Format) -> Row {
    let texts =
        [&utc(entry.time_ms.0), &entry.change, &entry.balance, &entry.verb, &entry.with].map(Cell::shown);
    let mut row = Vec::from(texts);
    row.extend([Cell::id(&entry.transaction_id), chosen_text(entry.tid.as_deref(), format)]);
    if entry.token.is_some() {
        row.push(chosen_text(entry.item.as_deref(), format));
    } else {
        row.extend(reference_cells(entry, format));
    }
    row
}

pub(super) fn reference_cells(entry: &BalanceChange, format: Format) -> [Cell; REFERENCE_COLUMNS] {
    [&entry.hold, &entry.invoice, &entry.run].map(|text| chosen_text(text.as_deref(), format))
}

/// A text that another account chose, such as a payer's transfer id. CSV escapes its control characters.
pub(super) fn chosen_text(text: Option<&str>, format: Format) -> Cell {
    Cell::Json(if format == Format::Csv { text.map(printable).into() } else { text.into() })
}

fn check_supply(out: &mut dyn Write, node: Lookup<'_>, format: DocumentFormat) -> Result<()> {
    let decimals = node.coin()?.charter.decimals;
    let mut supply = Supply::default();
    node.scan(NAMESPACE.parse()?, &Window::default(), |records| {
        records.iter().for_each(|record| supply.add(record));
        Ok(())
    })?
    .whole("records")?;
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
