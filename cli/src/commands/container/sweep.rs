//! `dgt container sweep`.

use std::io::Write;

use anyhow::{Context as _, Error, Result};
use clap::Args;
use dgt_client::Client;
use ledger_types::{Address, AddressPrefix};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{DefinitionSlot, Identifier, NAMESPACE, Verb, next_definition_address};

use super::failover::{BulkSigning, Failover};
use super::pipeline::BatchPipeline;
use super::writer::{ContainerWriter, print_effect};
use super::{edit, remote};
use crate::outcome::Report;
use crate::output::progress::Progress;
use crate::output::rows_text;
use dgt::containers::sweepable;

#[derive(Debug, Args)]
pub(crate) struct SweepRows {
    /// The container's name [default: all containers, including dropped ones].
    name: Option<Identifier>,
    /// Sweep only the row with this key. The sweep is rejected unless the row has expired.
    #[arg(value_name = "VALUE", allow_negative_numbers = true)]
    row: Vec<String>,
    #[command(flatten)]
    bulk: BulkSigning,
}

impl SweepRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let writer = ContainerWriter::connect(&self.bulk.signing, &self.bulk.fallback)?;
        let mut sweeper = Sweeper {
            writer: &writer,
            pipeline: BatchPipeline::new(&writer, None),
            progress: Progress::default(),
        };
        match &self.name {
            None => sweep_all(&mut sweeper)?,
            Some(name) if self.row.is_empty() => {
                let slot = writer.nodes.retry(|node| remote::slot(node, name))?;
                sweeper.sweep(&slot.with_context(|| remote::unknown(name))?)?;
            }
            Some(name) => {
                let definition = writer.definition(name)?;
                let address = definition.row_address(&edit::key(&definition.schema, &self.row)?);
                let sent = writer.send(out, &writer.payload(name, Verb::Sweep(vec![address.into()])))?;
                return print_effect(out, sent, format_args!("swept the row with this key from {name}"));
            }
        }
        writeln!(out, "{} swept", rows_text(sweeper.finish()?))?;
        Ok(Report::default())
    }
}

fn sweep_all(sweeper: &mut Sweeper<'_>) -> Result<()> {
    let namespace = NAMESPACE.parse()?;
    let mut next = Some(Address::ZERO);
    while let Some(from) = next {
        let page = sweeper.writer.nodes.retry(|node| remote::values(node, namespace, from, 1))?;
        let Some((address, slot)) = page.values.first() else { break };
        sweeper.sweep(&DefinitionSlot::decode(slot).map_err(Error::msg)?)?;
        next = next_definition_address(address);
    }
    Ok(())
}

/// All containers share one pipeline, so that thousands of dropped ones do not wait for a block each.
struct Sweeper<'a> {
    writer: &'a ContainerWriter,
    pipeline: BatchPipeline<'a>,
    progress: Progress,
}

impl Sweeper<'_> {
    fn sweep(&mut self, slot: &DefinitionSlot) -> Result<()> {
        let writer = self.writer;
        let due_at = |time_ms| sweepable(slot, time_ms, |prefix| scan(&writer.nodes, prefix));
        let mut due = due_at(writer.now_ms()).peekable();
        if matches!(slot, DefinitionSlot::Live(_)) {
            if due.next().transpose()?.is_none() {
                return Ok(());
            }
            // Rows expire by block time, which does not advance on an idle network. Submit an empty sweep to get a new
            // block with the current time.
            BatchPipeline::commit_one(writer, &writer.payload(slot.name(), Verb::Sweep(Vec::new())))?;
            due = due_at(writer.nodes.retry(|node| node.ask(Client::head))?.time_ms.0).peekable();
        }
        while due.peek().is_some() {
            let rows = due.by_ref().take(ROWS_PER_TRANSACTION).map(|address| address.map(Into::into));
            self.pipeline.push(&writer.payload(slot.name(), Verb::Sweep(rows.collect::<Result<_>>()?)))?;
            self.progress.show("sweep", "rows", self.pipeline.committed_rows, None);
        }
        Ok(())
    }

    /// Returns the number of rows that were removed.
    fn finish(mut self) -> Result<u64> {
        self.pipeline.drain(|rows| self.progress.show("sweep", "rows", rows, None))?;
        self.progress.clear();
        Ok(self.pipeline.committed_rows)
    }
}

/// Iterates over all values under a prefix. The first page is small, because most scans stop at the first row.
fn scan(nodes: &Failover, prefix: AddressPrefix) -> impl Iterator<Item = Result<(Address, Vec<u8>)>> {
    let mut next = Some((Address::ZERO, 2));
    let pages = std::iter::from_fn(move || {
        let (from, limit) = next.take()?;
        Some(match nodes.retry(|node| remote::values(node, prefix, from, limit)) {
            Ok(page) => {
                next = page.next.map(|from| (from, remote::LARGEST_PAGE));
                page.values.into_iter().map(Ok).collect()
            }
            Err(error) => vec![Err(error)],
        })
    });
    pages.flatten()
}
