//! Checks quorums by brute force, for every way of splitting at most 16 nodes into clusters.

use std::collections::{BTreeMap, BTreeSet};

use consensus::quorum::faulty;
use consensus::{Committee, Quorum};
use ledger_types::topology::{Cluster, NetKey, QuorumRule, Validator};
use ledger_types::{BlockId, NetworkId, Topology, ValidatorId, VoteKey};

/// Every way to split at most `nodes` nodes into clusters. The order of the clusters does not matter.
fn shapes(nodes: usize) -> Vec<Vec<usize>> {
    fn extend(left: usize, largest: usize, shape: &mut Vec<usize>, found: &mut Vec<Vec<usize>>) {
        for size in 1..=left.min(largest) {
            shape.push(size);
            found.push(shape.clone());
            extend(left - size, size, shape, found);
            shape.pop();
        }
    }
    let mut found = Vec::new();
    extend(nodes, nodes, &mut Vec::new(), &mut found);
    found
}

/// A copy of the quorum thresholds. A test can lower them to check that smaller values are unsafe.
#[derive(Clone, Debug)]
struct Thresholds {
    nodes: Vec<usize>,
    clusters: usize,
    flat: usize,
}

fn thresholds(shape: &[usize]) -> Thresholds {
    let quorum = Quorum::new(shape.to_vec());
    let nodes = (0u16..)
        .take(shape.len())
        .map(|cluster| quorum.node_quorum(cluster).expect("the cluster should exist"))
        .collect();
    Thresholds { nodes, clusters: quorum.cluster_quorum(), flat: quorum.flat_quorum() }
}

/// Returns the minimum cost of the overlap between any two quorums. The cost is the sum of `cost(overlap, size)` over
/// all clusters.
///
/// Only the number of nodes that a quorum takes from each cluster matters. If two quorums take `x` and `y` of a
/// cluster's `n` nodes, they share at least `max(x + y - n, 0)` of them. Running totals are capped at their thresholds,
/// which keeps the number of states small.
fn least_overlap(shape: &[usize], least: &Thresholds, cost: impl Fn(usize, usize) -> usize) -> usize {
    let mut states = BTreeMap::from([((0, 0, 0, 0), 0)]);
    for (size, node_quorum) in shape.iter().zip(&least.nodes) {
        let mut next: BTreeMap<_, usize> = BTreeMap::new();
        for ((x, y, x_clusters, y_clusters), spent) in states {
            for (take_x, take_y) in (0..=*size).flat_map(|x| (0..=*size).map(move |y| (x, y))) {
                let overlap = (take_x + take_y).saturating_sub(*size);
                let state = (
                    (x + take_x).min(least.flat),
                    (y + take_y).min(least.flat),
                    (x_clusters + usize::from(take_x >= *node_quorum)).min(least.clusters),
                    (y_clusters + usize::from(take_y >= *node_quorum)).min(least.clusters),
                );
                let total = spent + cost(overlap, *size);
                next.entry(state).and_modify(|known| *known = total.min(*known)).or_insert(total);
            }
        }
        states = next;
    }
    states[&(least.flat, least.flat, least.clusters, least.clusters)]
}

/// Whether every pair of quorums shares an honest node under fault model M1, in which any `f(N)` nodes may be faulty.
fn holds_under_m1(shape: &[usize], least: &Thresholds) -> bool {
    least_overlap(shape, least, |overlap, _| overlap) > faulty(shape.iter().sum())
}

/// Whether every two quorums share an honest node under fault model M2. In M2, `f(C)` clusters are entirely faulty, and
/// every other cluster has `f(n_c)` faulty nodes. An honest shared node is guaranteed if and only if, in more than
/// `f(C)` clusters, the quorums share more than `f(n_c)` nodes.
fn holds_under_m2(shape: &[usize], least: &Thresholds) -> bool {
    least_overlap(shape, least, |overlap, size| usize::from(overlap > faulty(size))) > faulty(shape.len())
}

#[test]
fn two_quorums_always_share_an_honest_node() {
    let all = shapes(16);
    assert_eq!(all.len(), 914, "the integers 1 to 16 have 914 partitions in total");
    for shape in all {
        let least = thresholds(&shape);
        assert!(holds_under_m1(&shape, &least), "M1 fails for {shape:?}");
        assert!(holds_under_m2(&shape, &least), "M2 fails for {shape:?}");
    }
}

