//! The rollbacks recorded in a block store (`ledger/FORMAT.md`). They determine each block's network id.
//!
//! The network's ids are both here and in the network file, and a node does not start unless the two agree. The network
//! file is what an emptied node and an auditor have. The block store is written last in a rollback, so a start notices
//! one that did not finish.

use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{BlockId, Lineage, NetworkId, Rollback};

use super::{File, FileKind, StoreError, schema};

/// Reads the rollbacks recorded in a block store; `None` if the store was never rolled back.
pub(crate) fn read(file: &File) -> Result<Option<Lineage>, StoreError> {
    let view = file.read()?;
    let mut found: Option<Lineage> = None;
    let mut number = 0;
    while let Some(value) = view.get_copy(&schema::rollback(number))? {
        let damaged = |reason| StoreError::damaged(file.name(), format!("rollback {number}"), reason);
        let (before, rollback, after) = decode(value).map_err(|error| damaged(error.to_string()))?;
        let lineage = found.unwrap_or_else(|| before.into());
        if lineage.current() != before {
            return Err(damaged("it does not follow the previous rollback".to_owned()));
        }
        let lineage = lineage.then(rollback);
        if lineage.current() != after {
            return Err(damaged(
                "the stored network id differs from the id derived from the rollback".to_owned(),
            ));
        }
        found = Some(lineage);
        number += 1;
    }
    Ok(found)
}

/// Encodes the rollbacks of a lineage as records of the block store.
pub(crate) fn records(lineage: &Lineage) -> impl Iterator<Item = (schema::StoreKey, Vec<u8>)> + '_ {
    let before = std::iter::once(lineage.first()).chain(lineage.rollbacks().iter().map(|(_, id)| *id));
    let rollbacks = (0u32..).zip(before).zip(lineage.rollbacks());
    rollbacks.map(|((number, before), (rollback, after))| {
        let mut value = Encoder::new();
        value.raw(&before.0).u64(rollback.height).raw(&rollback.block.0).raw(&after.0);
        (schema::rollback(number), value.finish())
    })
}

/// Records a network's past rollbacks in a new, empty block store, in one transaction.
pub(crate) fn begin(file: &File, lineage: &Lineage) -> Result<(), StoreError> {
    if lineage.rollbacks().is_empty() || !file.read()?.is_empty()? {
        return Ok(());
    }
    let mut writer = file.write()?;
    writer.put(schema::META, &schema::meta(FileKind::Block, lineage.current()))?;
    for (key, value) in records(lineage) {
        writer.put(&key, &value)?;
    }
    writer.commit()
}

fn decode(value: bytes::Bytes) -> Result<(NetworkId, Rollback, NetworkId), CodecError> {
    let mut reader = Decoder::new(value);
    let before = NetworkId(reader.array("network id")?);
    let height = reader.u64("height")?;
    let block = BlockId(reader.array("block id")?);
    let after = NetworkId(reader.array("network id")?);
    reader.finish()?;
    Ok((before, Rollback { height, block }, after))
}
