//! Reads lists from the REST interface, page by page.

use anyhow::{Result, anyhow, bail};
use clap::Args;
use dgt_client::api::{ErrorKind, Query, StateValue};
use dgt_client::{Error, Items, Page};
use serde::de::DeserializeOwned;

use crate::ask::{NoDoubt, refuse_incomplete, tell, warn};
use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::Connection;
use crate::output::{Format, List, printable, terminal_width};

/// How many items are shown by default when the output is a terminal.
const SHOWN: u64 = 20;
/// The items in each request of an export: the most that a node gives.
const EXPORT_PAGE: u64 = 1_000;

/// What a command does when its list outlives the state of its block. By default it fails, and names no flag.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct Outliving {
    /// If the network deletes the state that is being read (dgt.state.keep_versions), continue at the newest block
    /// instead of failing. The result then mixes items from several blocks.
    #[arg(long)]
    allow_newer: bool,
    /// Whether the command has that flag. A sum of balances, for example, is worthless unless it is of one block.
    #[arg(skip = true)]
    is_offered: bool,
}

/// The part of a list to read.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Window {
    /// Start at this item: an id, an address or a block number (0x...).
    #[arg(short, long, value_name = "POSITION")]
    pub(crate) start: Option<String>,
    /// List at most this many items [default: all, or 20 when a table is printed to a terminal].
    #[arg(short, long, visible_short_alias = 'n', visible_alias = "count", value_name = "ITEMS")]
    pub(crate) limit: Option<u64>,
    /// Reverse the order.
    #[arg(short, long)]
    reverse: bool,
    #[command(flatten)]
    pub(crate) block: BlockFlag,
    #[command(flatten)]
    outliving: Outliving,
    #[arg(skip)]
    page_size: Option<u64>,
}

impl Window {
    /// Applies the default limit if the output is a table in a terminal and the user has set no limit.
    #[must_use]
    pub(crate) fn printed(self, format: Format) -> Self {
        let is_read = format == Format::Default && terminal_width().is_some();
        Self { limit: self.limit.or(is_read.then_some(SHOWN)), ..self }
    }

    /// At most `limit` items starting at `start`, in reverse order, as of the block `head`.
    pub(crate) fn reversed(start: Option<String>, limit: Option<u64>, head: String) -> Self {
        Self { start, limit, reverse: true, block: BlockFlag { head: Some(head) }, ..Self::default() }
    }

    pub(crate) fn starting(start: Option<String>, limit: Option<u64>) -> Self {
        Self { start, limit, ..Self::default() }
    }

    pub(crate) fn first(limit: u64) -> Self {
        Self { limit: Some(limit), ..Self::default() }
    }

    /// All items as of the block `head`, in few requests.
    pub(crate) fn exported(head: String, outliving: Outliving) -> Self {
        Self {
            block: BlockFlag { head: Some(head) },
            outliving,
            page_size: Some(EXPORT_PAGE),
            ..Self::default()
        }
    }

    /// All items, in few requests.
    pub(crate) fn in_large_pages() -> Self {
        Self { page_size: Some(EXPORT_PAGE), ..Self::default() }
    }

    /// All items.
    pub(crate) fn whole(outliving: Outliving) -> Self {
        Self { outliving, ..Self::default() }
    }
}

/// How a list ended. Pass it to [`End::finish`] if the list is printed, and otherwise to [`End::whole`], so that a list
/// that was cut short is never taken for complete.
#[derive(Default)]
#[must_use = "the list may be incomplete: call `whole` or `finish`"]
pub(crate) struct End {
    /// How many items were read.
    count: u64,
    /// The id of the block at which the list was read.
    pub(crate) head: Option<String>,
    /// Whether the list went on at a newer block than it began at.
    has_moved_on: bool,
    /// The value to pass as `--start` to get the rest of the list.
    next: Option<String>,
    /// For a history query, the height below which the state was pruned.
    oldest_state: Option<u64>,
    /// The node's base, if the list ends there.
    base: Option<u64>,
}

impl End {
    /// Ends the printed list, and tells the user how to continue if there are more items.
    pub(crate) fn finish(self, list: List<'_>) -> Result<()> {
        list.finish(self.head.as_deref().filter(|_| !self.has_moved_on))?;
        self.warn_unless_snapshot();
        if let Some(next) = &self.next {
            eprintln!("more items: use --start {}", printable(next));
            return Ok(());
        }
        self.pruning().map_or(Ok(()), refuse_incomplete)
    }

    /// Like [`Self::finish`], for blocks. Their heights show where the list ends, so it may end at the node's base.
    pub(crate) fn finish_blocks(mut self, list: List<'_>) -> Result<()> {
        let base = self.base.take();
        let is_at_end = self.next.is_none();
        self.finish(list)?;
        if is_at_end && let Some(base) = base {
            tell(format_args!("note: this node no longer has the blocks up to {base}"));
        }
        Ok(())
    }

    /// Fails unless the list was read to its end. `items` names them, as in "containers".
    pub(crate) fn whole(self, items: &str) -> Result<()> {
        self.warn_unless_snapshot();
        self.gap(items).map_or(Ok(()), refuse_incomplete)
    }

