//! Range queries over addresses. A query seeks directly from one address to the next, skipping the versions in between.
//! A scan therefore costs the same whether an address changed once or a million times. Deleted addresses are
//! crossed one by one only once: see [`Gaps`].

use ledger_types::{Address, AddressPrefix, block_info};

use super::error::StateError;
use super::gaps::{Gap, Gaps, Stamp};
use super::presence::{self, KEY_BYTES, PresenceCursor};

/// A step of a scan looks at so many addresses, whether they are deleted or not. That keeps its snapshot short.
const ADDRESSES_PER_STEP: usize = if cfg!(test) { 16 } else { 4_096 };
/// Crossing fewer deleted addresses is no slower than jumping over them.
const LEAST_TOMBSTONES: u64 = if cfg!(test) { 3 } else { 8 };

/// Selects a range of the state at a height.
#[derive(Clone, Debug)]
pub struct StateQuery {
    /// The scan returns only addresses with this prefix.
    pub prefix: AddressPrefix,
    /// The scan sees the state as it was after the block at this height.
    pub height: u64,
    /// The address at which the scan starts, inclusive. In a reverse scan it is the upper bound.
    pub start: Option<Address>,
    /// Whether to read in descending address order.
    pub reverse: bool,
    pub limit: usize,
}

/// Returns the addresses that match a query and have a value, in the order that the query requests.
pub fn range(cursor: &dyn PresenceCursor, query: &StateQuery) -> Result<Vec<Address>, StateError> {
    let gaps = Gaps::default();
    let mut scan = RangeScan::new(query, &gaps);
    let mut found = Vec::new();
    while !scan.is_done() {
        found.extend(scan.step(cursor, gaps.stamp())?);
    }
    Ok(found)
}

/// A range query that is answered in steps. Each may have a snapshot of its own.
pub(crate) struct RangeScan<'a> {
    query: &'a StateQuery,
    gaps: &'a Gaps,
    /// The lowest and the highest address that are left, or `None` at the end.
    rest: Option<(Address, Address)>,
    /// Whether an earlier step has found the address at which the rest begins.
    has_begun: bool,
    missing: usize,
    run: Option<Run>,
}

/// An address that has presence records.
#[derive(Clone, Copy)]
struct Position {
    address: Address,
    /// The version of its newest record, and whether it has a value since. A forward seek finds that on its way.
    newest: Option<(u64, bool)>,
}

/// The consecutive deleted addresses that a scan has just crossed.
#[derive(Clone, Copy)]
struct Run {
    gap: Gap,
    /// How many of them it had to look at.
    visited: u64,
    /// From the step in which the run began.
    stamp: Stamp,
}

impl<'a> RangeScan<'a> {
    /// `gaps` must know of all blocks up to the query's height.
    pub(crate) fn new(query: &'a StateQuery, gaps: &'a Gaps) -> Self {
        let rest = Some(bounds(query)).filter(|(low, high)| low <= high);
        Self { query, gaps, rest, has_begun: false, missing: query.limit, run: None }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.rest.is_none() || self.missing == 0
    }

    /// Returns the next addresses that have a value. `stamp` must be from before the cursor's snapshot.
    pub(crate) fn step(
        &mut self,
        cursor: &dyn PresenceCursor,
        stamp: Stamp,
    ) -> Result<Vec<Address>, StateError> {
        let StateQuery { height, reverse, .. } = *self.query;
        let Some((low, high)) = self.rest else { return Ok(Vec::new()) };
        let is_within = |next: &Position| (low..=high).contains(&next.address);
        let mut found = Vec::new();
        let start = if reverse { high } else { low };
        let mut next = match std::mem::replace(&mut self.has_begun, true) {
            true => Some(Position { address: start, newest: None }),
            false => first(cursor, reverse, &start)?.filter(is_within),
        };
        for _ in 0..ADDRESSES_PER_STEP {
            let Some(position) = next.filter(|_| found.len() < self.missing) else { break };
            let address = position.address;
            // Each block deletes a record of `block_info`, and which ones is known without the cache.
            let old_records = block_info::gap(&address, height);
            let is_present = position.is_present(cursor, height)?;
            if !is_present
                && old_records.is_none()
                && let Some(since) = position.deleted_at(cursor)?.filter(|since| *since <= height)
            {
                let tombstone = Gap { low: address, high: address, since, tombstones: 1 };
                next = self.cross(cursor, tombstone, stamp)?.filter(is_within);
                continue;
            }
            self.learn();
            self.run = None;
            found.extend(is_present.then_some(address));
            let (from, to) = old_records.unwrap_or(address..=address).into_inner();
            next = beyond(cursor, if reverse { &from } else { &to }, reverse)?.filter(is_within);
        }
        // The next step may fail, or come too late for its client.
        self.learn();
        self.missing -= found.len();
        self.rest = next.map(|next| if reverse { (low, next.address) } else { (next.address, high) });
        Ok(found)
    }

