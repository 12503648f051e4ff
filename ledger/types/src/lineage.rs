//! The successive ids of a network. The first id is derived from the network file. Every agreed rollback creates a new
//! id, which invalidates all older signatures.

use serde::{Deserialize, Serialize};

use crate::hash::sha512_256;
use crate::{BlockHeader, BlockId, NetworkId};

/// The members' agreement to revert to a block and discard all later blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rollback {
    pub height: u64,
    /// The new head. The members' agreement makes it and its ancestors final.
    pub block: BlockId,
}

impl Rollback {
    /// The network's id after this rollback: SHA-512/256 of `"dgt-rollback"`, the previous network id, the height as 8
    /// big-endian bytes, and the block id.
    fn network_after(&self, before: &NetworkId) -> NetworkId {
        let height = self.height.to_be_bytes();
        NetworkId(sha512_256(&[b"dgt-rollback", before.as_bytes(), &height, self.block.as_bytes()]).0)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lineage {
    first: NetworkId,
    rollbacks: Vec<(Rollback, NetworkId)>,
}

impl From<NetworkId> for Lineage {
    fn from(first: NetworkId) -> Self {
        Self { first, rollbacks: Vec::new() }
    }
}

impl Lineage {
    pub fn new(first: NetworkId, rollbacks: impl IntoIterator<Item = Rollback>) -> Self {
        rollbacks.into_iter().fold(first.into(), Self::then)
    }

    /// Appends a rollback.
    #[must_use]
    pub fn then(mut self, rollback: Rollback) -> Self {
        let id = rollback.network_after(&self.current());
        self.rollbacks.push((rollback, id));
        self
    }

    /// The lineage with only the first `rollbacks` rollbacks.
    #[must_use]
    pub fn up_to(&self, rollbacks: usize) -> Self {
        Self { first: self.first, rollbacks: self.rollbacks.iter().take(rollbacks).copied().collect() }
    }

    /// The lineage before the first occurrence of `rollback`, or all of it if there is none.
    #[must_use]
    pub fn before(&self, rollback: &Rollback) -> Self {
        self.up_to(self.rollbacks.iter().take_while(|(earlier, _)| earlier != rollback).count())
    }

    /// The lineage as it was while `id` was current; `None` if the network never had that id.
    pub fn as_of(&self, id: NetworkId) -> Option<Self> {
        (0..=self.rollbacks.len()).map(|count| self.up_to(count)).find(|then| then.current() == id)
    }

    /// The network's original id, which is derived from the network file.
    pub fn first(&self) -> NetworkId {
        self.first
    }

    /// The current network id, to which new signatures are bound.
    pub fn current(&self) -> NetworkId {
        self.rollbacks.last().map_or(self.first, |(_, id)| *id)
    }

    /// The rollbacks in order, each paired with the network id that resulted from it.
    pub fn rollbacks(&self) -> &[(Rollback, NetworkId)] {
        &self.rollbacks
    }

    /// The most recent rollback. Its block is the origin.
    pub fn origin(&self) -> Option<Rollback> {
        self.rollbacks.last().map(|(rollback, _)| *rollback)
    }

    /// The network id under which the block at this height became final: the id created by the last rollback to a lower
    /// height, or the first id if there is no such rollback.
    pub fn of_height(&self, height: u64) -> NetworkId {
        let last = self.rollbacks.iter().rev().find(|(rollback, _)| rollback.height < height);
        last.map_or(self.first, |(_, id)| *id)
    }

    /// If the network was rolled back to a block at this height, returns that block's id. `None` if there was no such
    /// rollback, or if a later rollback discarded the block.
    pub fn agreed(&self, height: u64) -> Option<BlockId> {
        let last = self.rollbacks.iter().rev().find(|(rollback, _)| rollback.height <= height);
        last.filter(|(rollback, _)| rollback.height == height).map(|(rollback, _)| rollback.block)
    }

    /// The records that directly follow a record one block lower, each with the network id that resulted from it. Every
    /// relaunch (SPEC 3.21) leaves such a pair, but so do two plain rollbacks. A later rollback may have undone them.
    pub fn possible_relaunches(&self) -> impl Iterator<Item = (Rollback, NetworkId)> + '_ {
        self.pairs().map(|[_, second]| second)
    }

    /// Whether this lineage makes the block a relaunch, as far as its header shows: a pair of records names its parent
    /// and itself, no later rollback has undone it, and it changes the committee with a single transaction.
    pub fn names_relaunch(&self, header: &BlockHeader) -> bool {
        let is_named = |[(parent, network_id), (own, _)]: [(Rollback, NetworkId); 2]| {
            (own.height, parent.block, network_id) == (header.height, header.parent, header.network_id)
                && own.block == header.id()
                && self.agreed(own.height) == Some(own.block)
        };
        header.is_boundary()
            && (header.entry_count, header.receipt_count) == (1, 1)
            && self.pairs().any(is_named)
    }

    /// Whether the block is final without a certificate: it is the origin, or a relaunch, which never has one.
    pub fn needs_no_certificate(&self, header: &BlockHeader) -> bool {
        let is_origin = |origin: Rollback| origin.height == header.height && origin.block == header.id();
        self.origin().is_some_and(is_origin) || self.names_relaunch(header)
    }

    fn pairs(&self) -> impl Iterator<Item = [(Rollback, NetworkId); 2]> + '_ {
        let pairs = self.rollbacks.windows(2).map(|pair| [pair[0], pair[1]]);
        pairs.filter(|[(first, _), (second, _)]| first.height.checked_add(1) == Some(second.height))
    }