#[test]
fn no_threshold_can_be_lowered() {
    let fails = |change: fn(&mut Thresholds), holds: fn(&[usize], &Thresholds) -> bool| {
        shapes(10).into_iter().any(|shape| {
            let mut least = thresholds(&shape);
            change(&mut least);
            !holds(&shape, &least)
        })
    };
    assert!(fails(|least| least.flat -= 1, holds_under_m1));
    assert!(fails(|least| least.clusters -= 1, holds_under_m2));
    assert!(fails(|least| least.nodes.iter_mut().for_each(|least| *least -= 1), holds_under_m2));
    // With six nodes, the usual threshold of 2f + 1 is only 3, so two quorums may be disjoint.
    let mut least = thresholds(&[6]);
    (least.flat, least.nodes) = (3, vec![3]);
    assert!(!holds_under_m1(&[6], &least));
}

#[test]
fn is_met_matches_its_definition_for_all_counts() {
    for shape in shapes(16) {
        let quorum = Quorum::new(shape.clone());
        let nodes: usize = shape.iter().sum();
        // Find the smallest valid thresholds by search.
        let least_flat = (0..).find(|q| 3 * q > 2 * nodes).unwrap();
        let least_of = |size: usize| (0..).find(|q| 2 * q > size + faulty(size)).unwrap();
        let least_clusters = least_of(shape.len());
        let mut counts = vec![0; shape.len()];
        loop {
            let sound = shape.iter().zip(&counts).filter(|(size, count)| **count >= least_of(**size)).count();
            let expected = counts.iter().sum::<usize>() >= least_flat && sound >= least_clusters;
            assert_eq!(quorum.is_met(&counts), expected, "{shape:?} {counts:?}");
            let Some(turned) = (0..shape.len()).find(|index| counts[*index] < shape[*index]) else { break };
            counts[turned] += 1;
            counts[..turned].fill(0);
        }
    }
}

/// The ids of all validators, in order, for the cluster sizes in `shape`.
fn members(shape: &[usize]) -> Vec<ValidatorId> {
    (0u16..)
        .zip(shape)
        .flat_map(|(cluster, size)| (0u16..).take(*size).map(move |node| ValidatorId { cluster, node }))
        .collect()
}

/// Whether fault model M1 or M2 allows exactly this set of nodes to be faulty.
fn may_be_faulty(shape: &[usize], faulty_nodes: &[ValidatorId]) -> bool {
    let in_cluster = |cluster: u16| faulty_nodes.iter().filter(|node| node.cluster == cluster).count();
    let broken = (0u16..).zip(shape).filter(|(cluster, size)| in_cluster(*cluster) > faulty(**size)).count();
    faulty_nodes.len() <= faulty(shape.iter().sum()) || broken <= faulty(shape.len())
}

#[test]
fn has_honest_is_true_exactly_if_the_nodes_cannot_all_be_faulty() {
    for shape in shapes(8) {
        let quorum = Quorum::new(shape.clone());
        let members = members(&shape);
        let chosen = |subset: usize| -> Vec<ValidatorId> {
            let places = members.iter().enumerate();
            places.filter(|(bit, _)| subset >> bit & 1 == 1).map(|(_, member)| *member).collect()
        };
        let subsets = 0..1usize << members.len();
        let allowed: Vec<usize> =
            subsets.clone().filter(|faulty_nodes| may_be_faulty(&shape, &chosen(*faulty_nodes))).collect();
        for subset in subsets {
            let has_honest = !allowed.iter().any(|faulty_nodes| faulty_nodes & subset == subset);
            let nodes = chosen(subset);
            let stranger = ValidatorId { cluster: 0, node: 60 };
            let padded = nodes.iter().chain(&nodes).copied().chain([stranger]);
            assert_eq!(quorum.has_honest(padded), has_honest, "{shape:?} {nodes:?}");
        }
    }
}

#[test]
fn a_signer_counts_once_and_only_if_it_is_in_the_committee() {
    for shape in shapes(8) {
        let quorum = Quorum::new(shape.clone());
        let members = members(&shape);
        for subset in 0u32..1 << members.len() {
            let signers: Vec<ValidatorId> = (0..)
                .zip(&members)
                .filter(|(bit, _)| subset >> bit & 1 == 1)
                .map(|(_, member)| *member)
                .collect();
            let count =
                |cluster: usize| signers.iter().filter(|it| usize::from(it.cluster) == cluster).count();
            let counts: Vec<usize> = (0..shape.len()).map(count).collect();
            let stranger = ValidatorId { cluster: 0, node: 60 };
            let padded = signers.iter().chain(&signers).copied().chain([stranger]);
            assert_eq!(quorum.is_met_by(padded), quorum.is_met(&counts));
        }
    }
}

