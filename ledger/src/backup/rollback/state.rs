//! Rolls back the state store by removing the versions above a given height. If the state at that height is no longer
//! kept, everything is removed, and the next start rebuilds the state from the blocks.

use ledger_types::admin_keys::AdminKeys;
use ledger_types::{BlockHeader, NetworkId, PublicKey, setting};

use super::finish;
use crate::place::Head;
use crate::state::{presence, tree};
use crate::state_file::{self, StateView};
use crate::store::{File, FileKind, Snapshot, StoreError, Writer, schema};

/// Checks that the state at a block matches the state root in the block's header. Does nothing if the store's head is
/// below the block, or if the store no longer keeps that state.
pub(super) fn check_root(file: &File, header: &BlockHeader) -> Result<(), crate::chain::LedgerError> {
    let height = header.height;
    if Head::of(file)?.is_none_or(|head| head.height < height) {
        return Ok(());
    }
    let view = file.read()?;
    if height < state_file::oldest(&view)? {
        return Ok(());
    }
    let root = tree::root(&StateView::new(&view), height);
    let root = root.map_err(|error| state_file::store_error(file.name(), &error))?;
    let stored = view.get(&schema::state_root(height))?;
    if root != header.state_root || stored != Some(&header.state_root.0[..]) {
        let record = format!("state root of height {height}");
        return Err(StoreError::damaged(
            file.name(),
            record,
            "it differs from the state root in the block's header",
        )
        .into());
    }
    Ok(())
}

/// The admin keys that were added above `height`, each after its member's id. If the store no longer keeps that state,
/// these are all later keys.
pub(super) fn admin_keys_above(file: &File, height: u64) -> Result<Vec<(PublicKey, PublicKey)>, StoreError> {
    let Some(head) = Head::of(file)?.filter(|head| head.height > height) else { return Ok(Vec::new()) };
    let view = file.read()?;
    let at = |height: u64| {
        let value = StateView::new(&view).value(&setting::address(setting::ADMIN_KEYS), height);
        value
            .map(|it| AdminKeys::read(it.as_deref()))
            .map_err(|error| state_file::store_error(file.name(), &error))
    };
    let kept = if height < state_file::oldest(&view)? { AdminKeys::default() } else { at(height)? };
    let all = at(head.height)?;
    let later = all.lines().flat_map(|(id, line)| line.iter().map(|later| (*id, later.key)));
    Ok(later.filter(|(_, key)| !kept.is_later(key)).collect())
}

/// Removes all versions above `to`.
pub(super) fn truncate(file: &File, to: &Head, network_id: NetworkId) -> Result<(), StoreError> {
    let view = file.read()?;
    let mut writer = file.write()?;
    if to.height < state_file::oldest(&view)? {
        writer.clear()?;
        writer.put(schema::META, &schema::meta(FileKind::Merkle, network_id))?;
        return writer.commit();
    }
    delete_table_from(&view, &mut writer, &schema::state_version(to.height.saturating_add(1)))?;
    // The scan sees the records as they were before this transaction.
    file.scan(&[schema::STATE_PRESENCE][..]..&[schema::STATE_VERSION], |key, _| {
        let parsed = presence::parse_key(&key[1..]);
        let (_, version) = parsed.map_err(|error| state_file::store_error(file.name(), &error))?;
        if version > to.height { writer.delete(key).map(drop) } else { Ok(()) }
    })?;
    drop(view);
    finish(&mut writer, (file, FileKind::Merkle), to, network_id)?;
    writer.commit()
}

/// Deletes all records whose key is `from` or higher, within the table that `from` belongs to.
fn delete_table_from(view: &Snapshot<'_>, writer: &mut Writer<'_>, from: &[u8]) -> Result<(), StoreError> {
    let tag = from[0];
    let mut next = from.to_vec();
    while let Some((key, _)) = view.at_or_after(&next)?.filter(|(key, _)| key[0] == tag) {
        writer.delete(key)?;
        next = [key, &[0]].concat();
    }
    Ok(())
}
