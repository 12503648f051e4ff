//! `dgt state history` and `dgt bgt history`: the transactions that wrote to an address, newest first.

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::Args;
use dgt_client::api::{ChangeKind, Revision, StateChange, Transaction};
use ledger_types::TransactionId;
use serde_json::Value;
use txfamilies::{bgt, describe};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, path_of, read_list};
use crate::output::{Cell, Column, List, ListStyle, Row};
use crate::parties::names;
use crate::reading::readable::summary_of;
use dgt::clock::utc;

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
pub(crate) struct HistoryOptions {
    /// Start at this block number (0x...) instead of the newest block.
    #[arg(short, long, value_name = "POSITION")]
    start: Option<String>,
    /// List changes from at most this many blocks [default: all, or 20 when a table is printed to a terminal].
    #[arg(short, long, visible_short_alias = 'n', value_name = "BLOCKS")]
    limit: Option<u64>,
    #[command(flatten)]
    block: crate::connection::chosen_block::BlockFlag,
    #[command(flatten)]
    style: ListStyle,
}

/// A transaction and what it wrote to the address.
struct Written {
    /// `None` for the values of `block_info`, which the block itself writes.
    transaction: Option<Transaction>,
    change: StateChange,
}

impl HistoryOptions {
    pub(crate) fn of_value(self, out: &mut dyn Write, connection: &Connection, address: &str) -> Result<()> {
        self.print(out, connection, address, OF_VALUE, |Written { change, .. }| {
            let summary = describe::state(&change.address, &change.value.0);
            Ok([Cell::shown(&change.kind), Cell::Bytes { bytes: change.value.0.into(), summary }])
        })
    }

    pub(crate) fn of_wallet(self, out: &mut dyn Write, connection: &Connection, name: &str) -> Result<()> {
        let address = bgt::address(name);
        let missing = || format!("there is no wallet {name:?}");
        connection.state(&address)?.with_context(missing)?;
        self.print(out, connection, &address.to_string(), OF_WALLET, |Written { transaction, change }| {
            connection.check_record(&address, &change.value.0)?;
            let wallets = bgt::decode_wallets(&change.value.0)?;
            let balance = wallets.get(name).with_context(missing)?.decimals;
            Ok([
                Cell::Number(balance.into()),
                Cell::Text(transaction.as_ref().and_then(summary_of).unwrap_or_default()),
            ])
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
        let connection = &self.block.pin(connection)?.kept()?;
        let row = |(revision, id): (&Revision, Option<&TransactionId>)| -> Result<Row> {
            let written = match id {
                Some(id) => Written::read(connection, id, address)?,
                None => Written::by_block(revision, address)?,
            };
            let signer = written.transaction.as_ref().map(|it| &it.header.signer_public_key);
            let common = [
                Cell::Number(revision.block_num.0),
                Cell::Text(utc(revision.time_ms.0)),
                id.map_or(Cell::Json(Value::Null), Cell::id),
                signer.map_or(Cell::Json(Value::Null), Cell::id),
            ];
            Ok(common.into_iter().chain(details(written)?).collect())
        };
        let path = path_of("state", address)? + "/history";
        let window = Window::starting(self.start, self.limit).printed(self.style.format);
        let mut list = List::new(out, self.style.format, columns);
        let end = read_list(connection, &path, &[], &window, |revisions: Vec<Revision>| {
            let writers = revisions.iter().flat_map(|revision| {
                let by_block = revision.transactions.is_empty().then_some(None);
                revision.transactions.iter().rev().map(Some).chain(by_block).map(move |id| (revision, id))
            });
            list.print(&names::in_column(
                connection,
                self.style.format,
                3,
                writers.map(row).collect::<Result<_>>()?,
            ))
        })?;
        end.finish(list)
    }
}

impl Written {
    /// Reads the value from the transaction's receipt, not from the state, because a later transaction in the same
    /// block may have overwritten it.
    fn read(connection: &Connection, id: &TransactionId, address: &str) -> Result<Self> {
        let mut changes = connection.ask(|node| node.receipt(id))?.state_changes.into_iter();
        let change = changes.find(|change| change.address.to_string() == address);
        let change = change.with_context(|| format!("the receipt of {id} has no change to {address}"))?;
        Ok(Self { transaction: Some(connection.ask(|node| node.transaction(id))?), change })
    }

    fn by_block(revision: &Revision, address: &str) -> Result<Self> {
        let kind = if revision.value.is_some() { ChangeKind::Set } else { ChangeKind::Delete };
        let value = revision.value.clone().unwrap_or_default();
        Ok(Self { transaction: None, change: StateChange { address: address.parse()?, kind, value } })
    }
}
