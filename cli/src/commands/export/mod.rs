//! `dgt export`: writes the contents of a ledger in a format that other programs can read.

mod choices;
mod rows;
mod sink;
mod source;

use std::io::{BufWriter, Write};
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;
use dgt_client::api::{Batch, StateValue};
use serde_json::Value;
use txfamilies::describe;

use self::choices::{Format, What};
use self::sink::Sink;
use self::source::{Running, Source, Stopped};
use crate::ask::{refuse_incomplete, tell};
use crate::connection::chosen_block;
use crate::connection::client::{Connection, typed};
use crate::connection::pages::Outliving;
use crate::local::files::write_output;
use crate::local::local_node::Port;
use crate::local::own_node::{Naming, OwnNode};
use crate::local::place::Place;
use crate::local::process::may_be_held;
use crate::output::progress::Progress;
use crate::reading::readable::{SUMMARY, TIME, annotate, time_of};
use ::api::moment::Moment;
use dgt::home::unused::has_ledger;

/// The name of the field that contains an item's block number.
const BLOCK_NUM: &str = "block_num";

#[derive(Debug, Args)]
pub(super) struct Export {
    /// What to export.
    what: What,
    #[command(flatten)]
    place: Place,
    /// Read from a running node's REST interface at this URL [default: the files of a stopped node, else
    /// $DGT_API_URL, else the node that runs in the folder].
    #[arg(long, conflicts_with_all = ["home", "directory"])]
    url: Option<String>,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Format::Jsonl)]
    format: Format,
    /// The first block, by its height, or the first day or instant [default: the oldest block that the node stores].
    /// Ignored when exporting state.
    #[arg(long, value_name = "BLOCK", value_parser = chosen_block::moment)]
    from: Option<Moment>,
    /// The last block, day or instant [default: the newest]. State is exported as of this block.
    #[arg(long, value_name = "BLOCK", value_parser = chosen_block::checked)]
    to: Option<String>,
    #[command(flatten)]
    outliving: Outliving,
    /// The output file [default: standard output]. The file appears only once it is complete.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl Export {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let source: Box<dyn Source> = match self.url()? {
            Some(url) => Box::new(Running::new(&Connection::new(url))?),
            None => Box::new(Stopped::open(&self.place)?),
        };
        match &self.output {
            None => self.write(&*source, out),
            Some(path) => write_output(path, |file| {
                let mut file = BufWriter::with_capacity(1 << 16, file);
                self.write(&*source, &mut file)?;
                Ok(file.flush()?)
            }),
        }
    }

    /// The node to ask, or `None` to read the files.
    fn url(&self) -> Result<Option<String>> {
        let data = self.place.data()?;
        let own = OwnNode::noted().filter(|own| self.url.is_none() && own.home.data() == data);
        let Some(OwnNode { home, naming }) = own else { return Ok(self.url.clone()) };
        let is_running = may_be_held(&home.vote_lock());
        let variable =
            std::env::var("DGT_API_URL").ok().filter(|url| !url.is_empty() && *naming != Naming::Flag);
        match variable {
            Some(url) if is_running || !has_ledger(&data) => Ok(Some(url)),
            _ => is_running.then(|| Port::Rest.url_in(home, true)).transpose(),
        }
    }

    fn write(&self, source: &dyn Source, out: &mut dyn Write) -> Result<()> {
        let newest = source.newest();
        self.to.as_deref().map_or(Ok(()), chosen_block::check_end)?;
        let last = self.to.as_deref().map(chosen_block::moment).transpose().map_err(anyhow::Error::msg)?;
        let period = self.from.as_ref().zip(last.as_ref());
        ensure!(!period.is_some_and(|(first, last)| first.is_later_than(last)), "--from is later than --to");
        let from = self.from.as_ref().map(|first| source.timeline().first_of(first)).transpose()?;
        let to = last.as_ref().map_or(Ok(newest), |last| source.timeline().last_of(last))?;
        ensure!(to <= newest, "there is no block {to}; the newest is {newest}");
        if let Some(from) = from {
            // A day may have no block.
            let is_idle = from == to + 1 && matches!(self.from, Some(Moment::Time(_)));
            ensure!(from <= to || is_idle, "--from {from} is greater than --to {to}");
        }
        if [&self.from, &last].iter().any(|it| matches!(it, Some(Moment::Time(_)))) {
            let first = from.filter(|_| self.what != What::State).map(|from| format!("from block {from} "));
            tell(format_args!("note: {}up to block {to}", first.unwrap_or_default()));
        }
        let from = if self.what == What::State { to } else { self.first_block(source.base(), from, to)? };
        let mut sink = Sink::new(out, self.format, rows::columns(self.what));
        let written = match self.what {
            What::State => state(source, to, self.outliving, &mut sink),
            what => blocks(source, what, from, to, &mut sink),
        };
        written.and_then(|()| sink.finish())
    }

    /// Never leaves out a block that was asked for by its height, and never another one silently.
    fn first_block(&self, base: Option<u64>, from: Option<u64>, to: u64) -> Result<u64> {
        let Some(base) = base else { return Ok(from.unwrap_or(0)) };
        let lacks = format!("this node no longer has the blocks up to {base}");
        ensure!(
            from.or(self.to.as_ref().map(|_| to)).is_none_or(|lowest| lowest > base),
            "{lacks}; export them from a node with a longer history"
        );
        if self.from.is_none() {
            let rest = if to > base { "begins after them" } else { "is empty" };
            refuse_incomplete(format_args!("{lacks}, so the export {rest}"))?;
        }
        Ok(from.unwrap_or(base + 1))
    }
}

