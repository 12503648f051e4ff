//! Computes quorums (SPEC 3.3). All quorum arithmetic is in this module.
//!
//! A quorum needs more than two thirds of all nodes. In addition, enough clusters (the cluster quorum) must each reach
//! a quorum among their own nodes (the node quorum). This second requirement does not apply if the topology selects the
//! quorum by nodes (SPEC E12).
//!
//! With both requirements, any two quorums share an honest node under either fault model (SPEC 3.1). Here `f` stands
//! for the function [`faulty`].
//! - M1: at most `f(N)` of all `N` nodes are faulty.
//! - M2: at most `f(C)` of the `C` clusters have more than `f(n_c)` faulty nodes, where `n_c` is the cluster's size.

pub use crate::topology::faulty;
use crate::topology::{QuorumRule, Topology, ValidatorId};

/// The quorum of a group of size `n`: `ceil((n + f + 1) / 2)`, where `f` is the number of faults tolerated. Any two
/// such quorums overlap in more than `f` elements. Applies to the nodes of a cluster and to the clusters of a network.
pub const fn group_quorum(size: usize) -> usize {
    (size + faulty(size) + 1).div_ceil(2)
}

/// `floor(2N / 3) + 1`: the quorum of all nodes.
pub const fn flat_quorum(size: usize) -> usize {
    2 * size / 3 + 1
}

/// The quorum thresholds of a committee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    rule: QuorumRule,
    /// For each cluster, a bitmap of the places that have a validator.
    places: Vec<u64>,
    shape: Vec<usize>,
    node_quorums: Vec<usize>,
    cluster_quorum: usize,
    flat_quorum: usize,
}

impl Quorum {
    /// Computes the thresholds for clusters of these sizes, each between 1 and 64.
    pub fn new(shape: Vec<usize>) -> Self {
        Self::of_places(shape.into_iter().map(|size| u64::MAX >> (64 - size)).collect(), QuorumRule::Clusters)
    }

    pub fn of(topology: &Topology) -> Self {
        let mut places = vec![0; topology.clusters().len()];
        for (id, _) in topology.validators() {
            places[usize::from(id.cluster)] |= 1 << id.node;
        }
        Self::of_places(places, topology.rule())
    }

    fn of_places(places: Vec<u64>, rule: QuorumRule) -> Self {
        let shape: Vec<usize> = places.iter().map(|places| places.count_ones() as usize).collect();
        Self {
            node_quorums: shape.iter().map(|size| group_quorum(*size)).collect(),
            cluster_quorum: match rule {
                QuorumRule::Clusters => group_quorum(occupied(&shape)),
                QuorumRule::Nodes => 0,
            },
            flat_quorum: flat_quorum(shape.iter().sum()),
            rule,
            places,
            shape,
        }
    }

    /// The number of validators in each cluster.
    pub fn shape(&self) -> &[usize] {
        &self.shape
    }

    /// The minimum number of signers from this cluster for a cluster certificate; 0 under [`QuorumRule::Nodes`].
    pub fn node_quorum(&self, cluster: u16) -> Option<usize> {
        let least = self.node_quorums.get(usize::from(cluster))?;
        Some(if self.rule == QuorumRule::Nodes { 0 } else { *least })
    }

    /// How many clusters must reach their node quorum.
    pub fn cluster_quorum(&self) -> usize {
        self.cluster_quorum
    }

    /// The total number of nodes needed for a quorum.
    pub fn flat_quorum(&self) -> usize {
        self.flat_quorum
    }

    /// Whether a set of nodes forms a quorum. `counts` holds, for each cluster, the number of its distinct nodes in the
    /// set. Counts for clusters that do not exist are ignored.
    pub fn is_met(&self, counts: &[usize]) -> bool {
        let clusters = counts.iter().zip(&self.node_quorums).filter(|(count, least)| count >= least).count();
        let nodes: usize = counts.iter().zip(&self.shape).map(|(count, size)| count.min(size)).sum();
        nodes >= self.flat_quorum && clusters >= self.cluster_quorum
    }

    /// Whether these nodes are a quorum. Ignores duplicates and nodes outside the committee.
    pub fn is_met_by(&self, signers: impl IntoIterator<Item = ValidatorId>) -> bool {
        self.is_met(&self.counts(signers))
    }

