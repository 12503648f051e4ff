//! `dgt block`.

use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use dgt_client::Client;
use dgt_client::api::{self, CastVote};
use serde_json::Value;

use crate::connection::client::{Connection, typed};
use crate::connection::pages::{Window, path_of, read_list};
use crate::output::{Cell, Column, DocumentStyle, List, ListStyle, Row, print_document};
use crate::parties::names;
use crate::reading::readable::{annotate, part};
use crate::reading::short_ids::{Kind, whole_id};
use dgt::clock::utc;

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
    #[command(mut_arg("allow_newer", |needless| needless.hide(true)))]
    List {
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show one block.
    Show {
        /// The block's number, its id or a prefix of the id. A day or an instant selects the block that was the
        /// newest at that time.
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
        /// The block's number, its id or a prefix of the id. A day or an instant selects the block that was the
        /// newest at that time.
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
                let end = read_list(&self.connection, "/blocks", &[], &window, |blocks| {
                    list.print(&Vec::from_iter(blocks.iter().map(row)))
                })?;
                end.finish_blocks(list)
            }
            Command::Show { block, key, style } => {
                let mut found = find(&self.connection, &block)?;
                annotate(std::slice::from_mut(&mut found), &self.connection)?;
                names::of_signers(&self.connection, &mut found);
                print_document(out, style.format, &part(&found, key.as_deref())?)
            }
            Command::Votes { block, style } => {
                let height = match number_of(&block) {
                    Some(height) => height,
                    None => typed::<api::Block>(&find(&self.connection, &block)?)?.header.block_num.0,
                };
                let votes = self.connection.ask(|node| node.votes(height))?;
                List::new(out, style.format, VOTE_COLUMNS)
                    .print_all(&Vec::from_iter(votes.iter().map(vote_row)))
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
        let id = match ::api::moment::Moment::looks_like_time(block) {
            true => connection.block_id(&block.replacen(' ', "T", 1))?.to_string(),
            false => whole_id(connection, Kind::Block, block)?,
        };
        return connection.data(&path_of("blocks", &id)?, &[]);
    };
    let newest = connection.ask(Client::head)?.block_num.0;
    ensure!(height <= newest, "there is no block {height}; the newest is {newest}");
    let start = format!("{height:#018x}");
    let mut page: Vec<Value> = connection.data("/blocks", &[("start", &start), ("limit", "1")])?;
    page.pop().with_context(|| format!("/blocks: no block {height}"))
}

fn row(block: &api::Block) -> Row {
    vec![
        Cell::Number(block.header.block_num.0),
        Cell::id(&block.header_signature),
        Cell::count(block.batches.len()),
        Cell::count(block.batches.iter().map(|batch| batch.transactions.len()).sum()),
        Cell::id(&block.header.signer_public_key),
        Cell::Text(block.time_ms.map(|ms| utc(ms.0)).unwrap_or_default()),
    ]
}

fn vote_row(vote: &CastVote) -> Row {
    let texts = [&vote.validator, &vote.name, &vote.cluster].map(Cell::shown);
    let numbers = [&vote.view, &vote.block_num].map(Cell::shown);
    texts.into_iter().chain(numbers).chain([Cell::id(&vote.vote_key)]).collect()
}
