//! Finds the final blocks that a restarted node can recover from its vote store, if the block store lost them
//! or never had them.

use std::collections::BTreeMap;

use consensus::{CommittedHead, Record};
use ledger_types::BlockId;
use ledger_types::certificate::VoteKind;

/// Returns the height of the highest final block that is connected to `head` by an unbroken chain of stored bodies.
/// Returns the height of `head` if there is no such block.
pub(super) fn height_of(records: &[Record], head: &CommittedHead) -> u64 {
    let mut headers = BTreeMap::new();
    let mut finalised: Vec<BlockId> = Vec::new();
    for record in records {
        match record {
            Record::Body { propose, .. } => _ = headers.insert(propose.header.id(), &propose.header),
            Record::Certificate(certificate) if certificate.certified().kind() == VoteKind::Finalize => {
                finalised.extend(certificate.certified().candidate().map(|candidate| candidate.block));
            }
            _ => {}
        }
    }
    let reaches_head = |block: &BlockId| {
        let mut next = headers.get(block)?;
        let height = next.height;
        while next.height > head.height + 1 {
            next = headers.get(&next.parent)?;
        }
        (next.parent == head.block).then_some(height)
    };
    finalised.iter().filter_map(reaches_head).max().unwrap_or(head.height)
}
