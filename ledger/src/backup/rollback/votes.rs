//! Rolls back the vote store. The votes are deleted, because they are void under the new network id. The proofs of the
//! remaining blocks are kept.

use ledger_types::BlockHeader;

use super::Votes;
use crate::backup::read_ahead::ReadAhead;
use crate::store::{ConsensusFile, RecordChange, StoreError, schema};

/// Returns the records to delete and the initial records to write. Damaged records are deleted too: a damaged proof is
/// useless, and a damaged vote would be deleted anyway.
pub(super) fn changes(
    file: &ConsensusFile,
    last: &BlockHeader,
    votes: &dyn Votes,
) -> Result<Vec<RecordChange>, StoreError> {
    let mut changes = Vec::new();
    let mut ahead = ReadAhead::of(file.file());
    file.file().read()?.for_each_stored(&[], |key, _| {
        ahead.reach(key);
        let outlives = || match file.get(key) {
            Ok(record) => Ok(record.is_some_and(|record| votes.outlives(key, record, last))),
            Err(StoreError::Damaged { .. }) => Ok(false),
            Err(error) => Err(error),
        };
        if key != schema::META && !outlives()? {
            changes.push((key.to_vec(), None));
        }
        Ok::<_, StoreError>(())
    })?;
    changes.extend(votes.fresh(last).into_iter().map(|(key, record)| (key, Some(record))));
    Ok(changes)
}
