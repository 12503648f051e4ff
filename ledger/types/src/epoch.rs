//! An epoch: the part of the chain on which one committee votes (SPEC 3.16).

use serde::{Deserialize, Serialize};

use crate::{BlockHeader, BlockId, Topology};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Epoch {
    pub number: u64,
    /// The height of `block`.
    pub height: u64,
    /// The parent of the first block that this epoch's committee votes on. It is either block 0 or the boundary that
    /// ends the previous epoch.
    pub block: BlockId,
    pub topology: Topology,
}

impl Epoch {
    pub fn first(topology: Topology, block_0: BlockId) -> Self {
        Self { number: 0, height: 0, block: block_0, topology }
    }

    /// The epoch that follows a boundary block. `None` if the boundary's header does not name `topology` as the next
    /// committee.
    pub fn after(boundary: &BlockHeader, topology: Topology) -> Option<Self> {
        let number = boundary.epoch.checked_add(1)?;
        let is_named = boundary.next_cfg_hash == Some(topology.cfg_hash());
        is_named.then(|| Self { number, height: boundary.height, block: boundary.id(), topology })
    }
}
