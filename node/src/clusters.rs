//! Calculates how many nodes in each cluster may be down, and which clusters have too few votes.

use ledger_types::topology::Cluster;
use ledger_types::{Quorum, Topology, ValidatorId};

/// The smallest cluster size that tolerates the failure of one node.
const SIZE_WITH_SPARE: usize = 4;

/// The clusters that have validators, with their indices.
fn occupied(topology: &Topology) -> impl Iterator<Item = (u16, &Cluster)> {
    (0..).zip(topology.clusters()).filter(|(_, cluster)| cluster.size() > 0)
}

/// The number of clusters that have validators.
pub fn count(topology: &Topology) -> usize {
    occupied(topology).count()
}

/// How many nodes of a cluster may be down without losing the quorum, if all other nodes are up.
fn spare_in(topology: &Topology, cluster: u16) -> usize {
    let quorum = Quorum::of(topology);
    let index = usize::from(cluster);
    let is_met_without = |down: &usize| {
        let mut up = quorum.shape().to_vec();
        up[index] -= down;
        quorum.is_met(&up)
    };
    (1..=quorum.shape()[index]).take_while(is_met_without).count()
}

/// For each cluster, lists how many of its nodes may be down without losing the quorum, if all other nodes are up. For
/// example: `a: 1 of 4, b: 0 of 2`.
pub fn spare(topology: &Topology) -> String {
    let of_cluster = |(index, cluster): (u16, &Cluster)| {
        format!("{}: {} of {}", cluster.name, spare_in(topology, index), cluster.size())
    };
    occupied(topology).map(of_cluster).collect::<Vec<_>>().join(", ")
}

/// How many nodes can fail, in the worst case, without breaking the quorum.
pub fn spare_anywhere(topology: &Topology) -> usize {
    Quorum::of(topology).may_fail(topology.validators().map(|(id, _)| id)).unwrap_or(0)
}

/// Whether there is at least one node whose failure would not break the quorum.
pub(crate) fn has_spare(topology: &Topology) -> bool {
    occupied(topology).any(|(index, _)| spare_in(topology, index) > 0)
}

/// Returns a warning if the failure of one node would halt the network. Returns `None` for a single-node network.
pub fn advice(topology: &Topology) -> Option<String> {
    let validators = topology.validators().count();
    let group = if validators < SIZE_WITH_SPARE { "network" } else { "cluster" };
    (validators > 1 && spare_anywhere(topology) == 0).then(|| {
        format!(
            "a {group} of fewer than {SIZE_WITH_SPARE} nodes tolerates no failure: when one of its nodes is down or \
             being restored, the whole network stops. If you have few nodes, put {SIZE_WITH_SPARE} of them into one \
             cluster, even if different members run them"
        )
    })
}

/// If the available validators do not form a quorum, says which votes are missing. Names clusters only if too few of
/// them have their own quorum, since the network may be able to spare a whole cluster.
///
/// Examples: `b: 1 of 2 heard, 2 must vote` and `9 of 16 heard, 11 must vote`.
pub fn lacking(topology: &Topology, is_there: impl Fn(ValidatorId) -> bool) -> Option<String> {
    let quorum = Quorum::of(topology);
    let there: Vec<ValidatorId> =
        topology.validators().map(|(id, _)| id).filter(|id| is_there(*id)).collect();
    let totals = || {
        format!(
            "{} of {} heard, {} must vote",
            there.len(),
            topology.validators().count(),
            quorum.flat_quorum()
        )
    };
    let is_met = quorum.is_met_by(there.iter().copied());
    (!is_met).then(|| short_clusters(topology, &there, "heard").unwrap_or_else(totals))
}

