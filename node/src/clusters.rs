//! How many nodes of each cluster may be down, and which clusters lack votes.

use consensus::Quorum;
use ledger_types::{Topology, ValidatorId};

/// A cluster of at least this size tolerates one node that is down.
const SIZE_WITH_SPARE: usize = 4;

/// How many nodes of each cluster may be down while all others are up: `a: 1 of 4, b: 0 of 2`.
pub(crate) fn spare(topology: &Topology) -> String {
    let quorum = Quorum::new(topology.shape());
    let shape = topology.shape();
    let of_cluster = |(index, cluster): (usize, &ledger_types::topology::Cluster)| {
        let is_met_without = |down: &usize| {
            let mut up = shape.clone();
            up[index] -= down;
            quorum.is_met(&up)
        };
        let down = (0..=shape[index]).take_while(is_met_without).last().unwrap_or(0);
        format!("{}: {down} of {}", cluster.name, shape[index])
    };
    topology.clusters().iter().enumerate().map(of_cluster).collect::<Vec<_>>().join(", ")
}

/// For each cluster, whether the network still has a quorum when one of its nodes is down.
fn quorums_without_one(topology: &Topology) -> impl Iterator<Item = bool> {
    let quorum = Quorum::new(topology.shape());
    let shape = topology.shape();
    (0..shape.len()).map(move |index| {
        let mut up = shape.clone();
        up[index] -= 1;
        quorum.is_met(&up)
    })
}

/// Whether some node can be down without the network losing its quorum.
pub(crate) fn has_spare(topology: &Topology) -> bool {
    quorums_without_one(topology).any(|is_met| is_met)
}

/// A warning if a single node failure would halt the network. `None` for a network of one.
pub(crate) fn advice(topology: &Topology) -> Option<String> {
    let is_alone = topology.validators().count() == 1;
    let is_fragile = !is_alone && quorums_without_one(topology).any(|is_met| !is_met);
    is_fragile.then(|| {
        format!(
            "a cluster of fewer than {SIZE_WITH_SPARE} nodes has none to spare: when one of its nodes is \
             down or being restored, the whole network waits for it. With few nodes, put {SIZE_WITH_SPARE} \
             of them into one cluster, whichever members run them"
        )
    })
}

/// Names the clusters that lack votes, if the available validators do not form a quorum:
/// `b: 1 of 2 heard, 2 must vote`. If no single cluster lacks votes, gives the totals.
pub(crate) fn lacking(topology: &Topology, is_there: impl Fn(ValidatorId) -> bool) -> Option<String> {
    let quorum = Quorum::new(topology.shape());
    let there: Vec<ValidatorId> =
        topology.validators().map(|(id, _)| id).filter(|id| is_there(*id)).collect();
    if quorum.is_met_by(there.iter().copied()) {
        return None;
    }
    let of_cluster = |(index, cluster): (u16, &ledger_types::topology::Cluster)| {
        let heard = there.iter().filter(|id| id.cluster == index).count();
        let needed = quorum.node_quorum(index).unwrap_or_default();
        let size = cluster.validators.len();
        (heard < needed).then(|| format!("{}: {heard} of {size} heard, {needed} must vote", cluster.name))
    };
    let short: Vec<String> = (0..).zip(topology.clusters()).filter_map(of_cluster).collect();
    let all = topology.validators().count();
    Some(match short.is_empty() {
        true => format!("{} of {all} heard, {} must vote", there.len(), quorum.flat_quorum()),
        false => short.join("; "),
    })
}

#[cfg(test)]
mod tests {
    use ledger_types::topology::{Cluster, NetKey, Validator};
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
