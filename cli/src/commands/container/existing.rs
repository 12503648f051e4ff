//! Finds the rows of the ledger that have the keys of an import's rows.

use std::time::{Duration, Instant};

use anyhow::{Error, Result};
use dgt_client::Client;
use import::StagedRows;
use ledger_types::{Address, Hash};
use txfamilies::container::{Definition, Row, StoredRow, row_version};

use super::failover::Failover;
use super::remote;
use super::writer::back_off;

/// Private values are fetched for few rows at a time, as each may be large.
const FETCHED_AT_ONCE: usize = 100;
/// How long the private values of a new version may take from the holder that has written them.
const DELIVERY: Duration = Duration::from_secs(2);

pub(super) struct ExistingRow {
    pub(super) address: Address,
    /// The whole row, or `None` if the node cannot read its private values.
    pub(super) values: Option<Row>,
    pub(super) version: Hash,
}

impl ExistingRow {
    /// The row at an address, unless there is none or it has expired.
    ///
    /// A row and its private values take two requests, between which another version may be committed. And that one's
    /// values may still be on their way. So an unreadable row is read again, until one version has stayed so for a while.
    pub(super) fn read(
        nodes: &Failover,
        stored: &Definition,
        address: Address,
        now_ms: u64,
    ) -> Result<Option<Self>> {
        let began = Instant::now();
        let mut unreadable: Option<(Hash, Instant)> = None;
        loop {
            let found = nodes.retry(|node| remote::row(node, &address))?;
            let Some((row, version)) = found.filter(|(row, _)| stored.holds(row, now_ms)) else {
                return Ok(None);
            };
            let row = [(address, row.values)];
            let values = nodes.retry(|node| remote::whole_rows(node, stored, &row))?.pop().flatten();
            let since =
                unreadable.filter(|(last, _)| *last == version).map_or_else(Instant::now, |(_, since)| since);
            if values.is_some() || began.elapsed() >= nodes.patience || !back_off(since, DELIVERY) {
                return Ok(Some(Self { address, values, version }));
            }
            unreadable = Some((version, since));
        }
    }
}

/// Walks through a container by address, and jumps over the parts for which nothing is staged.
pub(super) struct ExistingRows<'a> {
    nodes: &'a Failover,
    /// The container as the ledger has it.
    stored: &'a Definition,
    next: Option<Address>,
    limit: usize,
    /// What is left of the last page.
    found: Vec<((Address, Row), Hash)>,
    /// Whether the node really lacks some row's private values. Waiting for each of many would take too long.
    lacks_values: bool,
}

impl<'a> ExistingRows<'a> {
    pub(super) fn new(nodes: &'a Failover, stored: &'a Definition) -> Self {
        Self { nodes, stored, next: Some(Address::ZERO), limit: 1, found: Vec::new(), lacks_values: false }
    }

    /// The next few rows. Between the calls, the caller may change the staged rows that it has been given.
    pub(super) fn next(&mut self, staged: &StagedRows) -> Result<Option<Vec<ExistingRow>>> {
        while self.found.is_empty() {
            let Some(from) = self.next.map(|next| staged.first_from(&next)).transpose()?.flatten() else {
                return Ok(None);
            };
            self.fetch_page(staged, from)?;
        }
        let (rows, versions): (Vec<_>, Vec<_>) =
            self.found.drain(..self.found.len().min(FETCHED_AT_ONCE)).unzip();
        let whole = self.nodes.retry(|node| remote::whole_rows(node, self.stored, &rows))?;
        let mut existing = Vec::new();
        for (((address, _), values), version) in rows.into_iter().zip(whole).zip(versions) {
            if values.is_some() || self.lacks_values {
                existing.push(ExistingRow { address, values, version });
            } else if let Some(row) = ExistingRow::read(self.nodes, self.stored, address, 0)? {
                self.lacks_values = row.values.is_none();
                existing.push(row);
            }
        }
        Ok(Some(existing))
    }

    fn fetch_page(&mut self, staged: &StagedRows, from: Address) -> Result<()> {
        let page = self.nodes.retry(|node| {
            // A node that is not ready may be far behind.
            node.ask(Client::ready)?;
            remote::values(node, self.stored.rows_prefix(), from, self.limit)
        })?;
        let mut shared = 0;
        for (address, value) in &page.values {
            if staged.first_from(address)? == Some(*address) {
                shared += 1;
                let old = StoredRow::decode(value).map_err(Error::msg)?;
                if old.drops == self.stored.drops {
                    self.found.push(((*address, old.values), row_version(value)));
                }
            }
        }
        // If few of the fetched rows also occur in the import file, keep the next page small.
        self.limit = (shared * 10).clamp(10, remote::LARGEST_PAGE);
        self.next = page.next;
        Ok(())
    }
}