    /// The text of that error, for a caller that adds advice or whose change has already taken effect.
    #[must_use]
    pub(crate) fn gap(&self, items: &str) -> Option<String> {
        let cut = self.next.is_some().then(|| format!("only the first {} {items} were searched", self.count));
        cut.or_else(|| self.pruning())
    }

    /// Whether the list was read to its end, and nothing of it was pruned.
    pub(crate) fn is_whole(&self) -> bool {
        self.next.is_none() && self.base.is_none() && self.oldest_state.is_none()
    }

    fn pruning(&self) -> Option<String> {
        if let Some(base) = self.base.filter(|base| Some(*base) >= self.oldest_state) {
            return Some(format!(
                "the list may be incomplete: this node no longer has the blocks up to {base}"
            ));
        }
        let oldest = self.oldest_state?;
        Some(format!(
            "the history may be incomplete: the state before block {oldest} is no longer kept on this node"
        ))
    }

    pub(crate) fn warn_unless_snapshot(&self) {
        if self.has_moved_on {
            // Only --allow-newer gets here, so the user has chosen this.
            warn(
                NoDoubt::Certain,
                "this list is not a snapshot of one block: the state of its first block was deleted, so the \
                 list continued at newer blocks. Items that existed throughout are listed once",
            );
        }
    }
}

/// Reads a list and passes the items of each page to `take`. All pages are read as of the same block as the first page,
/// unless the window allows newer ones.
pub(crate) fn read_list<T: DeserializeOwned>(
    connection: &Connection,
    path: &str,
    query: &[(&str, &str)],
    window: &Window,
    take: impl FnMut(Vec<T>) -> Result<()>,
) -> Result<End> {
    let mut query = query.to_vec();
    query.extend(window.reverse.then_some(("reverse", "")));
    query.extend(window.block.head.as_deref().map(|head| ("head", head)));
    query.extend(window.start.as_deref().map(|start| ("start", start)));
    let pages = connection.client()?.list(connection.reading(path, &query)?);
    let pages = pages.matching(&Query { limit: window.page_size, ..Query::default() });
    window.outliving.read_pages(connection, pages.at_most(window.limit.unwrap_or(u64::MAX)), take)
}

/// Like [`read_list`], for a list of the client library.
pub(crate) fn read_pages<T: DeserializeOwned>(
    connection: &Connection,
    pages: Items<T>,
    take: impl FnMut(Vec<T>) -> Result<()>,
) -> Result<End> {
    Outliving::default().read_pages(connection, pages, take)
}

impl Outliving {
    pub(crate) fn read_pages<T: DeserializeOwned>(
        self,
        connection: &Connection,
        pages: Items<T>,
        mut take: impl FnMut(Vec<T>) -> Result<()>,
    ) -> Result<End> {
        let mut pages = if self.allow_newer { pages.allow_newer() } else { pages };
        let connection = connection.kept()?;
        let mut end = End::default();
        loop {
            let page = match connection.ask(|_| pages.next_page().transpose()) {
                Ok(Some(page)) => page,
                Ok(None) => return Ok(end),
                Err(error) if end.head.is_some() => return Err(self.explained(error, pages.is_snapshot())),
                Err(error) => return Err(error),
            };
            let Page { items, head, next, oldest_state, base } = page;
            let count = end.count + items.len() as u64;
            take(items)?;
            end = End {
                count,
                head: Some(head.to_string()),
                has_moved_on: !pages.is_snapshot(),
                next,
                oldest_state: oldest_state.filter(|height| *height > 0),
                base,
            };
        }
    }

    /// Adds what the user can do about a list that has failed after its first page.
    fn explained(self, error: anyhow::Error, is_snapshot: bool) -> anyhow::Error {
        let is = |kind| error.downcast_ref().is_some_and(|error: &Error| error.is(kind));
        let hint = if is(ErrorKind::StateNotKept) && self.is_offered && !self.allow_newer {
            "the state of the block being listed was deleted before the list ended. To continue at a newer \
             block, add --allow-newer; the result then mixes several blocks"
        } else if is(ErrorKind::PagingInvalid) && !is_snapshot {
            "the list cannot continue at a newer block: its container was replaced"
        } else {
            return error;
        };
        anyhow!("{error:#}\nhint: {hint}")
    }
}

/// Like [`read_list`], for the state values under a prefix. Each has passed [`Connection::check_record`].
pub(crate) fn read_values(
    connection: &Connection,
    prefix: &str,
    window: &Window,
    mut take: impl FnMut(Vec<StateValue>) -> Result<()>,
) -> Result<End> {
    read_raw_values(connection, prefix, window, |values| {
        values.iter().try_for_each(|value| connection.check_record(&value.address, &value.data.0))?;
        take(values)
    })
}

/// Like [`read_values`], for a command that prints the values without interpreting them.
pub(crate) fn read_raw_values(
    connection: &Connection,
    prefix: &str,
    window: &Window,
    take: impl FnMut(Vec<StateValue>) -> Result<()>,
) -> Result<End> {
    read_list(connection, "/state", &[("address", prefix)], window, take)
}

/// The URL path of an item. An id that is not alphanumeric is refused, because it could make the URL point to a
/// different resource.
pub(crate) fn path_of(resource: &str, id: &str) -> Result<String> {
    match !id.is_empty() && id.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        true => Ok(format!("/{resource}/{id}")),
        false => bail!("{id:?} is not a valid id"),
    }
}
