//! `dgt bgt`: a client for wallets of demo tokens.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use dgt_client::api::{MatchKind, RejectionCode};
use serde_json::json;
use txfamilies::BatchSigner as _;
use txfamilies::bgt::{NAMESPACE, Payload, Verb, Wallets, address, decode_wallets};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_values};
use crate::outcome::{self, Outcome, Report, interruption};
use crate::output::{
    Cell, Column, DocumentFormat, List, ListStyle, Row, print_document, printable, shell_word,
};
use crate::parties::history::HistoryOptions;
use crate::writing::commit::{BatchRejected, Sent, commit};
use crate::writing::signing::Signing;
use dgt::clock::wall_ms;

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "value", heading: "VALUE" },
    Column { key: "owner", heading: "OWNER" },
];

#[derive(Debug, Subcommand)]
pub(super) enum Bgt {
    /// Open a wallet with a balance; the signing key becomes its owner.
    Set(Change),
    /// Add tokens to a wallet.
    Inc(Change),
    /// Remove tokens from a wallet.
    Dec(Change),
    /// Transfer tokens from one wallet to another.
    Trans(Transfer),
    /// Show one wallet.
    Show {
        /// The wallet's name.
        name: String,
        #[command(flatten)]
        block: crate::connection::chosen_block::BlockFlag,
        #[command(flatten)]
        connection: Connection,
        /// Output format: a single line, or a document that also includes the owner.
        #[arg(short = 'F', long, value_enum, default_value_t = DocumentFormat::Default)]
        format: DocumentFormat,
    },
    /// List a wallet's payments, newest first, with the balance after each.
    History {
        /// The wallet's name.
        name: String,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        history: HistoryOptions,
    },
    /// List all wallets.
    List {
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
}

#[derive(Debug, Args)]
pub(super) struct Change {
    /// The wallet's name, at most 20 characters.
    #[arg(value_parser = wallet)]
    name: String,
    /// The amount.
    value: u32,
    #[command(flatten)]
    posting: Posting,
}

#[derive(Debug, Args)]
pub(super) struct Transfer {
    /// The payer's wallet.
    #[arg(value_parser = wallet)]
    name: String,
    /// The recipient's wallet.
    #[arg(value_parser = wallet)]
    to: String,
    /// The amount.
    value: u32,
    #[command(flatten)]
    posting: Posting,
}

#[derive(Debug, Args)]
struct Posting {
    /// Makes the command safe to retry: with the same nonce, key and arguments, it takes effect only once [default: a
    /// random one].
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    nonce: Option<String>,
    #[command(flatten)]
    signing: Signing,
}

/// Refuses an empty name. The ledger would accept one, but the most likely cause is an unset shell variable.
fn wallet(name: &str) -> Result<String, String> {
    if name.is_empty() { Err("a wallet needs a name".to_owned()) } else { Ok(name.to_owned()) }
}

impl Bgt {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Set(change) => change.submit(out, Verb::Set),
            Self::Inc(change) => change.submit(out, Verb::Inc),
            Self::Dec(change) => change.submit(out, Verb::Dec),
            Self::Trans(Transfer { name, to, value, posting }) => {
                posting.submit(out, &Payload { verb: Verb::Trans { to }, name, value })
            }
            Self::Show { name, block, connection, format } => {
                show(out, &block.pin(&connection)?, &name, format).map(Report::from)
            }
            Self::History { name, connection, history } => {
                history.of_wallet(out, &connection, &name).map(Report::from)
            }
            Self::List { connection, window, style } => {
                list(out, &connection, &window.printed(style.format), style).map(Report::from)
            }
        }
    }
}

impl Change {
    fn submit(self, out: &mut dyn Write, verb: Verb) -> Result<Report> {
        self.posting.submit(out, &Payload { verb, name: self.name, value: self.value })
    }
}