    /// Whether this committee can take over: all its newcomers are ready, and the ready validators form a quorum.
    /// Checking only the newcomers is not enough, because removing a live validator while another is down could halt
    /// the network permanently.
    pub fn can_take_over(
        &self,
        newcomers: impl IntoIterator<Item = ValidatorId>,
        ready: &[ValidatorId],
    ) -> bool {
        newcomers.into_iter().all(|newcomer| ready.contains(&newcomer))
            && self.is_met_by(ready.iter().copied())
    }

    /// Whether at least one of these nodes is guaranteed to be honest under both fault models, M1 and M2.
    pub fn has_honest(&self, nodes: impl IntoIterator<Item = ValidatorId>) -> bool {
        let counts = self.counts(nodes);
        let beyond = counts.iter().zip(&self.shape).filter(|(count, size)| **count > faulty(**size)).count();
        counts.iter().sum::<usize>() > faulty(self.shape.iter().sum())
            && beyond > faulty(occupied(&self.shape))
    }

    /// How many of these nodes can fail, in the worst case, while the rest still form a quorum. `None` if the nodes are
    /// not a quorum to begin with.
    pub fn may_fail(&self, up: impl IntoIterator<Item = ValidatorId>) -> Option<usize> {
        let counts = self.counts(up);
        let in_total = counts.iter().sum::<usize>().checked_sub(self.flat_quorum)?;
        // For each cluster that meets its node quorum, the number of node failures that would break that quorum.
        let mut margins: Vec<usize> = counts
            .iter()
            .zip(&self.node_quorums)
            .filter_map(|(up, needed)| Some(up.checked_sub(*needed)? + 1))
            .collect();
        margins.sort_unstable();
        let spare_clusters = margins.len().checked_sub(self.cluster_quorum)?;
        let fatal = margins.get(..=spare_clusters).map(|weakest| weakest.iter().sum::<usize>());
        Some(fatal.map_or(in_total, |fatal| in_total.min(fatal - 1)))
    }

    /// How many further nodes must join these, in the best case, to form a quorum. 0 if they are a quorum already.
    pub fn shortfall(&self, up: impl IntoIterator<Item = ValidatorId>) -> usize {
        let counts = self.counts(up);
        // For each cluster with validators, the number of nodes that it is missing for its node quorum.
        let mut gaps: Vec<usize> = (0..counts.len())
            .filter(|cluster| self.shape[*cluster] > 0)
            .map(|cluster| self.node_quorums[cluster].saturating_sub(counts[cluster]))
            .collect();
        gaps.sort_unstable();
        let for_clusters: usize = gaps.iter().take(self.cluster_quorum).sum();
        for_clusters.max(self.flat_quorum.saturating_sub(counts.iter().sum()))
    }

    /// The minimum number of nodes that any two quorums share.
    pub fn overlap(&self) -> usize {
        2 * self.flat_quorum - self.shape.iter().sum::<usize>()
    }

    /// Whether [`QuorumRule::Nodes`] is as safe as [`QuorumRule::Clusters`] for this committee. That is the case if the
    /// overlap of any two quorums exceeds both the size of the largest cluster and the number of nodes that can be
    /// faulty under M2 (SPEC 3.1).
    pub fn is_safe_by_nodes(&self) -> bool {
        let shared = self.overlap();
        let mut sizes = self.shape.clone();
        sizes.sort_unstable_by(|a, b| b.cmp(a));
        let (whole, partly) = sizes.split_at(faulty(occupied(&sizes)));
        let most_faulty: usize = whole.iter().copied().chain(partly.iter().map(|size| faulty(*size))).sum();
        shared > most_faulty && sizes.iter().all(|size| shared > *size)
    }

    /// The number of distinct signers in each cluster.
    fn counts(&self, signers: impl IntoIterator<Item = ValidatorId>) -> Vec<usize> {
        let mut seen = vec![0u64; self.shape.len()];
        for signer in signers {
            let cluster = usize::from(signer.cluster);
            if let Some(places) = self.places.get(cluster) {
                seen[cluster] |= places & 1u64.checked_shl(signer.node.into()).unwrap_or(0);
            }
        }
        seen.iter().map(|nodes| nodes.count_ones() as usize).collect()
    }
}

/// The number of clusters that have validators.
fn occupied(shape: &[usize]) -> usize {
    shape.iter().filter(|size| **size > 0).count()
}
