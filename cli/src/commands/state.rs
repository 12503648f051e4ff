//! `dgt state`.

use std::io::Write;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use dgt_client::Error;
use dgt_client::api::{Base64, ErrorKind, Pinned, StateValue};
use serde_json::json;
use txfamilies::describe;

use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, path_of, read_raw_values};
use crate::output::DocumentFormat;
use crate::output::{Cell, Column, Format, List, ListStyle, Row, print_document, python_bytes};
use crate::parties::history::HistoryOptions;
use crate::reading::readable::SUMMARY;
use crate::reading::short_ids::whole_address;

const COLUMNS: &[Column] = &[
    Column { key: "address", heading: "ADDRESS" },
    Column { key: "size", heading: "SIZE" },
    Column { key: "data", heading: "DATA" },
];

#[derive(Debug, Args)]
pub(super) struct State {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List state values, ordered by address.
    List {
        /// List only addresses with this hexadecimal prefix.
        #[arg(default_value = "")]
        subtree: String,
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
    /// List the transactions that changed a value, newest first.
    History {
        /// The address (70 hexadecimal characters), or a prefix of it.
        address: String,
        #[command(flatten)]
        history: HistoryOptions,
    },
    /// Show one value.
    Show {
        /// The address (70 hexadecimal characters), or a prefix of it.
        address: String,
        #[command(flatten)]
        block: BlockFlag,
        /// Output format; JSON and YAML contain the value in base64.
        #[arg(short = 'F', long, value_enum, default_value_t = DocumentFormat::Default)]
        format: DocumentFormat,
    },
}

impl State {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.command {
            Command::List { subtree, window, style } => {
                list(out, &self.connection, &subtree, &window.printed(style.format), style.format)
            }
            Command::History { address, history } => {
                history.of_value(out, &self.connection, &whole_address(&self.connection, &address, None)?)
            }
            Command::Show { address, block: BlockFlag { head }, format } => {
                let address = whole_address(&self.connection, &address, head.as_deref())?;
                let head: Vec<_> = head.iter().map(|head| ("head", head.as_str())).collect();
                let is_missing = |error: &Error| error.is(ErrorKind::StateNotFound);
                let Pinned::<Base64> { data, head, .. } =
                    match self.connection.get(&path_of("state", &address)?, &head) {
                        Err(error) if error.downcast_ref().is_some_and(is_missing) => {
                            bail!("no data at {address}")
                        }
                        found => found?,
                    };
                match format {
                    DocumentFormat::Default => {
                        writeln!(out, "DATA: \"{}\"", python_bytes(&data.0))?;
                        writeln!(out, "HEAD: \"{head}\"")?;
                        Ok(())
                    }
                    format => {
                        let mut document = json!({"address": address, "data": data, "head": head});
                        if let Some(summary) = describe::state(&address.parse()?, &data.0) {
                            document[SUMMARY] = summary.into();
                        }
                        print_document(out, format, &document)
                    }
                }
            }
        }
    }
}

fn list(
    out: &mut dyn Write,
    connection: &Connection,
    subtree: &str,
    window: &Window,
    format: Format,
) -> Result<()> {
    let mut list = List::new(out, format, COLUMNS).with_head();
    let end = read_raw_values(connection, subtree, window, |values| {
        list.print(&Vec::from_iter(values.iter().map(row)))
    })?;
    end.finish(list)
}

fn row(StateValue { address, data }: &StateValue) -> Row {
    let summary = describe::state(address, &data.0);
    vec![Cell::id(address), Cell::count(data.0.len()), Cell::Bytes { bytes: data.0.to_vec(), summary }]
}
