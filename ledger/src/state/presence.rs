//! Presence records, which mark the versions at which an address gains or loses its value. They allow scans in address
//! order without using the tree. Values are found through the tree, so updating an existing value writes no presence
//! record.
//!
//! The key is `address (35) || bitwise-not version (8, big-endian)`, so the newest record of an address comes first.
//! The record is `1` if the address has a value as of this version, and `0` if it has none. A record applies until the
//! next newer record of the same address.

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use ledger_types::Address;

use super::error::StateError;
pub use super::range::range;

pub const KEY_BYTES: usize = Address::LEN + 8;

/// A stored key and its record, or `None` if no key was found.
pub type StoredRecord<'a> = Option<(&'a [u8], &'a [u8])>;

/// Access to presence records in the order of their keys, which are compared byte by byte.
pub trait PresenceCursor {
    /// The first record whose key is `key` or greater.
    fn at_or_after(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError>;

    /// The last record whose key is less than `key`.
    fn before(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError>;
}

impl PresenceCursor for BTreeMap<Vec<u8>, Bytes> {
    fn at_or_after(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        let mut rest = self.range::<[u8], _>((Bound::Included(key), Bound::Unbounded));
        Ok(rest.next().map(|(key, record)| (key.as_slice(), record.as_ref())))
    }

    fn before(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        let mut rest = self.range::<[u8], _>((Bound::Unbounded, Bound::Excluded(key)));
        Ok(rest.next_back().map(|(key, record)| (key.as_slice(), record.as_ref())))
    }
}

pub fn key(address: &Address, version: u64) -> [u8; KEY_BYTES] {
    let mut bytes = [0; KEY_BYTES];
    let (front, back) = bytes.split_at_mut(Address::LEN);
    front.copy_from_slice(&address.0);
    back.copy_from_slice(&(!version).to_be_bytes());
    bytes
}

/// Decodes a stored key into its address and version.
pub fn parse_key(key: &[u8]) -> Result<(Address, u64), StateError> {
    let parts = key.split_first_chunk().and_then(|(front, back)| Some((front, back.try_into().ok()?)));
    let (address, version): (&[u8; Address::LEN], [u8; 8]) =
        parts.ok_or_else(|| damaged(key, "the key is not 43 bytes long"))?;
    Ok((Address(*address), !u64::from_be_bytes(version)))
}

pub fn encode(is_present: bool) -> [u8; 1] {
    [u8::from(is_present)]
}

/// Decodes a presence record, and returns whether the address has a value.
pub fn decode(key: &[u8], record: &[u8]) -> Result<bool, StateError> {
    match record {
        [0] => Ok(false),
        [1] => Ok(true),
        _ => Err(damaged(key, "invalid presence flag")),
    }
}

pub fn is_present(cursor: &dyn PresenceCursor, address: &Address, version: u64) -> Result<bool, StateError> {
    let Some((found, record)) = cursor.at_or_after(&key(address, version))? else { return Ok(false) };
    if parse_key(found)?.0 != *address {
        return Ok(false);
    }
    decode(found, record)
}

/// The version that deleted the address's value, if no later one has set it again.
pub(super) fn deleted_at(cursor: &dyn PresenceCursor, address: &Address) -> Result<Option<u64>, StateError> {
    let Some((found, record)) = cursor.at_or_after(&key(address, u64::MAX))? else { return Ok(None) };
    let (of, version) = parse_key(found)?;
    Ok((of == *address && !decode(found, record)?).then_some(version))
}

/// The newest version at or before `version` at which the address gained or lost its value.
pub fn changed_at(
    cursor: &dyn PresenceCursor,
    address: &Address,
    version: u64,
) -> Result<Option<u64>, StateError> {
    let Some((found, _)) = cursor.at_or_after(&key(address, version))? else { return Ok(None) };
    let (of, version) = parse_key(found)?;
    Ok((of == *address).then_some(version))
}

/// The keys of an address's obsolete records, newest first. A record is obsolete if no version at or after
/// `oldest_kept` needs it. This covers all records older than the one in effect at `oldest_kept`, plus that record
/// itself if it marks the address as absent.
///
/// An address has obsolete records only if its presence changed at or before the oldest kept version.
pub fn superseded(
    cursor: &dyn PresenceCursor,
    address: &Address,
    oldest_kept: u64,
) -> Result<Vec<[u8; KEY_BYTES]>, StateError> {
    let mut keys = Vec::new();
    let mut next = Some(oldest_kept);
    let mut in_force = true;
    while let Some(asked) = next {
        let Some((found, record)) = cursor.at_or_after(&key(address, asked))? else { break };
        let (of, version) = parse_key(found)?;
        if of != *address {
            break;
        }
        if version > asked {
            return Err(damaged(found, "the records are out of order"));
        }
        let deleted = !decode(found, record)?;
        if !in_force || deleted {
            keys.push(key(address, version));
        }
        in_force = false;
        next = version.checked_sub(1);
    }
    Ok(keys)
}

pub(super) fn damaged(key: &[u8], reason: &'static str) -> StateError {
    let shown = &key[..key.len().min(KEY_BYTES)];
    StateError::DamagedPresence { key: shown.iter().map(|byte| format!("{byte:02x}")).collect(), reason }
}
