//! `dgt transaction`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use dgt_client::api;
use serde_json::Value;

use crate::connection::client::{Connection, typed};
use crate::connection::pages::{Window, path_of, read_list};
use crate::output::{Cell, Column, DocumentFormat, DocumentStyle, List, ListStyle, Row, print_document};
use crate::parties::names;
use crate::proof::fetch_proof;
use crate::reading::readable::{SUMMARY, annotate, part};
use crate::reading::short_ids::{Kind, whole_id};

const COLUMNS: &[Column] = &[
    Column { key: "transaction_id", heading: "TRANSACTION_ID" },
    Column { key: "family", heading: "FAMILY" },
    Column { key: "version", heading: "VERS" },
    Column { key: "size", heading: "SIZE" },
    Column { key: "payload", heading: "PAYLOAD" },
];

#[derive(Debug, Args)]
pub(super) struct Transaction {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List committed transactions, newest first.
    #[command(mut_arg("allow_newer", |needless| needless.hide(true)))]
    List {
        /// List only transactions signed by this public key, or by a member or user such as alpha/teller-7.
        #[arg(long, value_name = "KEY")]
        signer: Option<String>,
        /// List only transactions of this family.
        #[arg(long, value_name = "NAME")]
        family: Option<String>,
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show one committed transaction.
    Show {
        /// The transaction's id, or a prefix of it.
        transaction_id: String,
        /// Print only this field of the transaction or its header.
        #[arg(short, long)]
        key: Option<String>,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// Print a proof that covers a transaction and its state changes. Check it with `dgt verify-proof FILE --network-id
    /// ID`.
    Proof {
        /// The transaction's id, or a prefix of it, or the whole id of a batch with one transaction.
        transaction_id: String,
        /// The network file to include in the proof [default: the one that the node serves].
        #[arg(long, value_name = "FILE")]
        network: Option<PathBuf>,
    },
}

impl Transaction {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.command {
            Command::List { signer, family, window, style } => {
                let named = signer.as_deref().map(|text| names::key(&self.connection, text)).transpose()?;
                let signer = named.flatten().map(|key| key.to_string()).or(signer);
                let filters = [("signer", signer.as_deref()), ("family", family.as_deref())];
                let query: Vec<_> =
                    filters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
                let window = window.printed(style.format);
                let mut list = List::new(out, style.format, COLUMNS);
                let end = read_list(&self.connection, "/transactions", &query, &window, |mut found| {
                    annotate(&mut found, &self.connection)?;
                    list.print(&found.iter().map(row).collect::<Result<Vec<_>>>()?)
                })?;
                end.finish(list)
            }
            Command::Show { transaction_id, key, style } => {
                let id = whole_id(&self.connection, Kind::Transaction, &transaction_id)?;
                let mut found = self.connection.data(&path_of("transactions", &id)?, &[])?;
                annotate(std::slice::from_mut(&mut found), &self.connection)?;
                names::of_signers(&self.connection, &mut found);
                print_document(out, style.format, &part(&found, key.as_deref())?)
            }
            Command::Proof { transaction_id, network } => {
                let id = whole_id(&self.connection, Kind::Transaction, &transaction_id)?;
                print_document(
                    out,
                    DocumentFormat::Json,
                    &fetch_proof(&self.connection, &id, network.as_deref())?,
                )
            }
        }
    }
}

fn row(transaction: &Value) -> Result<Row> {
    let api::Transaction { header, header_signature, payload, .. } = typed(transaction)?;
    Ok(vec![
        Cell::id(&header_signature),
        Cell::Text(header.family_name),
        Cell::Text(header.family_version),
        Cell::count(payload.0.len()),
        Cell::Bytes { bytes: payload.0.into(), summary: transaction[SUMMARY].as_str().map(str::to_owned) },
    ])
}