    /// Whether this lineage is a prefix of the other, or equal to it.
    pub fn is_begin_of(&self, other: &Self) -> bool {
        self.first == other.first && other.rollbacks.starts_with(&self.rollbacks)
    }
}

#[cfg(test)]
mod tests {
    use super::{Lineage, Rollback};
    use crate::hash::sha512_256;
    use crate::{BlockId, NetworkId};

    fn to(height: u64, byte: u8) -> Rollback {
        Rollback { height, block: BlockId([byte; 64]) }
    }

    fn ids(lineage: &Lineage, heights: std::ops::Range<u64>) -> Vec<usize> {
        let known = |id| {
            lineage.rollbacks().iter().position(|(_, after)| *after == id).map_or(0, |position| position + 1)
        };
        heights.map(|height| known(lineage.of_height(height))).collect()
    }

    #[test]
    fn the_id_is_made_of_the_old_one_the_height_and_the_block() {
        let lineage = Lineage::new(NetworkId([7; 32]), [to(258, 9)]);
        let bytes = [&b"dgt-rollback"[..], &[7; 32], &[0, 0, 0, 0, 0, 0, 1, 2], &[9; 64]].concat();
        assert_eq!(lineage.current().0, sha512_256(&[&bytes]).0);
        let again = lineage.clone().then(to(258, 9));
        assert_ne!(
            again.current(),
            lineage.current(),
            "rolling back to the same block again must change the id"
        );
        assert_eq!(again.up_to(1), lineage);
        assert!(lineage.is_begin_of(&again) && !again.is_begin_of(&lineage));
    }

    #[test]
    fn each_height_has_the_id_of_the_last_rollback_below_it() {
        let first = NetworkId([0; 32]);
        assert_eq!(ids(&first.into(), 0..3), [0, 0, 0]);
        let up = Lineage::new(first, [to(2, 1), to(4, 2)]);
        assert_eq!(ids(&up, 0..7), [0, 0, 0, 1, 1, 2, 2]);
        let down = Lineage::new(first, [to(4, 1), to(2, 2)]);
        assert_eq!(ids(&down, 0..7), [0, 0, 0, 2, 2, 2, 2], "no height should keep the first rollback's id");
        let both = Lineage::new(first, [to(3, 1), to(1, 2), to(4, 3)]);
        assert_eq!(ids(&both, 0..7), [0, 0, 2, 2, 2, 3, 3]);
    }

    #[test]
    fn an_agreed_block_stays_until_a_rollback_to_a_lower_height() {
        let lineage = Lineage::new(NetworkId([0; 32]), [to(3, 1), to(1, 2), to(4, 3)]);
        let agreed: Vec<Option<u8>> =
            (0..6).map(|height| lineage.agreed(height).map(|block| block.0[0])).collect();
        assert_eq!(agreed, [None, Some(2), None, None, Some(3), None]);
        assert_eq!(lineage.origin(), Some(to(4, 3)));
    }
}
