//! Reads lists page by page.

use std::fmt::Display;

use dgt_api_types::{ErrorKind, Paging, Query, U64};
use ledger_types::BlockId;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::Request;

/// Items per request, unless the query has a limit.
const PAGE: u64 = 100;
/// How many pages in a row may be empty. Before a node sends one, it examines 10,000 rows, or searches for a while.
const EMPTY_PAGES: u64 = 10_000;
/// How often one page is tried at the newest block, whose state may again be deleted before the node has read it.
const NEWER_ATTEMPTS: usize = 3;

/// An iterator over a list, which fetches pages as they are needed. All are read as of the same block as the first one,
/// so nothing moves between them, unless you [allow newer ones](Items::allow_newer). It ends after an error.
///
/// It is an error if a node's pages lead in a circle, or if 10,000 in a row are empty. Only [`Items::at_most`] bounds
/// the items that a node can make up.
#[derive(Debug)]
#[must_use = "nothing is fetched until the items are read"]
pub struct Items<T> {
    client: Client,
    request: Request,
    page_size: u64,
    left: u64,
    trail: Trail,
    is_over: bool,
    allows_newer: bool,
    is_snapshot: bool,
    unread: std::vec::IntoIter<T>,
    is_unreadable: fn(&T) -> bool,
}

/// One page of a list. It may be short or empty and still have a next one.
#[derive(Clone, Debug)]
pub struct Page<T> {
    pub items: Vec<T>,
    /// The block at which the page was read.
    pub head: BlockId,
    /// Where the rest of the list begins, for [`Items::starting_at`].
    pub next: Option<String>,
    /// For the history of an address, the lowest height whose state is still kept.
    pub oldest_state: Option<u64>,
    /// The node's base, if the list may lack older items because the node does not keep the blocks up to that height.
    pub base: Option<u64>,
}

/// What `List` and `RevisionList` have between them.
#[derive(Deserialize)]
struct AnyList<T> {
    data: Vec<T>,
    head: BlockId,
    oldest_state: Option<U64>,
    paging: Paging,
}

/// Notices pages that lead nowhere, in constant memory.
#[derive(Debug, Default)]
pub(crate) struct Trail {
    pages: u64,
    empty_pages: u64,
    /// A position that must not come again. It is replaced whenever `pages` has doubled, which finds a circle of any
    /// length (Brent's algorithm).
    mark: Option<String>,
}

impl Trail {
    pub(crate) fn follow(&mut self, next: &str, is_empty: bool) -> Result<(), String> {
        self.pages += 1;
        self.empty_pages = if is_empty { self.empty_pages + 1 } else { 0 };
        if self.empty_pages >= EMPTY_PAGES {
            return Err(format!("{EMPTY_PAGES} pages in a row were empty"));
        }
        if self.mark.as_deref() == Some(next) {
            return Err("the response does not advance to the next page".to_owned());
        }
        if self.pages.is_power_of_two() {
            self.mark = Some(next.to_owned());
        }
        Ok(())
    }
}

impl Client {
    /// The items of any route that has pages.
    pub fn list<T>(&self, request: Request) -> Items<T> {
        let unread = Vec::new().into_iter();
        Items {
            client: self.clone(),
            request,
            page_size: PAGE,
            left: u64::MAX,
            trail: Trail::default(),
            is_over: false,
            allows_newer: false,
            is_snapshot: true,
            unread,
            is_unreadable: |_| false,
        }
    }
}

impl<T> Items<T> {
    /// Says which items lack their private values, for [`Client::complete`].
    pub(crate) fn unreadable_if(self, is_unreadable: fn(&T) -> bool) -> Self {
        Self { is_unreadable, ..self }
    }

    /// Reverses the order.
    pub fn reversed(self) -> Self {
        Self { request: self.request.query("reverse", ""), ..self }
    }