/// Names the clusters in which `there` is no quorum, unless enough other clusters have one. `state` describes the
/// validators in `there`, as in `b: 1 of 2 heard, 2 must vote`.
pub(crate) fn short_clusters(topology: &Topology, there: &[ValidatorId], state: &str) -> Option<String> {
    let quorum = Quorum::of(topology);
    let of_cluster = |(index, cluster): (u16, &Cluster)| {
        let present = there.iter().filter(|id| id.cluster == index).count();
        let needed = quorum.node_quorum(index).unwrap_or_default();
        let size = cluster.size();
        (present < needed)
            .then(|| format!("{}: {present} of {size} {state}, {needed} must vote", cluster.name))
    };
    let short: Vec<String> = occupied(topology).filter_map(of_cluster).collect();
    let list = short.join("; ");
    match quorum.cluster_quorum().saturating_sub(count(topology) - short.len()) {
        0 => None,
        needed if needed == short.len() => Some(list),
        needed => Some(format!("{list}; only {needed} of these {} clusters must recover", short.len())),
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::topology::{Cluster, NetKey, QuorumRule, Validator};
    use ledger_types::{Topology, VoteKey};

    use super::{advice, has_spare, lacking, spare};

    fn topology(shape: &[u8]) -> Topology {
        let mut keys = 0..;
        let mut key = || [keys.next().unwrap(); 32];
        let clusters = ["a", "b", "c", "d"].iter().zip(shape).map(|(cluster, size)| {
            let validators = (1..=*size).map(|node| Validator {
                name: format!("{cluster}{node}"),
                vote_key: VoteKey(key()),
                net_key: NetKey(key()),
                delegate: true,
            });
            Cluster { name: (*cluster).to_owned(), validators: validators.collect() }
        });
        Topology::new(clusters.collect()).unwrap()
    }

    #[test]
    fn the_nodes_that_may_be_down_are_given_for_each_cluster() {
        for (shape, expected) in [
            (&[1][..], "a: 0 of 1"),
            (&[4], "a: 1 of 4"),
            (&[2, 2], "a: 0 of 2, b: 0 of 2"),
            (&[4, 4], "a: 1 of 4, b: 1 of 4"),
            (&[4, 4, 4, 4], "a: 4 of 4, b: 4 of 4, c: 4 of 4, d: 4 of 4"),
        ] {
            assert_eq!(spare(&topology(shape)), expected);
        }
        let some_spare: [&[u8]; 5] = [&[4], &[5, 2], &[3, 3, 3], &[4, 4], &[1; 4]];
        assert!(some_spare.into_iter().all(|shape| has_spare(&topology(shape))));
        let none_spare: [&[u8]; 4] = [&[1], &[2], &[3], &[2, 2]];
        assert!(!none_spare.into_iter().any(|shape| has_spare(&topology(shape))));
        assert!(advice(&topology(&[2, 2])).is_some_and(|advice| advice.contains("one cluster")));
        let sound: [&[u8]; 4] = [&[1], &[4], &[3, 3, 3], &[1; 4]];
        assert!(sound.into_iter().all(|shape| advice(&topology(shape)).is_none()));
    }

    #[test]
    fn vacant_places_and_empty_clusters_do_not_count_under_either_rule() {
        let mut clusters = topology(&[3, 1, 2]).clusters().to_vec();
        clusters[0].validators[0] = Validator::VACANT;
        clusters[1].validators[0] = Validator::VACANT;
        let by_clusters = Topology::new(clusters).unwrap();
        assert_eq!(spare(&by_clusters), "a: 0 of 2, c: 0 of 2");
        assert!(!has_spare(&by_clusters));
        assert_eq!(lacking(&by_clusters, |id| id.node < 2).unwrap(), "a: 1 of 2 heard, 2 must vote");

        let by_nodes = by_clusters.with_rule(QuorumRule::Nodes);
        assert_eq!(spare(&by_nodes), "a: 1 of 2, c: 1 of 2");
        assert!(has_spare(&by_nodes) && advice(&by_nodes).is_none());
        assert_eq!(lacking(&by_nodes, |id| id.node < 2), None);
        assert_eq!(lacking(&by_nodes, |id| id.cluster == 0).unwrap(), "2 of 4 heard, 3 must vote");
    }

    #[test]
    fn the_cluster_without_a_quorum_is_named() {
        let two = topology(&[2, 2]);
        assert_eq!(lacking(&two, |_| true), None);
        let found = lacking(&two, |id| id.to_string() != "c2-1");
        assert_eq!(found.as_deref(), Some("b: 1 of 2 heard, 2 must vote"));
        let one = topology(&[4]);
        assert_eq!(lacking(&one, |id| id.node > 0), None);
        let found = lacking(&one, |id| id.node > 1);
        assert_eq!(found.as_deref(), Some("a: 2 of 4 heard, 3 must vote"));
    }
}
