//! What a rollback keeps of the vote store.

use bytes::Bytes;
use consensus::{Record, RecordKey};
use ledger::backup::Votes;
use ledger_types::BlockHeader;

/// Removes the votes, which are void under the new network id. Keeps the finalizations of the remaining blocks and the
/// evidence from the remaining epochs. Evidence from later epochs is removed, because those epoch numbers will be
/// reused for other committees.
pub(crate) struct VoidVotes;

impl Votes for VoidVotes {
    fn outlives(&self, key: &[u8], record: Bytes, last: &BlockHeader) -> bool {
        match Record::decode(key, record) {
            Ok(Record::FinalizedAt { certificate, .. }) => {
                certificate.certified().candidate().is_some_and(|block| block.height <= last.height)
            }
            Ok(Record::Evidence { epoch, .. }) => epoch <= last.next_epoch(),
            _ => false,
        }
    }

    fn fresh(&self, last: &BlockHeader) -> Vec<(Vec<u8>, Vec<u8>)> {
        // Set the floor to the last block's view. Otherwise, at its next start the node would assume that votes were
        // lost.
        let floor = Record::Floor { epoch: last.next_epoch(), view: last.view };
        vec![(floor.key().encode(), floor.value())]
    }
}

/// Like [`VoidVotes`], for a backup that was made before the rollback. The node may have voted under the new network id
/// since, and no file in `keys` need show it, so the guard record makes it ask its peers first.
pub(crate) struct RestoredVotes;

impl Votes for RestoredVotes {
    fn outlives(&self, key: &[u8], record: Bytes, last: &BlockHeader) -> bool {
        // The incarnation shows that the backup is a validator's, and not a replica's.
        key == RecordKey::Incarnation.encode() || VoidVotes.outlives(key, record, last)
    }

    fn fresh(&self, last: &BlockHeader) -> Vec<(Vec<u8>, Vec<u8>)> {
        let guard = Record::Guard { epoch: last.next_epoch(), bound: None };
        [VoidVotes.fresh(last), vec![(guard.key().encode(), guard.value())]].concat()
    }
}

#[cfg(test)]
mod tests {
    use consensus::Record;
    use consensus::evidence::Evidence;
    use consensus::message::Vote;
    use ledger::backup::Votes as _;
    use ledger_types::certificate::{Candidate, Statement};
    use ledger_types::{BlockHeader, BlockId, ConfigHash, Hash, NetworkId, Signature, ValidatorId};

    use super::VoidVotes;

    #[test]
    fn floor_and_evidence_end_with_the_epoch_after_the_last_block() {
        let signer = ValidatorId { cluster: 0, node: 0 };
        let evidence = Evidence::Votes([1, 2].map(|byte| {
            let statement = Statement::Notarize(Candidate { view: 1, height: 1, block: BlockId([byte; 64]) });
            Vote { signer, statement, signature: Signature([0; 64]) }
        }));
        for (next_cfg_hash, epoch) in [(None, 1), (Some(ConfigHash::ZERO), 2)] {
            let last = BlockHeader {
                network_id: NetworkId::ZERO,
                epoch: 1,
                view: 7,
                height: 5,
                parent: BlockId::ZERO,
                proposer: signer,
                time_ms: 0,
                entry_count: 0,
                receipt_count: 0,
                entries_root: Hash::ZERO,
                state_root: Hash::ZERO,
                receipts_root: Hash::ZERO,
                cfg_hash: ConfigHash::ZERO,
                next_cfg_hash,
                ids_hash: None,
            };
            let kept = [0, epoch, epoch + 1].map(|epoch| {
                let record = Record::Evidence { epoch, evidence };
                VoidVotes.outlives(&record.key().encode(), record.value().into(), &last)
            });
            assert_eq!(kept, [true, true, false]);
            let floor = Record::Floor { epoch, view: 7 };
            assert_eq!(VoidVotes.fresh(&last), [(floor.key().encode(), floor.value())]);
        }
    }
}
