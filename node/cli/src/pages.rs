//! Reads lists from the REST interface, page by page.

use anyhow::{Result, bail};
use clap::Args;
use dgt_client::api::StateValue;
use dgt_client::{Items, Page};
use serde::de::DeserializeOwned;

use super::client::{Connection, request};
use super::output::{Format, List, printable, terminal_width};

/// How many items are shown by default when the output is a terminal.
const SHOWN: u64 = 20;

/// The part of a list to read.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct Window {
    /// Start at this item: an id, an address or a block number (0x...).
    #[arg(short, long, value_name = "POSITION")]
    pub(super) start: Option<String>,
    /// List at most this many items [default: all, or 20 when a table is printed to a terminal].
    #[arg(short, long, visible_short_alias = 'n', visible_alias = "count", value_name = "ITEMS")]
    pub(super) limit: Option<u64>,
    /// Reverse the order.
    #[arg(short, long)]
    reverse: bool,
    /// Read as of this block instead of the newest one.
    #[arg(long, value_name = "BLOCK_ID")]
    pub(super) head: Option<String>,
}

impl Window {
    /// Applies the default limit if the output is a table in a terminal and the user has set no limit.
    #[must_use]
    pub(super) fn printed(self, format: Format) -> Self {
        let is_read = format == Format::Default && terminal_width().is_some();
        Self { limit: self.limit.or(is_read.then_some(SHOWN)), ..self }
    }

    /// At most `limit` items starting at `start`, in reverse order, as of the block `head`.
    pub(super) fn reversed(start: Option<String>, limit: Option<u64>, head: String) -> Self {
        Self { start, limit, reverse: true, head: Some(head) }
    }

    pub(super) fn starting(start: Option<String>, limit: Option<u64>) -> Self {
        Self { start, limit, ..Self::default() }
    }

    pub(super) fn first(limit: u64) -> Self {
        Self { limit: Some(limit), ..Self::default() }
    }

    /// A window that covers all items, as of the block `head`.
    pub(super) fn at(head: String) -> Self {
        Self { head: Some(head), ..Self::default() }
    }
}

pub(super) struct End {
    /// The id of the block at which the list was read.
    pub(super) head: Option<String>,
    /// The value to pass as `--start` to get the rest of the list.
    next: Option<String>,
    /// For a history query, the height below which the state was pruned.
    oldest_state: Option<u64>,
    /// The node's base, if the list ends there.
    base: Option<u64>,
}

impl End {
    /// Ends the printed list, and tells the user how to continue if there are more items.
    pub(super) fn finish(self, list: List<'_>) -> Result<()> {
        list.finish(self.head.as_deref())?;
        if let Some(next) = &self.next {
            eprintln!("more items: use --start {}", printable(next));
        } else if let Some(base) = self.base.filter(|base| Some(*base) >= self.oldest_state) {
            eprintln!("the list may be incomplete: this node no longer has the blocks up to {base}");
        } else if let Some(oldest) = &self.oldest_state {
            eprintln!("the history may be incomplete: the state before block {oldest} is no longer kept");
        }
        Ok(())
    }
}

/// Reads a list and passes the items of each page to `take`. All pages are read as of the same block as the first page.
pub(super) fn read_list<T: DeserializeOwned>(
    connection: &Connection,
    path: &str,
    query: &[(&str, &str)],
    window: &Window,
    take: impl FnMut(Vec<T>) -> Result<()>,
) -> Result<End> {
    let mut query = query.to_vec();
    query.extend(window.reverse.then_some(("reverse", "")));
    query.extend(window.head.as_deref().map(|head| ("head", head)));
    query.extend(window.start.as_deref().map(|start| ("start", start)));
    let pages = connection.client()?.list(request(path, &query));
    read_pages(connection, pages.at_most(window.limit.unwrap_or(u64::MAX)), take)
}

/// Like [`read_list`], for a list of the client library.
pub(super) fn read_pages<T: DeserializeOwned>(
    connection: &Connection,
    mut pages: Items<T>,
    mut take: impl FnMut(Vec<T>) -> Result<()>,
) -> Result<End> {
    let mut end = End { head: None, next: None, oldest_state: None, base: None };
    while let Some(Page { items, head, next, oldest_state, base }) =
        connection.ask(|_| pages.next_page().transpose())?
    {
        take(items)?;
        end = End {
            head: Some(head.to_string()),
            next,
            oldest_state: oldest_state.filter(|height| *height > 0),
            base,
        };
    }
    Ok(end)
}

/// Like [`read_list`], for the state values under a prefix.
pub(super) fn read_values(
    connection: &Connection,
    prefix: &str,
    window: &Window,
    take: impl FnMut(Vec<StateValue>) -> Result<()>,
) -> Result<End> {
    read_list(connection, "/state", &[("address", prefix)], window, take)
}

/// The URL path of an item. An id that is not alphanumeric is refused, because it could make the URL point to a
/// different resource.
pub(super) fn path_of(resource: &str, id: &str) -> Result<String> {
    match !id.is_empty() && id.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        true => Ok(format!("/{resource}/{id}")),
        false => bail!("{id:?} is not a valid id"),
    }
}
