//! `dgt bgt`: a client for wallets of demo tokens.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use serde_json::{Value, json};
use txfamilies::bgt::{NAMESPACE, Payload, Verb, Wallets, address, decode_wallets};

use super::client::Connection;
use super::history::HistoryOptions;
use super::item::bytes_at;
use super::output::{Cell, Column, DocumentFormat, List, ListStyle, Row, print_document};
use super::pages::{Window, read_list};
use super::submit;
use crate::keys::{KeyFiles, client_folder, generate, read_private};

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
    signing: Signing,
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
    signing: Signing,
}

/// Refuses an empty name. The ledger would accept one, but the most likely cause is an unset shell variable.
fn wallet(name: &str) -> Result<String, String> {
    if name.is_empty() { Err("a wallet needs a name".to_owned()) } else { Ok(name.to_owned()) }
}

#[derive(Debug, Args)]
pub(super) struct Signing {
    #[command(flatten)]
    pub(super) connection: Connection,
    /// The private key file [default: ~/.dgt/keys/default.priv, created if missing].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Wait up to this many seconds for the batch to be committed; 0 means do not wait.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    pub(super) wait: u64,
}

impl Bgt {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Set(change) => change.submit(out, Verb::Set),
            Self::Inc(change) => change.submit(out, Verb::Inc),
            Self::Dec(change) => change.submit(out, Verb::Dec),
            Self::Trans(Transfer { name, to, value, signing }) => {
                signing.submit(out, &Payload { verb: Verb::Trans { to }, name, value })
            }
            Self::Show { name, connection, format } => show(out, &connection, &name, format),
            Self::History { name, connection, history } => history.of_wallet(out, &connection, &name),
            Self::List { connection, window, style } => {
                list(out, &connection, &window.printed(style.format), style)
            }
        }
    }
}

impl Change {
    fn submit(self, out: &mut dyn Write, verb: Verb) -> Result<()> {
        self.signing.submit(out, &Payload { verb, name: self.name, value: self.value })
    }
}

impl Signing {
    fn submit(&self, out: &mut dyn Write, payload: &Payload) -> Result<()> {
        let key = self.private_key()?;
        let batch = txfamilies::sign_batch(&key, &[payload.transaction().with_nonce(submit::nonce()?)]);
        let id = batch.header_signature.clone();
        submit::submit(&self.connection, vec![batch])?;
        submit::report(out, &self.connection, &[id], Duration::from_secs(self.wait))
    }

    pub(super) fn private_key(&self) -> Result<PrivateKey> {
        if let Some(path) = &self.key {
            return read_private(path, Curve::Ed25519);
        }
        let files = KeyFiles::new(&client_folder()?, "default");
        if let Some(key) = files.read(Curve::Ed25519)? {
            return Ok(key);
        }
        let key = generate(Curve::Ed25519)?;
        files.write(&key, false)?;
        eprintln!("created a new key: {}", files.private.display());
        Ok(key)
    }
}

fn show(out: &mut dyn Write, connection: &Connection, name: &str, format: DocumentFormat) -> Result<()> {
    let found = connection.find(&format!("/state/{}", address(name)), &[])?;
    let wallets = found.as_ref().map(wallets_of).transpose()?.unwrap_or_default();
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
    let end = read_list(connection, "/state", &[("address", NAMESPACE)], window, &mut |items| {
        let rows = items.iter().map(|item| Ok(rows(&wallets_of(item)?)));
        list.print(&rows.collect::<Result<Vec<_>>>()?.concat())
    })?;
    list.finish(None)?;
    end.hint();
    Ok(())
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

/// Decodes the wallets in the `data` field of a `/state` list item or a `/state/{address}` response.
fn wallets_of(item: &Value) -> Result<Wallets> {
    decode_wallets(&bytes_at(item, "/data")?).map_err(|error| anyhow::anyhow!("{error}"))
}
