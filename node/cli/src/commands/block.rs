//! `dgt block`.

use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use serde_json::Value;

use crate::client::Connection;
use crate::item::{cell_at, count_of, id_at, part, text_at};
use crate::output::{Cell, Column, DocumentStyle, List, ListStyle, Row, print_document};
use crate::pages::{Window, path_of, read_list};
use crate::readable::{annotate, time_of};
use crate::short_ids::{Kind, whole_id};

const COLUMNS: &[Column] = &[
    Column { key: "num", heading: "NUM" },
    Column { key: "block_id", heading: "BLOCK_ID" },
    Column { key: "batches", heading: "BATS" },
    Column { key: "txns", heading: "TXNS" },
    Column { key: "signer", heading: "SIGNER" },
    Column { key: "time", heading: "TIME" },
];
const VOTE_COLUMNS: &[Column] = &[
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "name", heading: "NAME" },
    Column { key: "cluster", heading: "CLUSTER" },
    Column { key: "view", heading: "VIEW" },
    Column { key: "block_num", heading: "BLOCK" },
    Column { key: "vote_key", heading: "VOTE_KEY" },
];

#[derive(Debug, Args)]
pub(super) struct Block {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List blocks, newest first.
    List {
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show one block.
    Show {
        /// The block's number, its id, or a prefix of its id.
        block: String,
        /// Print only this field of the block or its header.
        #[arg(short, long)]
        key: Option<String>,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// List the votes that made a block final. The BLOCK column shows the block that was voted for, which may be a
    /// descendant of the given block.
    Votes {
        /// The block's number, its id, or a prefix of its id.
        block: String,
        #[command(flatten)]
        style: ListStyle,
    },
}

impl Block {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.command {
            Command::List { window, style } => {
                let window = window.printed(style.format);
                let mut list = List::new(out, style.format, COLUMNS);
                let end = read_list(&self.connection, "/blocks", &[], &window, &mut |blocks| {
                    list.print(&blocks.iter().map(row).collect::<Result<Vec<_>>>()?)
                })?;
                list.finish(None)?;
                end.hint();
                Ok(())
            }
            Command::Show { block, key, style } => {
                let mut found = find(&self.connection, &block)?;
                annotate(std::slice::from_mut(&mut found), &self.connection)?;
                print_document(out, style.format, &part(&found, key.as_deref())?)
            }
            Command::Votes { block, style } => {
                let height = match number_of(&block) {
                    Some(height) => height,
                    None => height_of(&find(&self.connection, &block)?)?,
                };
                let found = self.connection.get("/votes", &[("height", &height.to_string())])?;
                let votes = found["data"].as_array().map(Vec::as_slice).unwrap_or_default();
                let mut list = List::new(out, style.format, VOTE_COLUMNS);
                list.print(&votes.iter().map(vote_row).collect::<Result<Vec<_>>>()?)?;
                list.finish(None)
            }
        }
    }
}

/// The maximum number of digits in a block number. A longer argument is treated as an id prefix, even if it is all
/// digits.
const NUMBER_DIGITS: usize = 15;

/// Parses a block number. Returns `None` if the argument is an id.
fn number_of(block: &str) -> Option<u64> {
    block.parse().ok().filter(|_| block.len() <= NUMBER_DIGITS)
}

/// Finds a block by its number or id.
fn find(connection: &Connection, block: &str) -> Result<Value> {
    let Some(height) = number_of(block) else {
        let id = whole_id(connection, Kind::Block, block)?;
        return Ok(connection.get(&path_of("blocks", &id)?, &[])?["data"].clone());
    };
    let newest = connection.get("/blocks", &[("limit", "1")])?;
    let newest = height_of(&newest["data"][0])?;
    ensure!(height <= newest, "there is no block {height}; the newest is {newest}");
    let start = format!("{height:#018x}");
    let page = connection.get("/blocks", &[("start", &start), ("limit", "1")])?;
    Ok(page["data"][0].clone())
}

/// Parses a block's height. The REST interface returns 64-bit numbers as strings.
fn height_of(block: &Value) -> Result<u64> {
    text_at(block, "/header/block_num")?.parse().context("block_num is not a number")
}

fn row(block: &Value) -> Result<Row> {
    let batches = block["batches"].as_array().map(Vec::as_slice).unwrap_or_default();
    Ok(vec![
        Cell::Number(height_of(block)?),
        id_at(block, "/header_signature")?,
        Cell::Number(batches.len() as u64),
        Cell::Number(batches.iter().map(|batch| count_of(batch, "transactions")).sum()),
        id_at(block, "/header/signer_public_key")?,
        Cell::Text(time_of(block).unwrap_or_default()),
    ])
}

fn vote_row(vote: &Value) -> Result<Row> {
    let texts = ["/validator", "/name", "/cluster", "/view", "/block_num"].into_iter();
    texts.map(|path| cell_at(vote, path)).chain([id_at(vote, "/vote_key")]).collect()
}
