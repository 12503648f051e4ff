//! The sources of exported items: the ledger's files, or a running node. Both sources return the same documents.

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::Client;
use dgt_client::api::Vertex;
use ledger::reader::StateQuery;
use ledger::{Epochs, LedgerError, Reader};
use ledger_types::AddressPrefix;
use serde_json::Value;

use crate::connection::chosen_block::Timeline;
use crate::connection::client::Connection;
use crate::connection::network_pin::read_pinned_network;
use crate::connection::pages::{End, Outliving, Window, read_list};
use crate::local::place::Place;
use crate::reading::readable::ReceiptSource;
use dgt::home::unused::has_ledger;

/// How many state values are read from the files at a time.
const VALUES: usize = 100;

type Take<'a> = &'a mut dyn FnMut(Value) -> Result<()>;

pub(super) trait Source: ReceiptSource {
    /// The height of the block that was the head when the export began.
    fn newest(&self) -> u64;
    /// The height of the newest block that the node no longer has.
    fn base(&self) -> Option<u64>;
    fn timeline(&self) -> &dyn Timeline;
    /// Reads the blocks in an inclusive range of heights.
    fn blocks(&self, from: u64, to: u64, take: Take<'_>) -> Result<()>;
    /// Reads all state values as of the block at `height`.
    fn state(&self, height: u64, outliving: Outliving, take: Take<'_>) -> Result<End>;
}

/// The files of a stopped node.
pub(super) struct Stopped {
    reader: Reader,
    epochs: Epochs,
}

impl Stopped {
    pub(super) fn open(place: &Place) -> Result<Self> {
        let data = place.data()?;
        ensure!(
            has_ledger(&data),
            "there is no ledger in {}; name a node with --home or --url",
            data.display()
        );
        let file = place
            .network_file()?
            .context("the network file is missing; it must be in ../etc, next to the data folder")?;
        let genesis = read_pinned_network(&file)?;
        let reader = match Reader::of_stopped(&data, genesis.lineage.current()) {
            Err(error @ LedgerError::Lock(_)) => {
                bail!("{error} To export from a running node, pass the node's folder with --home")
            }
            reader => reader?,
        };
        Ok(Self { epochs: reader.epochs(genesis.topology)?, reader })
    }
}

impl ReceiptSource for Stopped {
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>> {
        let receipt = |id: &String| {
            let receipt = self.reader.receipt(&id.parse()?)?;
            receipt
                .map(|receipt| api::render::receipt(&receipt))
                .with_context(|| format!("no receipt for transaction {id}"))
        };
        ids.iter().map(receipt).collect()
    }
}

impl Timeline for Reader {
    fn height_of(&self, id: &ledger_types::BlockId) -> Result<u64> {
        Self::height_of(self, id)?.with_context(|| format!("there is no block {id}"))
    }

    fn last_block(&self, instant_ms: i64) -> Result<Option<u64>> {
        Ok(api::moment::Place::of(self, instant_ms)?.settled(self)?)
    }
}

impl Source for Stopped {
    fn timeline(&self) -> &dyn Timeline {
        &self.reader
    }

    fn newest(&self) -> u64 {
        self.reader.head().height
    }

    fn base(&self) -> Option<u64> {
        self.reader.base()
    }

    fn blocks(&self, from: u64, to: u64, take: Take<'_>) -> Result<()> {
        for height in from..=to {
            let block = self.reader.block(height)?.with_context(|| format!("block {height} is missing"))?;
            let block = api::render::block(&block, &self.epochs.get(block.header.epoch)?.topology);
            take(block.with_context(|| format!("the leader of block {height} is not in its committee"))?)?;
        }
        Ok(())
    }

    fn state(&self, height: u64, _: Outliving, take: Take<'_>) -> Result<End> {
        // Read one extra value: its address is the start of the next page.
        let limit = VALUES + 1;
        let mut query = StateQuery { prefix: AddressPrefix::ALL, height, start: None, reverse: false, limit };
        loop {
            let mut values = self.reader.state_range(&query)?;
            query.start = if values.len() == limit { values.pop().map(|(address, _)| address) } else { None };
            values.into_iter().try_for_each(|(address, value)| take(api::render::state(address, value)))?;
            if query.start.is_none() {
                return Ok(End::default());
            }
        }
    }
}

/// A running node's REST interface. All reads use the block that was the head when the export began.
pub(super) struct Running {
    connection: Connection,
    newest: u64,
    base: Option<u64>,
    head: String,
}

impl Running {
    pub(super) fn new(connection: &Connection) -> Result<Self> {
        // Receipts take a request for each batch, which must not each open a socket.
        let connection = connection.kept()?;
        let newest = connection.ask(Client::head)?;
        let base = connection.node_state()?.base.map(|base| base.0);
        Ok(Self { connection, newest: newest.block_num.0, base, head: newest.id.to_string() })
    }

    /// The id of the block at a height. `/blocks` would lack the base.
    fn id_at(&self, height: u64) -> Result<String> {
        let start = format!("{height:#018x}");
        let query = [("head", &*self.head), ("start", &start), ("limit", "1")];
        let [block]: [Vertex; 1] = self.connection.data("/dag", &query)?;
        Ok(block.id.to_string())
    }
}

impl ReceiptSource for Running {
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>> {
        self.connection.receipts(ids)
    }
}

impl Source for Running {
    fn timeline(&self) -> &dyn Timeline {
        &self.connection
    }

    fn newest(&self) -> u64 {
        self.newest
    }

    fn base(&self) -> Option<u64> {
        self.base
    }

    fn blocks(&self, from: u64, to: u64, take: Take<'_>) -> Result<()> {
        let start = format!("{from:#018x}");
        let limit = to - from + 1;
        let window = Window::reversed(Some(start), Some(limit), self.head.clone());
        // The limit is the range that was requested, which begins above the node's base.
        let _end = read_list(&self.connection, "/blocks", &[], &window, |blocks| {
            blocks.into_iter().try_for_each(&mut *take)
        })?;
        Ok(())
    }

    fn state(&self, height: u64, outliving: Outliving, take: Take<'_>) -> Result<End> {
        let window = Window::exported(self.id_at(height)?, outliving);
        read_list(&self.connection, "/state", &[], &window, |values| {
            values.into_iter().try_for_each(&mut *take)
        })
    }
}
