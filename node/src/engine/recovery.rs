//! Finds the final blocks that a restarted node can recover from its vote store, if the block store lost them
//! or never had them.

use std::collections::BTreeMap;

use consensus::{Record, Tip};
use ledger_types::BlockId;
use ledger_types::certificate::VoteKind;

/// The highest final height reachable from `tip` through an unbroken chain of stored bodies, or the height of
/// `tip` if there is none.
pub(super) fn height_of(records: &[Record], tip: &Tip) -> u64 {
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
    let reaches_tip = |block: &BlockId| {
        let mut next = headers.get(block)?;
        let height = next.height;
        while next.height > tip.height + 1 {
            next = headers.get(&next.parent)?;
        }
        (next.parent == tip.block).then_some(height)
    };
    finalised.iter().filter_map(reaches_tip).max().unwrap_or(tip.height)
}
