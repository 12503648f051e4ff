//! `dgt container history`.

use std::io::Write;

use anyhow::Result;
use clap::Args;
use dgt_client::Items;
use dgt_client::api::{Container, Pinned, RowChange};
use serde_json::Value;
use txfamilies::container::Identifier;

use super::edit::{VALUE_ONLY, names_column};
use super::read::key_text;
use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_pages};
use crate::output::{Cell, FormulasFlag, List, ListStyle, Row};
use crate::parties::names::in_column;
use dgt::clock::utc;

/// No column's name can begin like these.
const OF_CHANGE: [&str; 5] = ["_block", "_time", "_transaction", "_signer", "_change"];

#[derive(Debug, Args)]
pub(crate) struct RowHistory {
    /// The container's name.
    name: Identifier,
    /// The row's key: one value for each key column.
    #[arg(value_name = "VALUE", required = true, allow_negative_numbers = true)]
    row: Vec<String>,
    /// Start at this block number (0x...), or where an earlier list ended.
    #[arg(short, long, value_name = "POSITION")]
    start: Option<String>,
    /// List at most this many changes [default: all, or 20 when a table is printed to a terminal].
    #[arg(short, long, visible_short_alias = 'n', value_name = "CHANGES")]
    limit: Option<u64>,
    #[command(flatten)]
    block: BlockFlag,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
    #[command(flatten)]
    csv: FormulasFlag,
}

impl RowHistory {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Self {
            name,
            row,
            start,
            limit,
            block: BlockFlag { head },
            connection,
            style: ListStyle { format },
            csv: FormulasFlag { formulas },
        } = self;
        let query = Vec::from_iter(head.as_deref().map(|head| ("head", head)));
        let Pinned::<Container> { data: container, head, .. } =
            connection.get(&format!("/containers/{name}"), &query)?;
        let window = Window::starting(start, limit).printed(format);
        let changes =
            connection.client()?.as_of(head).row_history(name.as_str(), &key_text(&container, &row)?);
        let changes = window.start.iter().fold(changes, Items::starting_at);

        let names = || container.columns.iter().map(|column| column.name.as_str());
        let cells = |change: RowChange| -> Row {
            let value =
                |name| change.row.as_ref().and_then(|row| row.get(name)).cloned().unwrap_or(Value::Null);
            let of_change = [
                Cell::Number(change.block_num.0),
                Cell::Text(utc(change.time_ms.0)),
                Cell::id(&change.transaction_id),
                Cell::id(&change.signer),
                Cell::shown(&if change.row.is_some() { "put" } else { "delete" }),
            ];
            of_change.into_iter().chain(names().map(value).map(Cell::Json)).collect()
        };
        let mut list = List::named(
            out,
            format,
            OF_CHANGE.into_iter().chain(names()).map(str::to_owned).collect(),
            formulas,
        );
        let changes = changes.at_most(window.limit.unwrap_or(u64::MAX));
        let mut is_empty = true;
        read_pages(&connection, changes, |page| {
            is_empty &= page.is_empty();
            list.print(&in_column(&connection, format, 3, page.into_iter().map(cells).collect()))
        })?
        .finish(list)?;
        if is_empty && window.start.is_none() && row.iter().any(|text| names_column(text)) {
            eprintln!("note: no change has the key {row:?}; {VALUE_ONLY}");
        }
        Ok(())
    }
}
