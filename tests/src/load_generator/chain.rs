//! Counts how many of a run's transactions are on the chain.

use std::collections::BTreeSet;

use anyhow::{Result, bail, ensure};
use ledger_types::{BlockId, TransactionId};

use super::node::{Block, Node};

/// The transaction counts of each block committed during a load run, newest block first.
pub(super) struct Walk(Vec<Counted>);

struct Counted {
    id: BlockId,
    /// The number of transactions that belong to this load run.
    own: u64,
    /// The number of other transactions.
    foreign: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Count {
    pub(super) blocks: u64,
    pub(super) own: u64,
    pub(super) foreign: u64,
}

/// Reads the blocks from `from` (exclusive) to `to` (inclusive), and checks that they form a chain.
///
/// # Errors
/// If the node does not respond, or if `from` is not an ancestor of `to`.
pub(super) async fn walk(
    node: &Node,
    from: &BlockId,
    to: &BlockId,
    mut own: BTreeSet<TransactionId>,
) -> Result<Walk> {
    let mut counted = Vec::new();
    let mut expected = to.to_string();
    let mut start = None;
    loop {
        let page = node.blocks(to, start.as_deref()).await?;
        for block in &page.blocks {
            if block.id == *from {
                return Ok(Walk(counted));
            }
            ensure!(block.id.to_string() == expected, "block {} instead of {expected}", block.id);
            expected.clone_from(&block.header.previous_block_id);
            counted.push(count(block, &mut own));
        }
        start = page.next_position();
        if start.is_none() {
            bail!("block {from} is not an ancestor of block {to}");
        }
    }
}

/// Counts a block's transactions as own or foreign. Each transaction found in `own` is removed from that set, so a
/// duplicate counts as foreign.
fn count(block: &Block, own: &mut BTreeSet<TransactionId>) -> Counted {
    let mut counted = Counted { id: block.id, own: 0, foreign: 0 };
    for id in block.batches.iter().flat_map(|batch| &batch.header.transaction_ids) {
        if own.remove(id) {
            counted.own += 1;
        } else {
            counted.foreign += 1;
        }
    }
    counted
}

impl Walk {
    pub(super) fn whole(&self) -> Count {
        sum(&self.0)
    }

    /// Sums the counts of the blocks from `from` (exclusive) to `to` (inclusive). Both must be among the blocks that
    /// this walk visited, except that `from` may be the parent of the oldest one.
    pub(super) fn between(&self, from: &BlockId, to: &BlockId) -> Count {
        let older_than = |id: &BlockId| self.0.iter().position(|it| it.id == *id).unwrap_or(self.0.len());
        sum(self.0.get(older_than(to)..older_than(from)).unwrap_or_default())
    }
}

fn sum(blocks: &[Counted]) -> Count {
    blocks.iter().fold(Count::default(), |sum, block| Count {
        blocks: sum.blocks + 1,
        own: sum.own + block.own,
        foreign: sum.foreign + block.foreign,
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use ledger_types::{BlockId, TransactionId};

    use super::{Count, Counted, Walk, count};
    use crate::load_generator::node::Block;

    #[test]
    fn a_range_excludes_its_first_block() {
        let block = |number: u8| Counted { id: BlockId([number; 64]), own: number.into(), foreign: 1 };
        let walk = Walk([4, 3, 2, 1].map(block).into());
        let between = |from, to| walk.between(&BlockId([from; 64]), &BlockId([to; 64]));
        assert_eq!(between(0, 4), walk.whole());
        assert_eq!(walk.whole(), Count { blocks: 4, own: 10, foreign: 4 });
        assert_eq!(between(1, 3), Count { blocks: 2, own: 5, foreign: 2 });
        assert_eq!(between(2, 2), Count::default());
    }

    #[test]
    fn a_transaction_counts_once() {
        let id = |byte| TransactionId([byte; 64]);
        let json = serde_json::json!({
            "header_signature": BlockId([9; 64]),
            "header": {"previous_block_id": "", "block_num": "1"},
            "batches": [{"header": {"transaction_ids": [id(1), id(2), id(1)]}}],
        });
        let block: Block = serde_json::from_value(json).unwrap();
        let counted = count(&block, &mut BTreeSet::from([id(1), id(3)]));
        assert_eq!((counted.own, counted.foreign), (1, 2));
    }
}
