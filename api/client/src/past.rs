//! Reads at a height or a date, and statements of accounts. The node finds the blocks.

use std::fmt::Display;

use dgt_api_types::{ErrorKind, NamedBlock, StatementLine, StatementPage, Vertex, omits_end_of_day};
use txfamilies::dec::{AccountId, TokenId};

use crate::client::Client;
use crate::error::{Error, Refusal, Result};
use crate::items::Trail;
use crate::request::Request;

/// The lines in each request: the most that a node gives.
const PAGE: u64 = 1_000;
/// How many pages [`StatementRequest::read_forwards`] keeps in memory instead of fetching them twice.
const KEPT_PAGES: usize = 20;

/// An account's changes in a period.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct AccountStatement {
    pub opening_balance: String,
    /// The last block before the period, unless that begins with the chain.
    pub opening_block: Option<NamedBlock>,
    /// Oldest first.
    pub lines: Vec<StatementLine>,
    pub closing_balance: String,
    /// The period's last block.
    pub closing_block: NamedBlock,
}

/// Asks for a statement. By default, it is of the coins, from the chain's beginning to the newest block.
#[derive(Clone, Debug)]
#[must_use = "nothing is fetched until it is read"]
pub struct StatementRequest {
    client: Client,
    request: Request,
}

impl Client {
    /// The block that a text stands for: an id, a height, an instant such as `2026-12-31T18:00:00+01:00`, or a day. A day
    /// means its end, in UTC unless it is written as `2026-12-31[Europe/Berlin]`.
    ///
    /// # Errors
    /// [`ErrorKind::InstantOpen`] if the chain may still get a block at or before the instant, and
    /// [`ErrorKind::HistoryNotKept`] if the node's blocks do not reach back to it.
    pub fn block_at(&self, moment: impl Display) -> Result<Vertex> {
        let moment = moment.to_string();
        let request = self.waiting(Request::get("/dag").query("head", &moment).query("limit", 1));
        self.data(&request).map(|[block]: [Vertex; 1]| block)
    }

    /// A client that reads [as of](Self::as_of) the block that [`Client::block_at`] finds.
    pub fn at(&self, moment: impl Display) -> Result<Self> {
        self.block_at(moment).map(|block| self.as_of(block.id))
    }

    /// The statement of an account.
    pub fn statement(&self, account: &AccountId) -> StatementRequest {
        let request = self.reading(format!("/dec/accounts/{account}/statement")).query("limit", PAGE);
        StatementRequest { client: self.clone(), request }
    }
}

impl StatementRequest {
    /// Begins with this day, instant or block, written as for [`Client::block_at`].
    pub fn from(self, first: impl Display) -> Self {
        Self { request: self.request.query("from", first), ..self }
    }

    /// Ends with this day, instant or block. `23:59:59` includes that whole second. `23:59:59.000` omits the day's last
    /// payments, so only a [lenient](Client::lenient) client accepts it.
    pub fn to(self, last: impl Display) -> Self {
        Self { request: self.request.query("to", last), ..self }
    }

    /// Is of a token instead of the coins.
    pub fn of_token(self, token: &TokenId) -> Self {
        Self { request: self.request.query("token", token), ..self }
    }

    /// Fetches all lines.
    pub fn read(self) -> Result<AccountStatement> {
        let mut lines = Vec::new();
        let statement = self.read_backwards(|page| {
            lines.extend(page);
            Ok::<(), Error>(())
        })?;
        lines.reverse();
        Ok(AccountStatement { lines, ..statement })
    }

    /// For a statement that is too long for the memory: passes the lines to `take` page by page, newest first, and
    /// returns the rest.
    pub fn read_backwards<E: From<Error>>(
        self,
        mut take: impl FnMut(Vec<StatementLine>) -> Result<(), E>,
    ) -> Result<AccountStatement, E> {
        self.walk(|_, lines| take(lines))
    }

    /// For a statement that is too long for the memory: returns it without lines, and an iterator over its pages, oldest
    /// line first. A node lists the lines backwards, so this reads them all once, and calls `progress` with their count
    /// so far. The iterator then fetches all but the newest pages again.
    pub fn read_forwards(
        self,
        progress: &mut dyn FnMut(u64),
    ) -> Result<(AccountStatement, impl Iterator<Item = Result<Vec<StatementLine>>> + use<>)> {
        let (mut newest, mut older, mut count) = (Vec::new(), Vec::new(), 0);
        let mut template = self.clone();
        let statement = self.walk(|request, lines| {
            count += lines.len();
            match request.query.get("start").filter(|_| newest.len() >= KEPT_PAGES) {
                _ if lines.is_empty() => {}
                Some(start) => {
                    template.request = request.clone();
                    older.push((start.clone(), lines.len()));
                }
                None => newest.push(lines),
            }
            progress(count as u64);
            Ok::<(), Error>(())
        })?;
        let fetch = move |(start, expected): (String, usize)| {
            let again = Self { request: template.request.clone().query("start", start), ..template.clone() };
            let lines = again.page()?.data;
            if lines.len() != expected {
                return Err(again.client.unexpected(&again.request.path, "a page has changed its length"));
            }
            Ok(lines)
        };
        let pages = older.into_iter().rev().map(fetch).chain(newest.into_iter().rev().map(Ok));
        Ok((statement, pages.map(|page| page.map(|lines| lines.into_iter().rev().collect()))))
    }

    /// Passes each page's request and lines to `take`. The requests of all pages but the first differ only in `start`.
    fn walk<E: From<Error>>(
        mut self,
        mut take: impl FnMut(&Request, Vec<StatementLine>) -> Result<(), E>,
    ) -> Result<AccountStatement, E> {
        self.check_end()?;
        let (mut closing_balance, mut trail) = (None, Trail::default());
        loop {
            let page = self.page()?;
            let unexpected = |problem: &str| self.client.unexpected(&self.request.path, problem);
            let is_empty = page.data.is_empty();
            closing_balance = closing_balance.or(page.closing_balance);
            take(&self.request, page.data)?;
            let Some(next) = page.paging.next_position else {
                let (opening_balance, closing_balance) = page
                    .opening_balance
                    .zip(closing_balance)
                    .ok_or_else(|| unexpected("a balance is missing"))?;
                let StatementPage { opening_block, closing_block, .. } = page;
                let lines = Vec::new();
                return Ok(AccountStatement {
                    opening_balance,
                    opening_block,
                    lines,
                    closing_balance,
                    closing_block,
                });
            };
            trail.follow(&next, is_empty).map_err(|problem| unexpected(&problem))?;
            let first = page.opening_block.map_or(0, |block| block.block_num.0 + 1);
            self.request = self.request.query("from", first).query("to", page.head).query("start", next);
        }
    }

    fn check_end(&self) -> Result<()> {
        let Some(end) = self.request.query.get("to").filter(|end| omits_end_of_day(end)) else {
            return Ok(());
        };
        let doubt = format!(
            "a period that ends at {end} omits the rest of the day. To include the whole day, give \
             the date without a time"
        );
        if self.client.is_strict {
            return Err(Refusal::of(ErrorKind::InstantInvalid, &doubt).into());
        }
        tracing::warn!("{doubt}");
        Ok(())
    }

    fn page(&self) -> Result<StatementPage> {
        self.client.on_any(|node| node.send(&self.request)?.json())
    }
}
