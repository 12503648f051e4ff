//! The leader schedule. Clusters take turns, and so do the nodes within each cluster. Both orders derive from the id
//! of the epoch's first block (SPEC 3.2).

use ledger_types::hash::sha512_256;
use ledger_types::{BlockId, Hash, ValidatorId};

/// The order of leaders in an epoch: round-robin over the clusters, and round-robin over the validators of each
/// cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Schedule(Vec<Vec<ValidatorId>>);

impl Schedule {
    /// Orders the validators of a committee. There must be at least one.
    pub(crate) fn new(validators: impl Iterator<Item = ValidatorId>, epoch: u64, seed: &BlockId) -> Self {
        let rank = |level: &[u8], index: u16| -> Hash {
            sha512_256(&[b"dgt-leader", &seed.0, &epoch.to_be_bytes(), level, &index.to_be_bytes()])
        };
        let mut order: Vec<ValidatorId> = validators.collect();
        order.sort_by_cached_key(|id| {
            (rank(b"clusters", id.cluster), rank(&id.cluster.to_be_bytes(), id.node))
        });
        Self(order.chunk_by(|a, b| a.cluster == b.cluster).map(<[_]>::to_vec).collect())
    }

    pub(crate) fn leader(&self, view: u64) -> ValidatorId {
        let cluster = pick(&self.0, view);
        *pick(cluster, view / self.0.len() as u64)
    }
}

fn pick<T>(order: &[T], turn: u64) -> &T {
    let index =
        usize::try_from(turn % order.len() as u64).expect("invariant: an index into a slice fits in usize");
    &order[index]
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn schedule(shape: &[u16], seed: u8) -> Schedule {
        let places = |(cluster, &size)| (0..size).map(move |node| ValidatorId { cluster, node });
        Schedule::new((0..).zip(shape).flat_map(places), 0, &BlockId([seed; 64]))
    }

    #[test]
    fn every_node_of_a_cluster_leads_equally_often_and_clusters_take_turns() {
        let schedule = schedule(&[2, 3, 1], 9);
        let mut turns: BTreeMap<ValidatorId, u64> = BTreeMap::new();
        for view in 1..=360 {
            assert_ne!(schedule.leader(view).cluster, schedule.leader(view + 1).cluster);
            *turns.entry(schedule.leader(view)).or_default() += 1;
        }
        let counts: Vec<u64> = turns.into_values().collect();
        assert_eq!(counts, [60, 60, 40, 40, 40, 120]);
    }

    #[test]
    fn the_order_depends_on_the_seed() {
        let orders: std::collections::BTreeSet<_> = (0..20).map(|seed| schedule(&[1; 5], seed).0).collect();
        assert!(orders.len() > 10);
    }
}