#[test]
fn thresholds_match_the_specification() {
    let group = |size| thresholds(&[size]).nodes[0];
    let sizes = [1, 2, 3, 4, 5, 6, 7, 10, 13, 16];
    assert_eq!(sizes.map(group), [1, 2, 2, 3, 4, 4, 5, 7, 9, 11]);
    assert_eq!([1, 4, 8, 12, 16].map(|size| thresholds(&[size]).flat), [1, 3, 6, 9, 11]);
    let large = |clusters: usize, size: usize| thresholds(&vec![size; clusters]);
    assert_eq!((large(6, 6).flat, large(16, 16).flat, large(16, 16).clusters), (25, 171, 11));
}

/// The validators selected by the bit mask `bits`.
fn subset(members: &[ValidatorId], bits: usize) -> Vec<ValidatorId> {
    (0..members.len()).filter(|bit| bits >> bit & 1 == 1).map(|bit| members[bit]).collect()
}

/// A topology in which only the places in `taken` have a validator, or `None` if that topology is invalid.
fn occupied(shape: &[usize], taken: &[ValidatorId]) -> Option<Topology> {
    let cluster = |(index, size): (usize, &usize)| Cluster {
        name: format!("c{index}"),
        validators: vec![Validator::VACANT; *size],
    };
    let mut clusters: Vec<Cluster> = shape.iter().enumerate().map(cluster).collect();
    for (number, place) in (1u8..).zip(taken) {
        let vote_key = VoteKey([number; 32]);
        let net_key = NetKey([!number; 32]);
        clusters[usize::from(place.cluster)].validators[usize::from(place.node)] =
            Validator { name: format!("n{number}"), vote_key, net_key, delegate: true };
    }
    Topology::new(clusters).ok()
}

#[test]
fn may_fail_is_one_less_than_the_fewest_failures_that_break_the_quorum() {
    for shape in shapes(10) {
        let members = members(&shape);
        let by_nodes = occupied(&shape, &members).map(|it| Quorum::of(&it.with_rule(QuorumRule::Nodes)));
        for quorum in by_nodes.into_iter().chain([Quorum::new(shape.clone())]) {
            let mut fatal = vec![0usize; 1 << members.len()];
            for up in 0..fatal.len() {
                let nodes = subset(&members, up);
                if quorum.is_met_by(nodes.iter().copied()) {
                    let smaller = (0..members.len()).map(|bit| up & !(1 << bit)).filter(|rest| *rest != up);
                    fatal[up] = 1 + smaller.map(|rest| fatal[rest]).min().unwrap();
                }
                assert_eq!(quorum.may_fail(nodes), fatal[up].checked_sub(1), "{quorum:?} {up:b}");
            }
        }
    }
}

#[test]
fn by_nodes_is_safe_exactly_if_no_overlap_of_two_quorums_can_be_faulty_or_within_one_cluster() {
    for shape in shapes(12) {
        let members = members(&shape);
        let by_nodes = Thresholds { clusters: 0, ..thresholds(&shape) };
        let shared = least_overlap(&shape, &by_nodes, |overlap, _| overlap);
        let overlaps = (0..1usize << members.len()).filter(|bits| bits.count_ones() as usize == shared);
        let can_fork = overlaps.map(|bits| subset(&members, bits)).any(|nodes| {
            may_be_faulty(&shape, &nodes) || nodes.iter().all(|node| node.cluster == nodes[0].cluster)
        });
        assert_eq!(Quorum::new(shape.clone()).is_safe_by_nodes(), !can_fork, "{shape:?}");
    }
}

#[test]
fn vacant_places_and_empty_clusters_neither_count_nor_lead() {
    for shape in shapes(7) {
        let places = members(&shape);
        for taken in (0..1 << places.len()).map(|bits| subset(&places, bits)) {
            let Some(topology) = occupied(&shape, &taken) else { continue };
            let sizes: Vec<usize> = topology.shape().into_iter().filter(|size| *size > 0).collect();
            let renumbered = members(&sizes);
            let dense = Quorum::new(sizes);
            let committee = Committee::new(NetworkId::ZERO, 1, topology, &BlockId::ZERO);
            let leaders: BTreeSet<_> = (0..16).map(|view| committee.leader(view)).collect();
            assert_eq!(Vec::from_iter(leaders), taken);
            let facts = |quorum: &Quorum, nodes: Vec<ValidatorId>| {
                (
                    quorum.is_met_by(nodes.clone()),
                    quorum.has_honest(nodes.clone()),
                    quorum.may_fail(nodes),
                    quorum.is_safe_by_nodes(),
                )
            };
            for bits in 0..1 << taken.len() {
                let mut padded = subset(&taken, bits);
                padded.extend(places.iter().filter(|place| !taken.contains(place)));
                assert_eq!(
                    facts(committee.quorum(), padded),
                    facts(&dense, subset(&renumbered, bits)),
                    "{taken:?}"
                );
            }
        }
    }
}