impl Posting {
    fn submit(&self, out: &mut dyn Write, payload: &Payload) -> Result<Report> {
        let (key, connection) = (self.signing.signer_without_id()?, &self.signing.connection);
        let is_repeatable = key.key.is_repeatable()?;
        ensure!(
            is_repeatable || self.nonce.is_none(),
            "nothing was sent: --nonce cannot protect a retry, because the key's agent gives different signatures \
             for the same message. Leave out --nonce, and check the batch's status before a retry"
        );
        let nonce = match &self.nonce {
            Some(nonce) => nonce.clone(),
            None => dgt_client::new_nonce()?,
        };
        // With the same signature, the same nonce gives the same transaction, which is committed at most once.
        let signed =
            key.sign_transaction(&payload.transaction().with_nonce(nonce.as_str()), &key.public_key())?;
        if self.nonce.is_some() && is_committed(connection, &signed.header_signature)? {
            return already_done(out, payload);
        }
        let mut advice = Report::default();
        if is_repeatable {
            advice =
                advice.and(format!("to retry safely, run the command with --nonce {}", shell_word(&nonce)));
        }
        interruption::set_progress(advice.clone());
        // A rejection is final for its round, so each run tries the transaction in a round of its own.
        let batch = key.key.round_of(vec![signed], wall_ms())?;
        match commit(out, connection, &batch, &[], Duration::from_secs(self.signing.wait)) {
            Ok(Sent::Committed) => writeln!(out, "{}", effect(payload))?,
            Ok(Sent::Pending) => {}
            Err(error) if BatchRejected::code_of(&error) == Some(RejectionCode::Duplicate) => {
                return already_done(out, payload);
            }
            Err(error) if outcome::has_open_batch() => return Err(advice.failing(error)),
            Err(error) => return Err(error),
        }
        Ok(Report::default())
    }
}

fn is_committed(connection: &Connection, transaction: &str) -> Result<bool> {
    let matches = connection.ask(|node| node.find(transaction))?;
    Ok(matches.iter().any(|found| found.kind == MatchKind::Transaction))
}

fn already_done(out: &mut dyn Write, payload: &Payload) -> Result<Report> {
    writeln!(out, "already done: {}", effect(payload))?;
    Ok(Report::of(Outcome::AlreadyDone).id_checked())
}

fn effect(Payload { verb, name, value }: &Payload) -> String {
    let shown = printable(name);
    match verb {
        Verb::Set => format!("opened {shown} with {value}"),
        Verb::Inc => format!("added {value} to {shown}"),
        Verb::Dec => format!("removed {value} from {shown}"),
        Verb::Trans { to } if to == name => {
            "nothing was paid: payer and payee are the same wallet".to_owned()
        }
        Verb::Trans { to } => format!("paid {value} from {shown} to {}", printable(to)),
    }
}

fn show(out: &mut dyn Write, connection: &Connection, name: &str, format: DocumentFormat) -> Result<()> {
    let found = connection.state(&address(name))?;
    let wallets = found.as_deref().map(wallets_of).transpose()?.unwrap_or_default();
    let wallet = wallets.get(name).with_context(|| format!("there is no wallet {name:?}"))?;
    match format {
        DocumentFormat::Default => writeln!(out, "{name} {}", wallet.decimals)?,
        format => {
            let document = json!({"name": name, "owner": wallet.owner_key, "value": wallet.decimals});
            print_document(out, format, &document)?;
        }
    }
    Ok(())
}

fn list(out: &mut dyn Write, connection: &Connection, window: &Window, style: ListStyle) -> Result<()> {
    let mut list = List::new(out, style.format, COLUMNS);
    let end = read_values(connection, NAMESPACE, window, |items| {
        let rows = items.iter().map(|item| Ok(rows(&wallets_of(&item.data.0)?)));
        list.print(&rows.collect::<Result<Vec<_>>>()?.concat())
    })?;
    end.finish(list)
}

fn rows(wallets: &Wallets) -> Vec<Row> {
    let cells = wallets.iter().map(|(name, wallet)| {
        vec![
            Cell::Text(name.clone()),
            Cell::Number(wallet.decimals.into()),
            Cell::Id(wallet.owner_key.clone()),
        ]
    });
    cells.collect()
}

fn wallets_of(value: &[u8]) -> Result<Wallets> {
    decode_wallets(value).map_err(|error| anyhow::anyhow!("{error}"))
}
