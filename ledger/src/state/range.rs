//! Range queries over addresses. A query seeks directly from one address to the next, skipping the versions in between.
//! A scan therefore costs the same whether an address changed once or a million times.

use ledger_types::{Address, AddressPrefix, block_info};

use super::error::StateError;
use super::presence::{self, KEY_BYTES, PresenceCursor};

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
    let (low, high) = bounds(query);
    let mut found = Vec::new();
    let mut next = if low > high { None } else { first(cursor, query, &low, &high)? };
    while let Some(address) = next {
        if found.len() >= query.limit || address < low || address > high {
            break;
        }
        if presence::is_present(cursor, &address, query.height)? {
            found.push(address);
        }
        // Each block deletes a record of `block_info`. Crossing them one by one would take longer with every block.
        let (from, to) = block_info::gap(&address, query.height).unwrap_or(address..=address).into_inner();
        next = beyond(cursor, if query.reverse { &from } else { &to }, query.reverse)?;
    }
    Ok(found)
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

fn first(
    cursor: &dyn PresenceCursor,
    query: &StateQuery,
    low: &Address,
    high: &Address,
) -> Result<Option<Address>, StateError> {
    if query.reverse {
        address_of(cursor.before(&behind(high))?)
    } else {
        address_of(cursor.at_or_after(&presence::key(low, u64::MAX))?)
    }
}

/// Returns the next address that has presence records, searching in the query's direction.
fn beyond(
    cursor: &dyn PresenceCursor,
    address: &Address,
    reverse: bool,
) -> Result<Option<Address>, StateError> {
    let from = presence::key(address, u64::MAX);
    let found = if reverse { cursor.before(&from)? } else { cursor.at_or_after(&behind(address))? };
    let next = address_of(found)?;
    // Without this check, a store that returns records out of order could cause an infinite loop.
    let goes_on = |next: &Address| if reverse { next < address } else { next > address };
    match next {
        Some(next) if !goes_on(&next) => Err(presence::damaged(&from, "the records are out of order")),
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

fn address_of(found: presence::StoredRecord<'_>) -> Result<Option<Address>, StateError> {
    found.map(|(key, _)| presence::parse_key(key).map(|(address, _)| address)).transpose()
}
