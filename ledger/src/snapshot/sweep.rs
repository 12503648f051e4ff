//! Copies the state by reading the state store from end to end.
//!
//! Looking up an address takes about three random reads, so millions of them take hours on a cloud disk. The values
//! lie in the order of their heights. A sweep passes on all of them, also those that were replaced, and then the
//! deletions. The last change of each address is then its state.
//!
//! Pruning may go on meanwhile. It removes a value only after a later block has changed the address, and the caller
//! applies the receipts of all later blocks. It removes a deletion only together with the deleted value, so the
//! deletions are collected before the values.

use ledger_types::{Address, block_info};

use super::SnapshotError;
use super::build::{ChunkWriter, Fan};
use super::spill::{Spill, SpillWriter};
use crate::progress::ProgressLog;
use crate::state::presence;
use crate::state_file::store_error;
use crate::store::{File, schema};

/// Which addresses have a value at one height.
pub(super) struct Census {
    height: u64,
    pub(super) present: u64,
    deleted: Spill,
}

impl Census {
    pub(super) fn take(state: &File, height: u64, writer: &ChunkWriter<'_>) -> Result<Self, SnapshotError> {
        let mut deleted = SpillWriter::create(writer.folder.join("deleted.spill"))?;
        let mut present = 0;
        let mut counted = None;
        let damaged = |error| store_error(state.name(), &error);
        state.scan(&[schema::STATE_PRESENCE][..]..&[schema::STATE_VERSION], |key, record| {
            writer.check()?;
            let (address, version) = presence::parse_key(&key[1..]).map_err(damaged)?;
            // The newest record of an address comes first.
            if version > height || counted.replace(address) == Some(address) || block_info::covers(&address) {
                return Ok(());
            }
            match presence::decode(&key[1..], record).map_err(damaged)? {
                true => present += 1,
                false => deleted.push(&address.0, None)?,
            }
            Ok::<_, SnapshotError>(())
        })?;
        Ok(Self { height, present, deleted: deleted.finish()? })
    }

    /// Adds the changes up to the census's height to `fan`.
    ///
    /// # Errors
    /// [`SnapshotError::TooLarge`] as soon as they take more than `most_bytes`.
    pub(super) fn sweep(
        &self,
        state: &File,
        writer: &ChunkWriter<'_>,
        fan: &mut Fan,
        most_bytes: u64,
    ) -> Result<(), SnapshotError> {
        let mut progress = ProgressLog::begin("reading the state for a snapshot", state.read()?.len()?);
        let (mut records, mut bytes) = (self.present, 0);
        let versions = &*schema::state_version(0)..&*schema::state_version(self.height + 1);
        state.scan(versions, |key, value| {
            writer.check()?;
            records += 1;
            let Some(address) = schema::address_of_value(key).filter(|it| !block_info::covers(it)) else {
                return Ok(());
            };
            progress.reach(records);
            bytes += (Address::LEN + value.len()) as u64;
            if bytes > most_bytes { Err(SnapshotError::TooLarge) } else { fan.push(&address, Some(value)) }
        })?;
        self.deleted.read()?.try_for_each(|record| fan.push(&writer.change(record?)?.0, None))
    }
}
