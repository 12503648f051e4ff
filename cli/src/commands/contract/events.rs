//! `dgt contract events`.

mod journal;
mod position_file;
mod tail;
mod watched;

use std::io::Write;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::{Args, ValueEnum};
use dgt_client::api::{ErrorKind, EventBlock, EventSelector, FilterType, Position, U64};
use dgt_client::{Client, EventSubscription};

use super::outcome;
use crate::ask::{NoDoubt, warn};
use crate::connection::chosen_block::{self, Timeline as _};
use crate::connection::client::Connection;
use crate::connection::slowdown::warn_of_retry;
use crate::output::printable;
use dgt::clock::utc;
use journal::{Journal, Start};

/// How often a block without selected events is written, only for its position.
const POSITION_EVERY: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
pub(crate) struct FollowEvents {
    /// The contract's name.
    name: String,
    /// Show only the events with these names [default: all].
    #[arg(value_name = "KIND")]
    kinds: Vec<String>,
    /// Show only events with this attribute; may be repeated.
    #[arg(long = "where", value_name = "KEY=VALUE", value_parser = pair)]
    equal: Vec<(String, String)>,
    /// Show only events with an attribute that matches this regular expression; may be repeated.
    #[arg(long, value_name = "KEY=REGEX", value_parser = pair)]
    matching: Vec<(String, String)>,
    /// Begin with the block at this height, or with this day or instant [default: the next one that is committed].
    #[arg(long = "from", value_name = "BLOCK", value_parser = chosen_block::moment)]
    first: Option<::api::moment::Moment>,
    /// The height of that block.
    #[arg(skip)]
    from: Option<u64>,
    /// Continue after this position, which `-F json` prints.
    #[arg(long, value_name = "POSITION")]
    after: Option<Position>,
    /// Append the lines of `-F json` to this file. If the file already contains lines, continue after the last one
    /// and ignore --from and --after. If the file was rotated, continue where it ended. Use each file for only one
    /// contract and one set of kinds and filters.
    #[arg(long, value_name = "FILE", conflicts_with = "format")]
    append: Option<PathBuf>,
    /// Begin a rotated file at --from or --after, even if that repeats or skips events.
    #[arg(long, requires = "append")]
    force: bool,
    /// Exit after the block that is currently the newest.
    #[arg(long)]
    once: bool,
    /// Another node to use when the first one fails; may be repeated.
    #[arg(long, value_name = "URL", value_delimiter = ',')]
    fallback: Vec<String>,
    /// Give up if no node is reachable for this many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    wait: u64,
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = EventFormat::Default)]
    format: EventFormat,
    #[command(flatten)]
    connection: Connection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum EventFormat {
    /// A line for each event: block, time, transaction, type, attributes and data.
    Default,
    /// A line for each block, with its position.
    Json,
}

fn pair(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=TEXT, where KEY names an attribute")?;
    Ok((key.to_owned(), value.to_owned()))
}

impl FollowEvents {
    pub(super) fn run(mut self, out: &mut dyn Write) -> Result<()> {
        let nodes = Connection::of(&self.connection.with_fallbacks(&self.fallback, warn_of_retry)?);
        self.from = self.first.as_ref().map(|first| nodes.first_of(first)).transpose()?;
        let first = self.after.map(|it| it.height.saturating_add(1)).or(self.from);
        let start = match first {
            Some(_) if self.force => Start::Forced,
            Some(height) => Start::At(height),
            None => Start::Unknown,
        };
        let open = |path| Journal::open(path, &self.selectors(), start);
        let mut journal = self.append.as_deref().map(open).transpose()?;
        let client = self.connection.with_fallbacks(&self.fallback, warn_of_retry)?;
        // If no node answers now, the URL is probably wrong, so these requests do not wait.
        let connection = Connection::of(&client);
        if !connection.ask(Client::contracts)?.iter().any(|it| it.name == self.name) {
            warn(
                NoDoubt::Certain,
                format_args!("there is no contract {:?} now; see `dgt contract list`", self.name),
            );
        }
        let last = self.once.then(|| connection.ask(Client::head)).transpose()?.map(|it| it.block_num);
        while self.follow(&client, last, journal.as_mut(), out)?.is_continue() {
            journal = journal.map(Journal::reopen).transpose()?;
        }
        Ok(())
    }