    /// Begins at an id, an address, the position that a page has given, or a height as `format!("{height:#018x}")`.
    pub fn starting_at(self, position: impl Display) -> Self {
        Self { request: self.request.query("start", position), ..self }
    }

    /// Ends after this many items, and asks the node for no more.
    pub fn at_most(self, count: u64) -> Self {
        Self { left: count, ..self }
    }

    /// Goes on at the newest block if the network deletes the state that the list is read from, instead of failing with
    /// [`ErrorKind::StateNotKept`]. An item that exists throughout still comes exactly once, but the list is then no
    /// [snapshot](Self::is_snapshot), and later rows have the columns that were added meanwhile. The first page
    /// still fails if the list names a block whose state is gone.
    pub fn allow_newer(self) -> Self {
        Self { request: self.request.query("resumable", true), allows_newer: true, ..self }
    }

    /// Whether all items so far are as of the block at which the list began.
    #[must_use]
    pub fn is_snapshot(&self) -> bool {
        self.is_snapshot
    }

    /// Adds the route's other parameters, such as `signer` or `from`. A `limit` is the size of a page.
    pub fn matching(self, query: &Query) -> Self {
        let request = query.pairs().into_iter().fold(self.request, |it, (name, value)| it.query(name, value));
        Self { request, page_size: query.limit.unwrap_or(self.page_size).max(1), ..self }
    }
}

impl<T: DeserializeOwned> Items<T> {
    /// Fetches the next page. Use either this or the iterator.
    pub fn next_page(&mut self) -> Option<Result<Page<T>>> {
        if self.is_over {
            return None;
        }
        let mut page = self.fetch();
        for _ in 0..NEWER_ATTEMPTS {
            if !(self.allows_newer && page.as_ref().is_err_and(|error| error.is(ErrorKind::StateNotKept))) {
                break;
            }
            // A list must begin at the block that its caller has named. If it names none, it just begins again.
            if self.trail.pages == 0 && self.request.query.contains_key("head") {
                break;
            }
            self.is_snapshot &= self.request.query.remove("head").is_none();
            page = self.fetch();
        }
        self.is_over = self.left == 0 || !page.as_ref().is_ok_and(|page| page.next.is_some());
        Some(page)
    }

    fn fetch(&mut self) -> Result<Page<T>> {
        let request = self.request.clone().query("limit", self.left.clamp(1, self.page_size));
        let AnyList { mut data, head, oldest_state, paging } =
            self.client.on_any(|node| node.send(&request)?.json())?;
        // With a limit of 0, the caller wants only the head, so discard the items.
        data.truncate(usize::try_from(self.left).unwrap_or(usize::MAX));
        self.left -= data.len() as u64;
        self.client.check_complete(data.iter().filter(|item| (self.is_unreadable)(item)).count() as u64)?;
        let oldest = paging.base.map(|base| base.0 + 1).max(oldest_state.map(|it| it.0)).unwrap_or(0);
        if self.client.is_strict && oldest > 0 && self.left > 0 && paging.next_position.is_none() {
            return Err(Error::Truncated { url: self.client.url().to_owned(), oldest });
        }
        if let Some(next) = paging.next_position.as_ref().filter(|_| self.left > 0) {
            let followed = self.trail.follow(next, data.is_empty());
            followed.map_err(|problem| self.client.unexpected(&request.path, &problem))?;
            self.request = request.query("head", head).query("start", next);
        }
        Ok(Page {
            items: data,
            head,
            next: paging.next_position,
            oldest_state: oldest_state.map(|it| it.0),
            base: paging.base.map(|it| it.0),
        })
    }
}

impl<T: DeserializeOwned> Iterator for Items<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        loop {
            if let Some(item) = self.unread.next() {
                return Some(Ok(item));
            }
            match self.next_page()? {
                Ok(page) => self.unread = page.items.into_iter(),
                Err(error) => return Some(Err(error)),
            }
        }
    }
}