    /// Adds a deleted address to the run, with the gap around it if one is known. Returns the next address to look at.
    fn cross(
        &mut self,
        cursor: &dyn PresenceCursor,
        tombstone: Gap,
        stamp: Stamp,
    ) -> Result<Option<Position>, StateError> {
        let StateQuery { height, reverse, .. } = *self.query;
        let known = self.gaps.around(&tombstone.low, height);
        let crossed = known.unwrap_or(tombstone);
        self.run = Some(match self.run {
            Some(run) => Run { gap: run.gap.joined(crossed), visited: run.visited + 1, ..run },
            None => Run { gap: crossed, visited: 1, stamp },
        });
        match known {
            Some(gap) => first(cursor, reverse, if reverse { &gap.low } else { &gap.high }),
            None => beyond(cursor, &tombstone.low, reverse),
        }
    }

    fn learn(&self) {
        if let Some(run) = self.run.filter(|run| run.visited >= LEAST_TOMBSTONES) {
            self.gaps.learn(run.gap, run.stamp);
        }
    }
}

impl Position {
    /// The position of the record that a seek has found.
    fn of(found: presence::StoredRecord<'_>, reverse: bool) -> Result<Option<Self>, StateError> {
        let Some((key, record)) = found else { return Ok(None) };
        let (address, version) = presence::parse_key(key)?;
        // A damaged record matters only if its address is in the range, and is then read again.
        let is_present = presence::decode(key, record).ok().filter(|_| !reverse);
        Ok(Some(Self { address, newest: is_present.map(|is_present| (version, is_present)) }))
    }

    fn is_present(&self, cursor: &dyn PresenceCursor, height: u64) -> Result<bool, StateError> {
        match self.newest {
            Some((since, is_present)) if since <= height => Ok(is_present),
            _ => presence::is_present(cursor, &self.address, height),
        }
    }

    fn deleted_at(&self, cursor: &dyn PresenceCursor) -> Result<Option<u64>, StateError> {
        match self.newest {
            Some((since, is_present)) => Ok((!is_present).then_some(since)),
            None => presence::deleted_at(cursor, &self.address),
        }
    }
}

/// The lowest and the highest address that a query may return, both inclusive.
fn bounds(query: &StateQuery) -> (Address, Address) {
    let padded = |fill| {
        let mut address = Address([fill; Address::LEN]);
        let prefix = query.prefix.as_bytes();
        address.0[..prefix.len()].copy_from_slice(prefix);
        address
    };
    let low = padded(0);
    let high = padded(0xff);
    match query.start {
        None => (low, high),
        Some(start) if query.reverse => (low, high.min(start)),
        Some(start) => (low.max(start), high),
    }
}

/// Returns the first address that has presence records, from `address` on in the query's direction.
fn first(
    cursor: &dyn PresenceCursor,
    reverse: bool,
    address: &Address,
) -> Result<Option<Position>, StateError> {
    let from = presence::key(address, u64::MAX);
    let found = if reverse { cursor.before(&behind(address))? } else { cursor.at_or_after(&from)? };
    match Position::of(found, reverse)? {
        Some(found) if found.address != *address && (found.address < *address) != reverse => {
            Err(presence::damaged(&from, "the records are out of order"))
        }
        found => Ok(found),
    }
}

/// Returns the next address that has presence records, searching in the query's direction.
fn beyond(
    cursor: &dyn PresenceCursor,
    address: &Address,
    reverse: bool,
) -> Result<Option<Position>, StateError> {
    let from = presence::key(address, u64::MAX);
    let found = if reverse { cursor.before(&from)? } else { cursor.at_or_after(&behind(address))? };
    let next = Position::of(found, reverse)?;
    // Without this check, a store that returns records out of order could cause an infinite loop.
    let goes_on = |next: &Address| if reverse { next < address } else { next > address };
    match next {
        Some(next) if !goes_on(&next.address) => {
            Err(presence::damaged(&from, "the records are out of order"))
        }
        next => Ok(next),
    }
}

/// A key that sorts after all records of an address and before those of the next address: the key of version 0 with one
/// byte appended.
fn behind(address: &Address) -> [u8; KEY_BYTES + 1] {
    let mut bytes = [0; KEY_BYTES + 1];
    bytes[..KEY_BYTES].copy_from_slice(&presence::key(address, 0));
    bytes
}
