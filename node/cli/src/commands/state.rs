//! `dgt state`.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use crate::client::Connection;
use crate::history::HistoryOptions;
use crate::item::{bytes_at, id_at, text_at};
use crate::output::DocumentFormat;
use crate::output::{Cell, Column, Format, List, ListStyle, Row, print_document, python_bytes};
use crate::pages::{Window, path_of, read_list};
use crate::readable::{SUMMARY, summary_of_value};
use crate::short_ids::whole_address;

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
        /// Read the value as of this block instead of the newest one.
        #[arg(long, value_name = "BLOCK_ID")]
        head: Option<String>,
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
            Command::Show { address, head, format } => {
                let address = whole_address(&self.connection, &address, head.as_deref())?;
                let head: Vec<_> = head.iter().map(|head| ("head", head.as_str())).collect();
                let found = self.connection.find(&path_of("state", &address)?, &head)?;
                let found = found.with_context(|| format!("no data at {address}"))?;
                let value = bytes_at(&found, "/data")?;
                let head = text_at(&found, "/head")?;
                match format {
                    DocumentFormat::Default => {
                        writeln!(out, "DATA: \"{}\"", python_bytes(&value))?;
                        writeln!(out, "HEAD: \"{head}\"")?;
                        Ok(())
                    }
                    format => {
                        let mut document = json!({"address": address, "data": found["data"], "head": head});
                        if let Some(summary) = summary_of_value(&document) {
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
    let end = read_list(connection, "/state", &[("address", subtree)], window, &mut |values| {
        list.print(&values.iter().map(row).collect::<Result<Vec<_>>>()?)
    })?;
    list.finish(end.head.as_deref())?;
    end.hint();
    Ok(())
}

fn row(item: &Value) -> Result<Row> {
    let value = bytes_at(item, "/data")?;
    let size = Cell::Number(value.len() as u64);
    let summary = summary_of_value(item);
    Ok(vec![id_at(item, "/address")?, size, Cell::Bytes { bytes: value, summary }])
}