    /// Subscribes once. It breaks at the block `last`, and continues if the journal must be opened again.
    fn follow(
        &self,
        client: &Client,
        last: Option<U64>,
        mut journal: Option<&mut Journal>,
        out: &mut dyn Write,
    ) -> Result<ControlFlow<()>> {
        let events = client.clone().retrying_for(Duration::from_secs(self.wait)).events(self.selectors());
        let events = self.from.into_iter().fold(events, EventSubscription::starting_at);
        let mut written: Option<Instant> = None;
        let stored = journal.as_deref().and_then(Journal::position);
        if stored.or(self.after).is_none() && self.from.zip(last).is_some_and(|(from, last)| from > last.0) {
            return Ok(ControlFlow::Break(()));
        }
        // Whoever resets a network deletes the file, and does not know of the position file.
        if let Some(remembered) = journal.as_deref_mut().filter(|it| it.is_remembered())
            && let Some((_, newest)) = stored.zip(last).filter(|(position, last)| position.height > last.0)
        {
            remembered.forget(format_args!("the newest block of {} is {newest}", client.url()))?;
            return self.follow(client, last, journal, out);
        }
        if let Some((position, last)) = stored.or(self.after).zip(last) {
            // The node itself refuses a position that it knows to be undone or foreign.
            ensure!(
                position.height <= last.0 || !is_of_network(&Connection::of(client), position)?,
                "cannot resume reading events after block {}: the newest block of {} is {last}. If the network \
                 was restored from a backup, the events after that newest block are undone. Choose a new first block \
                 with --from",
                position.height,
                client.url()
            );
        }
        for block in events.after(stored.or(self.after)) {
            let block = match (block, journal.as_deref_mut().filter(|it| it.is_remembered())) {
                (Err(error), Some(remembered)) if error.is(ErrorKind::PositionForeign) => {
                    remembered.forget("the node is on another network")?;
                    return self.follow(client, last, journal, out);
                }
                (block, Some(_)) => block.context(
                    "cannot continue where the rotated file ended. Choose another first block with --from",
                )?,
                (block, None) => block?,
            };
            if journal.as_deref().is_some_and(Journal::is_changed) {
                return Ok(ControlFlow::Continue(()));
            }
            // The node confirms the file's last block without its events. A second line would seem to replace them.
            let is_stored = stored.is_some_and(|it| it.height == block.position.height);
            let is_last = last.is_some_and(|last| block.block_num >= last);
            let is_due = is_last || written.is_none_or(|it| it.elapsed() >= POSITION_EVERY);
            if !block.events.is_empty() || is_due && !is_stored {
                match &mut journal {
                    Some(journal) => {
                        if !journal.append(&block)? {
                            return Ok(ControlFlow::Continue(()));
                        }
                    }
                    None => print(out, self.format, &block)?,
                }
                written = Some(Instant::now());
            }
            if is_last {
                break;
            }
        }
        Ok(ControlFlow::Break(()))
    }

    fn selectors(&self) -> Vec<EventSelector> {
        let selector = |kind: &str| {
            let equal = self.equal.iter().map(|pair| (FilterType::SimpleAny, pair));
            let filters = equal.chain(self.matching.iter().map(|pair| (FilterType::RegexAny, pair)));
            let all = EventSelector::of_contract(&self.name, kind);
            filters
                .fold(all, |selector, (filter_type, (key, text))| selector.filtered(filter_type, key, text))
        };
        self.kinds
            .iter()
            .map(String::as_str)
            .chain(self.kinds.is_empty().then_some("*"))
            .map(selector)
            .collect()
    }
}

fn is_of_network(connection: &Connection, position: Position) -> Result<bool> {
    position.network.map_or(Ok(true), |network| Ok(network == connection.network_id()?))
}

fn print(out: &mut dyn Write, format: EventFormat, block: &EventBlock) -> Result<()> {
    match format {
        EventFormat::Json => writeln!(out, "{}", serde_json::to_string(block)?)?,
        EventFormat::Default => {
            let (height, time) = (block.block_num, utc(block.time_ms.0));
            for it in &block.events {
                let event = printable(&outcome::event(&it.event));
                writeln!(out, "{height} {time} {:.16} {event}", it.transaction_id.to_string())?;
            }
        }
    }
    Ok(out.flush()?)
}
