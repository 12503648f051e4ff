//! Prunes old versions of the state when the network keeps only a limited number of them. When a new block makes a
//! version expire, the version is pruned in the write transaction that stores that block's state. The chain alone
//! determines what is pruned and when, so the state stores of all nodes stay identical. The exception is a rollback,
//! after which nodes may temporarily keep different numbers of old versions.
//!
//! `dgt.state.keep_versions` says how many stay. The newest 64 always do, because after a power loss a start executes
//! the last blocks again and needs their parents' states. Each block removes at most two versions, so after the setting
//! was lowered, it takes many blocks until the old ones are gone.

use std::num::NonZeroU64;

use ledger_types::Address;

use super::stale::Stale;
use super::{store_error, tagged, unreadable, untagged};
use crate::state::presence::{self, PresenceCursor, StoredRecord};
use crate::state::{StateError, oldest_kept};
use crate::store::{Snapshot, StoreError, Writer, schema};

/// The minimum number of versions to keep, regardless of the network's setting. Recent versions are needed for two
/// reasons: the node re-executes its last blocks after a power loss, and a block may be executed on a parent below the
/// head.
const LEAST_KEPT: NonZeroU64 = NonZeroU64::new(64).unwrap();
/// The maximum number of versions pruned per block. Each block adds one version. If the number of kept versions is
/// lowered, pruning two versions per block clears the backlog in reasonable time.
const STEPS_PER_BLOCK: u32 = 2;

/// The oldest version in the state store.
pub(crate) fn oldest(view: &Snapshot<'_>) -> Result<u64, StoreError> {
    read_oldest(view.file_name(), view.get(schema::STATE_OLDEST)?)
}

fn read_oldest(file: &str, record: Option<&[u8]>) -> Result<u64, StoreError> {
    let Some(record) = record else { return Ok(0) };
    let oldest = record.try_into().map(u64::from_be_bytes).ok().filter(|oldest| *oldest > 0);
    oldest.ok_or_else(|| StoreError::damaged(file, "oldest version", "expected a height greater than 0"))
}

/// Prunes the versions that expire when the block at `height` is committed. `writer` is the transaction that writes the
/// block's state. `keep` is the number of versions to keep, according to the settings in the parent block's state.
pub fn prune(writer: &mut Writer<'_>, height: u64, keep: Option<NonZeroU64>) -> Result<(), StoreError> {
    let due = oldest_kept(height, keep.map(|keep| keep.max(LEAST_KEPT)));
    let before = read_oldest(writer.file_name(), writer.get(schema::STATE_OLDEST)?)?;
    let after = due.min(before.saturating_add(u64::from(STEPS_PER_BLOCK)));
    if after <= before {
        return Ok(());
    }
    (before + 1..=after).try_for_each(|version| drop_before(writer, version))?;
    writer.put(schema::STATE_OLDEST, &after.to_be_bytes())
}

/// Prunes `version - 1`, which must be the oldest version, so that `version` becomes the oldest.
fn drop_before(writer: &mut Writer<'_>, version: u64) -> Result<(), StoreError> {
    if version == 1 {
        // This function is never called for version 0, so delete that version's stale list here.
        take_stale(writer, 0)?;
    }
    let stale = take_stale(writer, version)?;
    delete(writer, &schema::state_root(version - 1))?;
    for (set_by, address) in &stale.values {
        delete(writer, &schema::state_value(*set_by, address))?;
    }
    for key in &stale.nodes {
        delete(writer, &schema::state_node(key))?;
    }
    for address in &stale.presence {
        let superseded = superseded(writer, address, version)?;
        superseded.iter().try_for_each(|key| delete(writer, &schema::state_presence(key)))?;
    }
    Ok(())
}

/// Reads the list of records that a version made unreachable, and deletes the list.
fn take_stale(writer: &mut Writer<'_>, version: u64) -> Result<Stale, StoreError> {
    let mut stale = Stale::default();
    let mut part = 0;
    loop {
        let key = schema::state_stale(version, part);
        let damaged = |file: &str, reason| {
            StoreError::damaged(
                file,
                format!("part {part} of the unreachable records at height {version}"),
                reason,
            )
        };
        match writer.get(&key)? {
            // Every version after 0 must have a list of unreachable records, because the version's new root makes the
            // previous root unreachable.
            None if part == 0 && version > 0 => return Err(damaged(writer.file_name(), "missing")),
            None => return Ok(stale),
            Some(list) => {
                stale.extend(list).ok_or_else(|| damaged(writer.file_name(), "invalid encoding"))?;
            }
        }
        writer.delete(&key)?;
        part += 1;
    }
}

/// Deletes a record that must exist.
fn delete(writer: &mut Writer<'_>, key: &[u8]) -> Result<(), StoreError> {
    match writer.delete(key)? {
        true => Ok(()),
        false => {
            let record = data_encoding::HEXLOWER.encode(key);
            Err(StoreError::damaged(writer.file_name(), record, "missing, but it has not been pruned"))
        }
    }
}

fn superseded(
    writer: &Writer<'_>,
    address: &Address,
    oldest: u64,
) -> Result<Vec<[u8; presence::KEY_BYTES]>, StoreError> {
    let found = presence::superseded(&Written(writer), address, oldest);
    found.map_err(|error| store_error(writer.file_name(), &error))
}

/// A cursor over presence records that sees the uncommitted changes of a write transaction.
struct Written<'a>(&'a Writer<'a>);

impl PresenceCursor for Written<'_> {
    fn at_or_after(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        self.0.at_or_after(&tagged(key)).map(untagged).map_err(unreadable)
    }

    fn before(&self, _: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        Err(StateError::Store("a write transaction can only read forwards".to_owned()))
    }
}
