//! What a proof takes from the network file's rollback records instead of from votes.

use std::fmt;

use ledger_types::{BlockId, Epoch, Lineage, NetworkId};

/// A block that is final only because a rollback record in the network file names it: no certificate was shown.
///
/// A relaunch replaces the committee with such a block. But a rollback record has no signature, so anybody can append
/// one to a genuine network file, and thereby prove anything under a new network id. So a proof that has one of these
/// is invalid, unless [`Anchor::accept_unvoted`](super::Anchor::accept_unvoted) was given an id that covers it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unvoted {
    pub height: u64,
    pub block: BlockId,
    /// The epoch whose committee the block appoints. `None` if only the block itself is in question.
    pub epoch: Option<Epoch>,
}

impl Unvoted {
    /// The boundary that begins `epoch`.
    pub fn committee(epoch: Epoch) -> Self {
        Self { height: epoch.height, block: epoch.block, epoch: Some(epoch) }
    }

    /// A block that is not known to appoint a committee.
    pub fn block(height: u64, block: BlockId) -> Self {
        Self { height, block, epoch: None }
    }

    /// The names of the validators that the block appoints.
    pub fn validators(&self) -> Vec<&str> {
        let validators = self.epoch.iter().flat_map(|epoch| epoch.topology.validators());
        validators.map(|(_, validator)| validator.name.as_str()).collect()
    }

    /// Whether the network id `confirmed` covers this block of `lineage`. An id stays good for the blocks that its own
    /// rollback records name, but says nothing about records that were appended later.
    pub fn is_confirmed_by(&self, confirmed: NetworkId, lineage: &Lineage) -> bool {
        confirmed == lineage.current()
            || lineage.as_of(confirmed).is_some_and(|then| then.agreed(self.height) == Some(self.block))
    }
}

impl fmt::Display for Unvoted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let height = self.height;
        match &self.epoch {
            Some(epoch) => write!(
                f,
                "no committee voted for the validators of epoch {} ({}), which block {height} appoints",
                epoch.number,
                self.validators().join(", ")
            ),
            None => write!(f, "no certificate shows that a committee voted for block {height}"),
        }
    }
}
