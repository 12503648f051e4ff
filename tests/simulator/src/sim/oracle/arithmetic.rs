//! Computes quorums from their definition instead of using the production formulas. The quorum size is the smallest
//! size that forces any two quorums to share more members than can be faulty.

/// How many of `n` members may be faulty.
pub(crate) fn tolerated(n: usize) -> usize {
    (0..n).rfind(|f| 3 * f < n).unwrap_or(0)
}

/// The quorum size for `n` members: the smallest size that forces any two quorums to share more than `tolerated(n)`
/// members.
fn group(n: usize) -> usize {
    (1..=n).find(|k| 2 * k > n + tolerated(n)).unwrap_or(n)
}

/// The smallest integer that is greater than two thirds of `n`.
fn flat(n: usize) -> usize {
    (1..=n).find(|k| 3 * k > 2 * n).unwrap_or(n)
}

/// A network's clusters, each represented as a set of node indices.
#[derive(Clone, Debug)]
pub(crate) struct Arithmetic {
    /// The members of each cluster, as a bitmask with one bit for each node in the network.
    clusters: Vec<u64>,
    node_quorums: Vec<u32>,
    cluster_quorum: usize,
    flat_quorum: u32,
    is_by_nodes: bool,
}

impl Arithmetic {
    /// Supports at most 64 nodes in total.
    pub(crate) fn new(shape: &[usize]) -> Self {
        let mut clusters = Vec::new();
        let mut first = 0;
        for size in shape {
            clusters.push((0..*size).fold(0u64, |bits, node| bits | 1 << (first + node)));
            first += size;
        }
        Self::of(clusters, false)
    }

    /// Creates the quorum arithmetic for `clusters`. Each element is a bitmask of one cluster's nodes, and may be zero.
    pub(crate) fn of(clusters: Vec<u64>, is_by_nodes: bool) -> Self {
        let count = |size: usize| u32::try_from(size).expect("at most 64 nodes");
        let sizes = || clusters.iter().map(|cluster| cluster.count_ones() as usize);
        Self {
            node_quorums: sizes().map(|size| count(group(size).max(1))).collect(),
            cluster_quorum: if is_by_nodes { 0 } else { group(sizes().filter(|size| *size > 0).count()) },
            flat_quorum: count(flat(sizes().sum())),
            clusters,
            is_by_nodes,
        }
    }

    fn all(&self) -> u64 {
        self.clusters.iter().fold(0, |all, cluster| all | cluster)
    }

    pub(crate) fn is_quorum(&self, nodes: u64) -> bool {
        let has_quorum = |(cluster, least): (&u64, &u32)| (cluster & nodes).count_ones() >= *least;
        (nodes & self.all()).count_ones() >= self.flat_quorum
            && self.clusters.iter().zip(&self.node_quorums).filter(|it| has_quorum(*it)).count()
                >= self.cluster_quorum
    }

    /// Whether `nodes` includes a quorum of the given cluster's validators. Always true if the quorum is by nodes.
    pub(crate) fn has_section(&self, cluster: u16, nodes: u64) -> bool {
        let cluster = usize::from(cluster);
        let parts = self.clusters.get(cluster).zip(self.node_quorums.get(cluster));
        self.is_by_nodes || parts.is_some_and(|(members, least)| (members & nodes).count_ones() >= *least)
    }

    /// Whether fault model M1 holds: the total number of faulty nodes does not exceed the number that the whole network
    /// tolerates.
    pub(crate) fn is_m1(&self, liars: u64) -> bool {
        (liars & self.all()).count_ones() as usize <= tolerated(self.all().count_ones() as usize)
    }

    /// Whether fault model M2 holds: at most `f(C)` of the `C` clusters are broken, where `f` is [`tolerated`]. A
    /// cluster of `n` nodes is broken if more than `f(n)` of them are faulty. If the quorum is by nodes, the overlap of
    /// any two quorums must also exceed the number of faulty nodes.
    pub(crate) fn is_m2(&self, liars: u64) -> bool {
        let is_broken = |cluster: &&u64| {
            (*cluster & liars).count_ones() as usize > tolerated(cluster.count_ones() as usize)
        };
        let occupied = self.clusters.iter().filter(|cluster| **cluster != 0).count();
        let shared = 2 * self.flat_quorum - self.all().count_ones();
        self.clusters.iter().filter(is_broken).count() <= tolerated(occupied)
            && (!self.is_by_nodes || shared > (liars & self.all()).count_ones())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thresholds_match_the_specification() {
        let groups: Vec<usize> = [1, 2, 3, 4, 5, 6, 7, 10, 13, 16].into_iter().map(group).collect();
        assert_eq!(groups, [1, 2, 2, 3, 4, 4, 5, 7, 9, 11]);
        let flats: Vec<usize> = [1, 4, 8, 12, 16, 36].into_iter().map(flat).collect();
        assert_eq!(flats, [1, 3, 6, 9, 11, 25]);
    }

    #[test]
    fn a_faulty_cluster_and_one_faulty_node_in_each_other_satisfy_m2_but_not_m1() {
        let arithmetic = Arithmetic::new(&[4, 4, 4, 4]);
        let liars = 0b0001_0001_0001_1111;
        assert!(arithmetic.is_m2(liars) && !arithmetic.is_m1(liars));
        assert!(!arithmetic.is_m2(0b0011_0001_0001_1111));
        assert!(!arithmetic.is_quorum(!liars & 0xffff), "nine of sixteen must not be a quorum");
        assert!(
            arithmetic.is_quorum(0b0000_0111_1111_1111),
            "eleven nodes in three clusters must be a quorum"
        );
        assert!(
            !arithmetic.is_quorum(0b0011_0011_1111_1111),
            "twelve nodes must not be a quorum if only two clusters have a quorum of their own"
        );
    }
}