fn state(source: &dyn Source, height: u64, outliving: Outliving, sink: &mut Sink<'_>) -> Result<()> {
    let mut progress = Progress::default();
    let mut done = 0;
    let written = source.state(height, outliving, &mut |mut value| {
        done += 1;
        progress.show("state", "values", done, None);
        let StateValue { address, data } = typed(&value)?;
        if let Some(summary) = describe::state(&address, &data.0) {
            value[SUMMARY] = summary.into();
        }
        sink.put(&value, || rows::state(&value))
    });
    progress.clear();
    written.map(|end| end.warn_unless_snapshot())
}

/// Exports blocks or their contents, oldest block first.
fn blocks(source: &dyn Source, what: What, from: u64, to: u64, sink: &mut Sink<'_>) -> Result<()> {
    if from > to {
        return Ok(());
    }
    let mut progress = Progress::default();
    let mut done = 0;
    let written = source.blocks(from, to, &mut |block| {
        done += 1;
        progress.show("export", "blocks", done, Some(to - from + 1));
        put_block(source, what, block, sink)
    });
    progress.clear();
    written
}

/// The height and time of the block that contains an item. The export adds both fields to the item.
struct Position {
    number: Value,
    time: Value,
}

impl Position {
    fn give(&self, item: &mut Value) {
        item[BLOCK_NUM] = self.number.clone();
        item[TIME] = self.time.clone();
    }
}

fn put_block(source: &dyn Source, what: What, mut block: Value, sink: &mut Sink<'_>) -> Result<()> {
    if what == What::Receipts {
        block[TIME] = time_of(&block).into();
    } else {
        annotate(std::slice::from_mut(&mut block), source)?;
    }
    if what == What::Blocks {
        return sink.put(&block, || rows::block(&block));
    }
    let position = Position { number: block["header"][BLOCK_NUM].take(), time: block[TIME].take() };
    for mut batch in taken(&mut block, "batches") {
        if what == What::Batches {
            position.give(&mut batch);
            sink.put(&batch, || rows::batch(&batch))?;
            continue;
        }
        let Batch { header, header_signature: id, .. } = typed(&batch)?;
        if what == What::Transactions {
            for transaction in &mut taken(&mut batch, "transactions") {
                position.give(transaction);
                sink.put(transaction, || rows::transaction(&id, transaction))?;
            }
            continue;
        }
        let ids = Vec::from_iter(header.transaction_ids.iter().map(ToString::to_string));
        for mut receipt in source.receipts(&ids)? {
            position.give(&mut receipt);
            sink.put(&receipt, || rows::receipt(&receipt))?;
        }
    }
    Ok(())
}

/// Removes the array field `name` from an item and returns its elements.
fn taken(item: &mut Value, name: &str) -> Vec<Value> {
    match item[name].take() {
        Value::Array(items) => items,
        _ => Vec::new(),
    }
}
