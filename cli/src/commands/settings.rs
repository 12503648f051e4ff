//! `dgt settings`.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use dgt_client::api::StateValue;
use ledger_types::proto::families::Setting;
use ledger_types::setting::{CHECKED, NAMESPACE, PROPOSALS};
use prost::Message as _;
use serde_json::{Map, Value, json};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_raw_values};
use crate::output::{Cell, Column, DocumentFormat, Format, List, ListStyle, print_document, printable};
use crate::proposals::budget;

const COLUMNS: &[Column] =
    &[Column { key: "key", heading: "KEY" }, Column { key: "value", heading: "VALUE" }];

#[derive(Debug, Args)]
pub(super) struct Settings {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the network's settings, which are stored in the ledger.
    List {
        /// List only keys with this prefix.
        #[arg(long, default_value = "", value_name = "PREFIX")]
        filter: String,
        #[command(flatten)]
        block: crate::connection::chosen_block::BlockFlag,
        #[command(flatten)]
        style: ListStyle,
    },
}

impl Settings {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Command::List { filter, block, style } = self.command;
        let mut found: Vec<(String, String)> = Vec::new();
        let end = read_raw_values(&block.pin(&self.connection)?, NAMESPACE, &Window::default(), |values| {
            values.iter().try_for_each(|value| collect(value, &filter, &mut found))
        })?;
        let head = end.head.clone();
        end.whole("settings")?;
        found.sort();
        match style.format {
            Format::Default => {
                for (key, value) in &found {
                    let words =
                        budget::summary(&self.connection, key, value).map(|words| format!(" ({words})"));
                    writeln!(out, "{}: {}{}", printable(key), printable(value), words.unwrap_or_default())?;
                }
                Ok(())
            }
            Format::Csv => {
                let rows: Vec<_> =
                    found.into_iter().map(|(key, value)| vec![Cell::Text(key), Cell::Text(value)]).collect();
                List::new(out, style.format, COLUMNS).print_all(&rows)
            }
            Format::Json | Format::Yaml => {
                let settings: Map<_, _> =
                    found.into_iter().map(|(key, value)| (key, Value::from(value))).collect();
                let format =
                    if style.format == Format::Json { DocumentFormat::Json } else { DocumentFormat::Yaml };
                print_document(out, format, &json!({"head": head, "settings": settings}))
            }
        }
    }
}

fn collect(value: &StateValue, filter: &str, found: &mut Vec<(String, String)>) -> Result<()> {
    let setting =
        Setting::decode(&value.data.0[..]).context("the stored value cannot be decoded as a setting")?;
    // Skip the setting that stores the open proposals. Its value is encoded, and `dgt proposal list` shows the
    // proposals.
    let shown = setting
        .entries
        .into_iter()
        .filter(|entry| ![PROPOSALS, CHECKED].contains(&entry.key.as_str()) && entry.key.starts_with(filter));
    found.extend(shown.map(|entry| (entry.key, entry.value)));
    Ok(())
}
