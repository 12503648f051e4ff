//! `dgt state history` and `dgt bgt history`: the transactions that wrote to an address, newest first.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::Args;
use serde_json::{Value, json};
use txfamilies::bgt;

use super::client::Connection;
use super::item::{bytes_at, id_at, text_at};
use super::output::{Cell, Column, List, ListStyle, Row};
use super::pages::{Window, path_of, read_list};
use super::readable::{summary_of, summary_of_value, time_of};

const BLOCK: Column = Column { key: "block_num", heading: "BLOCK" };
const TIME: Column = Column { key: "time", heading: "TIME" };
const TRANSACTION: Column = Column { key: "transaction_id", heading: "TRANSACTION_ID" };
const SIGNER: Column = Column { key: "signer", heading: "SIGNER" };
const OF_VALUE: &[Column] = &[
    BLOCK,
    TIME,
    TRANSACTION,
    SIGNER,
    Column { key: "type", heading: "TYPE" },
    Column { key: "data", heading: "DATA" },
];
const OF_WALLET: &[Column] = &[
    BLOCK,
    TIME,
    TRANSACTION,
    SIGNER,
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "payment", heading: "PAYMENT" },
];

#[derive(Debug, Args)]
pub(super) struct HistoryOptions {
    /// Start at this block number (0x...) instead of the newest block.
    #[arg(short, long, value_name = "POSITION")]
    start: Option<String>,
    /// List changes from at most this many blocks [default: all, or 20 when a table is printed to a terminal].
    #[arg(short, long, visible_short_alias = 'n', value_name = "BLOCKS")]
    limit: Option<u64>,
    #[command(flatten)]
    style: ListStyle,
}

/// A transaction and what it wrote to the address.
struct Written {
    transaction: Value,
    /// SET or DELETE.
    kind: String,
    /// The value, in the format of a `/state` item.
    value: Value,
}

impl HistoryOptions {
    pub(super) fn of_value(self, out: &mut dyn Write, connection: &Connection, address: &str) -> Result<()> {
        self.print(out, connection, address, OF_VALUE, |Written { kind, value, .. }| {
            Ok([
                Cell::Text(kind),
                Cell::Bytes { bytes: bytes_at(&value, "/data")?, summary: summary_of_value(&value) },
            ])
        })
    }

    pub(super) fn of_wallet(self, out: &mut dyn Write, connection: &Connection, name: &str) -> Result<()> {
        let address = bgt::address(name).to_string();
        let missing = || format!("there is no wallet {name:?}");
        connection.find(&path_of("state", &address)?, &[])?.with_context(missing)?;
        self.print(out, connection, &address, OF_WALLET, |Written { transaction, value, .. }| {
            let wallets = bgt::decode_wallets(&bytes_at(&value, "/data")?)?;
            let balance = wallets.get(name).with_context(missing)?.decimals;
            Ok([Cell::Number(balance.into()), Cell::Text(summary_of(&transaction).unwrap_or_default())])
        })
    }

    /// Prints a row for each transaction. `details` returns the row's last two cells.
    fn print(
        self,
        out: &mut dyn Write,
        connection: &Connection,
        address: &str,
        columns: &'static [Column],
        details: impl Fn(Written) -> Result<[Cell; 2]>,
    ) -> Result<()> {
        let row = |(revision, id): (&Value, &Value)| -> Result<Row> {
            let written = Written::read(connection, text_at(id, "")?, address)?;
            let common = [
                Cell::Number(text_at(revision, "/block_num")?.parse()?),
                Cell::Text(time_of(revision).unwrap_or_default()),
                id_at(id, "")?,
                id_at(&written.transaction, "/header/signer_public_key")?,
            ];
            Ok(common.into_iter().chain(details(written)?).collect())
        };
        let path = path_of("state", address)? + "/history";
        let window = Window::starting(self.start, self.limit).printed(self.style.format);
        let mut list = List::new(out, self.style.format, columns);
        let end = read_list(connection, &path, &[], &window, &mut |revisions| {
            let writers = revisions.iter().flat_map(|revision| {
                revision["transactions"].as_array().into_iter().flatten().rev().map(move |id| (revision, id))
            });
            list.print(&writers.map(row).collect::<Result<Vec<_>>>()?)
        })?;
        list.finish(None)?;
        end.hint();
        Ok(())
    }
}

impl Written {
    /// Reads the value from the transaction's receipt, not from the state, because a later transaction in the same
    /// block may have overwritten it.
    fn read(connection: &Connection, id: &str, address: &str) -> Result<Self> {
        let receipts = connection.get("/receipts", &[("id", id)])?;
        let mut changes = receipts["data"][0]["state_changes"].as_array().into_iter().flatten();
        let change = changes.find(|change| change["address"] == address);
        let change = change.with_context(|| format!("the receipt of {id} has no change to {address}"))?;
        Ok(Self {
            transaction: connection.get(&path_of("transactions", id)?, &[])?["data"].take(),
            kind: text_at(change, "/type")?.to_owned(),
            value: json!({"address": address, "data": change["value"].as_str().unwrap_or_default()}),
        })
    }
}
